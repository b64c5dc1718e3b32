/** # A protocol's own constructor, initial state and actions, interpreted */
import { RESTART } from '../../../refinement/framework/systemRefinement.ts';
import { and, type Bool, not, or, type Term } from '../smt/terms.ts';
import {
  context,
  type Execution,
  execute,
  type Failure,
  inProof,
  type Locate,
  reject,
} from '../symbolic/context.ts';
import { asBool, branch, call, iterate, split, splitCases, under } from '../symbolic/control.ts';
import { interpret } from '../symbolic/heap.ts';
import { isBounded } from '../symbolic/items.ts';
import { callMethod, getProperty } from '../symbolic/members.ts';
import { isNullish } from '../symbolic/operators.ts';
import { fresh } from '../symbolic/unknowns.ts';
import {
  type Collection,
  FunctionValue,
  type Item,
  instantiate,
  itemOf,
  NO_VALUE,
  RecordValue,
  select,
  tuple,
  type Value,
} from '../symbolic/values.ts';
import type { Annotations } from './annotations.ts';
import { isTrue } from './checks.ts';
import type { LayeredSubject } from './subject.ts';

export interface SymbolicAction {
  readonly name: string;
  readonly takesPacket: boolean;
  /** The settings in which the protocol has this action. */
  readonly exists: Bool;
  readonly definition: Value;
}

export interface SymbolicStep {
  readonly isEnabled: Bool;
  readonly now: Term;
  readonly choice: Value;
  /** `{ state, sends }`. No value if the action is never enabled. */
  readonly step: Value;
  readonly locate: Locate;
}

export const recordOf = (value: Value, what: string): RecordValue =>
  value instanceof RecordValue
    ? value
    : reject(`${what} whose fields vary`, 'Return a plain object, always with the same fields.');

/** Any element of a collection. */
function anyElement(collection: Value): Pick<Item, 'guard' | 'value'> {
  const items = iterate(collection).map((item) =>
    instantiate(
      item,
      item.variables.map(({ sort }) => fresh('choice', sort)),
    ),
  );
  const cases = items.map(({ guard, value }) =>
    itemOf(value, and(items.length === 1 || fresh('isChosen', 'boolean'), guard)),
  );
  return { guard: or(...cases.map(({ guard }) => guard)), value: select(cases, NO_VALUE) };
}

function actionsOf(protocol: Value): readonly SymbolicAction[] {
  const actions: SymbolicAction[] = [];
  const items = iterate(getProperty(protocol, 'actions'));
  if (!isBounded(items)) reject('an unbounded list of actions', 'Use `choices` instead.');
  for (const { guard, value } of items) {
    const add = (definition: Value, name: Value, takes: Value): undefined => {
      if (typeof name !== 'string' || name === RESTART)
        reject(`an action named \`${name}\``, 'Rename it.');
      actions.push({
        name,
        takesPacket: takes === 'packet',
        exists: context.path.since(),
        definition,
      });
    };
    under(guard, () =>
      split(value, (action) =>
        splitCases(getProperty(action, 'name'), (name) =>
          splitCases(getProperty(action, 'takes'), (takes) => add(action, name, takes)),
        ),
      ),
    );
  }
  split(getProperty(protocol, 'restart'), (restart) => {
    if (restart === undefined) return undefined;
    const step = new FunctionValue(
      (state) => new RecordValue({ state: call(restart, state), sends: tuple() }),
    );
    const definition = new RecordValue({ guard: new FunctionValue(() => undefined), step });
    actions.push({ name: RESTART, takesPacket: false, exists: context.path.since(), definition });
    return undefined;
  });
  return actions;
}

export class SymbolicProtocol {
  /** The settings are valid, and the constructor does not throw. */
  readonly premises: Bool;
  /** The constructor's other failures, and those of the initial history. */
  readonly failures: readonly Failure[];
  readonly actions: readonly SymbolicAction[];
  readonly initialHistory: RecordValue;
  readonly #protocol: Value;
  readonly #annotations: Annotations;

  constructor(
    { build, isValid }: LayeredSubject,
    annotations: Annotations,
    hosts: Collection,
    settings: Value,
  ) {
    annotations.contracts.readsCode = true;
    const { result, failures } = execute(() => {
      const holds = isValid === undefined || isTrue(isValid, hosts, settings);
      const instance = under(holds, () =>
        annotations.contracts.inProtocol(true, () => interpret(build, hosts, settings)),
      );
      const protocol = getProperty(instance, 'protocol');
      if (getProperty(protocol, 'hosts') !== hosts)
        reject('a protocol with other hosts than it was given', 'Keep the list as it is.');
      return { holds, instance, protocol, actions: actionsOf(protocol) };
    });
    const history = execute(() =>
      annotations.contracts.inProtocol(true, () =>
        inProof(() => callMethod(result.instance, 'initialHistory')),
      ),
    );
    annotations.contracts.readsCode = false;
    // After code outside of the subset, it is not known whether the constructor throws.
    const returns = failures.reduceRight<Bool>((rest, { kind, condition }) => {
      if (kind === 'throws') return and(not(condition), rest);
      return kind === 'excluded' ? rest : or(condition, rest);
    }, true);
    this.premises = and(result.holds, returns);
    this.failures = [...failures.filter(({ kind }) => kind !== 'throws'), ...history.failures];
    this.actions = result.actions;
    this.initialHistory = recordOf(history.result, 'a history');
    this.#protocol = result.protocol;
    this.#annotations = annotations;
  }

  init(me: Value): RecordValue {
    return recordOf(
      this.#annotations.contracts.inProtocol(true, () => callMethod(this.#protocol, 'init', me)),
      'an initial state',
    );
  }

  /** Takes an action at any time, with any of its choices. `after` runs on the path of the step. */
  take(
    action: SymbolicAction,
    state: Value,
    packet: Value,
    after: (step: Value) => void,
  ): Execution<SymbolicStep> {
    const { contracts, calledSteps } = this.#annotations;
    const { name, exists, definition } = action;
    return execute(() => {
      context.path = context.path.and(exists);
      const now = fresh('now', 'number');
      const run = (method: string, ...args: Value[]): Value =>
        contracts.inProtocol(true, () => callMethod(definition, method, state, ...args));
      const hasChoices = not(isNullish(getProperty(definition, 'choices')));
      const choices = branch(
        hasChoices,
        () => run('choices', now, ...(packet ? [packet] : [])),
        () => tuple(undefined),
      );
      const choice = anyElement(choices);
      const input = new RecordValue({
        now,
        choice: choice.value,
        ...(packet !== undefined && { packet }),
      });
      const isEnabled = and(
        exists,
        choice.guard,
        asBool(under(choice.guard, () => isNullish(run('guard', input)))),
      );
      let locate: Locate = () => undefined;
      const step = under(isEnabled, () => {
        calledSteps.length = 0;
        const result = run('step', input);
        // The first may be a wrapper, which all actions of a kind share.
        const own =
          calledSteps.find((each) => each.name.startsWith(`${name}.`))
          ?? calledSteps[1]
          ?? calledSteps[0];
        locate = own?.locate ?? context.locate;
        context.locate = locate;
        after(result);
        return result;
      });
      return { isEnabled, now, choice: choice.value, step, locate };
    });
  }
}
