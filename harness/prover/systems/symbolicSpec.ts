/** # The `spec` of a description on symbolic states: its view, and a condition for each clause of its relations */

import type { AnyNode } from 'acorn';
import type { CompiledSystem } from '../../models/compile/compiledSystem.ts';
import { and, type Bool, not, or } from '../smt/terms.ts';
import { context, type Execution, execute } from '../symbolic/context.ts';
import { asBool, stored, under } from '../symbolic/control.ts';
import { interpret, reflect } from '../symbolic/heap.ts';
import { equalValues, isSingle } from '../symbolic/items.ts';
import { strictEquals } from '../symbolic/operators.ts';
import { childrenOf, findNode, namesIn } from '../symbolic/syntax.ts';
import { Collection, Opaque, RecordValue, type Value } from '../symbolic/values.ts';
import {
  CORRESPONDS,
  type Condition,
  condition,
  type Finding,
  NO_EXCEPTION,
  REFINES,
  STABLE_VIEW,
  type SymbolicState,
  type SymbolicStep,
} from './subject.ts';

type Clause = (...args: readonly unknown[]) => Bool;

/** What a view without memory gets as its second argument, so that a mistake of `hasMemory` cannot cause a proof. */
const PREVIOUS_VIEW = new Opaque(
  'this use of the previous view',
  'Make it the second parameter of `spec.view`.',
);

/** Whether `spec.view` uses the previous view. Its `length` would not count a default value or a rest parameter. */
export function hasMemory(spec: CompiledSystem['spec']): boolean {
  const node = spec && reflect().closureOf(spec.view)?.node;
  if (node === undefined) return false;
  const names = node.params
    .filter(({ type }, index) => index > 0 || type === 'RestElement')
    .flatMap(namesIn);
  const isUse = (each: AnyNode): boolean => each.type === 'Identifier' && names.includes(each.name);
  return findNode(node.body, isUse) !== undefined;
}

export class SymbolicSpec {
  readonly #spec: CompiledSystem['spec'];
  readonly #hasMemory: boolean;
  readonly #snapshotOf: (state: SymbolicState) => Value;
  readonly #views = new WeakMap<SymbolicState, Execution<Value>>();
  /** For each relation that is a function, whether some call may throw. If so, it checks something without a `return`. */
  readonly #mayThrow = new Map<object, boolean>();

  constructor(spec: CompiledSystem['spec'], snapshotOf: (state: SymbolicState) => Value) {
    this.#spec = spec;
    this.#hasMemory = hasMemory(spec);
    this.#snapshotOf = snapshotOf;
  }

  /** Adds a view with memory to the state after a step. The initial step has no state `before`. */
  remember(
    { after, isEnabled }: Pick<SymbolicStep, 'after' | 'isEnabled'>,
    before?: SymbolicState,
  ): Pick<SymbolicStep, 'after' | 'failures'> {
    if (!this.#hasMemory) return { after, failures: [] };
    const { result: view, failures } = execute(() =>
      this.#computeView(after, before && this.#view(before)),
    );
    return {
      after: { ...after, view },
      failures: failures.map((each) => ({ ...each, condition: and(isEnabled, each.condition) })),
    };
  }

  invariants(state: SymbolicState): readonly Condition[] {
    const isStable = (): Bool => {
      const view = this.#view(state);
      return equalValues(this.#computeView(state, view), view);
    };
    return [
      { name: NO_EXCEPTION, result: true, failures: this.executeView(state).failures },
      ...(this.#hasMemory ? [condition(STABLE_VIEW, isStable)] : []),
      ...Object.entries(this.#spec?.invariants ?? {}).map(([name, holds]) =>
        condition(name, () =>
          strictEquals(interpret(holds, this.#view(state), this.#snapshotOf(state)), true),
        ),
      ),
    ];
  }

  initial(state: SymbolicState, configuration: object) {
    return this.#clausesOf(this.#spec?.initial).map((holds) =>
      condition(REFINES, () => holds(this.#view(state), configuration)),
    );
  }

  /** A step leaves the view unchanged, or satisfies `spec.next`. */
  next(state: SymbolicState, after: SymbolicState, configuration: object) {
    return this.#clausesOf(this.#spec?.next).map((holds) =>
      condition(REFINES, () => {
        const before = this.#view(state);
        const next = this.#view(after);
        const stutters = equalValues(before, next);
        return or(stutters, asBool(under(not(stutters), () => holds(before, next, configuration))));
      }),
    );
  }

  packets(packet: Value, state: SymbolicState, configuration: object) {
    return this.#clausesOf(this.#spec?.packets).map((holds) =>
      condition(CORRESPONDS, () => holds(packet, this.#view(state), { ...configuration, time: 0 })),
    );
  }

  executeView(state: SymbolicState): Execution<Value> {
    const run = () =>
      this.#hasMemory ? stored(state.view, true) : this.#computeView(state, PREVIOUS_VIEW);
    const view = this.#views.get(state) ?? execute(run);
    this.#views.set(state, view);
    return view;
  }

  #computeView(state: SymbolicState, before: Value): Value {
    return this.#spec && stored(interpret(this.#spec.view, this.#snapshotOf(state), before), true);
  }

  /** That the view does not throw is an invariant of its own. */
  #view(state: SymbolicState): Value {
    const { result, failures } = this.executeView(state);
    context.failures.push(...failures.filter(({ kind }) => kind === 'unsupported'));
    return result;
  }

  /** A relation is a function that returns a verdict, or a table of clauses that return `true`. */
  #clausesOf(relation: object = {}): readonly Clause[] {
    if (typeof relation === 'function') return [(...args) => this.#accepts(relation, args)];
    const clauses: Clause[] = [];
    for (const name in relation)
      clauses.push((...args) =>
        strictEquals(interpret(Reflect.get(relation, name), ...args), true),
      );
    return clauses;
  }

  #accepts(relation: object, args: readonly unknown[]): Bool {
    const start = context.failures.length;
    const verdict = interpret(relation, ...args);
    const mayThrow = context.failures.slice(start).some(({ kind }) => kind === 'throws');
    this.#mayThrow.set(relation, this.#mayThrow.get(relation) || mayThrow);
    return strictEquals(verdict, undefined);
  }

  /** Finds a view or a relation that lacks its `return`, and so would allow every step. */
  findEmptyCheck(state: SymbolicState): Finding | undefined {
    const spec = this.#spec;
    const hasSteps = typeof spec?.next === 'function' || Object.keys(spec?.next ?? {}).length > 0;
    if (spec && hasSteps && hasOnlyUndefined(this.executeView(state).result))
      return findingAt(
        spec.view,
        '`spec.view` is always `undefined`, so `spec.next` checks nothing.',
        'Return the view.',
      );
    for (const [relation, mayThrow] of this.#mayThrow)
      if (!mayThrow && !returnsValue(relation))
        return findingAt(
          relation,
          'This relation returns nothing, which means that it holds.',
          "Return a verdict, or write it as a table: `{ 'a sentence': (…) => condition }`.",
        );
    return undefined;
  }
}

function findingAt(callee: object, message: string, hint: string): Finding {
  const closure = reflect().closureOf(callee);
  return { message, hint, location: closure?.source.locate(closure.node) };
}

/** Whether a function has a `return` with a value, or an expression as its body. */
function returnsValue(callee: object): boolean {
  const returns = (node: AnyNode): boolean =>
    node.type === 'ReturnStatement'
      ? Boolean(node.argument)
      : !('params' in node) && childrenOf(node).some(returns);
  const body = reflect().closureOf(callee)?.node.body;
  return body?.type !== 'BlockStatement' || returns(body);
}

/** True for `undefined`, and for a value such as `{ logs: [undefined] }`, where a callback of `map` lacks its `return`. */
function hasOnlyUndefined(value: Value): boolean {
  const all = (parts: readonly Value[]) => parts.length > 0 && parts.every(hasOnlyUndefined);
  if (value instanceof RecordValue) return all(Object.values(value.fields));
  if (!(value instanceof Collection)) return value === undefined;
  const areAllPresent = value.items.every((item) => isSingle(item) && item.guard === true);
  return areAllPresent && all(value.items.map((item) => item.value));
}
