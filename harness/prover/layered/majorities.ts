/**
 * # The axioms of counting
 *
 * Solvers cannot count unbounded sets. So a majority is an uninterpreted set of numbers, and these facts are trusted:
 *
 * - Two majorities of one list intersect.
 * - A collection has more than half of a list exactly if it contains one of the list's majorities.
 * - A collection with at least half of the hosts intersects each of their majorities, such as a live one.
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
import { all, hasKey, type Items, samePrimitive } from '../symbolic/items.ts';
import { fresh } from '../symbolic/unknowns.ts';
import { Collection, instantiate, isInteger, isString } from '../symbolic/values.ts';
import { everyLive, type Hosts, isMajorityLive } from './hosts.ts';

/** `isMajority(set, list)`. Both are integers: the name of a set, and the token that codes a list's contents. */
const IS_MAJORITY: Unknown = { name: 'isMajority', sort: 'boolean', isTrigger: true };
/** `isMember(set, number)` */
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
  // `same` equals `list`. A trigger may contain a variable, but not every term that `list` can be, such as an `ite`.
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

const exceedsHalf = (size: Int, total: Int): Bool => lt(total, multiply(size, 2));
const reachesHalf = (size: Int, total: Int): Bool => le(total, multiply(size, 2));

const lacks = (items: Items, member: Term): Bool =>
  all(items, ({ value }) => not(samePrimitive(value, member)));

/** If the items are the result of `filter` on a list of numbers, returns the item that stands for that list. */
function unfiltered(items: Items) {
  const source = filtered.get(items) ?? [];
  const [whole, ...others] = source;
  // The list must be a single item with a `count`, which stands for the elements at all indices below that.
  if (whole?.count === undefined || others.length > 0 || !isInteger(whole.value)) return undefined;
  return { whole, length: whole.count, list: new Collection('array', source) };
}

/** Views a Map or Set as a set of hosts, if its keys may be their names or their indices. */
function asHostSet(hosts: Hosts, { items, isKeyed }: Collection) {
  const hasNames = items.every(({ key }) => isString(key));
  if (!isKeyed || !(hasNames || items.every(({ key }) => isInteger(key)))) return undefined;
  const isHost = (key: Term): Bool => (hasNames ? hosts.has(key) : isBelow(key, hosts.count));
  return {
    hasOnlyHosts: all(items, ({ key }) => isHost(key as Term)),
    has: (index: Term): Bool => hasKey(items, hasNames ? hosts.nameOf(index) : index),
  };
}

/** What follows from the size of a filtered list of numbers, or of a set of hosts. */
export function majorityAxiom(hosts: Hosts, collection: Collection, size: Int): Bool {
  const set = fresh('majority', 'number');
  const source = unfiltered(collection.items);
  if (source) {
    const isKept = (member: Term): Bool => not(lacks(collection.items, member));
    const list = tokenOf(source.list);
    return implies(exceedsHalf(size, source.length), isMajorityWith(set, list, isKept));
  }
  const hostSet = asHostSet(hosts, collection);
  if (hostSet === undefined) return true;
  const isIncluded = (member: Term): Bool => and(isBelow(member, hosts.count), hostSet.has(member));
  const twice = multiply(size, 2);
  const missesMajority = hasMajority(hosts.indices, (member) => not(isIncluded(member)));
  return implies(
    hostSet.hasOnlyHosts,
    and(
      implies(lt(hosts.count, twice), isMajorityWith(set, hosts.indices, isIncluded)),
      implies(le(hosts.count, twice), not(missesMajority)),
    ),
  );
}

/** If `filter` keeps a majority of a list of numbers, such as the live voters, it keeps more than half of the list. */
function keptMajorityAxiom(items: Items, size: Int): Bool {
  const source = unfiltered(items);
  const [kept] = items;
  // `dropped` needs the indices of the source. A `filter` that keeps the order renumbers them, and sets `count`.
  if (source === undefined || kept === undefined || kept.count !== undefined) return true;
  const { variables, value, guard } = source.whole;
  const dropped = { variables, value, guard: and(guard, not(instantiate(kept, variables).guard)) };
  const keepsMajority = hasMajority(tokenOf(source.list), (member) => lacks([dropped], member));
  return implies(keepsMajority, exceedsHalf(size, source.length));
}

/** If a majority is live, then a set with all live hosts is a majority, and one with half of the hosts has a live one. */
export function liveMajorityAxiom(hosts: Hosts, collection: Collection, size: Int): Bool {
  if (!collection.isKeyed) return keptMajorityAxiom(collection.items, size);
  const hostSet = asHostSet(hosts, collection);
  if (hostSet === undefined) return true;
  const isMajority = exceedsHalf(size, hosts.count);
  const hasHalf = and(reachesHalf(size, hosts.count), hostSet.hasOnlyHosts);
  const hasLive = not(everyLive((index) => not(hostSet.has(index))));
  return implies(
    isMajorityLive(),
    and(implies(everyLive(hostSet.has), isMajority), implies(hasHalf, hasLive)),
  );
}
