/**
 * # The wire format of a described system
 *
 * By default the message table defines it, and B0 compares the hosts' parser with an independent one. With
 * `implementation.encode`, the user's two functions define it. B0 then checks that hosts send only bytes that decode to
 * a message of the table, and B1 compares that message with the description's.
 */
import { decode, encode } from '../../../impl/framework/messageBytes.ts';
import { MAGIC_TEXTS } from '../../../impl/network/wire/magic.ts';
import { formatThrown } from '../../../protocol/framework/described/handlerRunner.ts';
import type { HostRefinement } from '../../../refinement/framework/hostStep.ts';
import { INVALID, messageReader } from '../../../refinement/framework/messageReader.ts';
import { show } from '../../../spec/framework/difference.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { messageCheck } from '../../../spec/framework/support/messageCheck.ts';
import type { AnyMessage, Messages } from '../../../spec/framework/support/messages.ts';
import { normalForm } from '../../../spec/framework/support/normalForm.ts';
import { UnencodableError } from '../../simulator/unencodableError.ts';
import type { AnyDescription } from '../describe/description.ts';

export interface WireFormat {
  /** The message table, if it defines the format. */
  readonly table: Messages | undefined;
  /** Throws if the bytes would not stand for this message. */
  encode(message: AnyMessage): Uint8Array;
  /** Never throws. */
  decode(bytes: Uint8Array): AnyMessage | undefined;
  readonly readers: Pick<
    HostRefinement<unknown, unknown, AnyMessage>,
    'read' | 'readAsImpl' | 'invalid' | 'whyInvalid'
  >;
}

type Implementation = NonNullable<AnyDescription['implementation']>;

export function wireFormatOf(
  messages: Messages,
  implementation: Implementation | undefined,
): WireFormat {
  const normalize = normalForm(messages) ?? ((message) => message);
  if (implementation?.encode) return ownFormat(messages, implementation, normalize);
  const decodeTable = (bytes: Uint8Array) => decode(messages, bytes) as AnyMessage | undefined;
  const readAsImpl = (bytes: Uint8Array): AnyMessage => {
    if (implementation?.decode === undefined) return decodeTable(bytes) ?? INVALID;
    const message = implementation.decode(bytes) as AnyMessage | undefined;
    return message ? normalize(message) : INVALID;
  };
  return {
    table: messages,
    encode: (message) => encode(messages, message as never),
    decode: decodeTable,
    readers: { read: messageReader(messages), readAsImpl, invalid: INVALID },
  };
}

const beginsWith = (bytes: Uint8Array, text: string): boolean =>
  bytes[0] === text.charCodeAt(0)
  && String.fromCharCode(...bytes.subarray(0, text.length)) === text;

function ownFormat(
  messages: Messages,
  implementation: Implementation,
  normalize: (message: AnyMessage) => AnyMessage,
): WireFormat {
  const problemOf = messageCheck(messages);
  /** Returns the message, or else why there is none. */
  const parse = (bytes: Uint8Array): AnyMessage | string => {
    const reserved = Object.values(MAGIC_TEXTS).find((text) => beginsWith(bytes, text));
    if (reserved) return `it begins with "${reserved}", like the servers' own frames`;
    try {
      const message = implementation.decode?.(bytes) as AnyMessage | undefined;
      if (message === undefined) return '`decode` returns undefined';
      const problem = problemOf(message);
      return problem === undefined ? normalize(message) : `\`decode\` returns ${problem}`;
    } catch (thrown) {
      return `\`decode\`: ${formatThrown(thrown)}`;
    }
  };
  const decodeOwn = (bytes: Uint8Array): AnyMessage | undefined => {
    const parsed = parse(bytes);
    return typeof parsed === 'string' ? undefined : parsed;
  };
  const read = (bytes: Uint8Array): AnyMessage => decodeOwn(bytes) ?? INVALID;
  return {
    table: undefined,
    encode(message) {
      const problem = problemOf(message);
      if (problem !== undefined) throw new RangeError(`cannot send ${problem}`);
      const error = (reason: string) =>
        new UnencodableError(`the wire format cannot carry ${show(message)}: ${reason}`);
      let bytes: unknown;
      try {
        bytes = implementation.encode?.(message as never);
      } catch (thrown) {
        throw error(`\`encode\`: ${formatThrown(thrown)}`);
      }
      if (!(bytes instanceof Uint8Array)) throw error('`encode` must return a Uint8Array');
      const parsed = parse(bytes);
      if (equal(parsed, normalize(message))) return bytes;
      const reason = typeof parsed === 'string' ? parsed : `it decodes to ${show(parsed)}`;
      throw Object.assign(error(reason), { bytes });
    },
    decode: decodeOwn,
    readers: {
      read,
      readAsImpl: read,
      invalid: INVALID,
      whyInvalid: (bytes) => String(parse(bytes)),
    },
  };
}
