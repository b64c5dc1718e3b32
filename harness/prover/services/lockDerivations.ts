/** # For the verdict: the conditions of the lock's proof from which each numbered invariant, such as L4, follows */
import { statementsOf } from '../../../refinement/framework/invariantTables.ts';
import { invariants } from '../../../refinement/lock/invariants.ts';
import {
  type Derivation,
  type NumberedInvariants,
  numbersOf,
  type Premise,
} from './numberedInvariants.ts';

const TABLE_BY_FORM = [
  ['ofHost', 'hostInvariants'],
  ['ofPacket', 'packetInvariants'],
  ['ofStep', 'steps'],
  ['ofSystem', 'theorems'],
] as const;

/** The proof's conditions are the campaigns' own statements, named by their numbers. */
function derivationOf(number: string): Derivation {
  const statements = statementsOf(invariants);
  const forms = TABLE_BY_FORM.filter(([form]) =>
    statements[form].some((each) => each.number === number),
  );
  return { from: forms.map(([, table]): Premise => [table, number]) };
}

const numbers = numbersOf(invariants);

export const lockNumbered: NumberedInvariants = {
  numbers,
  derivations: Object.fromEntries(numbers.map((number) => [number, derivationOf(number)])),
};
