/**
 * # What the steps of hosts record
 *
 * Maps each action of `protocol/sht` to a change of the history `h` (`history.ts`), the state of the abstract protocol.
 * An action may send, accept or adopt a delegation, or execute requests. Each executed request adds a *row* to
 * `h.executions`. All other actions record nothing.
 */
import type { Host } from '../../../protocol/sht/host.ts';
import type { Key } from '../../../protocol/sht/keys.ts';
import type { Content, Message, SingleMessage } from '../../../protocol/sht/messages.ts';
import type { EndPoint, Packet } from '../../../spec/framework/environment.ts';
import { OrderedMap } from '../../../spec/framework/orderedMap.ts';
import type { Request } from '../../../spec/sht/service.ts';
import { withFacts } from '../../framework/proof/facts.ts';
import type { HostStep } from '../../framework/proof/layeredProof.ts';
import { lastSent, peerOf } from '../definitions.ts';
import { requestsOf } from '../statement.ts';
import { isKey, ofType } from '../vocabulary.ts';
import { withCarrier } from './carriers.ts';
import {
  type Channel,
  channelOf,
  type Execution,
  type History,
  isHost,
  owns,
  sentBy,
} from './history.ts';

/** Counts one more delegation at a stage of a channel. */
function advance(h: History, src: EndPoint, dst: EndPoint, stage: keyof Channel): History {
  const channel = channelOf(h, src, dst);
  const outgoing = new Map(h.channels.get(src) ?? []);
  outgoing.set(dst, { ...channel, [stage]: channel[stage] + 1 });
  return { ...h, channels: new Map(h.channels).set(src, outgoing) };
}

function recordDelegation(h: History, packet: Packet<Message> | undefined): History {
  if (packet?.msg.type !== 'single') return h;
  const delegation = ofType(packet.msg.content, 'delegate');
  if (delegation === undefined) return h;
  const { src, dst } = packet;
  const carrier = { src, dst, seqno: packet.msg.seqno };
  const ofSender = withCarrier(sentBy(h, src), delegation.range, carrier);
  return {
    ...advance(h, src, dst, 'sent'),
    carriers: withCarrier(h.carriers, delegation.range, carrier),
    carriersBySender: new Map(h.carriersBySender).set(src, ofSender),
  };
}

/** A request took effect if its answer is `reply` or `done`. `done` stands for a reply with the value that was set. */
function executionOf(
  row: Pick<Execution, 'client' | 'server' | 'seqno' | 'time'>,
  content: Content | undefined,
  { seqno: replySeqno, content: answer }: SingleMessage,
): readonly Execution[] {
  return requestsOf(content).flatMap((request) => {
    const isDone = answer.type === 'done' && request.type === 'set';
    const reply = isDone ? request : ofType(answer, 'reply');
    return reply === undefined ? [] : [{ ...row, request, reply: reply.value, replySeqno }];
  });
}

/** The table with the values that a host now has for its keys. */
function tableWith(h: History, { constants, table }: Host): History['table'] {
  const isOwn = (key: Key): boolean => owns(h, constants.me, key);
  return OrderedMap.from([
    ...[...h.table].filter(([key]) => isKey(key) && !isOwn(key)),
    ...[...table].filter(([key]) => isKey(key) && isOwn(key)),
  ]);
}

/** A host has answered its pending request. */
function recordReply(h: History, { before, step }: HostStep<Host, Message>): History {
  const answer = step.sends[0]?.msg;
  if (before.received === undefined || answer?.type !== 'single') return h;
  const { src: client, msg } = before.received;
  const row = { client, server: before.constants.me, seqno: msg.seqno, time: h.clock };
  return {
    ...h,
    table: tableWith(h, step.state),
    executions: withFacts(h.executions, executionOf(row, msg.content, answer)),
    clock: h.clock + 1,
  };
}

/** A batch of requests, numbered from `seqno`. */
export interface Batch {
  readonly seqno: number;
  readonly requests: readonly Request[];
}

/** The requests of a batch that a host has executed. Its new answers belong to the newly accepted requests, in order. */
export function executionsOfBatch(
  h: History,
  before: Host,
  after: Host,
  client: EndPoint,
  { seqno: first, requests }: Batch,
): readonly Execution[] {
  const old = peerOf(before, client);
  return peerOf(after, client).unacked.flatMap((answer, index) => {
    // The nth answer after `lastSent(old)` belongs to the nth request after `old.accepted`. Older answers yield no row.
    const seqno = old.accepted + answer.seqno - lastSent(old);
    const row = { client, server: before.constants.me, seqno, time: h.clock + index };
    return seqno > old.accepted ? executionOf(row, requests[seqno - first], answer) : [];
  });
}

function recordBatch(h: History, { before, packet, step }: HostStep<Host, Message>): History {
  if (packet?.msg.type !== 'ask') return h;
  const executions = executionsOfBatch(h, before, step.state, packet.src, packet.msg);
  return {
    ...h,
    table: tableWith(h, step.state),
    executions: withFacts(h.executions, executions),
    // Past all new rows, whose times are the clock plus the index of their answer in `unacked`. Times may have gaps.
    clock: h.clock + peerOf(step.state, packet.src).unacked.length,
  };
}

export function record(h: History, hostStep: HostStep<Host, Message>): History {
  const { action, before, packet, step } = hostStep;
  const { me } = before.constants;
  if (action === 'accept' && packet !== undefined && isHost(h, packet.src)) {
    return advance(h, packet.src, me, 'accepted');
  }
  if (action === 'adopt' && before.received !== undefined) {
    return advance(h, before.received.src, me, 'adopted');
  }
  if (action === 'shard' || action === 'delegate') return recordDelegation(h, step.sends[0]);
  if (action === 'get' || action === 'set') return recordReply(h, hostStep);
  return action === 'serve' ? recordBatch(h, hostStep) : h;
}
