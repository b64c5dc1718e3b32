/**
 * # Giving the prover a mutated protocol
 *
 * A *subject* is a protocol with its proof. Tests apply a hand-written bug to it, to see that the proof fails. The
 * prover interprets code symbolically, and cannot read three helpers that such bugs use. `FORMULAS` replaces them.
 */
import { assuming, clause } from '../../../spec/framework/verdict.ts';
import type { LayeredSubject } from '../../prover/layered/subject.ts';
import { reject } from '../../prover/symbolic/context.ts';
import { call } from '../../prover/symbolic/control.ts';
import { interpret } from '../../prover/symbolic/heap.ts';
import { withRecord } from '../../prover/symbolic/members.ts';
import { type FunctionValue, RecordValue, type Value } from '../../prover/symbolic/values.ts';
import { type AnyProtocolChange, undoOverride } from '../../simulator/mutation/protocolChanges.ts';

/** The name of the clause that counts as true while `interpretAssuming` evaluates a relation. */
let assumedClause: Value;

const plainClause = (failed: string, holds: unknown) => (holds === true ? undefined : { failed });

function interpretAssuming(name: Value, relation: Value): Value {
  assumedClause = name;
  try {
    return call(relation);
  } finally {
    assumedClause = undefined;
  }
}

/** Restores a host's constants after a step that the mutation has run with other values for them. */
function restoreConstants(after: Value, overridden: Value, before: Value): Value {
  const { constants, ...variables } = (before as RecordValue).fields;
  if (
    Object.entries(variables).some(
      ([name, value]) => (overridden as RecordValue).fields[name] !== value,
    )
  )
    reject('a mutation that overrides a variable', 'Plant it as a change of the source.');
  return withRecord(after, ({ fields }) => new RecordValue({ ...fields, constants }));
}

const FORMULAS = new Map<unknown, FunctionValue['call']>([
  [assuming, interpretAssuming],
  [clause, (name, holds) => interpret(plainClause, name, name === assumedClause || holds)],
  [undoOverride, restoreConstants],
]);

export function changedSubject(
  { build, formulas = new Map(), ...subject }: LayeredSubject,
  change: AnyProtocolChange,
): LayeredSubject {
  return {
    ...subject,
    formulas: new Map([...formulas, ...FORMULAS]),
    build(hosts, settings) {
      const instance = build(hosts, settings);
      return { ...instance, protocol: change(instance.protocol) };
    },
  };
}
