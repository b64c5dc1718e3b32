/**
 * # Checking a service class against itself
 *
 * Replicas execute the same requests, but differ in everything else: when they take snapshots, whether they restart, and
 * which reads they answer. So a sequence is run once undisturbed, and once for each such difference. All runs must have
 * the same transcript. Each adds one difference to the runs before it, so the first that fails identifies the mistake.
 * If the class reads a clock, random numbers or the locale, the runs are repeated with other values of those.
 */
import { crc32 } from 'node:zlib';
import type { Service } from '../../../../impl/apps/service.ts';
import { LONG_BYTES } from '../../../../impl/framework/allocate.ts';
import type { Bytes } from '../../../../spec/framework/bytes.ts';
import { withinMemory } from './counterexample.ts';
import { formatRead, type Read, VARIANTS } from './environment.ts';
import { ClassViolation, type GuardedClass, type RestoreMethod } from './guardedClass.ts';
import { RULES, type Rule } from './rules.ts';
import {
  requireSame,
  requireSameBytes,
  type Sequence,
  sortedBytes,
  stateIn,
  type Transcript,
  transcriptOf,
  type Variation,
} from './transcript.ts';

/**
 * Returns the transcript, or throws a {@link ClassViolation}. Calls `onRepeat` if a second instance reads fewer or more
 * times and random numbers than the first.
 */
export function checkReplicas(
  subject: GuardedClass,
  events: Sequence,
  start = () => subject.initialize(),
  onRepeat?: (reads: 'fewer' | 'more') => void,
): Transcript {
  const run = () => transcriptOf(subject, events, { start });
  const { environment } = subject;
  let firstReads = 0;
  const expected = withinMemory(subject, events, () => {
    const before = environment.draws;
    const transcript = run();
    firstReads = environment.draws - before;
    return transcript;
  });
  if (environment.draws > 0) {
    const before = environment.draws;
    requireSame(subject, RULES.deterministic, expected, blaming(subject, RULES.deterministic, run));
    const repeatedReads = environment.draws - before;
    if (repeatedReads < firstReads) onRepeat?.('fewer');
    if (repeatedReads > firstReads) onRepeat?.('more');
  }
  checkVariations(subject, events, start, expected);
  checkEnvironments(subject, events, (isThorough) => {
    requireSame(subject, RULES.deterministic, expected, run());
    if (isThorough) checkVariations(subject, events, start, expected);
  });
  return expected;
}

/** A longer sequence is run with all variations in only some environments, to save time. */
const MAX_THOROUGH_LENGTH = 10;

/** `check` has passed in the baseline environment, so any violation is caused by what the class reads. */
function checkEnvironments(
  subject: GuardedClass,
  events: Sequence,
  check: (isThorough: boolean) => void,
): void {
  const { environment } = subject;
  if (environment.reads.size === 0) return;
  // The events determine the values, so that a failure file needs no seed.
  const seed = events.reduce(
    (sum, event) => crc32(event.type === 'ask' ? event.request : '.', sum),
    0,
  );
  for (const [index, [kind, variant]] of VARIANTS.entries()) {
    const reads = () => [...environment.reads.values()].filter((read) => read.kind === kind);
    const violationIf = (isVaried?: (read: Read) => boolean): ClassViolation | undefined => {
      environment.use(variant, seed, isVaried);
      try {
        check(events.length <= MAX_THOROUGH_LENGTH || seed % VARIANTS.length === index);
        return undefined;
      } catch (error) {
        if (error instanceof ClassViolation) return error;
        throw error;
      } finally {
        environment.use();
      }
    };
    const found = reads().length > 0 && violationIf();
    if (!found) continue;
    // If the baseline fails now, too, the class has module state.
    const isRepeatable = !violationIf(() => false);
    // Varying one read at a time separates the cause from log lines.
    const read =
      isRepeatable
      && reads().find((each) => violationIf((other) => formatRead(other) === formatRead(each)));
    const rule = isRepeatable ? RULES[kind] : RULES.deterministic;
    const causes = [read && `it calls \`${read.callee}\``, found.evidence.cause];
    subject.step = found.place.step;
    throw subject.violation(
      { ...rule, method: found.place.action, listsReads: !read },
      {
        ...found.evidence,
        ...(read && { cause: causes.filter(Boolean).join('; '), source: read.source }),
      },
    );
  }
}

function checkVariations(
  subject: GuardedClass,
  events: Sequence,
  start: () => Service,
  expected: Transcript,
): void {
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
  if (initial.checksumInSteps) checkChecksumDiffers(subject, events, stateIn(expected));
}

const REPEATED_EVENTS = 8;
/** This many states may share a checksum: in an acceptable sum or XOR, two changes of equal length may cancel out. */
const MAX_COLLIDING_STATES = 3;

/**
 * Detects a weak checksum. Compares the final state, and the states that each of the last requests leads to from it.
 */
function checkChecksumDiffers(subject: GuardedClass, events: Sequence, finalState: Bytes): void {
  const byChecksum = new Map<number, readonly Bytes[]>();
  for (const event of [undefined, ...events.slice(-REPEATED_EVENTS)]) {
    const service = subject.restore('deserialize', [finalState]);
    if (event?.type === 'ask') subject.handle(service, event.request);
    const state = subject.serialize(service);
    const checksum = subject.checksum(service)();
    const others = byChecksum.get(checksum) ?? [];
    // States that differ only in order may collide: ignoring the order is the purpose of `checksumInSteps`.
    if (others.some((other) => other === state || sortedBytes(other).equals(sortedBytes(state))))
      continue;
    for (const other of others) {
      const isSystematic = others.length >= MAX_COLLIDING_STATES && other.length !== state.length;
      if (isSystematic || differInOneValue(other, state))
        requireSameBytes(subject, RULES.weakChecksum, other, state);
    }
    byChecksum.set(checksum, [...others, state]);
  }
}

function differInOneValue(a: Bytes, b: Bytes): boolean {
  const [left = [], right = []] = [a, b].map((state) => state.match(/[\w.-]+|./gs) ?? []);
  return (
    left.length === right.length
    && left.filter((token, index) => token !== right[index]).length === 1
  );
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
