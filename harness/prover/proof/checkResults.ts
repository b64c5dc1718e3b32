/**
 * # A result for each check of a failed proof
 *
 * A proof ends at its first failure. What is left is then tried with less effort. That changes no verdict.
 */

import type { Solver } from '../smt/solver.ts';
import { NO_EXCEPTION, type Transition } from '../systems/subject.ts';
import type { CheckResult, Checks } from './checks.ts';
import type { Decider } from './decide.ts';
import { type Attempt, discharge, type Findings } from './discharge.ts';
import { actionOf, Hypothesis, labelOf } from './obligations.ts';
import type { Counterexample, Undecided } from './outcome.ts';
import { Queries } from './queries.ts';
import { withTerms } from './withTerms.ts';

/** The share of the solver's limit that a query gets. */
const EFFORT = 0.05;
/** After this many undecided checks, the rest are not tried. */
const MAX_UNDECIDED = 6;

type Verdict = Omit<CheckResult, 'action' | 'condition'>;

interface CheckOptions {
  readonly solver: Solver;
  readonly effort?: number | undefined;
}

/** The checks of one action. A check that fails at one host is not tried at the others. */
class ActionChecks {
  readonly #findings: Findings;
  readonly #conditions: readonly string[];
  readonly #attempts = new Map<Transition | undefined, Attempt[]>();
  readonly #failures = new Map<string, Verdict>();

  constructor(action: string, conditions: readonly string[], findings: Findings) {
    this.#findings = findings;
    this.#conditions = conditions.filter((name) => !findings.implied.includes(name));
    for (const transition of [undefined, ...findings.subject.transitions]) {
      if (actionOf(transition) !== action) continue;
      this.#attempts.set(transition, []);
      const attempt = findings.attempts.get(transition);
      if (attempt) this.#record(transition, attempt);
    }
  }

  get undecided(): number {
    return [...this.#failures.values()].filter(({ result }) => result === 'undecided').length;
  }

  verdictOf(condition: string): Verdict {
    if (this.#findings.implied.includes(condition)) return { result: 'implied' };
    const isOpen = this.#attempts.keys().some((each) => this.#isOpen(each, condition));
    return this.#failures.get(condition) ?? { result: isOpen ? 'not tried' : 'holds' };
  }

  /** Terms are freed after formulas that were too large, so that these do not affect other checks. */
  async complete(decider: Decider, maxUndecided: number): Promise<void> {
    const { subject, types } = this.#findings;
    const next = () =>
      [...this.#attempts.keys()]
        .filter((each) => this.#conditions.some((name) => this.#isOpen(each, name)))
        .slice(0, this.undecided < maxUndecided ? 1 : 0);
    while (next().length > 0) {
      const limit = await withTerms(async () => {
        const hypothesis = new Hypothesis(subject, types);
        while (next().length > 0) {
          const [transition] = next();
          const isNeeded = (name: string): boolean => this.#isOpen(transition, name);
          const attempt = await discharge(decider, hypothesis, transition, isNeeded);
          this.#record(transition, attempt);
          if (attempt.failure?.isTooLarge) return;
        }
      });
      if (limit)
        this.#record(next()[0], {
          failure: { outcome: limit, condition: undefined },
          hasProved: () => false,
        });
    }
  }

  #isOpen(transition: Transition | undefined, condition: string): boolean {
    return (
      this.#conditions.includes(condition)
      && !this.#failures.has(condition)
      && !this.#attempts.get(transition)?.some((attempt) => attempt.hasProved(condition))
    );
  }

  #record(transition: Transition | undefined, attempt: Attempt): void {
    this.#attempts.get(transition)?.push(attempt);
    if (attempt.failure === undefined) return;
    const { outcome, condition } = attempt.failure;
    const label = labelOf(this.#findings.subject, transition);
    if (outcome.verdict === 'counterexample') {
      const message = `There is a counterexample to induction for ${label}.`;
      this.#failures.set(outcome.condition, { result: 'fails', message });
    }
    // Where a step leaves the subset, its formulas mean nothing.
    const isUnread =
      condition === NO_EXCEPTION && 'cause' in outcome && outcome.cause === 'unsupported';
    const affected = this.#conditions.filter(
      (name) => isUnread || (name === (condition ?? name) && this.#isOpen(transition, name)),
    );
    for (const name of affected) this.#failures.getOrInsert(name, undecidedBy(outcome, label));
  }
}

const undecidedBy = (outcome: Counterexample | Undecided, label: string): Verdict =>
  outcome.verdict === 'undecided'
    ? { result: 'undecided', message: outcome.message, location: outcome.location }
    : {
        result: 'undecided',
        message: `The step that was found for ${label} violates "${outcome.condition}" instead.`,
      };

export async function checkResults(
  { actions, conditions }: Checks,
  findings: Findings,
  { solver, effort = 1 }: CheckOptions,
): Promise<readonly CheckResult[]> {
  const queries = new Queries(solver, effort * EFFORT);
  const decider = { queries, samples: findings.samples, isQuick: true };
  const results: CheckResult[] = [];
  for (const action of actions) {
    const undecided = results.filter(({ result }) => result === 'undecided').length;
    const own = new ActionChecks(action, conditions, findings);
    await own.complete(decider, MAX_UNDECIDED - undecided);
    results.push(
      ...conditions.map((condition) => ({ action, condition, ...own.verdictOf(condition) })),
    );
  }
  return results;
}
