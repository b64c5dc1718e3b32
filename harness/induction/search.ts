/**
 * # The search for counterexamples to induction
 *
 * Samples states from several small systems in turn, and tries every step from each. All randomness derives from the
 * seed, so a search is reproducible.
 */
import { Random } from '../simulator/random.ts';
import { type Claim, Induction, type InductionCounterexample } from './induction.ts';
import type { InductionModel } from './model.ts';
import { keyOfState } from './systemState.ts';
import { ignoreMalformed, walk } from './walk.ts';

export interface SearchOptions {
  readonly seed: number;
  /** The maximum number of states to sample. */
  readonly states: number;
  /** The search stops after this many counterexamples. */
  readonly enough: number;
  /** How many packets of strangers are tried from each state. */
  readonly strange: number;
  /** Called periodically. */
  readonly onProgress?: (found: Pick<InductionFindings<never, never>, 'states' | 'steps'>) => void;
}

/** A counterexample, and the index of its model. */
export interface ModelCounterexample<State, Message> {
  readonly model: number;
  readonly counterexample: InductionCounterexample<State, Message>;
}

export interface InductionFindings<State, Message> {
  states: number;
  /** The number of distinct states, counted per model. */
  distinct: number;
  /** The number of steps tried; `changing` counts those that changed the state. */
  steps: number;
  changing: number;
  /** How often each action was tried, and how often it changed something. */
  readonly actions: Record<string, { tried: number; changing: number }>;
  packets: number;
  readonly counterexamples: ModelCounterexample<State, Message>[];
}

const STATES_PER_PROGRESS_REPORT = 10;

/** Samples states until the limit on states or on counterexamples is reached. */
export function search<State, Message extends object, Ghost, Spec>(
  models: readonly InductionModel<State, Message, Ghost, Spec>[],
  claim: (all: readonly string[]) => Claim,
  options: SearchOptions,
): InductionFindings<State, Message> {
  const findings: InductionFindings<State, Message> = {
    states: 0,
    distinct: 0,
    steps: 0,
    changing: 0,
    actions: {},
    packets: 0,
    counterexamples: [],
  };
  const walks = models.map((model, modelIndex) => {
    const random = new Random(options.seed * models.length + modelIndex);
    const induction = new Induction(model, claim);
    return {
      modelIndex,
      random,
      induction,
      states: walk(induction, random),
      seen: new Set<string>(),
    };
  });
  while (findings.states < options.states) {
    const current = walks[findings.states % walks.length];
    if (current === undefined) throw new RangeError('at least one model is required');
    const { modelIndex, random, induction, states, seen } = current;
    const state = states.next().value;
    findings.states++;
    findings.packets += state.sent.length;
    const key = keyOfState(state);
    if (!seen.has(key)) findings.distinct++;
    seen.add(key);
    const { mutator, model } = induction;
    const { others } = model;
    const strangerPackets = Array.from({ length: others.length > 0 ? options.strange : 0 }, () => ({
      ...mutator.randomPacket(random),
      src: random.pick(others),
    }));
    const counterexamples = induction.counterexamples(
      state,
      strangerPackets,
      ({ action }, changes) => countStep(findings, action, changes),
    );
    // Take only the first: other steps from the same state probably fail for the same reason.
    const next = (): InductionCounterexample<State, Message> | undefined => {
      for (const counterexample of counterexamples) return counterexample;
      return undefined;
    };
    // Hosts may throw on a state unless it satisfies all invariants.
    const { claim: tried, invariantNames } = induction;
    const assumesAll = invariantNames.every((name) => tried.hypothesis.includes(name));
    const first = assumesAll ? next() : ignoreMalformed(next);
    if (first !== undefined)
      findings.counterexamples.push({ model: modelIndex, counterexample: first });
    if (findings.counterexamples.length >= options.enough) break;
    if (findings.states % STATES_PER_PROGRESS_REPORT === 0) options.onProgress?.(findings);
  }
  return findings;
}

function countStep<State, Message>(
  findings: InductionFindings<State, Message>,
  action: string,
  changes: boolean,
): void {
  findings.actions[action] ??= { tried: 0, changing: 0 };
  const counts = findings.actions[action];
  findings.steps++;
  counts.tried++;
  if (!changes) return;
  findings.changing++;
  counts.changing++;
}
