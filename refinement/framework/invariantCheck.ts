/**
 * # Invariants by their numbers
 *
 * Tables that have invariants under their numbers, which reports and other documents use.
 */
import type { Verdict, Violation } from '../../spec/framework/verdict.ts';

export type NamedInvariants<Subject extends readonly unknown[]> = Readonly<
  Record<string, (...subject: Subject) => Verdict>
>;

/** A table that can be checked quickly. It gives the first invariant that does not hold, under its number. */
export type InvariantCheck<Subject extends readonly unknown[]> = (
  ...subject: Subject
) => Violation | undefined;

const FASTER = new WeakMap<object, unknown>();

/** A table with a way to check it that is faster than to evaluate one invariant after the other. */
export function withCheck<Subject extends readonly unknown[]>(
  invariants: NamedInvariants<Subject>,
  check: InvariantCheck<Subject>,
): NamedInvariants<Subject> {
  FASTER.set(invariants, check);
  return invariants;
}

export function invariantCheck<Subject extends readonly unknown[]>(
  invariants: NamedInvariants<Subject>,
): InvariantCheck<Subject> {
  const entries = Object.entries(invariants);
  const check: InvariantCheck<Subject> = (...subject) => {
    for (const [number, holds] of entries) {
      const refusal = holds(...subject);
      // An invariant with a single clause may have the same name as the clause.
      if (refusal?.failed === number) return refusal;
      if (refusal !== undefined) return { failed: number, because: [refusal] };
    }
    return undefined;
  };
  return (FASTER.get(invariants) as InvariantCheck<Subject> | undefined) ?? check;
}

/** The first invariant that does not hold. */
export const firstBroken = <Subject extends readonly unknown[]>(
  invariants: InvariantCheck<Subject>,
  ...subject: Subject
): Violation | undefined => invariants(...subject);

/** All invariants that do not hold in a state that is already refused. One that cannot read that state is left out. */
export const allBroken = <Subject extends readonly unknown[]>(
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
