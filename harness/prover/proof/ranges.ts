/**
 * # No number overflows
 *
 * The formulas compute with exact integers, which is what JavaScript does below 2^53. No proof can show that a counter
 * stays there, so that is assumed. All other results must be shown to, and a backoff that doubles does not.
 *
 * Each position in a state or packet gets a *factor*. With 0 its numbers are small. Otherwise they are at most that
 * multiple of an unknown scale, which a step raises by at most a constant. Factors are raised until every step keeps them.
 */
import {
  add,
  and,
  apply,
  type Bool,
  cached,
  type Int,
  implies,
  le,
  multiply,
  not,
  or,
  subterms,
} from '../smt/terms.ts';
import type { Failure } from '../symbolic/context.ts';
import { all } from '../symbolic/items.ts';
import { boundsOfProducts } from '../symbolic/multiples.ts';
import { isWithin } from '../symbolic/operators.ts';
import {
  alternativesOf,
  Collection,
  isInteger,
  RecordValue,
  type Value,
} from '../symbolic/values.ts';
import type { Subject, SymbolicState } from '../systems/subject.ts';
import type { Obligation as FixedObligation, Goal } from './obligations.ts';
import type { Undecided } from './outcome.ts';
import { negationOf, type Refuter } from './queries.ts';

/** An obligation for a fixed or any number of hosts. */
interface Obligation
  extends Pick<FixedObligation, 'label' | 'transition' | 'packet' | 'used' | 'step'>,
    Pick<FixedObligation, 'facts' | 'goals'> {
  readonly hypothesis: {
    readonly state: SymbolicState;
    readonly subject: Pick<Subject, 'hosts' | 'roles'>;
  };
}

/** No array is longer, and no constant in a sum may be larger. */
const SMALL = 2 ** 32;
/** What one step may add to the scale. */
const GROWTH = 16 * SMALL;
/** With this factor, a number may be any safe integer. */
const ANY = 2 ** 20;
/** A factor that has been raised this often keeps growing. */
const MAX_RAISES = 4;
/** The binary logarithms of the bounds for counters, of which the first that suffices is assumed. */
const COUNTER_BITS = [48, 40, 32] as const;

const LENGTH = 'a length';
const FORGED = 'an external packet';

type Bound = (position: string, number: Int) => Bool;

/** Whether the bound holds for all numbers in a value. */
const bounded = (root: Value, position: string, bound: Bound): Bool =>
  and(
    ...alternativesOf(root).map(({ guard, value }) => {
      if (value instanceof RecordValue) {
        const fields = Object.entries(value.fields);
        return implies(
          guard,
          and(...fields.map(([name, field]) => bounded(field, `${position}.${name}`, bound))),
        );
      }
      if (!(value instanceof Collection))
        return !isInteger(value) || implies(guard, bound(position, value));
      const lengths = value.items.map(({ count }) => count === undefined || bound(LENGTH, count));
      const elements = all(value.items, ({ key, value: element }) =>
        and(
          !value.isKeyed || value.kind === 'set' || bounded(key, `${position} keys`, bound),
          bounded(element, `${position} values`, bound),
        ),
      );
      return implies(guard, and(...lengths, elements));
    }),
  );

const boundedPacket = (packet: Value, bound: Bound): Bool =>
  and(
    ...alternativesOf((packet as RecordValue).fields['msg']).map(({ guard, value }) =>
      implies(guard, bounded(value, `message ${(value as RecordValue).fields['type']}`, bound)),
    ),
  );

function boundedState(
  { hypothesis }: Obligation,
  state: SymbolicState,
  bound: Bound,
  unchanged?: SymbolicState,
): Bool {
  const { hosts, roles } = hypothesis.subject;
  const roleOf = (host: number): number =>
    roles.findIndex((names) => names.includes(hosts[host] as string));
  return and(
    ...state.hosts.map(
      (fields, host) =>
        fields === unchanged?.hosts[host] || bounded(fields, `role ${roleOf(host)}`, bound),
    ),
    state.ghost === unchanged?.ghost || bounded(state.ghost, 'ghost', bound),
    state.view === unchanged?.view || bounded(state.view, 'view', bound),
  );
}

function boundedInputs(obligation: Obligation, bound: Bound): Bool {
  const { hypothesis, transition, packet, used } = obligation;
  return and(
    boundedState(obligation, hypothesis.state, bound),
    all(used, ({ value }) => boundedPacket(value, bound)),
    !transition?.isExternal
      || bounded(packet, FORGED, (position, number) =>
        bound(position === LENGTH ? LENGTH : FORGED, number),
      ),
  );
}

const boundedOutputs = (obligation: Obligation, bound: Bound): Bool =>
  and(
    boundedState(obligation, obligation.step.after, bound, obligation.hypothesis.state),
    all(obligation.step.sends, ({ value }) => boundedPacket(value, bound)),
  );

/** The numbers that a step writes, by position. */
function outputsOf(obligation: Obligation): ReadonlyMap<string, readonly Int[]> {
  const outputs = new Map<string, Int[]>();
  boundedOutputs(obligation, (position, number) => {
    if (position !== LENGTH) cached(outputs, position, () => []).push(number);
    return true;
  });
  return outputs;
}

const overflowsIn = (goals: readonly Goal[]): readonly Failure[] => [
  ...new Set(goals.flatMap(({ failures }) => failures.filter(({ kind }) => kind === 'overflow'))),
];

/** True if all numbers start small, and are only ever changed by constants. */
function hasOnlyCounters(obligations: readonly Obligation[]): boolean {
  const overflows = obligations.flatMap(({ goals }) => overflowsIn(goals));
  const isLarge = (number: unknown): boolean =>
    typeof number === 'number' && Math.abs(number) > SMALL;
  const bringsLargeNumbers = (obligation: Obligation): boolean =>
    obligation.transition?.isExternal === true
    || [...outputsOf(obligation).values()]
      .flat()
      .some((number) => isLarge(number) || subterms(number).some(({ args }) => args.some(isLarge)));
  return (
    overflows.length === 0
    || (overflows.every(({ isByConstant }) => isByConstant)
      && !obligations.some(bringsLargeNumbers))
  );
}

class Ranges {
  readonly #obligations: readonly Obligation[];
  readonly #queries: Refuter;
  readonly #scale = apply({ name: 'scale', sort: 'number', isNatural: true });
  readonly #factors = new Map([
    [LENGTH, 0],
    [FORGED, ANY],
  ]);
  readonly #raises = new Map<string, number>();
  readonly #firstFactor: number;
  /** The attempts at each query. With fewer, factors may become larger than necessary. */
  readonly #attempts: number;

  constructor(
    obligations: readonly Obligation[],
    queries: Refuter,
    firstFactor: number,
    attempts = 3,
  ) {
    this.#attempts = attempts;
    this.#obligations = obligations;
    this.#queries = queries;
    this.#firstFactor = firstFactor;
  }

  #factorOf(position: string): number {
    return this.#factors.get(position) ?? this.#firstFactor;
  }

  #limitOf(factor: number, growth: number): Int {
    if (factor === 0) return SMALL;
    return factor < ANY ? add(multiply(this.#scale, factor), growth) : Number.MAX_SAFE_INTEGER;
  }

  readonly #holdsBefore: Bound = (position, number) =>
    isWithin(number, this.#limitOf(this.#factorOf(position), 0));

  /** The invariants are tried second, because they are seldom needed and make a query slow. */
  async #proves(
    obligation: Obligation,
    goals: readonly Goal[],
    known: Bool = true,
  ): Promise<boolean> {
    const ranges = and(le(SMALL, this.#scale), known, boundedInputs(obligation, this.#holdsBefore));
    for (const facts of [ranges, and(ranges, obligation.facts)]) {
      const label = `${obligation.label}: ranges of numbers`;
      const negation = negationOf(facts, goals);
      const assumed = and(facts, boundsOfProducts(negation));
      if (await this.#queries.refutes(label, assumed, negation, this.#attempts)) return true;
    }
    return false;
  }

  /** Whether a step keeps the factors. Positions without one are left out. */
  #keeps(
    obligation: Obligation,
    factorOf: (position: string) => number | undefined,
  ): Promise<boolean> {
    const conclusion = boundedOutputs(obligation, (position, number) => {
      const factor = position === LENGTH ? ANY : (factorOf(position) ?? ANY);
      return factor === ANY || isWithin(number, this.#limitOf(factor, GROWTH));
    });
    const premise = obligation.step.isEnabled;
    return this.#proves(obligation, [{ name: '', premise, conclusion, others: [], failures: [] }]);
  }

  #keepsAll(obligation: Obligation): Promise<boolean> {
    return this.#keeps(obligation, (position) => this.#factorOf(position));
  }

  async areInductive(): Promise<boolean> {
    for (const each of this.#obligations) if (!(await this.#keepsAll(each))) return false;
    return true;
  }

  async makeInductive(): Promise<void> {
    for (let isStable = false; !isStable;) {
      isStable = true;
      for (const obligation of this.#obligations) {
        if (await this.#keepsAll(obligation)) continue;
        for (const position of outputsOf(obligation).keys())
          if (await this.#raise(obligation, position)) isStable = false;
      }
    }
  }

  /** Gives a position the least factor that this step keeps. Returns false if it has it already. */
  async #raise(obligation: Obligation, position: string): Promise<boolean> {
    const suffices = (factor: number) =>
      this.#keeps(obligation, (each) => (each === position ? factor : undefined));
    let low = this.#factorOf(position);
    if (await suffices(low)) return false;
    const raises = (this.#raises.get(position) ?? 0) + 1;
    this.#raises.set(position, raises);
    let high = low + 1;
    if (raises > MAX_RAISES || !(await suffices(ANY - 1))) low = high = ANY;
    while (high < ANY && !(await suffices(high))) {
      low = high;
      high = Math.min(2 * high, ANY);
    }
    while (high - low > 1) {
      const middle = (low + high) >> 1;
      if (await suffices(middle)) high = middle;
      else low = middle;
    }
    this.#factors.set(position, high);
    return true;
  }

  /** Returns an obligation in which a result may be unsafe, if counters grow by less than 2^bits. */
  async findOverflow(bits: number, only?: Failure): Promise<Obligation | undefined> {
    for (const obligation of this.#obligations) {
      const goals = obligation.goals.map((goal) => ({
        ...goal,
        premise: and(
          goal.premise,
          ...goal.others.map((each) => boundedPacket(each, this.#holdsBefore)),
        ),
        conclusion: not(
          or(
            ...overflowsIn([goal]).flatMap((each) =>
              (only ?? each) === each ? each.condition : [],
            ),
          ),
        ),
      }));
      if (!(await this.#proves(obligation, goals, le(this.#scale, SMALL + 2 ** bits - 1))))
        return obligation;
    }
    return undefined;
  }
}

/** Returns the binary logarithm of the bound that is assumed for counters. */
export async function proveRanges(
  obligations: readonly Obligation[],
  queries: Refuter,
): Promise<number | Undecided> {
  const [maxBits] = COUNTER_BITS;
  if (hasOnlyCounters(obligations)) return maxBits;
  if (obligations.some(({ transition }) => transition?.isExternal)) {
    // Usually all numbers are counters, except for those of clients, which are only stored and compared.
    const coarse = new Ranges(obligations, queries, 1, 1);
    await coarse.makeInductive();
    if (!(await coarse.findOverflow(maxBits))) return maxBits;
  }
  const uniform = new Ranges(obligations, queries, 1);
  if ((await uniform.areInductive()) && !(await uniform.findOverflow(maxBits))) return maxBits;
  const ranges = new Ranges(obligations, queries, 0);
  await ranges.makeInductive();
  let failing: Obligation | undefined;
  for (const bits of COUNTER_BITS) {
    failing = await ranges.findOverflow(bits);
    if (failing === undefined) return bits;
  }
  const overflows = overflowsIn(failing?.goals ?? []);
  let [culprit] = overflows;
  for (const each of overflows) {
    if (!(await ranges.findOverflow(Math.min(...COUNTER_BITS), each))) continue;
    culprit = each;
    break;
  }
  return {
    verdict: 'undecided',
    cause: 'overflow',
    message: `This ${culprit?.what} may reach 2^53, where JavaScript's integers end.`,
    hint: 'Cap it, as in `Math.min(2 * delay, 60_000)`, add an invariant that bounds its operands, or check the number of a client or a stranger.',
    location: culprit?.locate(),
  };
}
