/**
 * # Messages of the implementation
 *
 * Converts the implementation's messages to the protocol's. Apart from the entries of a delegation they have the same
 * fields, which the compiler checks. Any other difference is a violation at B0.
 */
import type * as impl from '../../impl/sht/messages.ts';
import { parse } from '../../impl/sht/messages.ts';
import type { Content, Message } from '../../protocol/sht/messages.ts';
import { OrderedMap } from '../../spec/framework/orderedMap.ts';
import { INVALID } from './wire.ts';

/** The message that the implementation reads from bytes. */
export function readMessageAsImpl(bytes: Uint8Array, compatible: boolean): Message {
  const msg = parse(bytes, compatible);
  switch (msg?.type) {
    case 'single':
      return { ...msg, content: abstractContent(msg.content) };
    case 'answer':
      return { ...msg, contents: msg.contents.map(abstractContent) };
    default:
      return msg ?? INVALID;
  }
}

/** Converts the payload of a single message to the protocol's representation. */
export function abstractContent(content: impl.Content): Content {
  if (content.type !== 'delegate') return content;
  const { type, range, entries } = content;
  // For a duplicate key, the first entry wins.
  return { type, range, table: OrderedMap.from([...entries].reverse()) };
}
