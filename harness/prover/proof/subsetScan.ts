/** # All code that is outside the subset, so that one run reports it */

import { attempt, type Failure, recovering, scan, Unsupported } from '../symbolic/context.ts';
import { modelOf } from '../symbolic/inputs.ts';
import type { Finding, Subject } from '../systems/subject.ts';
import { outsideSubset } from './counterexample.ts';
import { Hypothesis, type Obligation } from './obligations.ts';
import type { Undecided } from './outcome.ts';
import type { Queries } from './queries.ts';
import {
  boundsOf,
  inferTypes,
  initialStates,
  type Sample,
  type SystemTypes,
  statesOf,
} from './samples.ts';
import { inputsOf } from './validation.ts';

const MAX_FINDINGS = 20;
/** A place in the code is reported if it is reachable in one of its first executions. */
const MAX_TRIED = 3;

/** How many real steps of a transition are examined for code outside the subset. */
const MAX_SAMPLES = 20;

/** The first of an obligation's failures that occurs in a real step. No proof can rule it out. */
export function findReached(
  failures: readonly Failure[],
  obligation: Obligation,
  samples: readonly Sample[],
): Failure | undefined {
  if (failures.length === 0) return undefined;
  const findIn = (steps: readonly Sample[], sought: readonly Failure[]) => {
    const stride = Math.ceil(steps.length / MAX_SAMPLES);
    const models = steps
      .filter(({ step }, index) => index % stride === 0 && !step.hasThrown)
      .map((sample) => modelOf(inputsOf(obligation, sample), sample.step));
    return sought.find(({ condition }) => models.some((model) => model.holds(condition)));
  };
  // The failures of invariants depend only on the state, so the steps of any transition can show them.
  const ofState = new Set(obligation.hypothesis.invariants.flatMap((each) => each.failures));
  const own = samples.filter(({ transition }) => transition === obligation.transition);
  return (
    findIn(own, failures)
    ?? findIn(
      samples,
      failures.filter((each) => ofState.has(each)),
    )
  );
}

/** Whether the code might be in the subset if its collections had bounds. */
export const isOfUnbounded = ({ kind, what }: Failure): boolean =>
  kind === 'unsupported' && what.includes('unbounded');

/** A wrong type is often only the result of code that the scan has skipped. */
const mayBeConsequence = ({ what }: Failure): boolean => what.includes(' in place of ');

/** The obligations are worthless as formulas, but their code has been read to its end. */
function scanned(
  subject: Subject,
  samples: readonly Sample[],
  established: SystemTypes | undefined,
) {
  const reached =
    established
    ?? attempt(() => inferTypes(subject, statesOf(subject, samples), boundsOf(subject)));
  const obligations: Obligation[] = [];
  const rejections = scan(() => {
    const types =
      reached instanceof Unsupported ? inferTypes(subject, initialStates(subject)) : reached;
    const hypothesis = new Hypothesis(subject, types);
    for (const transition of [undefined, ...subject.transitions]) {
      recovering(() => {
        const obligation = hypothesis.obligation(transition);
        if (obligation.goals.length > 0) obligations.push(obligation);
      }, undefined);
    }
  });
  return { obligations, rejections };
}

const findingOf = (what: string, hint: string, location: string | undefined): Finding => ({
  message: outsideSubset(what, hint, location).message,
  hint,
  location,
});

const keyOf = ({ location, message }: Finding): string => `${location} ${message}`;

/** Adds the other places to the first one that was found. `types` are those of the proof, if it got that far. */
export async function withOtherUnsupported(
  first: Undecided,
  subject: Subject,
  samples: readonly Sample[],
  queries: Queries,
  types: SystemTypes | undefined,
): Promise<Undecided> {
  const findings = new Map<string, Finding>([[keyOf(first), first]]);
  const isNew = (finding: Finding): boolean =>
    finding.location !== undefined
    && !findings.has(keyOf(finding))
    && findings.size <= MAX_FINDINGS;
  const { obligations, rejections } = scanned(subject, samples, types);
  for (const { message, hint, location } of rejections) {
    const finding = findingOf(message, hint, location);
    if (isNew(finding)) findings.set(keyOf(finding), finding);
  }
  const tried = new Map<string, number>();
  for (const obligation of obligations) {
    const { goals, facts, label } = obligation;
    for (const failure of new Set(goals.flatMap(({ failures }) => failures))) {
      if (failure.kind !== 'unsupported' || mayBeConsequence(failure)) continue;
      const finding = findingOf(failure.what, failure.hint, failure.locate());
      const count = tried.get(keyOf(finding)) ?? 0;
      if (!isNew(finding) || count >= MAX_TRIED) continue;
      tried.set(keyOf(finding), count + 1);
      if (
        findReached([failure], obligation, samples)
        || !(await queries.refutes(label, facts, failure.condition, 2, 'counterexample'))
      )
        findings.set(keyOf(finding), finding);
    }
  }
  const [, ...others] = findings.values();
  return others.length === 0 ? first : { ...first, others };
}
