/**
 * # Keys arrive, and requests are answered: see refinement/framework/liveness/theorem.ts
 *
 * Durable hosts may restart again and again. The hosts that a theorem does not name may be down.
 *
 * IronFleet proves that every message is delivered, in `Protocol/LiveSHT/LivenessProof`. The other theorems are new.
 */
// biome-ignore lint/style/noRestrictedImports: the prover does not read it, so only this function can name the size
import { tableBytes } from '../../protocol/sht/budget.ts';
import type { Host } from '../../protocol/sht/host.ts';
import type { Key } from '../../protocol/sht/keys.ts';
import type { Content, Message } from '../../protocol/sht/messages.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Liveness, Theorem, World } from '../framework/liveness/theorem.ts';
import { lastSent, ownerAt, peerOf } from './definitions.ts';
import { claims } from './statement.ts';
import { isKey } from './vocabulary.ts';

export interface ShtLiveness {
  readonly host: Host;
  readonly message: Message;
  readonly constants: World<unknown> & {
    readonly host: EndPoint;
    readonly sender: EndPoint;
    readonly recipient: EndPoint;
    readonly client: EndPoint;
    readonly seqno: number;
    /** The sequence number of the request that the client keeps resending. */
    readonly latest: number;
    readonly key: Key;
  };
}

type Assumptions = Theorem<ShtLiveness>['assumes'];

const processesFirst: Assumptions = {
  'a host processes its pending message before it receives a packet, as the servers do': {
    isDuty: true,
    at: 'live',
    step: ({ before, packet }) => packet === undefined || before.received === undefined,
  },
};

/** As in the protocol's `mayDelegate`, a host stops moving keys two delegations before the limit. */
const mayDelegate: Assumptions = {
  '`maxDelegations` is not reached': {
    at: 'live',
    state: ({ numDelegations, constants }) =>
      numDelegations < constants.parameters.maxDelegations - 2,
  },
};

const betweenHosts: Assumptions = {
  ...processesFirst,
  ...mayDelegate,
  'restarts stop raising `resendPeriod`': {
    at: 'live',
    step: ({ before, step }) =>
      step.state.constants.parameters.resendPeriod <= before.constants.parameters.resendPeriod,
  },
};

const wasSent: Assumptions = {
  'the sender has sent message `seqno` to the recipient': {
    at: 'sender',
    constants: (c) => c.seqno >= 1,
    state: (host, c) => lastSent(peerOf(host, c.recipient)) >= c.seqno,
  },
};

const resendsAll: Assumptions = {
  'the hosts are not compatible, and have `resendsAll`, as by default': {
    at: 'live',
    state: ({ constants: { parameters } }) => !parameters.compatible && parameters.resendsAll,
  },
};

const notCompatible: Assumptions = {
  'the host is not compatible': {
    at: 'host',
    always: true,
    state: ({ constants }) => !constants.parameters.compatible,
  },
};

const hasCapacity = ({ constants: { parameters }, table }: Host): boolean =>
  parameters.compatible || tableBytes(table) <= parameters.maxStoreBytes;

const hasFreeSlot = ({ constants, peers }: Host): boolean =>
  peers.size < constants.parameters.maxPeers;

/** A shard command is answered only if it is rejected. */
export const isAlwaysAnswered = ({ type }: Content): boolean =>
  type === 'get' || type === 'set' || type === 'statusRequest';

/** Whether a message has the request `latest`, singly or in a batch of unanswered requests. */
const hasLatest = (msg: Message, { seqno, latest }: ShtLiveness['constants']): boolean =>
  msg.type === 'ask'
    ? seqno <= msg.seqno && msg.seqno <= latest && latest < msg.seqno + msg.requests.length
    : msg.type === 'single' && msg.seqno === latest;

const endsWith = (msg: Message, seqno: number): boolean =>
  msg.type === 'ask'
    ? msg.seqno + msg.requests.length - 1 === seqno
    : msg.type === 'single' && msg.seqno === seqno;

/** The number of the last answer that a message acknowledges, or 0. */
function acknowledgedBy(msg: Message): number {
  if (msg.type === 'ask') return msg.arrived;
  return msg.type === 'ack' ? msg.seqno : 0;
}

/** A client waits for the answer to its request `seqno`. Once that arrives, the same holds for its next request. */
const clientWaits: Assumptions = {
  'the client is no host, and requests only gets, sets and the status': {
    at: 'host',
    always: true,
    constants: (c) => !c.hosts.includes(c.client),
    step: ({ packet }, c) =>
      packet?.src !== c.client
      || packet.msg.type !== 'single'
      || isAlwaysAnswered(packet.msg.content),
  },
  'it has the answers before `seqno`, and keeps acknowledging them': {
    at: 'host',
    constants: (c) => c.seqno >= 1,
    state: (host, c) => lastSent(peerOf(host, c.client)) >= c.seqno - 1,
    receives: ({ src, msg }, c) =>
      src === c.client
      && acknowledgedBy(msg) === c.seqno - 1
      && (msg.type === 'ack' || (msg.type === 'ask' && hasLatest(msg, c))),
  },
  'it acknowledges no other answer': {
    at: 'host',
    always: true,
    step: ({ packet }, c) => packet?.src !== c.client || acknowledgedBy(packet.msg) < c.seqno,
  },
  'it keeps resending `latest`: the last of its unanswered requests that is accepted, or else the first':
    {
      at: 'host',
      state: (host, c) => c.latest === Math.max(c.seqno, peerOf(host, c.client).accepted),
      receives: ({ src, msg }, c) => src === c.client && hasLatest(msg, c),
    },
};

export const shtLiveness: Liveness<ShtLiveness> = {
  fairness: {
    'a host processes its pending message': {
      actions: [
        'get',
        'set',
        'redirect',
        'shard',
        'adopt',
        'sendStatus',
        'decline',
        'refuse',
        'discard',
      ],
    },
    'a host resends unacknowledged messages': { actions: ['resend'] },
    // A server also limits the bytes in flight, and keeps the keys of a recipient that is down.
    'a host delegates the next chunk, once a live recipient has acknowledged all earlier ones': {
      actions: ['delegate'],
      when: (host, world) =>
        host.orders.some(
          ({ recipient }) =>
            world.isLive(recipient) && peerOf(host, recipient).unacked.length === 0,
        ),
    },
  },

  theorems: {
    'every accepted message is processed': {
      given: { host: 'host' },
      assumes: mayDelegate,
      goal: { at: 'host', state: (host) => host.received === undefined },
    },

    'every message between hosts is delivered and acknowledged': {
      given: { sender: 'host', recipient: 'host', seqno: 'number' },
      assumes: {
        ...wasSent,
        ...betweenHosts,
        'the recipient is within `maxStoreBytes`, or compatible': {
          at: 'recipient',
          state: hasCapacity,
        },
      },
      goal: { at: 'sender', state: (host, c) => peerOf(host, c.recipient).acked >= c.seqno },
    },

    'every delegation is adopted, even by a full host': {
      given: { sender: 'host', recipient: 'host', seqno: 'number' },
      assumes: { ...wasSent, ...betweenHosts, ...resendsAll },
      goal: {
        at: 'recipient',
        once: true,
        step: ({ action, before: { received } }, c) =>
          action === 'adopt' && received?.src === c.sender && received.msg.seqno === c.seqno,
      },
    },

    'every request is answered, singly or in a batch: the host sends the answer until it arrives': {
      given: { host: 'host', client: 'string', seqno: 'number', latest: 'number' },
      assumes: {
        ...clientWaits,
        ...processesFirst,
        ...mayDelegate,
        ...notCompatible,
        'the host does not reach `maxSeqno`': {
          at: 'host',
          always: true,
          state: (host, c) => lastSent(peerOf(host, c.client)) < host.constants.parameters.maxSeqno,
        },
        'the host knows the client, or has fewer than `maxPeers` peers': {
          at: 'host',
          state: (host, c) => host.peers.has(c.client) || hasFreeSlot(host),
        },
        'reaching `maxPeers` or the budget for clients does not make the host forget this session':
          {
            at: 'host',
            always: true,
            step: ({ action, before, step }, c) =>
              // A step that may forget clients must leave `seqno` usable: their numbers then begin after `forgotten`.
              (hasFreeSlot(before) && action !== 'forgetClients') || step.state.forgotten < c.seqno,
          },
      },
      goal: {
        at: 'host',
        step: ({ step }, c) =>
          step.sends.some(
            ({ dst, msg }) => dst === c.client && msg.type === 'single' && msg.seqno === c.seqno,
          ),
      },
    },

    'a forgotten client is told where its sequence numbers begin': {
      given: { host: 'host', client: 'string', latest: 'number' },
      assumes: {
        ...notCompatible,
        ...processesFirst,
        ...mayDelegate,
        'the host has forgotten the client, and all numbers up to `latest`': {
          at: 'host',
          constants: (c) => !c.hosts.includes(c.client) && c.latest >= 1,
          state: ({ peers, forgotten }, c) => !peers.has(c.client) && c.latest < forgotten,
        },
        'the client keeps sending its last request, `latest`': {
          at: 'host',
          receives: ({ src, msg }, c) => src === c.client && endsWith(msg, c.latest),
        },
      },
      goal: {
        at: 'host',
        step: ({ before, step }, c) =>
          step.sends.some(
            ({ dst, msg }) =>
              dst === c.client && msg.type === 'beginAfter' && msg.last === before.forgotten,
          ),
      },
    },

    'a client that has lost its sequence numbers gets them': {
      given: { host: 'host', client: 'string' },
      assumes: {
        ...notCompatible,
        'the client keeps requesting them': {
          at: 'host',
          receives: ({ src, msg }, c) => src === c.client && msg.type === 'numbersRequest',
        },
      },
      goal: {
        at: 'host',
        step: ({ before, step }, c) =>
          step.sends.some(
            ({ dst, msg }) =>
              dst === c.client
              && msg.type === 'numbers'
              && msg.accepted === peerOf(before, dst).accepted
              && msg.acked === peerOf(before, dst).acked,
          ),
      },
    },

    'all moves finish': {
      given: { sender: 'host' },
      assumes: {
        ...betweenHosts,
        'the sender gets no further shard command': {
          at: 'sender',
          state: ({ received }) => received?.msg.content.type !== 'shard',
        },
        'its recipients are live, and it does not reach `maxSeqno`': {
          at: 'sender',
          state: (host, c) =>
            host.orders.every(
              ({ recipient }) =>
                c.isLive(recipient)
                && lastSent(peerOf(host, recipient)) < host.constants.parameters.maxSeqno,
            ),
        },
        'the other live hosts are within `maxStoreBytes`': {
          at: 'live',
          state: (host, c) => host.constants.me === c.sender || hasCapacity(host),
        },
      },
      goal: { at: 'sender', state: (host) => host.orders.length === 0 },
    },

    // Any running hosts may be called the live ones. If a client were redirected for ever after the last move, take
    // those that it visits again and again. They name only each other, so one of them owns the key.
    'redirects end: if some hosts redirect a key only to each other, one of them comes to own it': {
      given: { host: 'host', key: 'bigint' },
      assumes: {
        ...betweenHosts,
        ...resendsAll,
        'no live host names a host that is not live as the owner of the key': {
          at: 'live',
          constants: (c) => isKey(c.key),
          state: ({ delegationMap }, c) => {
            const owner = ownerAt(delegationMap, c.key);
            return owner === undefined || !c.hosts.includes(owner) || c.isLive(owner);
          },
        },
      },
      goal: { at: 'live', state: (host, c) => claims(host, c.key) },
    },
  },
};
