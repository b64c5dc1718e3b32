/**
 * # Keys move over reliable channels
 *
 * The first half of the abstract protocol. A host *sends* keys that it owns in the next delegation of a channel. The
 * recipient *accepts* the delegations of a channel one by one, and *adopts* each that it has accepted.
 *
 * Each key has exactly one last delegation. So it is either in that delegation or at its recipient, and nowhere else.
 */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { identical, implies } from '../../framework/proof/facts.ts';
import type { AbstractProtocol } from '../../framework/proof/layeredProof.ts';
import { everyHost, everyKey } from '../vocabulary.ts';
import { carrierOf, isSameCarrier } from './carriers.ts';
import { boundsOf, channelOf, type History, isHost, owns, sentBy } from './history.ts';

const everyChannel = (h: History, holds: (src: EndPoint, dst: EndPoint) => boolean): boolean =>
  everyHost(h, (src) => everyHost(h, (dst) => holds(src, dst)));

export const ownership: AbstractProtocol<History> = {
  rules: {
    'a host sends only in its own channels': (h, next, me) =>
      everyChannel(h, (src, dst) => {
        const before = channelOf(h, src, dst).sent;
        const after = channelOf(next, src, dst).sent;
        return after === before || (src === me && after === before + 1);
      }),

    'a host accepts only the next delegation that was sent to it': (h, next, me) =>
      everyChannel(h, (src, dst) => {
        const { sent, accepted } = channelOf(h, src, dst);
        const after = channelOf(next, src, dst).accepted;
        return after === accepted || (dst === me && after === accepted + 1 && after <= sent);
      }),

    'a host adopts only the next delegation that it has accepted': (h, next, me) =>
      everyChannel(h, (src, dst) => {
        const { accepted, adopted } = channelOf(h, src, dst);
        const after = channelOf(next, src, dst).adopted;
        return after === adopted || (dst === me && after === adopted + 1 && after <= accepted);
      }),

    'a host adds only to its own list of delegations': (h, next, me) =>
      everyHost(h, (src) =>
        implies(src !== me, () => identical(sentBy(next, src), sentBy(h, src))),
      ),

    'only its owner moves a key, in a new delegation to a host': (h, next, me) =>
      everyKey(
        () => [...boundsOf(h), ...boundsOf(next)],
        (key) => {
          const carrier = carrierOf(next.carriers, key);
          const { src, dst, seqno } = carrier;
          return implies(
            !isSameCarrier(carrier, carrierOf(h.carriers, key)),
            () =>
              owns(h, me, key)
              && src === me
              && isHost(h, dst)
              && seqno > channelOf(h, src, dst).sent
              && seqno <= channelOf(next, src, dst).sent,
          );
        },
      ),
  },

  lemmas: {
    'only delegations that were sent are accepted and adopted (S13)': (h) =>
      everyChannel(h, (src, dst) => {
        const { sent, accepted, adopted } = channelOf(h, src, dst);
        return adopted >= 0 && adopted <= accepted && accepted <= sent;
      }),

    'the last delegation of a key was sent from a host to a host': (h) =>
      everyKey(
        () => boundsOf(h),
        (key) => {
          const { src, dst, seqno } = carrierOf(h.carriers, key);
          return isHost(h, src) && isHost(h, dst) && seqno <= channelOf(h, src, dst).sent;
        },
      ),
  },

  invariants: {},
};
