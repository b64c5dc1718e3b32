/**
 * # Multiples of the number of hosts, as in `round * hosts.length + index`
 *
 * Linear arithmetic has no such product. For each factor `n`, which is not negative, the product and the quotient that is rounded
 * down are unknown functions. Their axioms are true of all integers.
 */
import { REMAINDER } from '../smt/counting.ts';
import {
  add,
  and,
  apply,
  type Bool,
  eq,
  forall,
  type Int,
  implies,
  isTerm,
  ite,
  le,
  lt,
  multiply,
  subterms,
  type Term,
  type Unknown,
  variable,
} from '../smt/terms.ts';
import { mode } from './context.ts';
import { sizes } from './unboundedHosts.ts';

/** Whether a term is the number of hosts of the flexible role, plus a natural constant. */
export function isHostCount(x: Int): x is Term {
  if (!mode.hasUnboundedHosts || !isTerm(x) || !x.isNatural) return false;
  const [first, second] = x.args;
  if (x.operator === '+') return typeof second === 'number' && isHostCount(first as Int);
  return x.unknown !== undefined && x.args.length === 0 && sizes.has(x.unknown);
}

/** By the factor. */
const products = new WeakMap<Term, Unknown>();
const quotients = new WeakMap<Term, Unknown>();
/** For each product, the factor with `MAX_MULTIPLIED_HOSTS` hosts. */
const maxFactors = new WeakMap<Unknown, number>();

/** The check for overflow, and nothing else, assumes that the number of hosts in a factor is no larger. */
export const MAX_MULTIPLIED_HOSTS = 1_024;

const maxOf = ({ operator, args: [first, constant] }: Term): number =>
  operator === '+' ? maxOf(first as Term) + (constant as number) : MAX_MULTIPLIED_HOSTS;

function declareProduct(factor: Term): Unknown {
  const axioms: Bool[] = [];
  const read: Unknown['read'] = (_, [number], model) =>
    (number as number) * (model.evaluate(factor) as number) + 0;
  const unknown: Unknown = { name: 'product', sort: 'number', axioms, read };
  const a = variable('number');
  const b = variable('number');
  const next = add(apply(unknown, [a]), factor);
  const larger = apply(unknown, [b]);
  const grows = and(
    implies(lt(a, b), le(next, larger)),
    implies(eq(add(a, 1), b), eq(next, larger)),
  );
  axioms.push(eq(apply(unknown, [0]), 0), forall([a, b], grows));
  maxFactors.set(unknown, maxOf(factor));
  return unknown;
}

export const multipleOf = (number: Int, factor: Term): Int =>
  apply(products.getOrInsertComputed(factor, declareProduct), [number]);

function declareQuotient(divisor: Term): Unknown {
  const axioms: Bool[] = [];
  const read: Unknown['read'] = (_, [number], model) =>
    Math.floor((number as number) / Math.max(1, model.evaluate(divisor) as number));
  const unknown: Unknown = { name: 'quotient', sort: 'number', axioms, read };
  const x = variable('number');
  const quotient = apply(unknown, [x]);
  const isExact = eq(add(multipleOf(quotient, divisor), apply(REMAINDER, [x, divisor])), x);
  const isSmaller = ite(
    le(0, x),
    and(le(0, quotient), le(quotient, x)),
    and(le(x, quotient), lt(quotient, 0)),
  );
  axioms.push(forall([x], implies(lt(0, divisor), and(isExact, isSmaller))));
  return unknown;
}

/** Rounds down. The divisor must be positive. */
export const quotientOf = (number: Int, divisor: Term): Int =>
  apply(quotients.getOrInsertComputed(divisor, declareQuotient), [number]);

/** A number that differs by a multiple of the divisor, and so has the same remainder. */
export function withoutMultiples(x: Int, divisor: Int): Int {
  const product = isTerm(divisor) && products.get(divisor);
  if (!isTerm(x) || !product) return x;
  if (x.unknown === product) return 0;
  const [a, b, c] = x.args as [Int, Int, Int];
  if (x.operator === '+') return add(withoutMultiples(a, divisor), withoutMultiples(b, divisor));
  if (x.operator !== 'ite') return x;
  return ite(a as Bool, withoutMultiples(b, divisor), withoutMultiples(c, divisor));
}

export const productsIn = (formula: Bool): readonly Unknown[] => [
  ...new Set(
    subterms(formula).flatMap(({ unknown }) => (unknown && maxFactors.has(unknown) ? unknown : [])),
  ),
];

/** What follows from `MAX_MULTIPLIED_HOSTS` for the products in a formula. */
export function boundsOfProducts(formula: Bool): Bool {
  const boundOf = (unknown: Unknown): Bool => {
    const x = variable('number');
    const product = apply(unknown, [x]);
    const limit = multiply(x, maxFactors.get(unknown) as number);
    return forall([x], ite(le(0, x), le(product, limit), le(limit, product)));
  };
  return and(...productsIn(formula).map(boundOf));
}
