/**
 * # A protocol's own constructor, initial state and actions, interpreted
 *
 * Proofs and searches for counterexamples call `init` and `take` for one arbitrary host, the *acting* one. Hosts may
 * differ in some settings, so the protocol is built up to three times: with the *reference* settings, which the history
 * has; with those of the acting host; and with those that it has after a restart. See `hostSettings.ts`.
 */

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
  withField,
} from '../symbolic/context.ts';
import {
  asBool,
  branch,
  iterate,
  split,
  splitCases,
  under,
  unsupported,
} from '../symbolic/control.ts';
import { interpret } from '../symbolic/heap.ts';
import { isBounded } from '../symbolic/items.ts';
import { callMethod, getProperty } from '../symbolic/members.ts';
import { isNullish, isTruthy } from '../symbolic/operators.ts';
import { hasType, type Type } from '../symbolic/types.ts';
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
import { settingsOfHost, withPaths } from './hostSettings.ts';
import type { AnyFunction, LayeredSubject } from './subject.ts';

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
  // `select` takes the first case that holds. A free boolean in each guard lets that be any of the items.
  const cases = items.map(({ guard, value }) =>
    itemOf(value, and(items.length === 1 || fresh('isChosen', 'boolean'), guard)),
  );
  return { guard: or(...cases.map(({ guard }) => guard)), value: select(cases, NO_VALUE) };
}

/** The list may depend on the settings. Each alternative is an action that `exists` under its path condition. */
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
  return actions;
}

/** The result of the constructor for some settings. */
interface Built {
  readonly settings: Value;
  readonly instance: Value;
  readonly protocol: Value;
  /** The settings are valid, and the constructor does not throw. */
  readonly isAccepted: Bool;
  /** The constructor's other failures. */
  readonly failures: readonly Failure[];
}

const canRestart = ({ protocol }: Built): Bool =>
  execute(() => not(isNullish(getProperty(protocol, 'restart')))).result;

export class SymbolicProtocol {
  /** The constructor accepts the reference settings, and those of the acting host. */
  readonly premises: Bool;
  /** The failures of the constructor for any settings that it accepts, and of the initial history. */
  readonly failures: readonly Failure[];
  readonly actions: readonly SymbolicAction[];
  readonly initialHistory: RecordValue;
  readonly #subject: LayeredSubject;
  readonly #annotations: Annotations;
  readonly #hosts: Collection;
  readonly #anyValue: (type: Type, label: string) => Value;
  readonly #reference: Built;
  readonly #acting: Built;
  readonly #restarted: Built;

  constructor(
    subject: LayeredSubject,
    annotations: Annotations,
    hosts: Collection,
    anyValue: (type: Type, label: string) => Value,
  ) {
    this.#subject = subject;
    this.#annotations = annotations;
    this.#hosts = hosts;
    this.#anyValue = anyValue;
    const reference = this.#build(anyValue(subject.settings, 'settings'));
    this.#reference = reference;
    this.#acting = subject.hostSettings ? this.#build(this.#anyHostSettings('me')) : reference;
    this.#restarted = this.#buildRestarted();
    const history = execute(() =>
      this.#inConstructor(() => inProof(() => callMethod(reference.instance, 'initialHistory'))),
    );
    const actions = execute(() => actionsOf(this.#acting.protocol));
    this.premises = and(reference.isAccepted, this.#acting.isAccepted);
    this.failures = [...reference.failures, ...actions.failures, ...history.failures];
    this.actions = [...actions.result, ...this.#restartActions()];
    this.initialHistory = recordOf(history.result, 'a history');
  }

  /** The reference settings, and those of the acting host before and after a restart. */
  get settings(): Readonly<Record<'reference' | 'acting' | 'restarted', Value>> {
    return {
      reference: this.#reference.settings,
      acting: this.#acting.settings,
      restarted: this.#restarted.settings,
    };
  }

  /** The constructor's failures for the settings of the acting host. A proof has ruled them out with `failures`. */
  get hostFailures(): readonly Failure[] {
    return [...this.#acting.failures, ...this.#restarted.failures];
  }

  #inConstructor<Result>(run: () => Result): Result {
    const { contracts } = this.#annotations;
    return withField(contracts, 'isInConstructor', true, () => contracts.runAs('protocol', run));
  }

  #construct(settings: Value): Value {
    return this.#inConstructor(() => interpret(this.#subject.build, this.#hosts, settings));
  }

  #build(settings: Value): Built {
    const { isValid } = this.#subject;
    const { result, failures } = execute(() => {
      const holds =
        isValid === undefined || this.#inConstructor(() => isTrue(isValid, this.#hosts, settings));
      const instance = under(holds, () => this.#construct(settings));
      const protocol = getProperty(instance, 'protocol');
      if (getProperty(protocol, 'hosts') !== this.#hosts)
        reject('a protocol with other hosts than it was given', 'Keep the list as it is.');
      return { holds, instance, protocol };
    });
    // The first failure that occurs decides. After `throws`, the settings are rejected. After any other, such as code
    // outside of the subset, the constructor may return, so they count as accepted. `excluded` is no failure.
    const returns = failures.reduceRight<Bool>((rest, { kind, condition }) => {
      if (kind === 'throws') return and(not(condition), rest);
      return kind === 'excluded' ? rest : or(condition, rest);
    }, true);
    return {
      settings,
      instance: result.instance,
      protocol: result.protocol,
      isAccepted: and(result.holds, returns),
      failures: failures.filter(({ kind }) => kind !== 'throws'),
    };
  }

  #anyHostSettings(label: string): Value {
    const { hostSettings } = this.#subject;
    const { settings } = this.#reference;
    if (hostSettings === undefined) return settings;
    const source = this.#anyValue(this.#subject.settings, `settings.${label}`);
    return settingsOfHost(hostSettings, settings, source);
  }

  #buildRestarted(): Built {
    const tunable = this.#subject.hostSettings?.tunable ?? [];
    if (tunable.length === 0) return this.#acting;
    const source = this.#anyValue(this.#subject.settings, 'settings.restarted');
    return this.#build(withPaths(this.#acting.settings, source, tunable));
  }

  #restartActions(): readonly SymbolicAction[] {
    const exists = and(canRestart(this.#acting), this.#restarted.isAccepted);
    if (exists === false) return [];
    const step = new FunctionValue((state) => {
      const restarted = callMethod(this.#restarted.protocol, 'restart', state);
      return new RecordValue({ state: restarted, sends: tuple() });
    });
    const guard = new FunctionValue(() => undefined);
    const definition = new RecordValue({ guard, step, persists: true });
    return [{ name: RESTART, takesPacket: false, exists, definition }];
  }

  #initOf(protocol: Value, me: Value): RecordValue {
    return recordOf(
      this.#annotations.contracts.runAs('protocol', () => callMethod(protocol, 'init', me)),
      'an initial state',
    );
  }

  /** The initial state of the acting host. */
  init(me: Value): RecordValue {
    return this.#initOf(this.#acting.protocol, me);
  }

  /** The initial state of a host with settings of its own. They may differ for each element of the enclosing loops. */
  initOfAny(name: Value, label: string): RecordValue {
    const instance = this.#construct(this.#anyHostSettings(label));
    return this.#initOf(getProperty(instance, 'protocol'), name);
  }

  /** The initial state for the settings that the acting host has after an action, if that may change them. */
  initAfter({ name }: SymbolicAction, me: Value): RecordValue | undefined {
    if (name !== RESTART || this.#restarted === this.#acting) return undefined;
    return execute(() => this.#initOf(this.#restarted.protocol, me)).result;
  }

  /** Evaluates a predicate whose first argument is the acting host's protocol. */
  satisfies(predicate: AnyFunction, ...args: readonly Value[]): Bool {
    return this.#annotations.contracts.runAs('protocol', () =>
      isTruthy(interpret(predicate, this.#acting.protocol, ...args)),
    );
  }

  /** Any choice that the action lists or, if it is in `inferredChoices`, any value of that type. */
  #anyChoice(action: string, choices: Value): Pick<Item, 'guard' | 'value'> {
    const listed = anyElement(choices);
    const type = this.#subject.inferredChoices?.[action];
    if (type === undefined) return listed;
    unsupported(
      'a choice that does not have its declared type',
      'Correct `inferredChoices` in harness/prover/services.',
      and(listed.guard, not(hasType(listed.value, type))),
    );
    return itemOf(this.#anyValue(type, 'choice'));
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
        contracts.runAs('protocol', () => callMethod(definition, method, state, ...args));
      const hasChoices = not(isNullish(getProperty(definition, 'choices')));
      const choices = branch(
        hasChoices,
        () => run('choices', now, ...(packet ? [packet] : [])),
        () => tuple(undefined),
      );
      const choice = this.#anyChoice(name, choices);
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
        // Reports point at the action's own `step`. The first one called may be a wrapper that several actions share.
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
