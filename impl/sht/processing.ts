/**
 * # Processing
 *
 * Processes an accepted message. A get or a set is answered or redirected, a shard command is queued, and a delegation
 * is adopted. An invalid request is rejected with a reason, or silently discarded in compatible mode.
 *
 * Follows Impl/SHT/HostModel.i.dfy of IronFleet.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Storage } from '../framework/durable.ts';
import type { Io } from '../framework/io.ts';
import type { PendingMessage } from './hostState.ts';
import {
  type Bound,
  type Content,
  KEY_INF,
  type Key,
  MAX_SAMPLES,
  MAX_STATUS_RANGES,
  type Reason,
  type Request,
  type ShardCommand,
  type Status,
  type Value,
} from './messages.ts';
import { acceptCommand, adopt, type MovingHost, mayDelegate, rejectionReason } from './moving.ts';

/** The part of a host that is needed to process a message. */
export interface ProcessingHost extends MovingHost {
  received: PendingMessage | undefined;
  readonly counters: MovingHost['counters'] & { writesRefused: number };
  readonly storage: Storage | undefined;
  readonly links: MovingHost['links'] & {
    /** True if `host` would reject keys from this host because their options differ. */
    isRejected(host: EndPoint): boolean;
  };
  isMine(key: Key): boolean;
  /** True if the write fits into the store's budget. */
  hasRoom(key: Key, value: Value | undefined): boolean;
}

/** True if the pending message can never be processed, because it would exceed the limit of delegations. */
export function isStuck(h: ProcessingHost, { msg: { content } }: PendingMessage): boolean {
  return (content.type === 'shard' || content.type === 'delegate') && !mayDelegate(h);
}

/** Processes the pending message. Returns the name of the action. */
export function processPending(h: ProcessingHost, io: Io, pending: PendingMessage): string {
  const { src, msg } = pending;
  const { content } = msg;
  h.received = undefined;
  switch (content.type) {
    case 'get':
    case 'set':
      return answerSingle(h, io, src, content);
    case 'shard': {
      const reason = rejectionReason(h, content, src);
      if (reason !== undefined) return reject(h, io, src, reason);
      return isDeclined(h, pending, content) ? decline(h, io, src) : acceptCommand(h, io, content);
    }
    case 'delegate':
      return h.constants.hosts.has(src) ? adopt(h, content) : 'discard';
    case 'statusRequest':
      return sendStatus(h, io, src, content.from, content.samples);
    default:
      return 'discard';
  }
}

/**
 * Executes a get or a set and returns the answer. A successful set returns just `done`. With `reportsMissing`, the
 * deletion of a missing key returns a `reply` instead.
 */
export function executeRequest(
  h: ProcessingHost,
  request: Request,
  reportsMissing = false,
): Content {
  const { key } = request;
  const { me, parameters } = h.constants;
  const value = request.type === 'set' ? request.value : undefined;
  if (value !== undefined && value.length > parameters.maxValueBytes) {
    return { type: 'refusal', reason: 'the value is too long' };
  }
  const owner = h.delegationMap.ownerOf(key);
  if (owner !== me) return { type: 'redirect', key, owner };
  if (request.type === 'get') return { type: 'reply', key, value: h.table.get(key) };
  if (!h.hasRoom(key, value)) {
    h.counters.writesRefused++;
    return { type: 'refusal', reason: 'the store is full' };
  }
  if (reportsMissing && value === undefined && h.table.get(key) === undefined)
    return { type: 'reply', key, value };
  if (value === undefined) h.table.delete(key);
  else h.table.set(key, value);
  return DONE;
}

const DONE = { type: 'done' } as const;

/** Answers an unbatched request. The reply to such a set echoes the value. */
function answerSingle(h: ProcessingHost, io: Io, src: EndPoint, request: Request): string {
  if (!h.mayTell(src)) return 'discard';
  const content = executeRequest(h, request);
  if (content.type === 'refusal') return reject(h, io, src, content.reason);
  const isSet = content.type === 'done' && request.type === 'set';
  h.tell(io, src, isSet ? { type: 'reply', key: request.key, value: request.value } : content);
  if (content.type === 'redirect') return 'redirect';
  return request.type === 'get' ? 'get' : 'set';
}

function reject(h: ProcessingHost, io: Io, src: EndPoint, reason: Reason): string {
  if (h.constants.parameters.compatible || !h.mayTell(src)) return 'discard';
  h.tell(io, src, { type: 'refusal', reason });
  return 'refuse';
}

/**
 * True if an otherwise valid shard command names a recipient that would reject the keys. A durable host has decided
 * that when it logged the command, so that recovery decides the same.
 */
const isDeclined = (
  h: ProcessingHost,
  { src, isDeclined }: PendingMessage,
  { recipient }: ShardCommand,
): boolean =>
  !h.constants.parameters.compatible
  && h.mayTell(src)
  && (h.storage === undefined
    ? h.links.isRejected(h.constants.resolveAlias(recipient))
    : isDeclined === true);

function decline(h: ProcessingHost, io: Io, src: EndPoint): string {
  h.tell(io, src, { type: 'refusal', reason: 'the recipient was started with other options' });
  return 'decline';
}

function sendStatus(
  h: ProcessingHost,
  io: Io,
  src: EndPoint,
  from: Bound,
  samples: number,
): string {
  const { constants } = h;
  if (constants.parameters.compatible || !h.mayTell(src)) return 'discard';
  // Only administrators may see which keys exist.
  h.tell(io, src, statusOf(h, from, constants.isAdministrator(src) ? samples : 0));
  return 'sendStatus';
}

function statusOf(
  { delegationMap, table, orders }: ProcessingHost,
  from: Bound,
  sampleCount: number,
): Status {
  const { ranges } = delegationMap;
  const first = delegationMap.indexOf(from);
  return {
    type: 'status',
    keys: table.size,
    ranges: ranges.slice(first, first + MAX_STATUS_RANGES),
    until: ranges[first + MAX_STATUS_RANGES]?.low ?? KEY_INF,
    orders,
    samples: samplesOf(table, sampleCount),
  };
}

/** Returns up to `sampleCount` evenly spaced keys of the table. */
function samplesOf(table: ProcessingHost['table'], sampleCount: number): Key[] {
  const { size } = table;
  const count = Math.min(sampleCount, MAX_SAMPLES, size);
  return table.keysAtRanks(
    Array.from({ length: count }, (_, index) => Math.floor((index * size) / count)),
  );
}
