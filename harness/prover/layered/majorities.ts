/**
 * # Majorities
 *
 * Solvers cannot count unbounded sets. So a majority is an uninterpreted set of numbers, with three axioms. A collection with
 * more than half of a list contains one of the list's majorities. Two majorities of one list intersect. And a collection with at
 * least half of the hosts intersects each of their majorities.
 */
import {
  and,
  apply,
  type Bool,
  exists,
  forall,
  type Int,
  implies,
  isBelow,
  le,
  lt,
  multiply,
  not,
  type Term,
  type Unknown,
  variable,
} from '../smt/terms.ts';
import { filtered } from '../symbolic/approximation.ts';
import { tokenOf } from '../symbolic/encoding.ts';
import { all, hasKey, samePrimitive } from '../symbolic/items.ts';
import { fresh } from '../symbolic/unknowns.ts';
import { Collection, isInteger, isString } from '../symbolic/values.ts';
import type { Hosts } from './hosts.ts';

/** Of a set and the token of a list. */
const IS_MAJORITY: Unknown = { name: 'isMajority', sort: 'boolean', isTrigger: true };
/** Of a set and a number. */
const IS_MEMBER: Unknown = { name: 'isMember', sort: 'boolean', isTrigger: true };

/** Whether a set is a majority of a list, and all its members have a property. */
function isMajorityWith(set: Term, list: Int, holds: (member: Term) => Bool): Bool {
  const member = variable('number');
  return and(
    apply(IS_MAJORITY, [set, list]),
    forall([member], implies(apply(IS_MEMBER, [set, member]), holds(member))),
  );
}

/** Whether more than half of a list has a property. */
export function hasMajority(list: Int, holds: (member: Term) => Bool): Bool {
  const set = variable('number');
  const same = variable('number');
  return exists([set, same], and(isMajorityWith(set, same, holds), samePrimitive(same, list)));
}

/** Makes the members of majorities triggers for something that is true of all numbers. */
export function forAllMembers(holds: (member: Term) => Bool): Bool {
  const set = variable('number');
  const member = variable('number');
  return forall([set, member], implies(apply(IS_MEMBER, [set, member]), holds(member)));
}

/** The pigeonhole principle. */
export function majoritiesIntersect(): Bool {
  const a = variable('number');
  const b = variable('number');
  const list = variable('number');
  const member = variable('number');
  const shared = exists(
    [member],
    and(apply(IS_MEMBER, [a, member]), apply(IS_MEMBER, [b, member])),
  );
  const meetsAll = forall([b], implies(apply(IS_MAJORITY, [b, list]), shared));
  return forall([a, list], implies(apply(IS_MAJORITY, [a, list]), meetsAll));
}

/** What follows from the size of a filtered list of numbers, or of a Map or Set of hosts or their indices. */
export function majorityAxiom(hosts: Hosts, { items, isKeyed }: Collection, size: Int): Bool {
  const set = fresh('majority', 'number');
  const source = filtered.get(items);
  const [whole] = source?.length === 1 ? source : [];
  if (source && whole?.count !== undefined && isInteger(whole.value)) {
    const isKept = (member: Term): Bool =>
      not(all(items, ({ value }) => not(samePrimitive(value, member))));
    const list = tokenOf(new Collection('array', source));
    return implies(lt(whole.count, multiply(size, 2)), isMajorityWith(set, list, isKept));
  }
  const hasNames = items.every(({ key }) => isString(key));
  if (!isKeyed || !(hasNames || items.every(({ key }) => isInteger(key)))) return true;
  const areHosts = all(items, ({ key }) =>
    hasNames ? hosts.has(key as Term) : isBelow(key as Term, hosts.count),
  );
  const isIncluded = (member: Term): Bool =>
    and(isBelow(member, hosts.count), hasKey(items, hasNames ? hosts.nameOf(member) : member));
  const twice = multiply(size, 2);
  const missesMajority = hasMajority(hosts.indices, (member) => not(isIncluded(member)));
  return implies(
    areHosts,
    and(
      implies(lt(hosts.count, twice), isMajorityWith(set, hosts.indices, isIncluded)),
      implies(le(hosts.count, twice), not(missesMajority)),
    ),
  );
}
