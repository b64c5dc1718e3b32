/**
 * # The search for invariants
 *
 * It starts from the goals of the description. While a goal has a counterexample, it assumes the simplest candidate that
 * excludes it. Each such *lemma* that the proof uses becomes a goal of every step, or is derived. If no candidate excludes a
 * lemma's counterexample, the lemma is dropped, as in Houdini, and the goals that have used it are open again.
 *
 * If that fails, it starts again with a wider choice of candidates, and at last with facts about any fields.
 *
 * Nothing in this folder is trusted: the lemmas are proved afterwards. All limits are counts, so the result is reproducible.
 */
import { cached } from '../../smt/terms.ts';
import { Derivations, discharge, type Task, taskOf } from '../discharge.ts';
import type { Settings } from '../hosts.ts';
import type { Invariant } from '../invariants.ts';
import {
  type Claim,
  DEEP,
  keyOf,
  type Prover,
  SHALLOW,
  type Stage,
  type StepClaim,
  WITH_PAST,
} from '../prover.ts';
import type { Run } from '../samples.ts';
import { Abduction, type Failure } from './abduction.ts';
import { Candidates } from './candidates.ts';
import { Samples } from './samples.ts';
import { isLemma, type Lemma } from './source.ts';

interface SearchTask extends Task {
  /** Absent for a goal of the description. */
  readonly lemma?: Lemma;
}

export interface DeadEnd extends StepClaim {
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

/** One way to settle a task, with new lemmas of up to this weight. */
interface Plan {
  readonly claim: Claim;
  readonly stage: Stage;
  readonly maxWeight: number;
}

/** One fact, three and an equation of names, and four. */
const MAX_WEIGHTS = { unit: 1.3, narrow: 3.95, wide: 4.7 };
/** A narrow search that drops many lemmas usually lacks a kind of candidate. */
const MAX_DROPS = { narrow: 12, wide: 60 };
/** Of each search: see `abduction.ts`. */
const MAX_COST = 400_000;
/** Of each search: see `Table.work`. */
const MAX_CLAUSE_WORK = 500_000_000;

class Search {
  readonly #prover: Prover;
  readonly #samples: Samples;
  readonly #candidates: Candidates;
  readonly #abduction: Abduction;
  readonly #options: SearchOptions;
  readonly #roots: readonly SearchTask[];
  readonly #tasks = new Map<Lemma, readonly SearchTask[]>();
  /** For each proved goal of a step, the lemmas that it has used. */
  readonly #uses = new Map<object, readonly Invariant[]>();
  readonly #derivations = new Derivations();
  /** What else a claim has used, if one of its lemmas was dropped. */
  readonly #remains = new Map<object, readonly Invariant[]>();

  constructor(prover: Prover, samples: Samples, isLax: boolean, options: SearchOptions) {
    const { obligations, invariants, system } = prover.hypothesis;
    this.#prover = prover;
    this.#samples = samples;
    const { effort = 1 } = options;
    this.#candidates = new Candidates(
      samples.tables,
      system.channels,
      isLax,
      MAX_CLAUSE_WORK * effort,
    );
    this.#abduction = new Abduction(prover, this.#candidates, MAX_COST * effort);
    this.#options = options;
    this.#roots = obligations.flatMap((obligation) =>
      obligation.goals.map((goal) => taskOf(prover, { obligation, goal }, invariants)),
    );
  }

  /** The lemmas on which the goals of the description depend. */
  get lemmas(): readonly Lemma[] {
    const lemmasOf = (task: Task): readonly Lemma[] => {
      const remains = [task.goal, task.derivable].flatMap(
        (key) => (key && this.#remains.get(key)) ?? [],
      );
      return (this.#usesOf(task) ?? remains).filter(isLemma);
    };
    const lemmas = new Set(this.#roots.flatMap(lemmasOf));
    for (const lemma of lemmas)
      for (const each of this.#tasksOf(lemma).flatMap(lemmasOf)) lemmas.add(each);
    return [...lemmas];
  }

  async run(): Promise<DeadEnd | undefined> {
    const width = this.#samples.isWide ? 'wide' : 'narrow';
    const maxWeight = MAX_WEIGHTS[width];
    const maxDrops = MAX_DROPS[width] * (this.#options.effort ?? 1);
    for (let dropped = 0; ;) {
      const { lemmas } = this;
      this.#options.onProgress?.(
        `inferring invariants (--no-infer skips this): ${lemmas.length} in use, ${dropped} discarded`,
      );
      // The latest lemma comes first, so that a false one is dropped before much depends on it.
      const task = this.#tasksWith(lemmas.toReversed()).find((each) => !this.#usesOf(each));
      if (task === undefined) return undefined;
      const failure = await this.#settle(task, lemmas, this.#plansOf(task, maxWeight));
      if (failure === undefined) continue;
      if (this.#abduction.isExhausted || (task.lemma && dropped >= maxDrops)) {
        const root = this.#roots.find((each) => this.#usesOf(each)?.length !== 0) ?? task;
        return { ...root, reason: 'The search for invariants has reached its limit.' };
      }
      if (task.lemma === undefined) return { ...task, reason: 'No inferred invariant helps.' };
      const { step, hypothesis } = task.obligation;
      const { counterexample } = failure;
      this.#candidates.refute(
        task.lemma,
        counterexample && {
          before: counterexample.read(hypothesis.state, hypothesis.network),
          after: counterexample.read(step.after, step.network),
        },
      );
      // A dropped lemma suggests that samples are missing.
      this.#samples.extend();
      const falsified = lemmas.filter((each) => this.#samples.violates(each));
      for (const lemma of new Set([task.lemma, ...falsified])) {
        this.#drop(lemma);
        dropped++;
      }
    }
  }

  /** Tries to do without each lemma. Clauses with one fact may replace it, if that leaves fewer lemmas. */
  async shrink(): Promise<void> {
    const tried = new Set<Lemma>();
    for (;;) {
      const { lemmas } = this;
      const lemma = lemmas.find((each) => !tried.has(each));
      if (lemma === undefined) return;
      this.#options.onProgress?.(`inferring invariants: reducing ${lemmas.length}`);
      tried.add(lemma);
      const saved = this.#records.map((record) => [...record]);
      this.#drop(lemma);
      if (await this.#repair(lemmas, lemma)) continue;
      for (const [index, record] of this.#records.entries()) {
        record.clear();
        for (const [key, uses] of saved[index] ?? []) record.set(key, uses);
      }
    }
  }

  /** Whether the open tasks are settled without a lemma, and with fewer than before. */
  async #repair(before: readonly Lemma[], banned: Lemma): Promise<boolean> {
    const maxWeight = banned.literals.length > 1 ? MAX_WEIGHTS.unit : 0;
    for (;;) {
      const { lemmas } = this;
      const task = this.#tasksWith(lemmas.toReversed()).find((each) => !this.#usesOf(each));
      if (task === undefined || lemmas.length > before.length) return lemmas.length < before.length;
      const plans = this.#plansOf(task, maxWeight).filter(({ stage }) => stage !== DEEP);
      const known = [...new Set([...before, ...lemmas])].filter((each) => each !== banned);
      if (await this.#settle(task, known, plans, banned)) return false;
    }
  }

  get #records(): readonly Map<object, readonly Invariant[]>[] {
    return [this.#uses, this.#derivations, this.#remains];
  }

  #usesOf({ goal, derivable }: Task): readonly Invariant[] | undefined {
    return (derivable && this.#derivations.get(derivable)) ?? this.#uses.get(goal);
  }

  #tasksWith(lemmas: readonly Lemma[]): readonly SearchTask[] {
    return [...lemmas.flatMap((each) => this.#tasksOf(each)), ...this.#roots];
  }

  #tasksOf(lemma: Lemma): readonly SearchTask[] {
    const prover = this.#prover;
    return cached(this.#tasks, lemma, () =>
      prover.hypothesis.obligations.map((obligation) => ({
        ...taskOf(prover, { obligation, goal: obligation.keeps(lemma) }, [lemma]),
        lemma,
      })),
    );
  }

  #plansOf(task: SearchTask, maxWeight: number): readonly Plan[] {
    const { derivable, lemma } = task;
    const plan = (claim: Claim, stage: Stage): Plan => ({ claim, stage, maxWeight });
    return [
      plan(task, SHALLOW),
      ...(derivable ? [plan({ derived: derivable }, WITH_PAST)] : []),
      plan(task, WITH_PAST),
      ...(lemma ? [] : [plan(task, DEEP)]),
    ];
  }

  /** Records the first proof. If there is none, returns the last failure of the step. */
  async #settle(
    task: SearchTask,
    known: readonly Lemma[],
    plans: readonly Plan[],
    banned?: Lemma,
  ): Promise<Failure | undefined> {
    const { invariants } = this.#prover.hypothesis;
    let failure: Failure = {};
    for (const { claim, stage, maxWeight } of plans) {
      const derived = 'derived' in claim ? claim.derived : undefined;
      const allows = (each: Invariant) =>
        each !== banned && (!derived || this.#derivations.allows(derived, each));
      const remains = this.#remains.get(keyOf(claim))?.filter(isLemma) ?? [];
      const given = derived ? invariants : [task.lemma ?? []].flat();
      const assumed = [...new Set([...given, ...remains.filter((each) => known.includes(each))])];
      const result = await this.#abduction.prove(claim, stage, {
        assumed: assumed.filter(allows),
        known,
        allows,
        maxWeight,
        isDerivation: derived !== undefined,
      });
      if ('used' in result) {
        if (derived) this.#derivations.set(derived, result.used);
        else this.#uses.set(task.goal, result.used);
        return undefined;
      }
      if (!derived) failure = result;
    }
    return failure;
  }

  #drop(lemma: Lemma): void {
    for (const proofs of [this.#uses, this.#derivations] as Map<object, readonly Invariant[]>[])
      for (const [key, uses] of proofs) {
        if (!uses.includes(lemma)) continue;
        proofs.delete(key);
        this.#remains.set(key, uses);
      }
    for (const [key, uses] of this.#remains)
      this.#remains.set(
        key,
        uses.filter((each) => each !== lemma),
      );
  }
}

export async function inferInvariants(
  prover: Prover,
  runs: readonly Run[],
  settings: Settings,
  options: SearchOptions,
): Promise<readonly Lemma[] | DeadEnd> {
  // Invariants about packets are rarely guarantees. So a description with some may need no more, and no samples.
  const hasHints = prover.hypothesis.invariants.some(({ packets }) => packets > 0);
  if ((await discharge(prover, [], hasHints ? 'usual' : 'brief')) === undefined) return [];
  const sample = (isWide: boolean): Samples => {
    options.onProgress?.('sampling behaviours');
    return new Samples(prover.hypothesis, runs, options.hosts ? undefined : settings, isWide);
  };
  const searchWith = async (samples: Samples, isLax: boolean) => {
    const search = new Search(prover, samples, isLax, options);
    const deadEnd = await search.run();
    if (options.isSmall && !deadEnd) await search.shrink();
    return deadEnd ?? search.lemmas;
  };
  const narrow = await searchWith(sample(false), false);
  if (!('goal' in narrow)) return narrow;
  const samples = sample(true);
  const wide = await searchWith(samples, false);
  return 'goal' in wide ? searchWith(samples, true) : wide;
}
