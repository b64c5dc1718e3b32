/**
 * # The vocabulary of the hash table's statement and proof
 *
 * The prover does not read these functions, but has a formula for each. So they are trusted.
 */
import type { Bound, Key, KeyRange } from '../../protocol/sht/keys.ts';
import type { Content } from '../../protocol/sht/messages.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';

/** It does not use the protocol's constants, because a mistake in those would shrink the theorem. */
export const KEYS: KeyRange = { low: 0n, high: 1n << 64n };

/** The solver applies each statement about all keys to the values that a formula passes to this function. */
export const isKey = (key: bigint): boolean => KEYS.low <= key && key < KEYS.high;

/**
 * Whether a condition holds for every key. It distinguishes only keys that are separated by the bound of a range or by an
 * entry of a table. `bounds` returns those, so that Node can evaluate it. The prover ignores them, and quantifies over all keys.
 */
export const everyKey = (bounds: () => readonly Bound[], holds: (key: Key) => boolean): boolean =>
  [KEYS.low, ...bounds()].every((key) => !isKey(key) || holds(key));

/** The prover quantifies over names here, not over their indices. */
export const everyHost = (
  { hosts }: { readonly hosts: readonly EndPoint[] },
  holds: (host: EndPoint) => boolean,
): boolean => hosts.every((host) => holds(host));

export type ContentOf<Type> = Extract<Content, { readonly type: Type }>;

/** The content if it has this type. The prover then forgets the other types, which keeps its formulas small. */
export const ofType = <Type extends Content['type']>(
  content: Content | undefined,
  type: Type,
): ContentOf<Type> | undefined =>
  content?.type === type ? (content as ContentOf<Type>) : undefined;
