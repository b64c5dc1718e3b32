/**
 * # The search for invariants
 *
 * It starts from the goals of the description. While a goal has a counterexample, it assumes the simplest candidate that
 * excludes it. Each such *lemma* becomes a goal of every step. If no candidate excludes a lemma's counterexample, the lemma is
 * dropped, as in Houdini, and the goals that have assumed it are open again.
 *
 * Nothing in this folder is trusted: the lemmas are proved afterwards. All limits are counts, so the result is reproducible.
 */
import { fixedHostCount } from '../../../models/compile/roles.ts';
import type { Goal } from '../../proof/obligations.ts';
import type { Status } from '../../smt/grounding.ts';
import { and, cached, subterms } from '../../smt/terms.ts';
import type { Settings } from '../hosts.ts';
import type { Obligation } from '../obligations.ts';
import { type Attempt, type Prover, SHALLOW, STAGES, type Stage, WITH_PAST } from '../prover.ts';
import { type Run, runOf } from '../samples.ts';
import { Candidates } from './candidates.ts';
import { Counterexample } from './counterexample.ts';
import { Table } from './rows.ts';
import { addSamples, topologyOf } from './samples.ts';
import { scopesOf } from './scopes.ts';
import type { Lemma } from './source.ts';

interface Task {
  readonly obligation: Obligation;
  readonly goal: Goal;
  /** Absent for a goal of the description. */
  readonly lemma?: Lemma;
}

export interface DeadEnd extends Task {
  readonly reason: string;
}

interface SearchOptions {
  readonly effort?: number | undefined;
  /** The number of hosts, if it is fixed. */
  readonly hosts?: number | undefined;
  /** Whether to leave out the lemmas that the others can replace. */
  readonly isSmall: boolean;
  onProgress?(note: string): void;
}

const BEHAVIOURS = 30;
/** Candidates are also tested with this many hosts in the flexible role. */
const LARGER_SIZE = 4;
const MAX_LITERALS = 3;
/** A query counts as its instances, plus this. */
const QUERY_COST = 100;
const MAX_COST = 500_000;
/** A goal may assume this many lemmas before the needless ones are removed. */
const MAX_ASSUMED = 25;
const LEMMA_STAGES = [SHALLOW, WITH_PAST];

class Search {
  cost = 0;
  /** For each proved goal, the lemmas that it has assumed. */
  readonly #uses = new Map<Goal, readonly Lemma[]>();
  readonly #prover: Prover;
  readonly #candidates: Candidates;
  readonly #roots: readonly Task[];
  readonly #tasks = new Map<Lemma, readonly Task[]>();
  /** What a goal has assumed, if one of those lemmas was dropped. */
  readonly #remains = new Map<Goal, readonly Lemma[]>();
  readonly #options: SearchOptions;

  constructor(prover: Prover, candidates: Candidates, options: SearchOptions) {
    this.#prover = prover;
    this.#candidates = candidates;
    this.#options = options;
    this.#roots = prover.hypothesis.obligations.flatMap((obligation) =>
      obligation.goals.map((goal) => ({ obligation, goal })),
    );
  }

  /** The lemmas on which the goals of the description depend. */
  get lemmas(): readonly Lemma[] {
    const usesOf = ({ goal }: Task) => this.#uses.get(goal) ?? this.#remains.get(goal) ?? [];
    const lemmas = new Set(this.#roots.flatMap(usesOf));
    for (const lemma of lemmas)
      for (const each of this.#tasksOf(lemma).flatMap(usesOf)) lemmas.add(each);
    return [...lemmas];
  }

  get #isExhausted(): boolean {
    return this.cost > MAX_COST * (this.#options.effort ?? 1);
  }

  async run(): Promise<DeadEnd | undefined> {
    for (let dropped = 0; ;) {
      const { lemmas } = this;
      this.#options.onProgress?.(
        `inferring invariants: ${lemmas.length} assumed, ${dropped} dropped`,
      );
      // The latest lemma comes first, so that a false one is dropped before much depends on it.
      const tasks = [...lemmas.toReversed().flatMap((each) => this.#tasksOf(each)), ...this.#roots];
      const task = tasks.find(({ goal }) => !this.#uses.has(goal));
      if (task === undefined) return undefined;
      const result = await this.#attack(task, lemmas);
      if (Array.isArray(result)) this.#uses.set(task.goal, result);
      else if (this.#isExhausted) {
        const root = this.#roots.find(({ goal }) => this.#uses.get(goal)?.length !== 0) ?? task;
        return { ...root, reason: 'The search for invariants has reached its limit.' };
      } else if (task.lemma === undefined)
        return { ...task, reason: 'No inferred invariant helps.' };
      else {
        this.#drop(task.lemma, task.obligation, result);
        dropped++;
      }
    }
  }

  /** Tries to do without each lemma, the latest first. */
  async shrink(): Promise<void> {
    for (const lemma of this.lemmas.toReversed()) {
      const others = this.lemmas.filter((each) => each !== lemma);
      const users = [...this.#roots, ...others.flatMap((each) => this.#tasksOf(each))].filter(
        ({ goal }) => this.#uses.get(goal)?.includes(lemma),
      );
      let isNeedless = true;
      for (const { obligation, goal } of users)
        isNeedless &&= await this.#prover.proves(obligation, goal, others, LEMMA_STAGES);
      if (isNeedless) for (const { goal } of users) this.#uses.set(goal, others);
    }
  }

  #tasksOf(lemma: Lemma): readonly Task[] {
    const { obligations } = this.#prover.hypothesis;
    return cached(this.#tasks, lemma, () =>
      obligations.map((obligation) => ({ obligation, goal: obligation.keeps(lemma), lemma })),
    );
  }

  #drop(lemma: Lemma, { step }: Obligation, counterexample: Counterexample | undefined): void {
    this.#candidates.refute(lemma, counterexample?.read(step.after, step.network));
    for (const [goal, uses] of this.#uses) {
      if (!uses.includes(lemma)) continue;
      this.#uses.delete(goal);
      this.#remains.set(goal, uses);
    }
    for (const [goal, uses] of this.#remains)
      this.#remains.set(
        goal,
        uses.filter((each) => each !== lemma),
      );
  }

  async #run({ run, grounding: { cost } }: Attempt, stage: Stage): Promise<Status> {
    const spent = (): number => QUERY_COST * cost.queries + cost.instances;
    const before = spent();
    const status = await run(stage);
    this.cost += spent() - before;
    return status;
  }

  /** Returns the lemmas of a proof, or else the last counterexample. */
  async #attack(
    task: Task,
    known: readonly Lemma[],
  ): Promise<Lemma[] | Counterexample | undefined> {
    const { obligation, goal, lemma } = task;
    const { state, network } = this.#prover.hypothesis;
    const uses = [...new Set([...(lemma ? [lemma] : []), ...(this.#remains.get(goal) ?? [])])];
    const names = subterms(and(goal.premise, goal.conclusion, obligation.step.premise)).map(
      ({ unknown }) => unknown?.name,
    );
    const relevant = new Set(names.flatMap((name) => name?.split('.') ?? []));
    const attempt = this.#prover.attempt(obligation, goal, uses);
    let last: Counterexample | undefined;
    for (const stage of lemma ? LEMMA_STAGES : STAGES) {
      // Longer clauses are more often accidents, so provenance gets its chance first.
      const maxLiterals =
        stage === SHALLOW && !lemma && this.#prover.provenance ? MAX_LITERALS - 1 : MAX_LITERALS;
      while (!this.#isExhausted && uses.length < MAX_ASSUMED) {
        const status = await this.#run(attempt, stage);
        if (status === 'refuted')
          return stage === SHALLOW ? this.#withoutNeedless(task, uses, known) : uses;
        const { round } = attempt.grounding;
        if (status === 'unknown' || round === undefined) return last;
        last = new Counterexample(this.#prover, round);
        const wishes = { depth: stage.depth, maxLiterals, relevant, assumed: uses, known };
        const next =
          obligation.transition && this.#candidates.against(last.read(state, network), wishes);
        if (next === undefined) break;
        uses.push(next);
        attempt.assume(next);
      }
    }
    return last;
  }

  /** The last lemma has completed the proof, so it is likely to be needed. */
  async #withoutNeedless(
    { obligation, goal, lemma }: Task,
    all: Lemma[],
    known: readonly Lemma[],
  ): Promise<Lemma[]> {
    let uses = all;
    for (const extra of all
      .slice(0, -1)
      .filter((each) => each !== lemma && !known.includes(each))) {
      const others = uses.filter((each) => each !== extra);
      if ((await this.#run(this.#prover.attempt(obligation, goal, others), SHALLOW)) === 'refuted')
        uses = others;
    }
    return uses;
  }
}

export async function inferInvariants(
  prover: Prover,
  sampled: readonly Run[],
  settings: Settings,
  options: SearchOptions,
): Promise<readonly Lemma[] | DeadEnd> {
  const { system } = prover.hypothesis;
  const size = fixedHostCount(system.compiled) + LARGER_SIZE;
  const needsLarger = options.hosts === undefined && sampled.every((run) => run.size < size);
  const larger = needsLarger ? runOf(system.compiled, settings, size) : undefined;
  const runs = [...sampled, ...(larger ? [larger] : [])];
  options.onProgress?.('sampling behaviours');
  for (const run of runs) run.extend(BEHAVIOURS);
  const tables = scopesOf(system, topologyOf(prover.hypothesis, runs)).map(
    (scope) => new Table(scope),
  );
  for (const run of runs) addSamples(tables, run);
  const search = new Search(prover, new Candidates(tables, system.channels), options);
  const deadEnd = await search.run();
  if (deadEnd) return deadEnd;
  if (options.isSmall) await search.shrink();
  return search.lemmas;
}
