/** # Coverage goals of the lock clients */
import type { FaultKind } from '../../../programs/scenario.ts';
import { DENIED, FORGOTTEN, GAVE_UP, type LibraryCall, LOCK_LOST, OUTAGE_MS } from './calls.ts';
import { isAcquired } from './properties.ts';
import type { ObservedCall, Timeline } from './timeline.ts';

interface Goal {
  /** The goal needs one of these faults. */
  readonly needs?: readonly FaultKind[];
  isMet(timeline: Timeline): boolean;
}

const returns = (op: LibraryCall['op'], reply: unknown): Goal => ({
  isMet: (timeline) => timeline.callsOf(op).some((call) => call.isAnswered && call.reply === reply),
});

const isPendingAt = ({ start, end }: ObservedCall, time: number): boolean =>
  start <= time && time < end;

const strikes = (kind: FaultKind, op: LibraryCall['op']): Goal => ({
  needs: [kind],
  isMet: (timeline) =>
    timeline.faults.some(
      (fault) =>
        fault.kind === kind
        && timeline
          .callsOf(op)
          .some((call) => call.client === fault.program && isPendingAt(call, fault.at)),
    ),
});

export const LOCK_GOALS: Readonly<Record<string, Goal>> = {
  'a lock is acquired while two others wait': {
    isMet(timeline) {
      const locks = timeline.callsOf('lock');
      return locks
        .filter(isAcquired)
        .some(
          ({ key, end }) =>
            locks.filter((other) => other.key === key && isPendingAt(other, end)).length >= 2,
        );
    },
  },
  'a waiter gives up': returns('lock', GAVE_UP),
  'a waiter is paused': strikes('pause', 'lock'),
  'a waiter is killed': strikes('crash', 'lock'),
  'a waiter is denied': returns('lock', DENIED),
  'tryLock finds a lock held': returns('tryLock', undefined),
  'a holder finds its lock lost': {
    ...returns('isHeld', false),
    needs: ['pause', 'partition', 'cut'],
  },
  'a write with a lock is executed': returns('fence', undefined),
  'a former holder tries to write': {
    ...returns('fence', LOCK_LOST),
    needs: ['pause', 'partition', 'cut'],
  },
  'a revision is replaced between a read and its write': returns('swap', false),
  'a prefix of several keys is deleted': {
    isMet: (timeline) => timeline.callsOf('deletePrefix').some(({ reply }) => Number(reply) > 1),
  },
  'a watch yields several changes at once': {
    isMet: (timeline) =>
      timeline.callsOf('commit').some(({ commit }) => Number(commit?.changes.length) > 1),
  },
  'a cache shows several keys': {
    isMet: (timeline) =>
      timeline.callsOf('look').some(({ state }) => Number(state?.entries.length) > 1),
  },
  'a cache is denied': returns('cache', DENIED),
  'the connections of a cache are reset': strikes('reset', 'cache'),
  'a watch yields an expiry': returns('see', 'expired'),
  'a watch ends because changes are forgotten': returns('watch', FORGOTTEN),
  'a watch is denied': returns('watch', DENIED),
  'the connections of a watcher are reset': strikes('reset', 'watch'),
  'a server is cut off for a long time': {
    needs: ['partition'],
    isMet: ({ faults }) => faults.some((fault) => fault.for === OUTAGE_MS),
  },
  'a write is denied': returns('set', DENIED),
  'a privileged request is rejected': returns('forge', undefined),
};
