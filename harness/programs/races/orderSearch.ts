/**
 * # The systematic search over the orders of `requests`
 *
 * It tries all orders with one preemption, as CHESS does (Musuvathi and Qadeer, PLDI 2007): of each request alone, which
 * can race with the work that it starts, and of each pair. Each run reports its choices, and each alternative to one of
 * them is another order. A preemption before a conflicting statement is tried first.
 *
 * Then come triples and further preemptions, but only before conflicting statements. That reduction misses races in a
 * program's memory and within a statement, so the verdict claims nothing for it.
 *
 * A campaign calls `take` for scenarios, and `record` with each result, which queues more. A *choice* is a point at
 * which `../world/gate.ts` picks the request that continues. An order lists its *switches*: the choices that depart
 * from the default. After its run alone, a request is also tried in a burst, and with crashes if those are enabled.
 * A *job* is one run, and a *task* counts the jobs of one kind with the same requests. The kind `further` has the
 * orders beyond the exhaustive search. Priorities run in the order `first`, `early`, `conflict`, `other`, `reduced`.
 */
import { plural } from '../../../impl/support/counts.ts';
import type { SystematicSearch, TestCase } from '../../campaign/services.ts';
import { NO_FAULTS } from '../../simulator/faults/faults.ts';
import type { DeploymentScenario, GateOrder } from '../scenario.ts';
import { ORDER_FEEDBACK, type OrderFeedback } from './orderFeedback.ts';
import { BURST_SIZE, RETRY_MS, scenarioOf, settleOf } from './requestPlan.ts';
import type { RequestsDescription } from './requests.ts';
import { type Call, type Job, JobQueue, PRIORITY, type Task } from './searchQueue.ts';

/** How long a killed program stays down. */
const DOWN_MS = 200;
/** Further jobs of the reduction are dropped while this many wait. */
const MAX_QUEUED = 20_000;

export interface SearchedDeployment {
  readonly requests: RequestsDescription;
  readonly counts: DeploymentScenario['counts'];
  /** The number of copies of the server. */
  readonly copies: number;
  /** The programs that are killed, or undefined if crashes are not tried. */
  readonly victims: readonly string[] | undefined;
}

/** The lists of `size` numbers from `first` up to `count`, in ascending order and with repetition. */
function* multisets(count: number, size: number, first = 0): Generator<readonly number[]> {
  if (size === 0) yield [];
  else
    for (let index = first; index < count; index++)
      for (const rest of multisets(count, size - 1, index)) yield [index, ...rest];
}

export class OrderSearch implements SystematicSearch {
  readonly #deployment: SearchedDeployment;
  readonly #seed: number;
  readonly #queue = new JobQueue();
  /** The jobs that were taken and have no feedback yet, oldest first. */
  readonly #running: Job[] = [];
  readonly #tasks: Task[] = [];
  /** By index in `concurrent`: the durations of the timers that fired when the request ran alone. */
  readonly #sleeps = new Map<number, number[]>();
  /** The programs with work that no request has caused. */
  readonly #unordered = new Set<string>();
  readonly #triples: Iterator<readonly number[]>;
  /** True once a request has succeeded, or a behaviour has had a violation. */
  #hasResult = false;

  constructor(deployment: SearchedDeployment, seed: number) {
    this.#deployment = deployment;
    this.#seed = seed;
    const { length } = deployment.requests.concurrent;
    const pairs = [...multisets(length, 2)].flatMap((indexes) => this.#placementsOf(indexes));
    for (const calls of pairs) {
      // An order that switches requests at every choice (`alternates`) finds most races in one run.
      const priority = calls[0]?.index === calls[1]?.index ? PRIORITY.first : PRIORITY.early;
      this.#add(this.#task('further', calls), priority, { switches: [], alternates: true });
    }
    for (let index = 0; index < length; index++)
      this.#add(this.#task('alone', [{ index, copy: 0 }]), PRIORITY.first);
    for (const calls of pairs) this.#add(this.#task('pair', calls), PRIORITY.conflict);
    this.#triples = multisets(length, 3);
  }

  /** Requests may race through the memory of one copy of the server, or because two copies do not share it. */
  #placementsOf(indexes: readonly number[]): readonly (readonly Call[])[] {
    const { copies } = this.#deployment;
    const spread = indexes.map((index, position) => ({ index, copy: position % copies }));
    return copies === 1 ? [spread] : [spread, indexes.map((index) => ({ index, copy: 0 }))];
  }

  #task(kind: Task['kind'], calls: readonly Call[]): Task {
    const task = { kind, calls, added: 0, passed: 0, isTruncated: false };
    this.#tasks.push(task);
    return task;
  }

  #add(
    task: Task,
    priority: number,
    order: GateOrder = { switches: [] },
    rest: Partial<Job> = {},
  ): void {
    task.added++;
    this.#queue.push({ task, priority, order, preemptions: 0, ...rest });
  }

  /** True while a job runs that is more urgent than all queued ones, since its result may add jobs before them. */
  get needsFeedback(): boolean {
    return this.#running.some(({ priority }) => priority < this.#queue.nextPriority);
  }

  /** True if no request succeeded, alone or paired with itself. Failing ones can race too, as on a login counter. */
  get isFutile(): boolean {
    const hasRunEach =
      this.#queue.nextPriority > PRIORITY.first
      && this.#running.every(({ priority }) => priority > PRIORITY.first);
    return hasRunEach && !this.#hasResult;
  }

  take(count: number): readonly TestCase<DeploymentScenario>[] {
    if (this.#queue.nextPriority >= PRIORITY.reduced && this.#queue.size < MAX_QUEUED) {
      const { value: indexes } = this.#triples.next();
      for (const calls of indexes ? this.#placementsOf(indexes) : [])
        this.#add(this.#task('further', calls), PRIORITY.reduced);
    }
    const jobs = this.#queue.take(count);
    this.#running.push(...jobs);
    const plan = { seed: this.#seed | 0, steps: 1, faults: NO_FAULTS };
    return jobs.map((job) => ({ config: this.#scenarioOf(job), plan }));
  }

  #scenarioOf({ task, order, crash, aloneMs = 0, hasLateWork }: Job): DeploymentScenario {
    const { kind, calls } = task;
    const { requests, counts } = this.#deployment;
    const programs = { counts, leftOut: [] };
    const sent = calls.map((request) => ({ request }));
    if (kind === 'burst') {
      const drain = hasLateWork && { drainMs: BURST_SIZE * settleOf(requests) };
      return { ...scenarioOf(requests, programs, sent), burst: { aloneMs }, ...drain };
    }
    if (crash !== undefined) {
      const repeated = sent.map((call) => ({ ...call, round: 1, wait: RETRY_MS }));
      const faults = [{ kind: 'crash', at: 0, for: DOWN_MS, by: 0, ...crash } as const];
      return { ...scenarioOf(requests, programs, [...sent, ...repeated]), order, faults };
    }
    // `#sleeps` is filled by the runs alone. Only those and the alternating pairs may start before it is complete.
    const usesSleeps = kind !== 'alone' && !order.alternates;
    const sleeps = calls.map(({ index }) => this.#sleeps.get(index) ?? []);
    return {
      ...scenarioOf(requests, programs, sent),
      order: usesSleeps ? { ...order, sleeps } : order,
    };
  }

  /** `reported` is undefined after a violation, and has only `hasSuccess` after an incomplete run. */
  record(reported: unknown): void {
    const job = this.#running.shift();
    const feedback = ORDER_FEEDBACK.safeParse(reported).data;
    this.#hasResult ||= Object(reported).hasSuccess !== false;
    if (job === undefined || feedback === undefined) return;
    const { task, order } = job;
    task.passed++;
    task.isTruncated ||= feedback.isTruncated;
    if (task.kind === 'burst' || task.kind === 'crash' || order.alternates) return;
    for (const program of feedback.unordered) this.#unordered.add(program);
    if (task.kind === 'alone' && order.switches.length === 0)
      this.#addBurstAndCrashes(task, feedback);
    this.#addAlternatives(job, feedback);
  }

  #addBurstAndCrashes(
    { calls: [call] }: Task,
    { choices, sleeps, responseMs, hasLateWork }: OrderFeedback,
  ): void {
    if (call === undefined) return;
    this.#sleeps.set(call.index, sleeps);
    if (responseMs === undefined) return;
    const burst = this.#task('burst', Array(BURST_SIZE).fill(call));
    this.#add(burst, PRIORITY.early, undefined, { aloneMs: responseMs, hasLateWork });
    const crashes = this.#task('crash', [call]);
    for (const [atChoice, { program = '' }] of choices.entries()) {
      if (this.#deployment.victims?.includes(program))
        this.#add(crashes, PRIORITY.conflict, undefined, { crash: { atChoice, program } });
    }
  }

  /** Queues the orders that add one switch after this order's last. So each order has exactly one parent. */
  #addAlternatives(
    { task, order: { switches }, preemptions }: Job,
    { choices }: OrderFeedback,
  ): void {
    const started = new Set<number>();
    let current: number | undefined;
    for (const [at, { alternatives, request, conflicts }] of choices.entries()) {
      // The current request comes first if it can continue. Only then is a switch a preemption.
      const cost = preemptions + Number(alternatives[0] === current);
      for (const [to, other] of alternatives.entries()) {
        if (to === 0 || at <= (switches.at(-1)?.at ?? -1)) continue;
        // A request alone may reorder its own packets. With several requests, a switch must go to another request.
        if (task.kind !== 'alone' && (other === request || isMirrored(task.calls, other, started)))
          continue;
        const isLikely = cost === 0 || conflicts.includes(other);
        const isExhaustive = task.kind !== 'further' && cost <= 1;
        const order = { switches: [...switches, { at, to }] };
        const priority = isLikely ? PRIORITY.conflict : PRIORITY.other;
        if (isExhaustive) this.#add(task, priority, order, { preemptions: cost });
        else if (isLikely && task.kind !== 'alone' && this.#queue.size < MAX_QUEUED)
          this.#add(this.#furtherTaskOf(task), PRIORITY.reduced, order, { preemptions: cost });
      }
      started.add(request);
      current = request;
    }
  }

  #furtherTaskOf(task: Task): Task {
    if (task.kind === 'further') return task;
    task.further ??= this.#task('further', task.calls);
    return task.further;
  }

  summary(behaviours: number): readonly string[] {
    const tallyOf = (...kinds: readonly Task['kind'][]) => {
      const tasks = this.#tasks.filter(({ kind }) => kinds.includes(kind));
      const passed = tasks.reduce((sum, task) => sum + task.passed, 0);
      return { passed, left: tasks.reduce((sum, task) => sum + task.added, 0) - passed, tasks };
    };
    if (this.isFutile)
      return ['Stopped, since every request fails when it is sent alone or twice.'];
    const orders = tallyOf('alone', 'pair');
    const crashes = tallyOf('crash');
    const bursts = tallyOf('burst');
    const further = tallyOf('further').passed;
    const random = behaviours - orders.passed - crashes.passed - bursts.passed - further;
    const isTruncated = orders.tasks.some((task) => task.isTruncated);
    const subject = 'with at most one preemption, of each request alone and of each pair';
    const tried = [
      `${plural(bursts.passed, 'burst')} of ${BURST_SIZE} requests`,
      ...(this.#deployment.victims ? [plural(crashes.passed, 'crash point')] : []),
      `${plural(further, 'order')} with more preemptions or requests`,
      plural(random, 'random timing'),
    ];
    // A request's burst and crash points are known once it has run alone.
    const notAlone = tallyOf('alone').tasks.filter(({ passed }) => passed === 0).length;
    const left = {
      order: orders.left,
      burst: bursts.left + notAlone,
      'crash point': this.#deployment.victims ? crashes.left + notAlone : 0,
    };
    const untried = Object.entries(left).flatMap(([noun, count]) =>
      count > 0 ? plural(count, noun) : [],
    );
    return [
      `${orders.left === 0 && !isTruncated ? 'Exhausted: the' : 'Tried'} ${plural(orders.passed, 'order')} ${subject}.`,
      `Also tried: ${tried.join(', ')}.`,
      ...(untried.length > 0
        ? [`Not tried: at least ${untried.join(', ')}. Add --runs or --time.`]
        : []),
      ...(isTruncated
        ? ['Not tried: late preemptions in requests that send thousands of statements, or poll.']
        : []),
      ...(this.#unordered.size > 0
        ? [
            `Not ordered: work of ${[...this.#unordered].sort().join(', ')} that no request started, such as polling. Only random timings vary it.`,
          ]
        : []),
      ...(this.#deployment.victims ? [] : ['Crashes were not tried. Add --faults crash.']),
    ];
  }
}

/** True if an equal request with a lower index has not started. Starting this one first would only swap their names. */
function isMirrored(calls: readonly Call[], request: number, started: ReadonlySet<number>) {
  const isEqual = ({ index, copy }: Call) =>
    index === calls[request]?.index && copy === calls[request]?.copy;
  return calls.slice(0, request).some((call, earlier) => isEqual(call) && !started.has(earlier));
}
