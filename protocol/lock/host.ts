/**
 * # The lock host
 *
 * The hosts form a ring. The holder grants the lock to its successor with a `transfer` message that names the next
 * epoch. The successor accepts it, and announces with `locked` that it holds the lock.
 *
 * The network may lose a transfer. So the host that granted the lock sends the transfer again after a retry period,
 * until it receives `locked` from its successor. A host that has already accepted this epoch answers with `locked`
 * again. This is safe: a repeated transfer names the same epoch, and an epoch can be accepted only once.
 *
 * Durable hosts may crash and restart; `restart` defines which state survives.
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/Lock/Node.i.dfy`. New are repeated transfers and restarts, and `locked` goes to the sender of the
 * transfer. With `compatible` nothing is repeated, so one lost transfer stops the lock for good.
 */
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { clause } from '../../spec/framework/verdict.ts';
import type { LocalAction, PacketAction, Protocol } from '../framework/action.ts';
import { unchanged } from '../framework/action.ts';

export type Message =
  | { readonly type: 'transfer'; readonly epoch: number }
  | { readonly type: 'locked'; readonly epoch: number }
  /** Malformed bytes. No host sends them. */
  | { readonly type: 'invalid' };

export interface Parameters {
  /** The last epoch: its holder keeps the lock. */
  readonly maxEpoch: number;
  /** How long a host waits for `locked` before it offers the lock again, in milliseconds. */
  readonly retryPeriod: number;
  /** Restricts hosts to IronFleet's behaviour: a transfer is sent once and never repeated. */
  readonly compatible: boolean;
  /** Whether hosts may crash and restart. */
  readonly durable?: boolean;
}

/** The constants of a host. */
export interface Constants {
  readonly me: EndPoint;
  /** All hosts, in the order in which the lock goes around. The first holds it first. */
  readonly ring: readonly EndPoint[];
  readonly parameters: Parameters;
}

export interface Host {
  readonly constants: Constants;
  readonly held: boolean;
  /** The latest epoch in which this host held the lock; 0 before the first. */
  readonly epoch: number;
  /** When this host last sent its unanswered offer, by its clock; `undefined` if there is none. */
  readonly offeredAt: number | undefined;
}

export const init = (constants: Constants): Host => {
  const first = constants.me === constants.ring[0];
  return { constants, held: first, epoch: first ? 1 : 0, offeredAt: undefined };
};

export const successor = ({ me, ring }: Constants): EndPoint =>
  ring[(ring.indexOf(me) + 1) % ring.length] ?? me;

/**
 * A restarted host knows whether it holds the lock, and its latest epoch. It does not know whether its last
 * offer was answered. So it counts the offer as unanswered since time 0, which is long ago, and repeats it.
 */
export const restart = ({ constants, held, epoch }: Host): Host => ({
  constants,
  held,
  epoch,
  offeredAt: held || epoch === 0 ? undefined : 0,
});

const send = (h: Host, dst: EndPoint, msg: Message): Packet<Message> => ({
  src: h.constants.me,
  dst,
  msg,
});

const transfer = (h: Host): Packet<Message> =>
  send(h, successor(h.constants), { type: 'transfer', epoch: h.epoch + 1 });

/** The holder releases the lock and offers the next epoch to its successor. */
export const grant: LocalAction<Host, Message> = {
  name: 'grant',
  takes: 'nothing',
  readsClock: true,
  persists: true,
  guard: (h) =>
    clause('the host holds the lock', h.held)
    ?? clause('there is a next epoch', h.epoch < h.constants.parameters.maxEpoch),
  step: (h, { now }) => ({
    state: {
      constants: h.constants,
      held: false,
      epoch: h.epoch,
      offeredAt: h.constants.parameters.compatible ? undefined : now,
    },
    sends: [transfer(h)],
  }),
};

/**
 * Repeats an offer that has been unanswered for a retry period. Uses the absolute difference of the clock readings, so
 * that a clock that was set back does not stall the host.
 */
export const offer: LocalAction<Host, Message> = {
  name: 'offer',
  takes: 'nothing',
  readsClock: true,
  guard: (h, { now }) =>
    clause('an offer is unanswered', h.offeredAt !== undefined)
    ?? clause(
      'a retry period has passed',
      Math.abs(now - (h.offeredAt ?? now)) >= h.constants.parameters.retryPeriod,
    ),
  step: (h, { now }) => ({
    state: { constants: h.constants, held: h.held, epoch: h.epoch, offeredAt: now },
    sends: [transfer(h)],
  }),
};

/** A host that does not hold the lock accepts a transfer that names a later epoch than its own. */
export const accept: PacketAction<Host, Message> = {
  name: 'accept',
  takes: 'packet',
  readsClock: false,
  persists: true,
  guard: (h, { packet: { src, msg } }) =>
    clause('the packet is a transfer', msg.type === 'transfer')
    ?? clause('the sender is a host', h.constants.ring.includes(src))
    ?? clause('the host does not hold the lock', !h.held)
    ?? clause('the epoch is later than its own', msg.type === 'transfer' && msg.epoch > h.epoch),
  step: (h, { packet: { src, msg } }) => {
    if (msg.type !== 'transfer') return unchanged(h);
    // An unanswered offer of an earlier epoch was accepted, or there would be no later epoch.
    const state = { constants: h.constants, held: true, epoch: msg.epoch, offeredAt: undefined };
    return { state, sends: [send(h, src, { type: 'locked', epoch: msg.epoch })] };
  },
};

/** A host that is offered the epoch that it has already accepted answers again, because its `locked` may be lost. */
export const answer: PacketAction<Host, Message> = {
  name: 'answer',
  takes: 'packet',
  readsClock: false,
  guard: (h, { packet: { src, msg } }) =>
    clause('offers are repeated', !h.constants.parameters.compatible)
    ?? clause('the packet is a transfer', msg.type === 'transfer')
    ?? clause('the sender is a host', h.constants.ring.includes(src))
    ?? clause('the epoch is its own', msg.type === 'transfer' && msg.epoch === h.epoch),
  step: (h, { packet: { src } }) => ({
    state: h,
    sends: [send(h, src, { type: 'locked', epoch: h.epoch })],
  }),
};

/** A host stops offering the lock when its successor confirms that it has accepted. */
export const confirm: PacketAction<Host, Message> = {
  name: 'confirm',
  takes: 'packet',
  readsClock: false,
  guard: (h, { packet: { src, msg } }) =>
    clause('the packet is a locked message', msg.type === 'locked')
    ?? clause('the sender is the successor', src === successor(h.constants))
    ?? clause('an offer is unanswered', h.offeredAt !== undefined)
    ?? clause('the epoch is the one offered', msg.type === 'locked' && msg.epoch === h.epoch + 1),
  step: (h) => ({
    state: { constants: h.constants, held: h.held, epoch: h.epoch, offeredAt: undefined },
    sends: [],
  }),
};

/** Receives any other packet without effect. */
export const ignore: PacketAction<Host, Message> = {
  name: 'ignore',
  takes: 'packet',
  readsClock: false,
  guard: (h, input) =>
    clause('accept does not take the packet', accept.guard(h, input) !== undefined)
    ?? clause('answer does not take the packet', answer.guard(h, input) !== undefined)
    ?? clause('confirm does not take the packet', confirm.guard(h, input) !== undefined),
  step: (h) => unchanged(h),
};

/**
 * The lock protocol for the hosts of `ring`. Throws a RangeError if the ring is empty or names a host twice, or if
 * hosts are to be both compatible and durable.
 */
export function lock(ring: readonly EndPoint[], parameters: Parameters): Protocol<Host, Message> {
  if (ring.length === 0 || new Set(ring).size < ring.length) {
    throw new RangeError(`a ring has at least one host, and each host once: ${ring.join(', ')}`);
  }
  if (parameters.compatible && parameters.durable) {
    throw new RangeError('compatible hosts cannot be durable: a restart repeats an offer');
  }
  return {
    name: 'lock',
    hosts: ring,
    actions: parameters.compatible
      ? [grant, accept, ignore]
      : [grant, offer, accept, answer, confirm, ignore],
    init: (me) => init({ me, ring, parameters }),
    ...(parameters.durable && { restart }),
    describe: (msg) => (msg.type === 'invalid' ? 'invalid' : `${msg.type}(${msg.epoch})`),
  };
}
