/** # The wire format of the lock */
import type { Message } from '../../protocol/lock/host.ts';
import { COUNT, decode, messages } from '../framework/formats.ts';

const FORMAT = messages<Message>([
  ['transfer', { epoch: COUNT }],
  ['locked', { epoch: COUNT }],
]);
export const INVALID: Message = { type: 'invalid' };

/** The grammar of the bytes that {@link readMessage} accepts. */
export const GRAMMAR = FORMAT.grammar;

/** Decodes bytes with the reference wire format. */
export const readMessage = (bytes: Uint8Array): Message => decode(FORMAT, bytes) ?? INVALID;
