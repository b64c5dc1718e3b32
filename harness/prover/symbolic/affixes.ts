/**
 * # An unbounded string or number with a constant prefix or suffix, as in `` `value-${me}` ``
 *
 * In a proof for any number of hosts, each affix is an unknown function. Its axiom says that the affix can be removed again,
 * and that the result is not empty.
 */
import {
  and,
  apply,
  type Bool,
  cached,
  eq,
  forall,
  isTerm,
  not,
  type Term,
  type Unknown,
  variable,
} from '../smt/terms.ts';
import type { Single } from './values.ts';

const affixes = new Map<string, Unknown>();

export const clearAffixes = (): void => affixes.clear();

function declareAffix(prefix: string, suffix: string, { sort }: Term): Unknown {
  const axioms: Bool[] = [];
  const read: Unknown['read'] = (_, [stem]) => `${prefix}${stem}${suffix}`;
  const unknown: Unknown = { name: 'affixed', sort: 'string', axioms, read };
  const readStem: Unknown['read'] = (_, [text]) => {
    const stem = String(text).slice(prefix.length, String(text).length - suffix.length);
    return sort === 'number' ? Number(stem) : stem;
  };
  const stem = variable(sort);
  const text = apply(unknown, [stem]);
  const stemOf = apply({ name: 'stem', sort, read: readStem }, [text]);
  axioms.push(forall([stem], and(eq(stemOf, stem), not(eq(text, '')))));
  return unknown;
}

/** `a + b`. Returns `undefined` unless one is a constant string, and the other an unbounded string or integer. */
export function affixed(a: Single, b: Single): Term | undefined {
  const stem = isTerm(a) ? a : b;
  const affix = isTerm(a) ? b : a;
  if (typeof affix !== 'string' || !isTerm(stem) || stem.cases) return undefined;
  if (stem.sort !== 'string' && stem.sort !== 'number') return undefined;
  if (affix === '' && stem.sort === 'string') return stem;
  const prefix = stem === b ? affix : '';
  const suffix = stem === a ? affix : '';
  const key = JSON.stringify([prefix, suffix, stem.sort]);
  return apply(
    cached(affixes, key, () => declareAffix(prefix, suffix, stem)),
    [stem],
  );
}
