/** # The contents of messages, by type */
import type { Content } from '../../../protocol/sht/messages.ts';

type ContentOf<Type> = Extract<Content, { readonly type: Type }>;

/** The content if it has this type. The prover then forgets the other types, which keeps its formulas small. */
export const ofType = <Type extends Content['type']>(
  content: Content | undefined,
  type: Type,
): ContentOf<Type> | undefined =>
  content?.type === type ? (content as ContentOf<Type>) : undefined;

/** The content if it reports that a request took effect. */
export const replyIn = (content: Content): ContentOf<'reply' | 'done'> | undefined =>
  ofType(content, 'reply') ?? ofType(content, 'done');
