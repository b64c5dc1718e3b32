/**
 * # Which of the campaigns' numbered invariants a proof implies
 *
 * A derivation names the conditions from which all clauses of an invariant follow. The prover checks these conditions, but not
 * the implication. An invariant is only tested if it has no derivation, or if the proof lacks one of the conditions.
 */
import { statementsOf } from '../../../refinement/framework/invariantTables.ts';
import type { AnyProof } from '../layered/subject.ts';

type Table = 'lemmas' | 'invariants' | 'hostInvariants' | 'packetInvariants' | 'steps' | 'theorems';

/** A table of the proof, and words from the name of one of its conditions. */
export type Premise = readonly [table: Table, words: string];

export interface Derivation {
  readonly from: readonly Premise[];
  /** How the proved form differs from the one that campaigns check. */
  readonly difference?: string;
  /** True if campaigns check it in modes for which nothing is proved. */
  readonly omitsModes?: boolean;
}

export interface NumberedInvariants {
  readonly numbers: readonly string[];
  readonly derivations: Readonly<Record<string, Derivation>>;
}

export interface InvariantStatus {
  readonly proved: readonly string[];
  /** The difference, by number. */
  readonly restated: Readonly<Record<string, string>>;
  readonly tested: readonly string[];
}

export function numbersOf<State, Message, Ghost>(
  tables: Parameters<typeof statementsOf<State, Message, Ghost>>[0],
): readonly string[] {
  const { ofPacket, ofHost, ofStep, ofSystem } = statementsOf(tables);
  const numbers = [...ofPacket, ...ofHost, ...ofStep, ...ofSystem].map(({ number }) => number);
  return [...new Set(numbers)].sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
}

export const hasPremise = (proof: AnyProof, [table, words]: Premise): boolean =>
  Object.keys(proof[table] ?? {}).filter((name) => ` ${name} `.includes(` ${words} `)).length === 1;

/** What follows once all of these proofs have succeeded. */
export function statusOf(
  { numbers, derivations }: NumberedInvariants,
  proofs: readonly AnyProof[],
): InvariantStatus {
  const isProved = (premise: Premise): boolean =>
    proofs.every((proof) => hasPremise(proof, premise));
  const proved: string[] = [];
  const restated: Record<string, string> = {};
  const tested: string[] = [];
  for (const number of numbers) {
    const derivation = derivations[number];
    if (!derivation?.from.every(isProved)) tested.push(number);
    else if (derivation.difference === undefined) proved.push(number);
    else restated[number] = derivation.difference;
  }
  return { proved, restated, tested };
}
