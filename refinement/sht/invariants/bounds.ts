/**
 * # Bounds
 *
 * Limits on what a host stores, remembers and sends, and the canonical form of its delegation map.
 *
 * ## Departures from IronFleet
 *
 * S15 follows the invariants of IronFleet's implementation. The other limits are new. With `compatible` the number of
 * delegations in flight has no limit.
 */
import { KEY_ZERO } from '../../../protocol/sht/keys.ts';
import { clause, forAll } from '../../../spec/framework/verdict.ts';
import { bytesOf, isEmpty, lastSent, peerOf } from '../definitions.ts';
import {
  every,
  everyContent,
  everyHost,
  everyPeer,
  everyStored,
  type ShtInvariants,
} from './quantifiers.ts';

export const bounds: ShtInvariants = {
  /** Delegation maps are canonical, and delegations, values and sequence numbers are within their limits. */
  S15: [
    everyHost(['delegationMap', 'numDelegations'], ({ delegationMap, numDelegations }) =>
      clause('a delegation adds two ranges at most', delegationMap.length < 2 * numDelegations),
    ),
    // So equal maps have equal lists of ranges.
    every(
      'delegationMap',
      (map) =>
        clause(
          'the bounds of the ranges rise',
          map.every(({ low }, index) => low > (map[index - 1]?.low ?? KEY_ZERO)),
        )
        ?? clause(
          'neighbours have different owners',
          map.every(({ owner }, index) => owner !== map[index - 1]?.owner),
        ),
    ),
    everyHost(['constants', 'numDelegations'], ({ constants, numDelegations }) =>
      clause(
        'the number of delegations never exceeds its limit',
        numDelegations <= Math.max(1, constants.parameters.maxDelegations - 2),
      ),
    ),
    everyPeer((peer, _id, { constants }) =>
      clause(
        'no sequence number exceeds the limit',
        peer.unacked.length === 0 || lastSent(peer) <= constants.parameters.maxSeqno,
      ),
    ),
    // Another host may accept longer values, and delegate them.
    everyStored((_key, value, _claimed, { longestValue }) =>
      clause('values are not too long', (value?.length ?? 0) <= longestValue),
    ),
    everyContent('delegate', (delegation, _dst, { constants }, { longestValue }) => {
      const { range, table } = delegation;
      const { maxDelegationKeys, maxDelegationBytes, compatible } = constants.parameters;
      return (
        clause('a delegation has a range', !isEmpty(range))
        ?? clause(
          'a delegation has at most maxDelegationKeys keys',
          table.size <= maxDelegationKeys,
        )
        ?? clause(
          'a delegation has at most maxDelegationBytes bytes',
          compatible || table.size <= 1 || bytesOf(delegation) <= maxDelegationBytes,
        )
        ?? forAll(table, ([, value]) =>
          clause(
            'a delegation carries no value that is too long',
            (value?.length ?? 0) <= longestValue,
          ),
        )
      );
    }),
  ],

  /** A host remembers at most `maxPeers` clients. Other hosts are exempt from the limit. */
  S16: everyHost(['constants', 'peers'], ({ constants: { hosts, parameters }, peers }) =>
    clause(
      'a host remembers at most maxPeers clients',
      peers.size - hosts.filter((id) => peers.has(id)).length <= parameters.maxPeers,
    ),
  ),

  /** The number and the length of unacknowledged messages are within their limits. */
  S20: everyPeer(({ unacked, unackedBytes }, id, { constants: { parameters } }, ghost) =>
    ghost.indexOf(id) !== undefined
      ? clause(
          'at most maxDelegationsUnderWay delegations to a host are in flight',
          parameters.compatible || unacked.length <= parameters.maxDelegationsUnderWay,
        )
      : (clause(
          'at most maxUnacked messages to a client are unacknowledged',
          unacked.length <= parameters.maxUnacked,
        )
        ?? clause(
          'the bytes unacknowledged by a client are within the limit',
          unackedBytes < parameters.maxUnackedBytes + ghost.longestValue,
        )),
  ),

  /** The reply to a waiting request fits into the client's window. Needed for S20 to hold after the reply. */
  S27: everyHost(['constants', 'received', 'peers', 'forgotten'], (host) => {
    const { received, constants } = host;
    if (received === undefined || constants.hosts.includes(received.src)) return undefined;
    const { unacked, unackedBytes } = peerOf(host, received.src);
    return (
      clause(
        'the number of unacknowledged messages leaves room for a reply',
        unacked.length < constants.parameters.maxUnacked,
      )
      ?? clause(
        'the bytes of unacknowledged messages leave room for a reply',
        unackedBytes < constants.parameters.maxUnackedBytes,
      )
    );
  }),
};
