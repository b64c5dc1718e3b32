/**
 * # Checking a table of invariants
 *
 * A table maps invariant numbers, such as `R7`, to predicates. Reports and documentation use the same numbers.
 */
import type { Verdict, Violation } from '../../spec/framework/verdict.ts';

export type NamedInvariants<Subject extends readonly unknown[]> = Readonly<
  Record<string, (...subject: Subject) => Verdict>
>;

/** Checks a table of invariants. Returns the first violation, labelled with its invariant's number. */
export type InvariantCheck<Subject extends readonly unknown[]> = (
  ...subject: Subject
) => Violation | undefined;

const FAST_CHECKS = new WeakMap<object, unknown>();

/** Registers a check for a table that is faster than evaluating its invariants one by one. */
export function withCheck<Subject extends readonly unknown[]>(
  invariants: NamedInvariants<Subject>,
  check: InvariantCheck<Subject>,
): NamedInvariants<Subject> {
  FAST_CHECKS.set(invariants, check);
  return invariants;
}

export function invariantCheck<Subject extends readonly unknown[]>(
  invariants: NamedInvariants<Subject>,
): InvariantCheck<Subject> {
  const entries = Object.entries(invariants);
  const check: InvariantCheck<Subject> = (...subject) => {
    for (const [number, holds] of entries) {
      const violation = holds(...subject);
      // An invariant with a single clause may have the same name as the clause.
      if (violation?.failed === number) return violation;
      if (violation !== undefined) return { failed: number, because: [violation] };
    }
    return undefined;
  };
  return (FAST_CHECKS.get(invariants) as InvariantCheck<Subject> | undefined) ?? check;
}

export const findViolation = <Subject extends readonly unknown[]>(
  invariants: InvariantCheck<Subject>,
  ...subject: Subject
): Violation | undefined => invariants(...subject);

/**
 * Returns all violations in a state that has already failed a check. Invariants that throw on that state are skipped.
 */
export const allViolations = <Subject extends readonly unknown[]>(
  invariants: NamedInvariants<Subject>,
  ...subject: Subject
): readonly Violation[] =>
  Object.entries(invariants).flatMap(([number, holds]) => {
    try {
      return invariantCheck({ [number]: holds })(...subject) ?? [];
    } catch {
      return [];
    }
  });
