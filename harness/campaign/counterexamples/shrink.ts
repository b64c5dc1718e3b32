/**
 * # Shrinking
 *
 * Reduces a failing schedule to events that are all needed, by removing ever smaller parts and keeping each result that
 * still fails for the same reason. This is delta debugging (Zeller and Hildebrandt, 2002), without its search through
 * subsets alone, which never helps here. Before that, entire groups of events are removed: all events of one host,
 * action or sender. Clocks are frozen where possible, so that no host acts on a timeout. Then the
 * rewrites of `rewrites.ts` remove detours, which the removal of events alone cannot.
 *
 * An implementation's steps are expensive to check, and most expensive to refuse. So if one of them is the violation,
 * each candidate is cut to that step's causal past, previewed without checks, run without disks if they do not matter,
 * and refused after a short search.
 *
 * The configuration is moved as close to the default as possible, with the fewest hosts and clients. `shrinkAll`
 * alternates between that (`simplerConfig`) and the removal of events (`Shrinker.cut`), until no event is removed.
 */
import { hash } from 'node:crypto';
import { z } from '../../../impl/zod.ts';
import { IDLE } from '../../../protocol/framework/action.ts';
import type { BoundaryViolation } from '../../../refinement/framework/violation.ts';
import { equal } from '../../../spec/framework/equal.ts';
import { neededSteps } from '../../record/dependencies.ts';
import type { Plan } from '../../simulator/faults/plan.ts';
import { isTerminationClause } from '../../simulator/supervision/stepTimeout.ts';
import type { Behaviours } from '../behaviour/behaviour.ts';
import type { BehaviourRunOptions } from '../behaviour/behaviourRun.ts';
import type { BehaviourOutcome } from '../behaviour/outcome.ts';
import { type Schedule, type ScheduledEvent, WAITS_MS } from '../behaviour/schedule.ts';
import { EventList, withNamesSwapped, withoutNumbered } from '../behaviour/shrinkEvents.ts';
import type { AnyCampaignService, TestCase } from '../services.ts';
import { type Preview, previewOf } from './preview.ts';
import {
  type Rewrite,
  withChoiceChanged,
  withHostsSwapped,
  withoutSpontaneousPair,
} from './rewrites.ts';

/**
 * The maximum number of events and steps replayed while shrinking: about a minute's work. It is not a time limit,
 * so that the result does not depend on the machine's load.
 */
const EVENT_BUDGET = 1_000_000;
/**
 * After a counting phase, a replay of more events than this costs more of the budget, in proportion. Its states are
 * large, and most of its events are needed for counting.
 */
const CHEAP_EVENTS = 100;
/** What an event costs in a replay without checks. With them, it and its step cost 2. */
const PREVIEW_COST = 0.4;
/** Up to this many events, every window and every pair is tried. The cost of that is cubic in the number of events. */
const MAX_EXHAUSTIVE_EVENTS = 24;
/** Up to this many events, rewrites are tried, at a quadratic cost. Above it, shrinking ends early. */
const MAX_FINE_EVENTS = 64;

/** Above this number of events, it pays to compute which ones the violation depends on. */
const DEPENDENCY_THRESHOLD = 30;

/** How many behaviours are tried in a simpler configuration, and how many steps each may have. */
const SEARCHES = 4;
const MAX_STEPS = 300;

/** The violation that a shrunk schedule must still produce. */
export type ShrinkTarget = Pick<BoundaryViolation, 'boundary' | 'clause'>
  & Partial<Pick<BoundaryViolation, 'place'>>;

export interface ShrinkResult {
  readonly schedule: Schedule;
  readonly outcome: BehaviourOutcome;
  /** True if shrinking stopped early, so that a shorter schedule may exist. */
  readonly endedEarly?: boolean;
}

type Signal = Pick<AbortSignal, 'aborted'>;

/** Returns a signal that aborts after `seconds`, or when `signal` does. */
export function timeLimit(seconds: number, signal?: Signal): Signal {
  const deadline = performance.now() + seconds * 1_000;
  return {
    get aborted() {
      return signal?.aborted === true || performance.now() >= deadline;
    },
  };
}

/**
 * Returns the smallest schedule found that still produces the target violation. It first requires the same clause, and
 * then only the same invariant (by its number). If the input produces a different violation, that becomes the target;
 * if it produces none, it is returned unchanged.
 *
 * `signal` stops the search with the best result so far. `onProgress` is called with the number of events at the start
 * and whenever it falls.
 */
export const shrink = (
  behaviours: Behaviours,
  schedule: Schedule,
  target: ShrinkTarget,
  signal?: Signal,
  onProgress?: (events: number) => void,
): ShrinkResult =>
  shrinkAll({ behaviours: () => behaviours }, {}, schedule, target, signal, onProgress);

/** Like {@link shrink}, but also simplifies the configuration. */
export function shrinkAll(
  service: Pick<AnyCampaignService, 'behaviours' | 'usual'>,
  testCase: Partial<TestCase<unknown>>,
  schedule: Schedule,
  target: ShrinkTarget,
  signal?: Signal,
  onProgress?: (events: number) => void,
): ShrinkResult & { readonly config: unknown } {
  const behaviours = service.behaviours(testCase.config);
  const shrinkWith = (presumed: BehaviourRunOptions['presumed']) => {
    onProgress?.(schedule.events.length);
    const shrinker = new Shrinker(behaviours, schedule, { signal, onProgress, presumed });
    return runRounds(service, testCase, shrinker, target);
  };
  if (!isOfLastStep(behaviours, target)) return shrinkWith(undefined);
  // Only the result is checked with disks and the full search. If its violation is then gone, shrinking starts again.
  const result = shrinkWith(target);
  const outcome = service.behaviours(result.config).replay(result.schedule, { schedule: true });
  return outcome.violation?.clause === result.outcome.violation?.clause
    ? { ...result, outcome }
    : shrinkWith(undefined);
}

/** True if an implementation of a description takes a wrong step. Such a counterexample ends with that step. */
const isOfLastStep = (
  { explainsSteps }: Behaviours,
  violation: ShrinkTarget | undefined,
): boolean =>
  explainsSteps === true && violation?.boundary === 'B1' && !isTerminationClause(violation.clause);

function runRounds(
  service: Pick<AnyCampaignService, 'behaviours' | 'usual'>,
  { config, plan }: Partial<TestCase<unknown>>,
  shrinker: Shrinker,
  target: ShrinkTarget,
): ShrinkResult & { readonly config: unknown } {
  const { violation } = shrinker.best.outcome;
  if (violation === undefined) return { ...shrinker.best, config };
  const wanted = violation.clause === target.clause ? target : violation;
  const isLiveness = wanted.boundary === 'liveness';
  let simple = config;
  let round = 0;
  for (const matches of isLiveness ? [hasSameInvariant] : [hasSameClause, hasSameInvariant]) {
    shrinker.accepts = (found) => matches(found, wanted);
    shrinker.cutDisks();
    shrinker.cutIdleSteps();
    shrinker.cutBeforeLeap();
    if (plan?.counting) shrinker.cheapEvents = CHEAP_EVENTS;
    // Round 0 may simplify the configuration only coarsely, so a second round always follows.
    for (let before = Number.POSITIVE_INFINITY; shrinker.size < before || round < 2; round++) {
      before = shrinker.size;
      simple = simplerConfig(service, simple, shrinker, round === 0 ? plan : undefined);
      shrinker.cut();
    }
  }
  return {
    ...shrinker.best,
    endedEarly: shrinker.isExhausted || shrinker.size > MAX_FINE_EVENTS,
    config: simple,
  };
}

/**
 * Returns the simplest configuration that produces the same violation. `plan` is given only in the first round, when
 * the schedule is still long. That round tries few configurations, but also generates new behaviours from the plan,
 * because fewer hosts may need different events. Later rounds replay the schedule, and simplify field by field.
 */
function simplerConfig(
  service: Pick<AnyCampaignService, 'behaviours' | 'usual'>,
  config: unknown,
  shrinker: Shrinker,
  plan: Plan | undefined,
): unknown {
  const { usual: defaults } = service;
  if (defaults === undefined) return config;
  const accepts = (simpler: unknown): boolean => {
    const behaviours = behavioursIfValid(service, simpler);
    return behaviours !== undefined && shrinker.tryConfiguration(behaviours, plan);
  };
  if (plan === undefined) {
    shrinker.preferFirstHosts();
    return simplify(config, defaults, accepts);
  }
  // First reduces only the counts, and then tries the defaults for all other fields at once.
  const fewer = simplify(config, withCountsOf(defaults, config), accepts);
  const simpler = withCountsOf(fewer, defaults);
  const behaviours = equal(simpler, fewer) ? undefined : behavioursIfValid(service, simpler);
  return behaviours !== undefined && shrinker.tryConfiguration(behaviours) ? simpler : fewer;
}

/** Returns `config` with the numeric fields of `counts`, such as the numbers of hosts and clients. */
const withCountsOf = (counts: unknown, config: unknown): unknown => ({
  ...Object(config),
  ...Object.fromEntries(
    Object.entries(Object(counts)).filter(([, count]) => Number.isFinite(count)),
  ),
});

/** Returns `undefined` if the configuration is invalid. */
export function behavioursIfValid(
  service: Pick<AnyCampaignService, 'behaviours'>,
  config: unknown,
): Behaviours | undefined {
  try {
    return service.behaviours(config);
  } catch (error) {
    if (error instanceof z.ZodError || error instanceof RangeError) return undefined;
    throw error;
  }
}

const hasSameClause = (found: ShrinkTarget, wanted: ShrinkTarget): boolean =>
  found.clause === wanted.clause && hasSameInvariant(found, wanted);

/** At B1, where all actions share their clauses, the action must match too, if `wanted` names one. */
const hasSameInvariant = (found: ShrinkTarget, wanted: ShrinkTarget): boolean =>
  found.boundary === wanted.boundary
  && invariantOf(found.clause) === invariantOf(wanted.clause)
  && (found.boundary !== 'B1' || found.place?.action === (wanted.place ?? found.place)?.action);

/** The outermost clause, which for an invariant is its number. */
const invariantOf = (clause: string): string => clause.split(': ', 1)[0] ?? clause;

interface Attempt extends Pick<BehaviourRunOptions, 'wanted'> {
  /** Changes to the schedule besides its events. */
  readonly changes?: Partial<Schedule>;
  /** If true, the schedule is checked even if its last step is of another kind. */
  readonly skipsPreview?: boolean;
}

interface ShrinkerOptions extends Pick<BehaviourRunOptions, 'presumed'> {
  readonly signal: Signal | undefined;
  readonly onProgress: ((events: number) => void) | undefined;
}

class Shrinker {
  best: ShrinkResult;
  /** Decides whether an attempt's violation is the one being shrunk. `shrinkAll` relaxes it between its phases. */
  accepts: (found: ShrinkTarget) => boolean = () => true;
  cheapEvents = Number.POSITIVE_INFINITY;
  #behaviours: Behaviours;
  #events: EventList;
  readonly #signal: Signal | undefined;
  readonly #onProgress: ((events: number) => void) | undefined;
  readonly #presumed: BehaviourRunOptions['presumed'];
  readonly #isOfLastStep: boolean;
  readonly #previews = new WeakMap<ShrinkResult, Preview | undefined>();
  #withoutDisks = false;
  #budget = EVENT_BUDGET;
  /** The violations of the schedules that were rejected, by digest. Passes repeat many attempts. */
  #rejected = new Map<string, ShrinkTarget | undefined>();

  constructor(
    behaviours: Behaviours,
    schedule: Schedule,
    { signal, onProgress, presumed }: ShrinkerOptions,
  ) {
    this.#presumed = presumed;
    this.#behaviours = behaviours;
    this.#signal = signal;
    this.#onProgress = onProgress;
    const outcome = behaviours.replay(schedule, { schedule: true, presumed });
    this.best = { schedule, outcome };
    this.#isOfLastStep = isOfLastStep(behaviours, outcome.violation);
    this.#events = eventsOf(schedule, outcome);
  }

  /** True if no attempt may be made. */
  get isExhausted(): boolean {
    return this.#budget <= 0 || this.#signal?.aborted === true;
  }

  get size(): number {
    return this.#events.all.length;
  }

  /** Removes as many events as possible while `accepts` holds for the violation. */
  cut(): void {
    this.#reviveHosts();
    this.#try([]);
    this.#healImmediately();
    this.#cutUnrelated();
    this.#tryIf(withZeroClocks(this.#events.all));
    this.#simplifyFaults();
    for (const kind of KINDS) this.#cutKinds(kind);
    this.cutDisks();
    // Coarse pass: remove halves, quarters and so on, until nothing changes. Start at the end, because later events
    // depend on earlier ones.
    for (let before = -1; before !== this.size;) {
      before = this.size;
      for (let size = Math.ceil(before / 2); size >= 1; size = size > 1 ? Math.ceil(size / 2) : 0) {
        this.#cutWindows(size, Math.ceil(size / 2));
      }
      for (let index = 0; index < this.size && !this.isExhausted; index++) {
        if (this.#isOfLastStep) this.#shortenWait(index);
        else this.#tryIf(withoutWait(this.#events.all, index));
      }
      if (this.size === before && before > MAX_EXHAUSTIVE_EVENTS) this.#cutSenders();
    }
    this.#cutFinely();
    if (this.#isOfLastStep) return;
    for (let index = 0; index < this.size && !this.isExhausted; index++) {
      this.#tryIf(withPreviousClock(this.#events.all, index));
    }
  }

  /** Tries to remove the idle steps of an implementation. A host's first step stays, because it sets the timers. */
  cutIdleSteps(): void {
    if (!this.#behaviours.explainsSteps) return;
    const { actions = [] } = this.best.outcome;
    const started = new Set<string>();
    this.#keep((event, index) => {
      if ('restart' in event) started.delete(event.restart);
      if (!('step' in event)) return true;
      const isFirst = !started.has(event.step);
      started.add(event.step);
      return isFirst || actions[index] !== IDLE;
    });
  }

  /** Tries to begin with the last leap that is needed, because a raised packet depends on no earlier event. */
  cutBeforeLeap(): void {
    const limits = this.#events.all.map((event) =>
      'raise' in event ? event.raise?.limit : undefined,
    );
    for (const limit of new Set(limits.toReversed())) {
      const first = limits.indexOf(limit);
      if (limit === undefined || !this.#try(this.#events.filter((_, index) => index >= first)))
        continue;
      this.#cutUnrelated();
      // Hosts that only wait for their timers are often not needed.
      for (const kind of KINDS) this.#cutKinds(kind);
      return;
    }
  }

  /** An implementation fires every timer that is due, so a long wait costs events that nothing else needs. */
  #shortenWait(index: number): void {
    for (const events of withRoundWait(this.#events.all, index)) if (this.#try(events)) return;
  }

  /** Tries to go on without disks, which also removes all restarts. */
  cutDisks(): void {
    if (this.#presumed === undefined || this.#withoutDisks) return;
    this.#withoutDisks = true;
    this.#withoutDisks = this.#try(this.#events.all, { skipsPreview: true });
  }

  /** Runs the finer passes until none removes an event. After a removal it starts again with the first. */
  #cutFinely(): void {
    // No hosts are swapped in a liveness violation, because the clock readings after healing are fixed for each host.
    const hosts = this.best.schedule.thenFair ? [] : (this.#behaviours.hosts ?? []);
    const isShort = (): boolean => this.size <= MAX_EXHAUSTIVE_EVENTS;
    const passes = [
      () => this.#cutAllWindows(isShort() ? this.size : 1),
      () => this.#simplifyFaults(),
      () => this.#cutNumbered(),
      () => isShort() && this.#cutPairs(),
      () => this.#cutSenders(),
      () => this.#isOfLastStep && this.#rewrite(withoutTimeout),
      () => this.#rewrite((events, index) => withHostsSwapped(events, index, hosts)),
      () => this.#rewrite(withChoiceChanged),
      () => isShort() || this.#rewrite(withoutSpontaneousPair),
    ];
    for (let before = -1; before !== this.size && this.size <= MAX_FINE_EVENTS;) {
      before = this.size;
      for (const pass of passes) if (this.size === before) pass();
    }
  }

  /** A protocol round takes several steps, so windows of up to `maxSize` events are removed at every offset. */
  #cutAllWindows(maxSize: number): void {
    for (let size = maxSize; size >= 1; size--) this.#cutWindows(size, 1);
  }

  /**
   * Tries to remove each event, while the receivers of its packets get substitutes. In a short schedule no preview
   * decides, so that every remaining event is needed.
   */
  #cutSenders(): void {
    this.#rewrite(
      (events, index) => [events.toSpliced(index, 1)],
      this.size <= MAX_EXHAUSTIVE_EVENTS,
    );
  }

  /** Tries the rewrites at each event, from the last to the first. */
  #rewrite(
    rewritesAt: (events: Rewrite, index: number) => Iterable<Rewrite>,
    skipsPreview = false,
  ): void {
    for (let index = this.size - 1; index >= 0 && !this.isExhausted; index--) {
      if (index >= this.size) continue;
      const { received = [] } = this.best.outcome;
      const current = this.#events.all.map((event, i) => ({ event, received: received[i] }));
      for (const rewrite of rewritesAt(current, index)) {
        const events = rewrite.map(({ event }) => event);
        const wanted = rewrite.map((each) => each.received);
        if (this.#try(events, { wanted, skipsPreview })) break;
      }
    }
  }

  /** Removes, in one attempt, all steps that the violation does not depend on. */
  #cutUnrelated(): void {
    const { protocol, refinement } = this.#behaviours;
    let before = Number.POSITIVE_INFINITY;
    while (DEPENDENCY_THRESHOLD < this.size && this.size < before) {
      if (protocol === undefined || this.isExhausted) return;
      before = this.size;
      const { record, stepsBefore = [] } = this.#replay(this.#scheduleOf(this.#events.all), {
        record: true,
      });
      if (record === undefined || record.omitted > 0) return;
      const needed = neededSteps(record, protocol, refinement);
      this.#keep((_, event) => {
        const [first = 0, next = record.steps.length] = stepsBefore.slice(event, event + 2);
        // Some events have no steps, such as those of a disk.
        if (first === next) return true;
        for (let step = first; step < next; step++) if (needed.has(step)) return true;
        return false;
      });
    }
  }

  /**
   * Switches to another configuration if it produces the same violation, either with the current events or in a
   * behaviour generated from `plan`.
   */
  tryConfiguration(behaviours: Behaviours, plan?: Plan): boolean {
    const before = this.#behaviours;
    const rejected = this.#rejected;
    // With other network guarantees, it would not be a behaviour of the system under test.
    if (!equal(behaviours.channels, before.channels)) return false;
    this.#behaviours = behaviours;
    this.#rejected = new Map();
    const isSame = this.#try(this.#events.all, { skipsPreview: true });
    if (isSame || (plan ? this.#search(plan) : this.#replaceHosts(before))) return true;
    this.#behaviours = before;
    this.#rejected = rejected;
    return false;
  }

  /** Tries to let a remaining host take the steps of one that only the configuration `before` has. */
  #replaceHosts(before: Behaviours): boolean {
    if (!this.#isOfLastStep) return false;
    const { hosts = [] } = this.#behaviours;
    const attempt = { wanted: this.best.outcome.received, skipsPreview: true };
    const isReplaced = (dropped: string): boolean =>
      !hosts.includes(dropped)
      && hosts.some((host) =>
        this.#try(withNamesSwapped(this.#events.all, [host, dropped]), attempt),
      );
    return before.hosts?.some(isReplaced) === true;
  }

  #search(plan: Plan): boolean {
    const steps = Math.min(plan.steps, this.size);
    // Running long behaviours costs more time than it saves.
    if (steps > MAX_STEPS) return false;
    for (let seed = plan.seed; seed < plan.seed + SEARCHES && !this.isExhausted; seed++) {
      const { seen, schedule, violation } = this.#behaviours.run(
        { ...plan, seed, steps },
        { schedule: true },
      );
      this.#budget -= seen.steps;
      if (violation && schedule && this.#try(schedule.events, { skipsPreview: true })) return true;
    }
    return false;
  }

  /** Moves the events of later hosts to unused earlier ones, so that the later hosts can be dropped. */
  preferFirstHosts(): void {
    const { hosts = [] } = this.#behaviours;
    // The events mention a host if renaming it changes them.
    const isUsed = (host: string): boolean =>
      !equal(withNamesSwapped(this.#events.all, [host, '']), this.#events.all);
    for (const host of hosts) {
      const later = hosts.slice(hosts.indexOf(host) + 1).findLast(isUsed);
      if (later === undefined) return;
      if (!isUsed(host)) this.#try(withNamesSwapped(this.#events.all, [host, later]));
    }
  }

  /** Tries to remove windows of `size` events, starting every `stride` events. */
  #cutWindows(size: number, stride: number): void {
    for (let from = this.size - size; from > -stride && !this.isExhausted; from -= stride) {
      this.#keep((_, index) => index < from || index >= from + size);
    }
  }

  /** Tries to remove each message that has a sequence number, renumbering the later ones. */
  #cutNumbered(): void {
    for (let index = this.size - 1; index >= 0; index--) {
      this.#tryIf(withoutNumbered(this.#events, index));
    }
  }

  /** Tries to remove each pair of events, with everything that depends on their packets. */
  #cutPairs(): void {
    for (let last = this.size - 1; last > 0; last--) {
      for (let first = Math.min(last, this.size) - 1; first >= 0; first--) {
        this.#keep((_, index) => index !== first && index !== last);
      }
    }
  }

  /** Tries to keep up each host that stays down. */
  #reviveHosts(): void {
    for (const host of this.best.schedule.thenFair?.silent ?? []) {
      const { thenFair } = this.best.schedule;
      if (thenFair === undefined) return;
      const silent = thenFair.silent.filter((other) => other !== host);
      this.#try(this.#events.all, { changes: { thenFair: { ...thenFair, silent } } });
    }
  }

  /** Tries to heal the network at the time of the last event. */
  #healImmediately(): void {
    const { healsAt = 0 } = this.best.schedule;
    const last = this.#events.all.findLast((event) => 'step' in event);
    const time = last !== undefined && 'step' in last ? (last.time ?? 0) : 0;
    if (time < healsAt) this.#try(this.#events.all, { changes: { healsAt: time } });
  }

  /** Tries to replace machine faults with plain process kills. */
  #simplifyFaults(): void {
    const events = this.#events.all;
    const faults = events.flatMap((event, index) => ('fault' in event ? [index] : []));
    const plain = (event: ScheduledEvent): ScheduledEvent =>
      'fault' in event ? { restart: event.restart } : event;
    if (faults.length === 0 || this.#try(events.map(plain))) return;
    for (const fault of faults) {
      this.#try(this.#events.all.map((event, index) => (index === fault ? plain(event) : event)));
    }
  }

  /** Tries to remove all events of one kind, for each kind in turn. */
  #cutKinds(kindOf: (event: ScheduledEvent) => string | undefined): void {
    for (const kind of new Set(this.#events.all.map(kindOf))) {
      if (kind !== undefined) this.#keep((event) => kindOf(event) !== kind);
    }
  }

  #keep(predicate: (event: ScheduledEvent, index: number) => boolean): void {
    if (this.isExhausted) return;
    const events = this.#events.filter(
      this.#isOfLastStep ? this.#events.inCausalPast(predicate) : predicate,
    );
    if (events.length < this.size) this.#try(events);
  }

  #scheduleOf(events: readonly ScheduledEvent[]): Schedule {
    return { ...this.best.schedule, events: [...events] };
  }

  #replay(schedule: Schedule, options: BehaviourRunOptions): BehaviourOutcome {
    const outcome = this.#behaviours.replay(schedule, {
      ...options,
      schedule: true,
      presumed: this.#presumed,
      withoutDisks: this.#withoutDisks,
    });
    const { length } = schedule.events;
    this.#budget -= (length + outcome.seen.steps) * Math.max(1, length / this.cheapEvents);
    return outcome;
  }

  #passesPreview(schedule: Schedule, wanted: Attempt['wanted']): boolean {
    const unchecked = this.#isOfLastStep ? this.#behaviours.unchecked?.() : undefined;
    if (unchecked === undefined) return true;
    const preview = this.#previews.getOrInsertComputed(this.best, (best) =>
      previewOf(best.outcome, unchecked.replay(best.schedule, { schedule: true })),
    );
    if (preview === undefined) return true;
    this.#budget -= PREVIEW_COST * schedule.events.length;
    return preview(unchecked.replay(schedule, { schedule: true, wanted }));
  }

  #tryIf(events: readonly ScheduledEvent[] | undefined): void {
    if (events !== undefined) this.#try(events);
  }

  /** Adopts these events if their violation is accepted and the schedule does not grow. */
  #try(
    events: readonly ScheduledEvent[],
    { changes, wanted, skipsPreview }: Attempt = {},
  ): boolean {
    if (this.isExhausted) return false;
    const schedule = { ...this.#scheduleOf(events), ...changes };
    const attempt = [schedule, wanted !== undefined, this.#withoutDisks];
    const key = hash('sha1', JSON.stringify(attempt), 'base64');
    const isAccepted = (found?: ShrinkTarget): boolean =>
      found !== undefined && this.accepts(found);
    // A rejected schedule is replayed only if `accepts` has since been relaxed to allow its violation.
    if (this.#rejected.has(key) && !isAccepted(this.#rejected.get(key))) return false;
    if (!skipsPreview && !this.#passesPreview(schedule, wanted)) {
      this.#rejected.set(key, undefined);
      return false;
    }
    const outcome = this.#replay(schedule, { wanted });
    const { violation: found } = outcome;
    if (!isAccepted(found)) {
      this.#rejected.set(
        key,
        found && { boundary: found.boundary, clause: found.clause, place: found.place },
      );
      return false;
    }
    // Keep only the events that occurred; the replay skipped the others as impossible.
    const remaining = eventsOf(schedule, outcome);
    if (remaining.all.length > this.size) return false;
    if (remaining.all.length < this.size) this.#onProgress?.(remaining.all.length);
    this.#events = remaining;
    this.best = { schedule: { ...schedule, ...outcome.schedule }, outcome };
    return true;
  }
}

const eventsOf = (
  schedule: Schedule,
  { schedule: remaining = schedule, sent = [] }: BehaviourOutcome,
): EventList => new EventList(remaining.events, sent);

/** Ways to group events: by stepping host, sender, restarted host, disk and action. `undefined` is in no group. */
const KINDS: readonly ((event: ScheduledEvent) => string | undefined)[] = [
  (event) => ('step' in event ? event.step : undefined),
  (event) => ('from' in event ? event.from : undefined),
  (event) => ('restart' in event ? event.restart : undefined),
  (event) => ('disk' in event ? event.disk : undefined),
  (event) => ('step' in event ? event.action : undefined),
];

// Simplifying clock readings, so that irrelevant times do not distract the reader. If the specification refers to time,
// the readings must not change.

const hasTime = (events: readonly ScheduledEvent[]): boolean =>
  events.some((event) => 'time' in event);

/** Sets all clocks to 0. Returns `undefined` if the readings must not change. */
export const withZeroClocks = (events: readonly ScheduledEvent[]): ScheduledEvent[] | undefined =>
  hasTime(events)
    ? undefined
    : events.map((event) => ('step' in event ? { ...event, clock: 0 } : event));

/**
 * Yields the events with ever longer round delays before a step, up to the first that covers its own. The host's clock
 * starts at 0, and its later readings keep their distances but never go back.
 */
function* withRoundWait(
  events: readonly ScheduledEvent[],
  index: number,
): Iterable<ScheduledEvent[]> {
  const event = events[index];
  if (event === undefined || !('step' in event) || hasTime(events)) return;
  const isOwn = (each: ScheduledEvent): each is typeof event =>
    'step' in each && each.step === event.step;
  const start = events.slice(0, index).findLast(isOwn)?.clock ?? 0;
  for (const wait of [0, ...WAITS_MS]) {
    if (event.clock === start + wait) return;
    let previous = event.clock;
    let clock = start + wait;
    yield events.map((each, i) => {
      if (i < index || !isOwn(each)) return each;
      clock += Math.abs(each.clock - previous);
      previous = each.clock;
      return { ...each, clock };
    });
    if (wait >= Math.abs(event.clock - start)) return;
  }
}

/** Removes a step together with the delay before it. Otherwise its timer would fire in the host's next step. */
function* withoutTimeout(rewrite: Rewrite, index: number): Iterable<Rewrite> {
  const [events] = withRoundWait(
    rewrite.map(({ event }) => event),
    index,
  );
  if (events)
    yield events.map((event, i) => ({ event, received: rewrite[i]?.received })).toSpliced(index, 1);
}

/** Removes the delay between an event and its host's next one, and shifts the host's later readings to match. */
function withoutWait(
  events: readonly ScheduledEvent[],
  index: number,
): ScheduledEvent[] | undefined {
  const event = events[index];
  if (event === undefined || !('step' in event) || hasTime(events)) return undefined;
  const { step, clock } = event;
  const next = events.findIndex((each, i) => i > index && 'step' in each && each.step === step);
  const after = events[next];
  if (after === undefined || !('step' in after) || after.clock === clock) return undefined;
  const gap = after.clock - clock;
  return events.map((each, i) =>
    i >= next && 'step' in each && each.step === step ? { ...each, clock: each.clock - gap } : each,
  );
}

/** Sets an event's clock reading to that of the previous event. */
export function withPreviousClock(
  events: readonly ScheduledEvent[],
  index: number,
): ScheduledEvent[] | undefined {
  const before = events[index - 1];
  const event = events[index];
  if (event === undefined || !('step' in event) || hasTime(events)) return undefined;
  const clock = before !== undefined && 'step' in before ? before.clock : 0;
  return clock === event.clock ? undefined : events.with(index, { ...event, clock });
}

// Simplifying configurations.

type Fields = Readonly<Record<string, unknown>>;

const isRecord = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** A role or a setting may be named like an inherited property, such as `constructor`. */
const fieldOf = (record: Fields, name: string): unknown =>
  Object.hasOwn(record, name) ? record[name] : undefined;

/**
 * Resets as much of a configuration to the defaults as `accepts` allows: first all of it, then field by field. A number
 * that must exceed its default is minimised by binary search.
 */
export function simplify(
  value: unknown,
  defaults: unknown,
  accepts: (value: unknown) => boolean,
): unknown {
  if (equal(value, defaults)) return value;
  if (accepts(defaults)) return defaults;
  // An optional record may be needed only in part.
  if (isRecord(value) && defaults === undefined) return simplify(value, {}, accepts);
  if (isRecord(value) && isRecord(defaults)) {
    let simple = value;
    for (const name of new Set([...Object.keys(defaults), ...Object.keys(value)])) {
      const withField = (content: unknown): Fields => ({ ...simple, [name]: content });
      const content = simplify(fieldOf(simple, name), fieldOf(defaults, name), (other) =>
        accepts(withField(other)),
      );
      simple = withField(content);
    }
    return simple;
  }
  if (typeof value !== 'number' || typeof defaults !== 'number') return value;
  let rejected = defaults;
  let accepted = value;
  while (accepted - rejected > 1) {
    const middle = rejected + Math.floor((accepted - rejected) / 2);
    if (accepts(middle)) accepted = middle;
    else rejected = middle;
  }
  return accepted;
}
