/** # The explorer's checks, labelled with their boundaries */
import {
  findViolation,
  type InvariantCheck,
} from '../../../refinement/framework/invariantCheck.ts';
import type { SystemRefinement } from '../../../refinement/framework/systemRefinement.ts';
import { BOUNDARIES } from '../../../refinement/framework/violation.ts';
import type { Verdict, Violation } from '../../../spec/framework/verdict.ts';

/** The labels of the boundaries that the explorer checks. They are values in its JSON; text uses `formatBoundary`. */
export const B3 = 'B3 (protocol system to specification)';
export const B4 = 'B4 (packets to specification)';

/** The inverse of {@link atBoundary}. A violation of a user-defined model may have no boundary. */
export function splitBoundary(outer: Violation): {
  readonly boundary: string | undefined;
  readonly violation: Violation;
} {
  const { failed, because: [inner = outer] = [] } = outer;
  const boundary = Object.keys(BOUNDARIES).find((each) => failed.startsWith(`${each} (`));
  return { boundary, violation: boundary === undefined ? outer : inner };
}

/** Nests a violation under its boundary. */
export const atBoundary = (boundary: string, violation: Verdict): Verdict =>
  violation && { failed: boundary, because: [violation] };

/** Returns the first violated invariant, as a violation at B3. */
export const checkInvariants = <Subject extends readonly unknown[]>(
  invariants: InvariantCheck<Subject>,
  ...subject: Subject
): Verdict => atBoundary(B3, findViolation(invariants, ...subject));

/** Checks that going from `before` to `after` is a step or a stutter of the specification. */
export function checkSpecStep<Spec>(
  { next }: Pick<SystemRefinement<never, never, never, Spec>, 'next'>,
  before: Spec,
  after: Spec,
): Verdict {
  const violation = before === after ? undefined : next(before, after);
  return (
    violation
    && atBoundary(B3, { failed: 'the specification allows the step', because: [violation] })
  );
}

/** Returns the distinct names of all invariants, such as R7, in natural order. */
export const invariantNames = (
  invariants: Pick<
    SystemRefinement<never, never, never, never>,
    | 'packetInvariants'
    | 'pairInvariants'
    | 'hostInvariants'
    | 'stepInvariants'
    | 'systemInvariants'
    | 'sampledInvariants'
  >,
): string[] => {
  const { packetInvariants, pairInvariants = {}, hostInvariants, stepInvariants } = invariants;
  const { systemInvariants, sampledInvariants } = invariants;
  const local = [packetInvariants, pairInvariants, hostInvariants, stepInvariants];
  const systemWide = [systemInvariants, sampledInvariants];
  return [...new Set([...local, ...systemWide].flatMap(Object.keys))].sort((a, b) =>
    a.localeCompare(b, 'en', { numeric: true }),
  );
};
