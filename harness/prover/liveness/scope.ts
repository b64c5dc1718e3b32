/**
 * # What the lines of a proof have established so far
 *
 * A scope describes one behaviour, and one value for each constant. Each fact keeps the constants of its own line, so
 * that a later declaration cannot change its meaning.
 * `rules.ts` passes a scope from line to line. A *binding* returns the constants `c` that a line can see.
 */
import type { Fact, Lines } from '../../../refinement/framework/liveness/proof.ts';
import type {
  Liveness,
  OfStep,
  Sort,
  Sorts,
  Theorem,
} from '../../../refinement/framework/liveness/theorem.ts';
import type { Packet } from '../../../spec/framework/environment.ts';
import type {
  Binding,
  Condition,
  Constants,
  Derivation,
  Known,
  Obligation,
  Position,
  Transition,
  Untyped,
} from './obligation.ts';

/** A fact whose `state` is about the hosts `at`: see `isAt`. */
export interface Claim extends Fact<Untyped> {
  readonly at?: string | undefined;
  readonly always?: boolean | undefined;
}

/** Something occurs again and again at one live host. */
export interface Recurring {
  readonly isHost: Condition<Position>;
  readonly occurs: Condition<Transition>;
}

export interface Lemma extends Omit<Lines<Untyped>['lemma'], 'proof'> {
  /** The constants at the lemma's own line. */
  readonly outer: Pick<Scope, 'binding' | 'sorts'>;
  readonly conclusion: Claim;
}

export interface Scope extends Pick<Obligation, 'sentences' | 'near' | 'using'> {
  readonly derivation: Derivation;
  readonly fairness: Liveness<Untyped>['fairness'];
  readonly theorem: Theorem<Untyped> & { readonly binding: Binding };
  readonly binding: Binding;
  readonly sorts: Sorts;
  readonly always: Known;
  /** What holds from some time on. That includes `always`. */
  readonly eventually: Known;
  readonly lemmas: Readonly<Record<string, Lemma>>;
  /** What the next line may refer to: the latest claim, the latest `repeats`, and the receipt of the latest `sends`. */
  readonly claim?: Claim;
  readonly event?: Recurring;
  readonly delivery?: Recurring;
}

/** A proof does not have the form that its rules need. */
export class MalformedProof extends Error {
  readonly near: object | undefined;

  constructor({ sentences, near }: Pick<Scope, 'sentences' | 'near'>, problem: string) {
    super(`"${sentences.join(' › ')}" ${problem}.`);
    this.near = near;
  }
}

/** The only entry whose sentence has these words. */
export function entryOf<Entry>(
  scope: Pick<Scope, 'sentences' | 'near'>,
  table: Readonly<Record<string, Entry>>,
  words: string,
  kind: string,
): readonly [sentence: string, entry: Entry] {
  const [only, other] = Object.entries(table).filter(([sentence]) => sentence.includes(words));
  if (only !== undefined && other === undefined) return only;
  throw new MalformedProof(scope, `names "${words}", which is not part of exactly one ${kind}`);
}

/** Makes a predicate a condition that reads the constants of this scope. */
export const bind = <Subject>(
  { binding }: Pick<Scope, 'binding'>,
  holds: Condition<Subject>['holds'],
): Condition<Subject> => ({ binding, holds });

/** A condition holds only if it returns `true`, so its negation holds for any other result. */
export const negated =
  <Args extends readonly unknown[]>(condition: (...args: Args) => boolean) =>
  (...args: Args): boolean =>
    condition(...args) !== true;

/** The first function in a line or theorem, by which reports locate it. */
export function functionIn(part: unknown): object | undefined {
  if (typeof part === 'function') return part;
  if (typeof part !== 'object' || part === null) return undefined;
  return Object.values(part).map(functionIn).find(Boolean);
}

/** The same constants, for conditions of the statement. */
export function ofStatement(binding: Binding): Binding {
  const copy: Binding = (world, values) => binding(world, values);
  return Object.assign(copy, { isOfStatement: true });
}

/** Whether a host is the named one, a live one, or any. */
export const isAt = (at: string | undefined, me: string, c: Constants): boolean =>
  at === undefined || (at === 'live' ? c.isLive(me) : me === c[at]);

/** The condition that this host is the constant `name`. Its sort guarantees that it exists and is live. */
export function hostNamed(scope: Scope, name: string): Condition<Position> {
  if (typeof name !== 'string' || scope.sorts[name] !== 'host')
    throw new MalformedProof(scope, `names \`${name}\`, which is no host`);
  return bind(scope, ({ me }, c) => me === c[name]);
}

export function hasSort(sort: Sort, value: unknown, c: Constants): boolean {
  if (typeof sort === 'object')
    return (
      Object.keys(value as Constants).length === Object.keys(sort).length
      && Object.entries(sort).every(([name, part]) => hasSort(part, (value as Constants)[name], c))
    );
  if (sort === 'host') return typeof value === 'string' && c.isLive(value);
  if (sort === 'numbers')
    return Array.isArray(value) && value.every((each) => Number.isInteger(each));
  return sort === 'number' ? Number.isInteger(value) : typeof value === sort;
}

export const NOTHING: Known = { states: [], steps: [], packets: [] };

const joined = (known: Known, more: Partial<Known>): Known => ({
  states: known.states.concat(more.states ?? []),
  steps: known.steps.concat(more.steps ?? []),
  packets: known.packets.concat(more.packets ?? []),
});

/** Adds facts that hold from some time on, or `always`. */
const withKnown = (scope: Scope, more: Partial<Known>, always: boolean | undefined): Scope => ({
  ...scope,
  always: always === true ? joined(scope.always, more) : scope.always,
  eventually: joined(scope.eventually, more),
});

export const withState = (
  scope: Scope,
  holds: Condition<Position>['holds'],
  always?: boolean,
): Scope => withKnown(scope, { states: [bind(scope, holds)] }, always);

export const withPackets = (scope: Scope, holds: Condition<Packet<unknown>>['holds']): Scope =>
  withKnown(scope, { packets: [bind(scope, holds)] }, true);

export function withSteps(scope: Scope, { at, always }: Claim, step: OfStep<Untyped>): Scope {
  const holds = ({ me, own, choice }: Transition, c: Constants): boolean =>
    own === undefined || !isAt(at, me, c) || step({ ...own, choice }, c);
  return withKnown(scope, { steps: [bind(scope, holds)] }, always);
}

/** Whether all parts of a claim hold in a state. */
export const truthOf =
  ({ at, state, history, constants }: Claim): Condition<Position>['holds'] =>
  (position, c) =>
    (constants === undefined || constants(c) === true)
    && (history === undefined || history(position.history, c) === true)
    && (state === undefined
      || !isAt(at, position.me, c)
      || state(position.host, c, position.history) === true);

/** What is true of the constants at some time is always true. */
export function withClaim(scope: Scope, claim: Claim): Scope {
  const { constants, ...timed } = claim;
  const withConstants = constants ? withState(scope, truthOf({ constants }), true) : scope;
  return { ...withState(withConstants, truthOf(timed), claim.always), claim };
}

const RESERVED = ['live', 'setting', 'hosts', 'isLive', 'isLiveAt', 'everyLive', 'isMajorityLive'];

const isSort = (sort: Sort): boolean =>
  typeof sort === 'object' && sort !== null
    ? Object.values(sort).every(isSort)
    : ['host', 'number', 'numbers', 'bigint', 'string'].includes(sort);

function withConstant(scope: Scope, [name, sort]: readonly [string, Sort]): Scope {
  if (!isSort(sort)) throw new MalformedProof(scope, `declares \`${name}\` with an unknown sort`);
  if (RESERVED.includes(name) || name in scope.sorts)
    throw new MalformedProof(scope, `declares \`${name}\` again`);
  const index = scope.derivation.constants.push({ name, sort }) - 1;
  const outer = scope.binding;
  const binding: Binding = (world, values) => ({ ...outer(world, values), [name]: values[index] });
  const declared = { ...scope, binding, sorts: { ...scope.sorts, [name]: sort } };
  return withState(declared, (_, c) => hasSort(sort, c[name], c), true);
}

export const declare = (scope: Scope, sorts: Sorts): Scope =>
  Object.entries(sorts).reduce(withConstant, scope);

/** Drops the facts that hold only from some time on. */
export const atAnyTime = (scope: Scope): Scope => ({ ...scope, eventually: scope.always });

interface Demand extends Pick<Obligation, 'demands' | 'guards' | 'range'> {
  readonly given?: Obligation['given'];
  /** A plain function reads the constants of the scope. */
  readonly goal: Condition<Transition> | Condition<Transition>['holds'];
}

/** The obligation may assume all facts of the scope. */
export function obligationOf(scope: Scope, { given = [], goal, ...demand }: Demand): Obligation {
  const { sentences, near, using, eventually: known } = scope;
  const bound = typeof goal === 'function' ? bind(scope, goal) : goal;
  return { ...demand, sentences, near, using, known, given, goal: bound };
}

export function addObligation(scope: Scope, demand: Demand): void {
  scope.derivation.obligations.push(obligationOf(scope, demand));
}
