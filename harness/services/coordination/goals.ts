/** # Coverage goals of coordination campaigns */
import { STORE_FULL } from '../../../impl/rsl/executor.ts';
import type { FaultKind } from '../../programs/scenario.ts';
import { probeGoalsIn } from '../../simulation/smallLimits.ts';
import { DEPLOYMENTS } from '../servers/deployments.ts';
import { scopesOf } from '../servers/limits.ts';
import { SESSION_GOALS } from '../servers/sessions/check.ts';
import { DENIED, FORGOTTEN, GAVE_UP, type LibraryCall } from './deployment.ts';
import { isAcquired } from './properties.ts';
import { OUTAGE_MS, USED_FAULTS } from './scenario.ts';
import type { ObservedCall, Timeline } from './timeline.ts';

interface Goal {
  /** The goal needs one of these faults. */
  readonly needs?: readonly FaultKind[];
  /** `printed` has the lines of all servers. */
  isMet(timeline: Timeline, printed: string): boolean;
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

export const GOALS: Readonly<Record<string, Goal>> = {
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
  'a server relays requests': {
    isMet: (_, printed) => /^Summary: .*\brelayed [1-9]/m.test(printed),
  },
  'another server becomes the leader': {
    isMet: ({ elections }) => elections.length > 1,
    needs: ['pause', 'partition', 'cut', 'crash', 'stop'],
  },
};

export const EARLY_WRITE = 'a key is written before the store has revisions';

/** No checker here allows for a full store. */
export const PROBE_GOALS = probeGoalsIn([...scopesOf(DEPLOYMENTS.store), 'rejections']).filter(
  (goal) => goal !== STORE_FULL.goal,
);

/** Each behaviour reports the goals of both kinds of scenario. */
export const UNMET_GOALS: Readonly<Record<string, boolean>> = Object.fromEntries(
  [...Object.keys({ ...GOALS, ...SESSION_GOALS }), EARLY_WRITE].map((goal) => [goal, false]),
);

/** Buffers fill and requests time out only with faults. */
export const unreachableGoals = (kinds = USED_FAULTS): readonly string[] => [
  ...Object.keys(GOALS).filter((name) =>
    GOALS[name]?.needs?.every((kind) => !kinds.includes(kind)),
  ),
  ...(kinds.includes('partition') ? [] : [EARLY_WRITE]),
  ...(USED_FAULTS.every((kind) => kinds.includes(kind)) ? [] : PROBE_GOALS),
];
