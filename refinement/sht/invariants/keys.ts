/**
 * # Keys
 *
 * Why the hash table is one table: every key has exactly one location (S4), and a host stores only keys that it claims
 * (S5). So no two hosts answer for the same key. A host *claims* a key if its delegation map names it as the owner, or
 * if a delegation of the key waits there to be processed. A delegation in flight claims its keys, too.
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/SHT/RefinementProof/{InvDefs,InvProof}.i.dfy`. S26 is new, because there a host hands keys over
 * only while it processes a message, so no delegation can wait.
 */
import { equal } from '../../../spec/framework/equal.ts';
import { clause, forAll } from '../../../spec/framework/verdict.ts';
import { contains, overlap } from '../definitions.ts';
import { claimsKey, rangesOf, waitingAt } from '../keyLocations.ts';
import {
  every,
  everyContent,
  everyHost,
  everyKey,
  everyStep,
  everyStored,
  type ShtInvariants,
} from './quantifiers.ts';

export const keys: ShtInvariants = {
  /** The delegation map names an owner for every key. IronFleet: `MapComplete`. */
  S1: every('delegationMap', ([first]) =>
    clause('the map begins at the first key', first?.low === 0n),
  ),

  /** A host knows its own name, and its constants never change. IronFleet: `InvConstants`. */
  S2: [
    every('constants', ({ me }, ghost, index) =>
      clause('a host knows its own name', ghost.indexOf(me) === index),
    ),
    everyStep(['constants'], (before, after) =>
      clause('the constants of a host never change', equal(before.constants, after.constants)),
    ),
  ],

  /** Every owner of keys is a host. IronFleet: `AllDelegationsToKnownHosts`. */
  S3: every('delegationMap', (map, ghost) =>
    forAll(map, ({ owner }) =>
      clause('every owner of keys is a host', ghost.indexOf(owner) !== undefined),
    ),
  ),

  /** Each key is claimed by exactly one host or delegation in flight. IronFleet: `EachKeyClaimedInExactlyOnePlace`. */
  S4: everyKey((key, claims) =>
    claims === 1
      ? undefined
      : {
          failed: 'every key is in exactly one place',
          because: [{ failed: `key ${key} is in ${claims} places` }],
        },
  ),

  /** A host stores only keys that it claims. IronFleet: `HostsStoreOnlyOwnedKeys`. */
  S5: everyStored((key, _value, claimed) =>
    clause('a host stores only keys that it owns', claimsKey(claimed, key)),
  ),

  /**
   * A delegation has only keys of its range. IronFleet: `DelegationMessagesCarryOnlyClaimedKeys`.
   */
  S6: everyContent('delegate', ({ range, table }) =>
    forAll(table, ([key]) =>
      clause('a delegation has only keys of its range', contains(range, key)),
    ),
  ),

  /**
   * Every stored key has a value: to delete a key is to remove it from the table. IronFleet:
   * `NoHostsStoreEmptyValues` and `DelegationMessagesCarryNoEmptyValues`.
   */
  S14: [
    everyStored((_key, value) =>
      clause('every key that is stored has a value', value !== undefined),
    ),
    everyContent('delegate', ({ table }) =>
      forAll(table, ([, value]) =>
        clause('every key in a delegation has a value', value !== undefined),
      ),
    ),
  ],

  /**
   * A host does not yet own the keys of a waiting delegation. Otherwise it could hand these keys
   * over to another host, and then adopt the delegation.
   */
  S26: everyHost(['constants', 'received', 'delegationMap'], (host) => {
    const waiting = waitingAt(host);
    return waiting === undefined
      ? undefined
      : forAll(rangesOf(host.delegationMap, host.constants.me), (own) =>
          clause(
            'the host does not yet own the keys of a waiting delegation',
            !overlap(own, waiting.range),
          ),
        );
  }),
};
