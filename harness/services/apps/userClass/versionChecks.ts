/**
 * # Comparing two versions of a service class
 *
 * *Old requests* come from the generator of the previous version, and *new requests* from that of the current one. A
 * replica changes its version at the first `restore` event of a sequence. `deploymentsGiven` derives from the failed
 * checks which kinds of upgrade and rollback are safe. `RULES` states what each check requires.
 */
import type { Bytes } from '../../../../spec/framework/bytes.ts';
import type { Check } from './counterexample.ts';
import { ClassViolation, type GuardedClass } from './guardedClass.ts';
import { blaming, checkReplicas } from './replicaChecks.ts';
import { RULES, type Rule } from './rules.ts';
import {
  firstMismatch,
  repliesIn,
  requireSame,
  requireSameBytes,
  type Sequence,
  stateIn,
  type Transcript,
  transcriptOf,
} from './transcript.ts';

export const versionOf = ({ serviceClass }: GuardedClass): number =>
  serviceClass.requestsVersion ?? 1;

/** The checks for sequences of old requests. */
export const oldRequestChecks = (previous: GuardedClass, current: GuardedClass) =>
  ({
    // The previous version must itself be a valid service.
    previous: (events) => checkReplicas(previous, events),
    identity() {
      current.step = 0; // A violation is reported at the initial state.
      const isRenamed = previous.serviceClass.serviceName !== current.serviceClass.serviceName;
      if (isRenamed || versionOf(current) < versionOf(previous))
        throw current.violation(RULES.sameService);
    },
    upgrade: (events) => checkContinues(previous, current, events, RULES.upgrade),
    rollback: (events) => checkContinues(current, previous, events, RULES.rollback),
    replies(events) {
      const expected = repliesIn(transcriptOf(previous, events));
      requireSame(current, RULES.sameReplies, expected, transcriptOf(current, events));
    },
    upgradedState: (events) => checkConverges(previous, current, events),
    // With the same `requestsVersion`, both versions must write the same snapshot of a state.
    snapshotVersion(events) {
      if (versionOf(current) !== versionOf(previous)) return;
      const state = stateIn(transcriptOf(previous, events));
      current.step = events.length;
      const snapshotBy = (subject: GuardedClass): Bytes =>
        subject
          .snapshot(subject.restore('deserialize', [state]))()
          .join('');
      const actual = blaming(current, RULES.versionRaised, () => snapshotBy(current));
      requireSameBytes(current, RULES.versionRaised, snapshotBy(previous), actual);
    },
    // Where replies differ anyway, only the bytes can show that no state is lost.
    oneChange(events) {
      const old = transcriptOf(previous, events);
      if (!firstMismatch(repliesIn(old), transcriptOf(current, events))) return;
      const state = stateIn(old);
      const actual = blaming(current, RULES.oneChange, () =>
        reserializedBy(previous, reserializedBy(current, state)),
      );
      requireNoLoss(current, RULES.oneChange, state, actual);
    },
  }) satisfies Record<string, Check>;

/** The checks for sequences that have new requests after the upgrade. */
export const newRequestChecks = (previous: GuardedClass, current: GuardedClass) =>
  ({
    // The current version must be a valid service when it starts from an old snapshot.
    upgraded(events) {
      const { before, after } = splitAtChange(events);
      const chunks = snapshotAfter(previous, before);
      const start = () => current.restore('restore', chunks);
      runAfterChange(before, current, RULES.upgrade, () => checkReplicas(current, after, start));
    },
    lateRollback(events) {
      const state = stateIn(transcriptOf(current, events));
      const actual = blaming(current, RULES.lateRollback, () =>
        reserializedBy(current, reserializedBy(previous, state)),
      );
      requireNoLoss(current, RULES.lateRollback, state, actual);
    },
    // With the same `requestsVersion`, the previous version must handle new requests as the current one does.
    requestsVersion(events) {
      if (versionOf(current) !== versionOf(previous)) return;
      blaming(previous, RULES.versionRaised, () => {
        const expected = transcriptOf(previous, events);
        requireSame(current, RULES.versionRaised, expected, transcriptOf(current, events));
      });
    },
  }) satisfies Record<string, Check>;

export type VersionCheck = keyof (ReturnType<typeof oldRequestChecks>
  & ReturnType<typeof newRequestChecks>);

/** Checks that are not reported if one of the others fails, because they would only repeat it. */
export const EXPLAINED_BY: Partial<Record<VersionCheck, readonly VersionCheck[]>> = {
  upgraded: ['upgrade'],
  oneChange: ['upgrade'],
  upgradedState: ['upgrade', 'replies'],
  lateRollback: ['rollback'],
  requestsVersion: ['snapshotVersion', 'replies', 'upgradedState'],
};

export interface Deployment {
  readonly name: string;
  /** `BLOCKED` means that servers refuse it. */
  readonly verdict: 'SAFE' | 'UNSAFE' | 'UNKNOWN' | 'BLOCKED';
  readonly because: readonly VersionCheck[];
}

/** The checks needed by any deployment, an upgrade after clean stops, one that replays the log, and a rollback. */
const ALWAYS = ['identity', 'snapshotVersion', 'requestsVersion'] as const;
const CLEAN = [...ALWAYS, 'upgrade', 'upgraded'] as const;
const REPLAY = [...CLEAN, 'replies', 'upgradedState'] as const;
const ROLLBACK = [...ALWAYS, 'rollback', 'lateRollback'] as const;

/** If one of these fails, the other checks may have missed something. */
const DOUBTS = ['previous', 'oneChange'] as const;

export function deploymentsGiven(
  failed: readonly string[],
  isVersionRaised: boolean,
): readonly Deployment[] {
  const judge = (name: string, needs: readonly VersionCheck[]): Deployment => {
    const because = needs.filter((check) => failed.includes(check));
    if (because.length > 0) return { name, verdict: 'UNSAFE', because };
    const doubts = DOUBTS.filter((check) => failed.includes(check));
    return { name, verdict: doubts.length > 0 ? 'UNKNOWN' : 'SAFE', because: doubts };
  };
  const upgrades = [
    judge('upgrade with clean stops and no requests meanwhile', CLEAN),
    judge('upgrade after a crash or kill -9', REPLAY),
    // Both versions execute the old requests, and the new one receives old snapshots. None goes to a lower version.
    judge('rolling upgrade under load', isVersionRaised ? REPLAY : [...REPLAY, 'rollback']),
  ];
  if (!isVersionRaised) {
    return [
      ...upgrades,
      judge('rollback with clean stops and no requests meanwhile', ROLLBACK),
      judge('rollback under load or after a crash', [...REPLAY, 'rollback', 'lateRollback']),
    ];
  }
  return [
    ...upgrades,
    { name: 'rollback to the lower requestsVersion', verdict: 'BLOCKED', because: [] },
    // These two deploy the old logic with the raised `requestsVersion`.
    judge('rollback before any new request', ['identity', 'rollback']),
    judge('rollback after new requests', ROLLBACK),
  ];
}

export function splitAtChange(events: Sequence): { before: Sequence; after: Sequence } {
  const length = events.findIndex(({ type }) => type === 'restore') + 1;
  return { before: events.slice(0, length), after: events.slice(length) };
}

function snapshotAfter(subject: GuardedClass, events: Sequence): readonly Bytes[] {
  const service = subject.initialize();
  transcriptOf(subject, events, { start: () => service });
  return subject.snapshot(service)();
}

const reserializedBy = (subject: GuardedClass, state: Bytes): Bytes =>
  subject.serialize(subject.restore('deserialize', [state]));

function requireNoLoss(subject: GuardedClass, rule: Rule, expected: Bytes, actual: Bytes): void {
  if (!extendsJson(actual, expected)) requireSameBytes(subject, rule, expected, actual);
}

/** True if both are JSON, and `actual` differs only by additional fields. */
function extendsJson(actual: Bytes, expected: Bytes): boolean {
  const contains = (whole: unknown, part: unknown): boolean =>
    typeof part === 'object' && part !== null
      ? Object.getOwnPropertyNames(part).every((key) =>
          contains(Object(whole)[key], Reflect.get(part, key)),
        )
      : whole === part;
  try {
    return contains(JSON.parse(actual), JSON.parse(expected));
  } catch {
    return false;
  }
}

/** Reports any violation in `run` as one of `rule`, with its step counted from the start of `before`. */
function runAfterChange<Result>(
  before: Sequence,
  subject: GuardedClass,
  rule: Rule,
  run: () => Result,
): Result {
  try {
    return run();
  } catch (error) {
    if (!(error instanceof ClassViolation)) throw error;
    subject.step = before.length + error.place.step;
    throw subject.violation({ ...rule, method: error.place.action }, error.evidence);
  }
}

/** The outputs after the change of version: of a replica that restarts, and of one that receives the state. */
function transcriptsAfterChange(
  from: GuardedClass,
  to: GuardedClass,
  events: Sequence,
  rule: Rule,
): readonly Transcript[] {
  const { before, after } = splitAtChange(events);
  const chunks = snapshotAfter(from, before);
  return (['restore', 'deserializeInSteps'] as const).map((method) =>
    runAfterChange(before, to, rule, () =>
      transcriptOf(to, after, { start: () => to.restore(method, chunks) }),
    ).map((output) => ({ ...output, step: before.length + output.step })),
  );
}

/** While both versions reply the same, so must a replica that changes from one to the other. */
function checkContinues(from: GuardedClass, to: GuardedClass, events: Sequence, rule: Rule): void {
  const replies = repliesIn(transcriptOf(from, events));
  const start = splitAtChange(events).before.length;
  const end = firstMismatch(replies, transcriptOf(to, events))?.step ?? Number.POSITIVE_INFINITY;
  const agreed = replies.filter(({ step }) => step > start && step < end);
  for (const actual of transcriptsAfterChange(from, to, events, rule))
    requireSame(to, rule, agreed, actual);
}

/** Compares a replica that changes its version during the sequence with one that replays the whole log. */
function checkConverges(from: GuardedClass, to: GuardedClass, events: Sequence): void {
  for (const actual of transcriptsAfterChange(from, to, events, RULES.sameState))
    requireSameBytes(to, RULES.sameState, stateIn(transcriptOf(to, events)), stateIn(actual));
}
