/** # Proving the goals of all obligations, up to the first failure */

import { depthOf } from '../smt/terms.ts';
import { isTooLarge, siteOf, withSite } from '../symbolic/tooLarge.ts';
import type { Subject, Transition } from '../systems/subject.ts';
import { confirm } from './counterexample.ts';
import { type Decider, decide, ONE_ATTEMPT, undecidedBy } from './decide.ts';
import { type Goal, type Hypothesis, labelOf, type Obligation } from './obligations.ts';
import type { Counterexample, Undecided } from './outcome.ts';
import { negationOf } from './queries.ts';
import type { Sample, SystemTypes } from './samples.ts';

/** The search for a counterexample goes on after an undecided goal, but not after this many. */
const MAX_UNDECIDED = 3;
/** How many later obligations are started early, for each solver process but the first. */
const LOOKAHEAD = 4;

/** The work on one obligation, which ends at its first failure. */
export interface Attempt {
  readonly failure?: {
    readonly outcome: Counterexample | Undecided;
    /** Absent if the failure concerns all conditions. */
    readonly condition: string | undefined;
    /** The terms are then used up. */
    readonly isTooLarge?: boolean;
  };
  /** Whether all goals of this name hold. */
  hasProved(condition: string): boolean;
}

/** What a proof has found. It has no terms, so it outlasts them. */
export interface Findings {
  readonly subject: Subject;
  readonly samples: readonly Sample[];
  readonly types: SystemTypes;
  /** The invariants that follow from later ones. */
  readonly implied: readonly string[];
  readonly attempts: ReadonlyMap<Transition | undefined, Attempt>;
}

/** Proves the goals for the conditions that are needed. `isNeeded` is asked again before each goal. */
export async function discharge(
  decider: Decider,
  hypothesis: Hypothesis,
  transition: Transition | undefined,
  isNeeded: (condition: string) => boolean,
): Promise<Attempt> {
  let open: readonly Goal[] | undefined;
  const attempt = (failure?: Attempt['failure']): Attempt => {
    const names = open?.map(({ name }) => name);
    return { ...(failure && { failure }), hasProved: (name) => names?.includes(name) === false };
  };
  try {
    const obligation = hypothesis.obligation(transition);
    open = obligation.goals;
    const simple = open.filter(
      ({ name, conclusion }) => isNeeded(name) && depthOf(conclusion) === 0,
    );
    if (await holdTogether(decider, obligation, simple))
      open = open.filter((goal) => !simple.includes(goal));
    for (const goal of open) {
      if (!isNeeded(goal.name)) continue;
      const result = await decide(decider, obligation, goal);
      if (result) {
        const outcome = 'verdict' in result ? result : confirm(obligation, goal.name, result);
        return attempt({ outcome, condition: goal.name });
      }
      open = open.filter((each) => each !== goal);
    }
    return attempt();
  } catch (error) {
    if (!isTooLarge(error)) throw error;
    withSite(error, () => ({ step: labelOf(hypothesis.subject, transition) }));
    // The goals are built together. If that fails, none of them can be tried.
    const condition = open && siteOf(error).condition;
    return attempt({ outcome: undecidedBy(error), condition, isTooLarge: true });
  }
}

const holdTogether = ({ queries }: Decider, { facts, label }: Obligation, goals: readonly Goal[]) =>
  queries.refutes(label, facts, negationOf(facts, goals), ONE_ATTEMPT);

interface DischargeOptions {
  readonly isNeeded: (condition: string) => boolean;
  /** The number of solver processes. */
  readonly jobs: number;
  readonly onProgress: ((done: number, total: number) => void) | undefined;
}

/** Obligations run concurrently, but their results are taken in order, so the outcome does not depend on timing. */
export async function dischargeAll(
  decider: Decider,
  hypothesis: Hypothesis,
  transitions: readonly (Transition | undefined)[],
  { isNeeded, jobs, onProgress }: DischargeOptions,
): Promise<
  Pick<Findings, 'attempts'> & { readonly failure: Counterexample | Undecided | undefined }
> {
  const started: Promise<Attempt>[] = [];
  const attempts = new Map<Transition | undefined, Attempt>();
  const undecided: Undecided[] = [];
  let isFinished = false;
  try {
    for (const [index, transition] of transitions.entries()) {
      onProgress?.(index, transitions.length);
      for (const later of transitions.slice(started.length, index + 1 + LOOKAHEAD * (jobs - 1))) {
        started.push(
          discharge(decider, hypothesis, later, (name) => !isFinished && isNeeded(name)),
        );
        started.at(-1)?.catch(() => {}); // It is awaited later, so its rejection is not unhandled.
      }
      const attempt = await (started[index] as Promise<Attempt>);
      attempts.set(transition, attempt);
      if (attempt.failure === undefined) continue;
      const { outcome, isTooLarge } = attempt.failure;
      if (outcome.verdict === 'counterexample' || outcome.cause === 'unsupported')
        return { failure: outcome, attempts };
      if (undecided.push(outcome) >= MAX_UNDECIDED || isTooLarge) break;
    }
    return { failure: undecided[0], attempts };
  } finally {
    isFinished = true;
    await Promise.allSettled(started);
  }
}
