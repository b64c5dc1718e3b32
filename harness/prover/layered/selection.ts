/** # The parts of a proof that `--only` selects */
import { asArgument, unknownPart } from '../proof/checks.ts';
import type { Part } from './checks.ts';
import type { LayeredOutcome } from './outcome.ts';

export const isAmong = (names: readonly string[], name: string): boolean =>
  names.map(asArgument).includes(asArgument(name));

/** An action selects the contracts of the functions that it calls, too. */
export const isSelected = ({ name, steps }: Part, only: readonly string[]): boolean =>
  isAmong(only, name) || (steps?.() ?? []).some(({ action }) => only.includes(action));

/** Throws a UsageError for a name that none of these proofs has. A proof that has failed does not list its parts. */
export function requireKnownParts(
  only: readonly string[] | undefined,
  outcomes: readonly LayeredOutcome[],
): void {
  if (only === undefined || !outcomes.every((outcome) => outcome.verdict === 'partial')) return;
  const known = [...new Set(outcomes.flatMap((outcome) => outcome.known))];
  const unknown = only.find((name) => !isAmong(known, name));
  if (unknown !== undefined) throw unknownPart(unknown, known);
}
