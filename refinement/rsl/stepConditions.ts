/**
 * # What the replies of single steps contain
 *
 * The specification and the theorems of `liveness.ts` accept the length of a reply instead of its bytes. These
 * conditions say when a replica may send that. They are part of what is proved, and a proof cannot drop them.
 */
import type { Message } from '../../protocol/rsl/messages.ts';
import type { Replica } from '../../protocol/rsl/replica.ts';
import { MAX_REPLY_BYTES } from '../../spec/apps/application.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { isTracked } from '../../spec/replication/seqnos.ts';
import type { ReplyOrLength } from '../../spec/replication/service.ts';
import { ifType, implies } from '../framework/proof/facts.ts';
import type { Conditions, HostStep } from '../framework/proof/layeredProof.ts';

const hasBytesIfTheyFit = (reply: ReplyOrLength): boolean =>
  typeof reply !== 'number' || reply > MAX_REPLY_BYTES;

/** Whether the reply was in the cache before the step, or one of the step's packets has it in full. */
export const isCachedOrSentInFull = (
  before: Replica,
  sends: readonly Packet<Message>[],
  client: EndPoint,
  seqno: number,
): boolean =>
  before.executor.replyCache.get(client)?.seqno === seqno
  || sends.some(
    ({ dst, msg }) =>
      dst === client && msg.type === 'reply' && msg.seqno === seqno && hasBytesIfTheyFit(msg.reply),
  );

/** Each reply is sent in full at least once in the step, unless it was cached before. A batch may repeat a request. */
export const sendsNewRepliesInFull = (
  before: Replica,
  sends: readonly Packet<Message>[],
): boolean =>
  sends.every(({ dst, msg }) =>
    ifType(msg, 'reply', ({ seqno }) => isCachedOrSentInFull(before, sends, dst, seqno)),
  );

export const stepConditions: Conditions<[h: unknown, step: HostStep<Replica, Message>]> = {
  'a reply that fits into a message is sent in full, unless it is repeated from the cache': (
    _,
    { before, step },
  ) => sendsNewRepliesInFull(before, step.sends),

  'a request is refused as forgotten only if its client is not cached with a tracked number': (
    _,
    { before: { executor }, step },
  ) =>
    step.sends.every(({ dst, msg }) =>
      ifType(
        msg,
        'forgotten',
        ({ seqno }) =>
          seqno === executor.forgotten && !isTracked(executor.replyCache.get(dst)?.seqno ?? 0),
      ),
    ),

  'a client that retries gets all that the cache has of its reply': (_, { before, packet, step }) =>
    implies(packet !== undefined, () =>
      step.sends.every(({ dst, msg }) =>
        ifType(msg, 'reply', ({ reply }) => reply === before.executor.replyCache.get(dst)?.reply),
      ),
    ),
};
