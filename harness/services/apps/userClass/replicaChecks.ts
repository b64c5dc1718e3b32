/**
 * # Checking a service class against itself
 *
 * Replicas execute the same requests, but differ in everything else: when they take snapshots, whether they restart, and
 * which reads they answer. So a sequence is run once undisturbed, and once for each such difference. All runs must have
 * the same transcript. Each adds one difference to the runs before it, so the first that fails identifies the mistake.
 */
import type { Service } from '../../../../impl/apps/service.ts';
import { LONG_BYTES } from '../../../../impl/framework/allocate.ts';
import { ClassViolation, type GuardedClass, type RestoreMethod } from './guardedClass.ts';
import { RULES, type Rule } from './rules.ts';
import {
  requireSame,
  requireSameBytes,
  type Sequence,
  type Transcript,
  transcriptOf,
  type Variation,
} from './transcript.ts';

/** Returns the transcript, or throws a {@link ClassViolation}. */
export function checkReplicas(
  subject: GuardedClass,
  events: Sequence,
  start = () => subject.initialize(),
): Transcript {
  const expected = transcriptOf(subject, events, { start });
  const compare = (rule: Rule, variation: Variation): void => {
    const actual = blaming(subject, rule, () =>
      transcriptOf(subject, events, { start, ...variation }),
    );
    requireSame(subject, rule, expected, actual);
  };
  const initial = start();
  compare(RULES.deterministic, { restart: keepingInstance(start) });
  compare(RULES.keptRequest, {
    // A long request has a buffer of its own, which the service may keep.
    handle: (service, request) =>
      subject.handle(service, request, request.length < LONG_BYTES.value),
  });
  compare(RULES.serializeWrites, {
    restart: keepingInstance((service) => subject.serialize(service)),
  });
  if (initial.reads) compare(RULES.readWrites, checkingReads(subject, initial));
  compare(RULES.restored, restarting(subject, 'deserialize', 'serialize'));
  if (initial.snapshot) {
    const rule = { ...RULES.restoreMethods, method: 'snapshot' };
    compare(rule, restarting(subject, 'deserialize', 'snapshot'));
    const checks: (() => void)[] = [];
    const restart = keepingInstance((service) => checks.push(openSnapshot(subject, service)));
    compare({ ...RULES.serializeWrites, method: 'snapshot' }, { restart });
    for (const check of checks) blaming(subject, RULES.snapshotIsolated, check);
  }
  for (const method of ['deserializeInSteps', 'restore'] as const) {
    if (subject.serviceClass[method])
      compare({ ...RULES.restoreMethods, method }, restarting(subject, method, 'snapshot'));
  }
  if (initial.snapshot ?? initial.checksumInSteps) {
    const checks: (() => void)[] = [];
    compare(RULES.checksum, {
      restart: keepingInstance((service) => checks.push(openChecksum(subject, service))),
    });
    for (const check of checks) check();
  }
  return expected;
}

/** Reports a throw in `run` as a violation of the rule, since the service did not throw without the variation. */
export function blaming<Result>(subject: GuardedClass, rule: Rule, run: () => Result): Result {
  try {
    return run();
  } catch (error) {
    if (!(error instanceof ClassViolation) || error.clause !== RULES.throws.clause) throw error;
    throw subject.violation({ ...rule, method: error.place.action }, error.evidence);
  }
}

/** A `restart` that only runs the action, and continues with the same instance. */
const keepingInstance =
  (action: (service: Service) => unknown) =>
  (service: Service): Service => {
    action(service);
    return service;
  };

const restarting = (
  subject: GuardedClass,
  method: RestoreMethod,
  from: 'serialize' | 'snapshot',
): Variation => ({
  restart(service) {
    const chunks = from === 'snapshot' ? subject.snapshot(service)() : [subject.serialize(service)];
    return subject.restore(method, chunks);
  },
});

const checkingReads = (subject: GuardedClass, initial: Service): Variation => ({
  handle(service, request) {
    const isRead = subject.reads(service, request);
    if (isRead !== subject.reads(initial, request)) throw subject.violation(RULES.readsUsesState);
    if (!isRead) return subject.handle(service, request);
    const before = subject.serialize(service);
    const reply = subject.handle(service, request);
    requireSameBytes(subject, RULES.readWrites, before, subject.serialize(service));
    return reply;
  },
});

/** Starts a snapshot. Returns a function that reads it, and compares it with the state at its start. */
function openSnapshot(subject: GuardedClass, service: Service): () => void {
  const expected = subject.serialize(service);
  const readChunks = subject.snapshot(service);
  return () => {
    const actual = subject.serialize(subject.restore('deserialize', readChunks()));
    requireSameBytes(subject, RULES.snapshotIsolated, expected, actual);
  };
}

/** Starts a checksum. Returns a function that completes it, and compares it with that of a restored copy. */
function openChecksum(subject: GuardedClass, service: Service): () => void {
  const copy = subject.restore('deserialize', [subject.serialize(service)]);
  const expected = subject.checksum(copy)();
  const complete = subject.checksum(service);
  return () => {
    if (complete() !== expected) throw subject.violation(RULES.checksum);
  };
}
