/**
 * # Moving keys to their target hosts
 *
 * A reconciliation loop. Each round polls all hosts, compares the current owners with the targets, and sends a shard
 * command to each host that owns keys that belong elsewhere. Pending commands are not repeated. Concurrent changes,
 * including other administrators' commands, are picked up in the next round.
 */

import { StuckError } from '../../client/errors.ts';
import type { KeyRange, Reason } from '../messages.ts';
import { OrderRefusedError } from './errors.ts';
import { intersection, type KeyLayout, keysIn, type MoveTarget } from './keyLayout.ts';

/** The operations of an administrator that {@link arrange} needs. */
export interface ShardAdmin {
  /** Polls all hosts for the keys that they own. */
  survey(): Promise<KeyLayout>;
  /** Sends `host` a shard command to delegate `range`. Returns the reason if it is rejected. */
  order(host: number, range: KeyRange, recipient: number): Promise<Reason | undefined>;
  nameOf(host: number): string;
  now(): number;
  pause(ms: number): Promise<void>;
}

/** Reported after each round. The key counts are estimates. */
export interface MoveProgress {
  readonly keysLeft: number;
  readonly keysToMove: number;
}

/** The options for moving keys between hosts. See the example of {@link ShtAdministrator}. */
export interface ArrangeOptions {
  /** Called after each round, with the estimates `keysLeft` and `keysToMove`. */
  readonly progress?: ((progress: MoveProgress) => void) | undefined;
  /** How long to wait without progress before failing, in milliseconds. Default: 30,000. */
  readonly patience?: number | undefined;
  /** Stops waiting. Hosts still finish the commands that they have accepted. */
  readonly signal?: AbortSignal | undefined;
}

/** The result of {@link arrange}. */
export interface Arrangement {
  /** The ranges, each with the host that it was assigned to. */
  readonly targets: readonly MoveTarget[];
  /** The final owners of all keys. */
  readonly survey: KeyLayout;
  /** The estimated number of keys moved. */
  readonly moved: number;
  /** How long the move took. */
  readonly tookMs: number;
  /** True if no key needed to move. */
  readonly wasNothing: boolean;
}

interface RemainingWork {
  /** The ranges that no pending command covers, each with its current owner. */
  readonly parts: readonly (MoveTarget & { readonly owner: number })[];
  readonly keys: number;
  /** True if all keys are at their targets. */
  readonly isDone: boolean;
}

/** Rejections that are caused by concurrent moves, and are worth retrying. */
const TRANSIENT_REASONS: readonly Reason[] = [
  'the keys are not all here',
  'some of the keys are on the move already',
  'there are too many orders',
];

/** The limit applies to each host separately. */
const MAX_COMMANDS_PER_ROUND = 16;

const POLL_INTERVAL_MS = 100;
const STALL_TIMEOUT_MS = 30_000;

export async function arrange(
  admin: ShardAdmin,
  targets: readonly MoveTarget[],
  { progress = () => {}, patience: stallTimeout = STALL_TIMEOUT_MS, signal }: ArrangeOptions,
): Promise<Arrangement> {
  const startedAt = admin.now();
  let movedAt = startedAt;
  let lastFingerprint = '';
  let keysToMove: number | undefined;
  for (let round = 0; ; round++) {
    signal?.throwIfAborted();
    const layout = await admin.survey();
    const remaining = remainingWork(layout, targets);
    keysToMove = Math.max(keysToMove ?? 0, remaining.keys);
    progress({ keysLeft: remaining.keys, keysToMove });
    const now = admin.now();
    if (remaining.isDone) {
      const wasNothing = round === 0;
      return { targets, survey: layout, moved: keysToMove, tookMs: now - startedAt, wasNothing };
    }
    const rejection = await sendCommands(admin, remaining);
    const fingerprint = fingerprintOf(layout);
    if (fingerprint !== lastFingerprint) movedAt = now;
    lastFingerprint = fingerprint;
    if (now - movedAt >= stallTimeout)
      throw new StuckError(stallTimeout, rejection ?? describeStall(remaining));
    await admin.pause(POLL_INTERVAL_MS);
  }
}

/** Compares the current owners with the targets. */
function remainingWork(
  { hosts, segments }: KeyLayout,
  targets: readonly MoveTarget[],
): RemainingWork {
  const parts: RemainingWork['parts'][number][] = [];
  let keys = 0;
  let isDone = true;
  for (const segment of segments) {
    for (const { range, recipient } of targets) {
      const part = segment.owner === recipient ? undefined : intersection(segment, range);
      if (part === undefined) continue;
      isDone = false;
      const { owner } = segment;
      const host = owner === undefined ? undefined : hosts[owner];
      if (owner === undefined || host === undefined) continue; // The range is in transit.
      keys += keysIn(host, part);
      for (const unscheduled of withoutScheduled(part, host.orders)) {
        parts.push({ range: unscheduled, recipient, owner });
      }
    }
  }
  return { parts, keys, isDone };
}

/** Returns the parts of `range` that none of `commands` covers. */
function withoutScheduled(
  range: KeyRange,
  commands: readonly { readonly range: KeyRange }[],
): readonly KeyRange[] {
  let parts: readonly KeyRange[] = [range];
  for (const command of commands) {
    parts = parts.flatMap((part) => {
      const shared = intersection(part, command.range);
      if (shared === undefined) return [part];
      const below = { low: part.low, high: shared.low };
      const above = { low: shared.high, high: part.high };
      return [below, above].filter(({ low, high }) => low < high);
    });
  }
  return parts;
}

/** Sends commands to all owners concurrently. Returns the first transient rejection, if any. */
async function sendCommands(
  admin: ShardAdmin,
  { parts }: RemainingWork,
): Promise<string | undefined> {
  const owners = new Set(parts.map(({ owner }) => owner));
  const reasons = await Promise.all(
    [...owners].map(async (owner) => {
      const ownerParts = parts
        .filter((part) => part.owner === owner)
        .slice(0, MAX_COMMANDS_PER_ROUND);
      for (const { range, recipient } of ownerParts) {
        const reason = await admin.order(owner, range, recipient);
        if (reason === undefined) continue;
        if (!TRANSIENT_REASONS.includes(reason)) {
          throw new OrderRefusedError(admin.nameOf(owner), reason);
        }
        return `${admin.nameOf(owner)} rejected a command: ${reason}`;
      }
      return undefined;
    }),
  );
  return reasons.find((reason) => reason !== undefined);
}

const describeStall = ({ parts }: RemainingWork): string =>
  parts.length === 0
    ? 'the keys have not arrived; check that every host is running and that its store is not full'
    : 'shard commands were sent, but no keys have moved';

/** Returns a string that changes whenever keys move. */
const fingerprintOf = ({ hosts, segments }: KeyLayout): string =>
  `${segments.map(({ low, owner }) => `${low}:${owner}`)} ${hosts.map(({ orders }) => orders.length)}`;
