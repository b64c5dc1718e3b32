/** # Searches for small arguments with which a function violates its contract, and confirms them in Node */

import { and, not, or } from '../smt/terms.ts';
import { currentOwner, execute } from '../symbolic/context.ts';
import { interpret } from '../symbolic/heap.ts';
import { Collection, RecordValue, type Value } from '../symbolic/values.ts';
import { holdsFor, locationOf, type TriedCall } from './checks.ts';
import { unlessThrown } from './confirmation.ts';
import { allHold, clausesOf, partNameOf } from './contracts.ts';
import type { CallCounterexample } from './outcome.ts';
import { anyValue, hasSortedKeys, occurs, type SmallModels } from './smallModels.ts';

const MAX_ENTRIES = 4;

/** The formula that these arguments satisfy the precondition, and that the call throws or violates the postcondition. */
function violationOf({ real, contract }: TriedCall, args: readonly Value[]) {
  const { requires = () => true, mutates } = contract;
  const { result: isEnsured, failures } = execute(() => {
    const [first, ...rest] = args;
    if (!(mutates && first instanceof Collection))
      return allHold(clausesOf(contract), interpret(real, ...args), ...args);
    const changed = new Collection(first.kind, first.items, currentOwner());
    interpret(real, changed, ...rest);
    return allHold(clausesOf(contract), changed, ...args);
  });
  return and(
    holdsFor(requires, ...args),
    ...args.map(hasSortedKeys),
    not(occurs(failures, ['unsupported', 'excluded'])),
    or(occurs(failures, ['throws']), not(isEnsured)),
  );
}

/** Calls the real function. Returns `undefined` unless it violates its contract. */
function confirm(
  { name, real, contract }: TriedCall,
  args: readonly unknown[],
): CallCounterexample | undefined {
  const { requires, mutates } = contract;
  if (requires && !Reflect.apply(requires, undefined, args)) return undefined;
  const shown = {
    verdict: 'counterexample',
    part: partNameOf(name),
    partLocation: locationOf(real),
    conditionLocation: undefined,
    callee: name,
    args,
  } as const;
  const given = mutates ? args.with(0, structuredClone(args[0])) : args;
  let result: unknown;
  try {
    const returned = Reflect.apply(real, undefined, given);
    result = mutates ? given[0] : returned;
  } catch (error) {
    return { ...shown, condition: `no exception, but ${error}` };
  }
  const failed = clausesOf(contract).find(
    ({ holds }) => !Reflect.apply(holds, undefined, [result, ...args]),
  );
  if (failed === undefined) return undefined;
  return { ...shown, condition: failed.name, conditionLocation: locationOf(failed.holds), result };
}

export async function findCallCounterexample(
  call: TriedCall,
  models: SmallModels,
): Promise<CallCounterexample | undefined> {
  for (let entries = 1; entries <= MAX_ENTRIES; entries++) {
    const record = anyValue(call.takes, 'args', { hosts: entries, entries, facts: entries });
    if (!(record instanceof RecordValue)) return undefined;
    const violation = violationOf(call, Object.values(record.fields));
    for await (const real of models.valuesFor(`a call of ${call.name}`, violation, record)) {
      const confirmed = unlessThrown(() => confirm(call, Object.values(real as object)));
      if (confirmed) return confirmed;
    }
  }
  return undefined;
}
