/**
 * # Supporting invariants
 *
 * An invariant is seldom inductive on its own: its proof needs others. This module finds them from counterexamples. A
 * counterexample is excluded by any invariant that its state violates. A small set of invariants that excludes all
 * known counterexamples becomes the next hypothesis, until no new counterexample is found.
 *
 * There may be other such sets, and more states might show a counterexample.
 */
import { Induction, relativeClaim } from './induction.ts';
import type { InductionModel } from './model.ts';
import { type ModelCounterexample, type SearchOptions, search } from './search.ts';
import { shrink } from './shrink.ts';

export interface Support<State, Message> {
  /** The invariant's name. */
  readonly invariant: string;
  /** The supporting invariants, with which the final searches found no counterexample. */
  readonly needs: readonly string[];
  /** For each of them a counterexample that none of the others excludes. */
  readonly because: ReadonlyMap<string, ModelCounterexample<State, Message>>;
  /** A counterexample that no invariant excludes, if one was found. */
  readonly remaining: ModelCounterexample<State, Message> | undefined;
  /** The numbers of states and steps tried in the final searches. */
  readonly states: number;
  readonly steps: number;
}

export interface SupportOptions extends Omit<SearchOptions, 'onProgress'> {
  readonly onProgress?: (needs: readonly string[]) => void;
}

/** A counterexample, and the invariants that exclude it. */
interface KnownCounterexample<State, Message> {
  readonly found: ModelCounterexample<State, Message>;
  readonly excludedBy: readonly string[];
}

/** How many searches in a row must find nothing, each from another seed. */
const REQUIRED_CLEAN_SEARCHES = 2;

/** Finds the invariants among `all` that `invariant` needs in order to be inductive. */
export function supportingInvariants<State, Message extends object, Ghost, Spec>(
  models: readonly InductionModel<State, Message, Ghost, Spec>[],
  invariant: string,
  all: readonly string[],
  { onProgress, ...options }: SupportOptions,
): Support<State, Message> {
  const others = all.filter((other) => other !== invariant);
  const known: KnownCounterexample<State, Message>[] = [];
  let needs: readonly string[] = [];
  let states = 0;
  let steps = 0;
  for (let [clean, seed] = [0, options.seed]; clean < REQUIRED_CLEAN_SEARCHES; seed++) {
    onProgress?.(needs);
    const findings = search(models, relativeClaim(invariant, needs), { ...options, seed });
    [states, steps] =
      clean === 0
        ? [findings.states, findings.steps]
        : [states + findings.states, steps + findings.steps];
    clean = findings.counterexamples.length === 0 ? clean + 1 : 0;
    for (const found of findings.counterexamples) known.push(simplify(found));
    const remaining = known.find(({ excludedBy }) => excludedBy.length === 0)?.found;
    if (remaining !== undefined) {
      return { invariant, needs, because: new Map(), remaining, states, steps };
    }
    if (clean === 0) needs = minimalCover(known, others);
  }
  const because = needs.flatMap((name) => {
    const witness = known.find(({ excludedBy }) =>
      needs.every((each) => excludedBy.includes(each) === (each === name)),
    );
    return witness === undefined ? [] : [[name, witness.found] as const];
  });
  return { invariant, needs, because: new Map(because), remaining: undefined, states, steps };

  /** Shrinks a counterexample without violating further invariants. */
  function simplify({
    model,
    counterexample,
  }: ModelCounterexample<State, Message>): KnownCounterexample<State, Message> {
    const induction = new Induction(
      models[model] as InductionModel<State, Message, Ghost, Spec>,
      relativeClaim(invariant, needs),
    );
    const violatedIn = (state: typeof counterexample.state): readonly string[] => {
      const view = induction.view(state);
      return others.filter((other) => induction.invariants.check(other, view) !== undefined);
    };
    const violated = violatedIn(counterexample.state);
    const preserved = others.filter((other) => !violated.includes(other));
    const shrunk = shrink(induction, counterexample, preserved);
    return { found: { model, counterexample: shrunk }, excludedBy: violatedIn(shrunk.state) };
  }
}

/** Greedily picks invariants that exclude every counterexample, and then drops redundant ones. */
function minimalCover<State, Message>(
  known: readonly KnownCounterexample<State, Message>[],
  all: readonly string[],
): readonly string[] {
  const isUncovered = (
    { excludedBy }: KnownCounterexample<State, Message>,
    chosen: readonly string[],
  ): boolean => !chosen.some((name) => excludedBy.includes(name));
  let chosen: readonly string[] = [];
  for (;;) {
    const uncovered = known.filter((each) => isUncovered(each, chosen));
    if (uncovered.length === 0) break;
    // A counterexample that few invariants exclude weighs more for each of them.
    const score = (name: string): number =>
      uncovered.reduce(
        (sum, { excludedBy }) => sum + (excludedBy.includes(name) ? 1 / excludedBy.length : 0),
        0,
      );
    chosen = [...chosen, all.reduce((a, b) => (score(b) > score(a) ? b : a))];
  }
  for (const name of chosen) {
    const fewer = chosen.filter((other) => other !== name);
    if (!known.some((each) => isUncovered(each, fewer))) chosen = fewer;
  }
  return all.filter((name) => chosen.includes(name));
}
