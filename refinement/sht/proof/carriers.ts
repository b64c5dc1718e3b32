/**
 * # Which delegation has carried a key last
 *
 * A *delegation* is a message that moves a range of keys to another host, and a key's *carrier* is the latest
 * delegation that included it. `Carriers` maps each key to its carrier, as a list of all delegations so far. The prover
 * verifies the contracts below once, and then uses them instead of the code, so the rest of the proof does not depend
 * on that list.
 */
import type { Bound, Key, KeyRange } from '../../../protocol/sht/keys.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { implies } from '../../framework/proof/facts.ts';
import type { Contract } from '../../framework/proof/layeredProof.ts';
import { contains } from '../definitions.ts';
import { everyKey } from '../vocabulary.ts';

/** Identifies a delegation: its channel, and its number in that channel. */
export interface Carrier {
  readonly src: EndPoint;
  readonly dst: EndPoint;
  readonly seqno: number;
}

export interface Carriers {
  /** The carrier of keys that have never moved. */
  readonly initial: Carrier;
  /** Oldest first. */
  readonly moves: readonly { readonly range: KeyRange; readonly carrier: Carrier }[];
}

export const isSameCarrier = (a: Carrier, b: Carrier): boolean =>
  a.src === b.src && a.dst === b.dst && a.seqno === b.seqno;

export const carrierOf = ({ initial, moves }: Carriers, key: Key): Carrier =>
  moves.findLast(({ range }) => contains(range, key))?.carrier ?? initial;

export const withCarrier = (
  { initial, moves }: Carriers,
  range: KeyRange,
  carrier: Carrier,
): Carriers => ({ initial, moves: [...moves, { range, carrier }] });

export const boundsOfCarriers = ({ moves }: Carriers): readonly Bound[] =>
  moves.flatMap(({ range }) => [range.low, range.high]);

export const carrierContracts: Readonly<Record<string, Contract>> = {
  carrierOf: {
    ensures: (carrier: Carrier, { initial, moves }: Carriers) =>
      implies(moves.length === 0, () => isSameCarrier(carrier, initial)),
  },

  withCarrier: {
    ensures: (result: Carriers, carriers: Carriers, range: KeyRange, carrier: Carrier) =>
      everyKey(
        () => boundsOfCarriers(result),
        (key) =>
          isSameCarrier(
            carrierOf(result, key),
            contains(range, key) ? carrier : carrierOf(carriers, key),
          ),
      ),
    unfolds: ['carrierOf'],
  },
};
