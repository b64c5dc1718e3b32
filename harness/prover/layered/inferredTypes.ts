/**
 * # Types that are inferred from the code
 *
 * A *slot*, such as a field of the state, has the least type that covers all values that were put into it. The prover
 * interprets all actions until no type grows.
 *
 * An expression often seems to have an alternative that it never takes, such as `undefined` for an index out of range. Such
 * an alternative would spread through all types. So it is left out at first, and becomes a failure that must be proved
 * impossible. Only if that fails does the type get it. Such a failure has a `position`: a string that names the
 * alternative and its path, such as "`undefined` in `state.best`". Only `undefined` and `null` are added in this way.
 */
import { apply, type Bool, cached, freeIn, lt, type Unknown } from '../smt/terms.ts';
import { context, type Failure } from '../symbolic/context.ts';
import { leavesOf, valueFrom } from '../symbolic/encoding.ts';
import { sizeOf } from '../symbolic/operators.ts';
import type { Type } from '../symbolic/types.ts';
import {
  type Collection,
  isExpression,
  isInteger,
  isPrimitive,
  Opaque,
  type Single,
  type Value,
} from '../symbolic/values.ts';
import {
  joinTypes,
  NEVER,
  type Position,
  type TypePolicy,
  typeOfValue,
} from '../symbolic/valueTypes.ts';
import type { LayeredSubject } from './subject.ts';

function requireImpossible(what: string, hint: string, when: Bool, position?: string): void {
  const condition = context.path.and(when).since();
  if (condition === false) return;
  const failure: Failure = {
    kind: 'unsupported',
    isViolation: true,
    condition,
    what,
    hint,
    locate: context.locate,
  };
  context.failures.push(position === undefined ? failure : { ...failure, position });
}

const fieldAt = (path: string): string => path.slice(path.lastIndexOf('.') + 1);

type TypeHints = Pick<LayeredSubject, 'maxLengths' | 'optionalFields' | 'unlimitedFields'>;

export class InferredTypes implements TypePolicy {
  /** Counts the changes of types. */
  version = 0;
  readonly #hints: TypeHints;
  readonly #slots = new Map<string, Type>();
  /** The `position` strings that `allow` has accepted. */
  readonly #optional = new Set<string>();
  readonly #functions = new Map<string, Unknown>();

  constructor(hints: TypeHints) {
    this.#hints = hints;
  }

  get slots(): ReadonlyMap<string, Type> {
    return this.#slots;
  }

  typeOf(slot: string): Type {
    return this.#slots.get(slot) ?? NEVER;
  }

  widen(slot: string, type: Type): void {
    const wider = joinTypes([this.typeOf(slot), type]);
    if (wider === this.typeOf(slot)) return;
    this.#slots.set(slot, wider);
    this.version++;
  }

  /** Afterwards the value has the type of the slot, unless a failure occurs. */
  observe(slot: string, value: Value): void {
    this.widen(slot, typeOfValue(value, this, slot));
  }

  /** Lets the next observation put the alternative of this failure into its type. */
  allow(position: string): void {
    if (!this.#optional.has(position)) this.version++;
    this.#optional.add(position);
  }

  /** Whether the type is to include this alternative. If not, it must be proved impossible. */
  covers(value: Single, { path, occurs }: Position): boolean {
    if (value === Infinity && this.#hints.unlimitedFields?.includes(fieldAt(path))) return true;
    // Only opaque values and primitives that the solver lacks, such as `undefined` or a fraction, are left out.
    if (isExpression(value) || !(isPrimitive(value) || value instanceof Opaque)) return true;
    if (value === undefined && this.#hints.optionalFields?.includes(fieldAt(path))) return true;
    const isAbsent = value === undefined || value === null;
    const what = `${value instanceof Opaque ? value.what : `\`${value}\``} in \`${path}\``;
    if (this.#optional.has(what)) return true;
    // `occurs(true)` is the condition that the value takes this alternative.
    requireImpossible(what, 'Rule this case out first.', occurs(true), isAbsent ? what : undefined);
    return false;
  }

  boundOf(array: Collection, { path, occurs }: Position): number | undefined {
    const bound = this.maxLengthAt(path);
    if (bound === undefined) return undefined;
    const length = sizeOf(array);
    const isLonger = !isInteger(length) || lt(bound, length);
    requireImpossible(
      `more than ${bound} elements in \`${path}\``,
      'Raise its entry in `maxLengths`.',
      occurs(isLonger),
    );
    return bound;
  }

  maxLengthAt(path: string): number | undefined {
    const { maxLengths = {} } = this.#hints;
    const field = fieldAt(path);
    return Object.hasOwn(maxLengths, field) ? maxLengths[field] : undefined;
  }

  /** An unknown function from slot `<name> takes` to `<name> returns`. `isClosed`: `args` has no free variable. */
  applyFunction(
    name: string,
    args: Value,
    hidesArguments = false,
  ): { readonly value: Value; readonly isClosed: boolean } {
    const { leaves } = leavesOf(args, this.typeOf(`${name} takes`));
    const value = valueFrom(this.typeOf(`${name} returns`), (path, sort, isNatural = false) => {
      // The leaves change with the types, so each version has its own unknowns.
      const key = JSON.stringify([name, path, sort, this.version]);
      const create = () => ({ name: name + path, sort, isNatural, hidesArguments });
      return apply(cached(this.#functions, key, create), leaves);
    });
    return { value, isClosed: leaves.every((leaf) => freeIn(leaf).length === 0) };
  }
}
