/**
 * # Messages of the implementation
 *
 * Translates the messages that the implementation reads into those of the protocol: byte arrays become byte strings,
 * and lists of requests become batches. All other fields are the same, which the compiler checks.
 */
import type { ServiceClass } from '../../impl/apps/service.ts';
import type * as batch from '../../impl/rsl/batch.ts';
import type * as impl from '../../impl/rsl/messages.ts';
import { parse } from '../../impl/rsl/messages.ts';
import type { Batch, Message, ReplyOrLength, Request, Vote } from '../../protocol/rsl/messages.ts';
import type { Application, AppState } from '../../spec/apps/application.ts';
import { toBytes } from '../framework/byteStrings.ts';
import { INVALID } from './wire.ts';

/** Returns a decoder that uses the implementation's parser. */
export const readerOf =
  (service: ServiceClass, application: Application, compatible: boolean) =>
  (bytes: Uint8Array): Message => {
    const msg = parse(bytes, compatible);
    return msg === undefined ? INVALID : abstractMessage(msg, service, application);
  };

function abstractMessage(
  msg: impl.Message,
  service: ServiceClass,
  application: Application,
): Message {
  switch (msg.type) {
    case 'request':
      return { ...msg, request: toBytes(msg.request) };
    case 'reply':
      return { ...msg, reply: abstractReply(msg.reply) };
    case '1b':
      return {
        ...msg,
        votes: new Map(msg.votes.map(([operation, vote]) => [operation, abstractVote(vote)])),
      };
    case '2a':
    case '2b':
      return { ...msg, batch: abstractBatch(msg.batch) };
    case 'heartbeat': {
      const { report: _, ...heartbeat } = msg;
      return heartbeat;
    }
    case 'decisions':
      return {
        ...msg,
        decisions: msg.decisions.map((each) => ({ ...each, batch: abstractBatch(each.batch) })),
      };
    case 'appStateSupply':
      return abstractSupply(msg, service, application);
    case 'passedRequest':
      return { ...msg, request: abstractRequest(msg.request) };
    default:
      return msg;
  }
}

const abstractReply = (reply: impl.ReplyOrLength): ReplyOrLength =>
  typeof reply === 'number' ? reply : toBytes(reply);

const abstractRequest = (implRequest: batch.Request): Request => ({
  ...implRequest,
  request: toBytes(implRequest.request),
});

const abstractBatch = ({ requests }: batch.Batch): Batch => requests.map(abstractRequest);

const abstractVote = ({ ballot, batch }: impl.Vote): Vote => ({
  ballot,
  batch: abstractBatch(batch),
});

/** A message with an invalid application state counts as invalid, because its receiver ignores it. */
function abstractSupply(
  msg: impl.Message & { readonly type: 'appStateSupply' },
  service: ServiceClass,
  application: Application,
): Message {
  const app = abstractState(msg.app, service, application);
  if (app === undefined) return INVALID;
  const { configurations, ...supply } = msg;
  return {
    ...supply,
    app,
    replyCache: msg.replyCache?.map(([client, { seqno, reply }]) => [
      client,
      { seqno, reply: abstractReply(reply) },
    ]),
    ...(configurations && {
      configurations: configurations.map((one) => ({ ...one, file: toBytes(one.file) })),
    }),
  };
}

/** Restores a service from bytes and returns its abstract state, or `undefined` if they are invalid. */
function abstractState(
  bytes: Uint8Array,
  service: ServiceClass,
  application: Application,
): AppState | undefined {
  try {
    return application.deserialize(toBytes(service.deserialize(bytes).serialize()));
  } catch {
    return undefined;
  }
}
