/**
 * # Why the lock is passed on for ever
 *
 * Suppose that some epoch is the last. Its holder is offered the lock until it accepts, and then grants it, which
 * begins another epoch. Each line is a sentence with its formal claim about the host `at`, the constants `c` and the
 * history `h`. `using` cites the safety invariants L1 to L8, and 'L' cites them all. The theorem in `liveness.ts`
 * has two constants: `epoch`, which supposedly never begins, and `any`, an arbitrary host for lines that are only
 * about the history. See refinement/framework/liveness/proof.ts.
 */
import type { Host } from '../../protocol/lock/host.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Proof, Proofs } from '../framework/liveness/proof.ts';
import { ifType, implies } from '../framework/proof/facts.ts';
import type { LockLiveness } from './liveness.ts';
import type { History } from './proof.ts';

interface Lock extends LockLiveness {
  readonly history: History;
  readonly constants: LockLiveness['constants'] & {
    /** The proof supposes that some epoch never begins. This then bounds the length of the history. */
    readonly limit: number;
    /** The last epoch that begins, its holder, and the holder before that. */
    readonly last: number;
    readonly holder: EndPoint;
    readonly giver: EndPoint;
  };
}

const successorOf = ({ constants: { me, ring } }: Host) => ring[ring.indexOf(me) + 1] ?? ring[0];

/** The holder of epoch e is at index e - 1. */
const isGiver = ({ history }: History, c: Lock['constants']): boolean =>
  c.last >= 2 && history.at(c.last - 2) === c.giver;

/** Refutes that the holder of the last epoch never accepts the lock. The main proof below uses this near its end. */
const transfer: Proof<Lock> = {
  // The supposition holds only from some time on. A host's epoch never falls, so it holds at all earlier times too.
  'it has never accepted': {
    at: 'holder',
    never: (host, c) => host.epoch >= c.last,
    otherwise: { 'it would remember that': { at: 'holder', hence: 'impossible' } },
  },
  // The holder never sends `locked` for the last epoch, so the host that granted it keeps its offer open.
  'so nothing ends the offer': {
    invariant: {
      packet: ({ src, msg }, c) =>
        implies(src === c.holder, () => ifType(msg, 'locked', ({ epoch }) => epoch < c.last)),
      state: (host, c) =>
        implies(
          !host.held
            && host.epoch !== 0
            && host.epoch === c.last - 1
            && successorOf(host) === c.holder,
          host.offeredAt !== undefined,
        ),
    },
  },
  'some host has granted the lock': {
    at: 'holder',
    pick: 'giver',
    sort: 'host',
    among: (_, c, h) => [h.history.at(c.last - 2)],
    suchThat: (_, c, h) => isGiver(h, c),
    using: ['L6'],
  },
  'the history names that host': { at: 'holder', hence: { history: isGiver } },
  'that host offers the lock again and again': {
    at: 'giver',
    to: 'holder',
    sends: (msg, c) => msg.type === 'transfer' && msg.epoch === c.last,
    by: {
      fair: 'offer',
      due: ({ offeredAt = 0, constants }) =>
        Math.max(0, offeredAt) + constants.parameters.retryPeriod,
    },
    using: ['L'],
  },
  'an offer arrives, and is accepted': {
    at: 'holder',
    repeats: 'impossible',
    by: 'delivery',
    using: ['L4'],
  },
};

export const lockLivenessProofs: Proofs<Lock> = {
  'every epoch begins': {
    'the first holder knows that it is': {
      invariant: {
        state: (host, _, h) => host.epoch >= (h.history.at(0) === host.constants.me ? 1 : 0),
      },
      using: ['L6'],
    },
    'the lock comes from a host': {
      invariant: {
        history: ({ history, hosts }) =>
          implies(history.length >= 2, () => hosts.has(history.at(history.length - 2) ?? '')),
      },
      using: ['L6'],
    },
    'no host reaches the epoch, so the history is bounded': {
      bound: { as: 'limit', history: (h) => [h.history.length] },
      invariant: { history: (h, c) => h.history.length <= Math.max(c.limit, c.epoch) },
      using: ['L'],
    },
    'some epoch is the last': {
      at: 'any',
      settles: (_, __, h) => h.history.length,
      upTo: (c) => Math.max(c.limit, c.epoch),
      as: 'last',
    },
    'it has a holder': {
      at: 'any',
      pick: 'holder',
      sort: 'host',
      among: (_, __, h) => [h.history.last],
      suchThat: (_, c, h) => h.history.last === c.holder,
      using: ['L6'],
    },
    'the history ends there': {
      at: 'any',
      hence: { history: (h, c) => h.history.length === c.last && h.history.last === c.holder },
    },
    'the holder accepts the lock': {
      at: 'holder',
      eventually: (host, c) => host.epoch >= c.last,
      otherwise: transfer,
    },
    'the holder grants it, which begins another epoch': {
      at: 'holder',
      repeats: 'impossible',
      by: { fair: 'grants' },
      using: ['L'],
    },
  },
};
