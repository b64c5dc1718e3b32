/** # Mutations of single delivery: messages are duplicated, lost or misnumbered */
import type { SingleMessage } from '../../../../protocol/sht/messages.ts';
import { lastSent, type Peer } from '../../../../protocol/sht/singleDelivery.ts';
import {
  disables,
  dropsSent,
  editsGuard,
  editsRestart,
  editsSent,
  editsState,
  editsStep,
  misreadsState,
  skipsUpdate,
} from '../../../simulator/mutation/protocolChanges.ts';
import {
  DURABLE,
  FEW_PEERS,
  FREQUENT_MOVES,
  killedBy,
  mutationGroup,
  type ShtChange,
  type ShtMutation,
  SPEC_STEP,
  STUCK,
  WRONG_REPLY,
} from './builders.ts';
import {
  ANSWER_ACTIONS,
  accepts,
  altersMessage,
  altersPeer,
  isHost,
  MOVE_ACTIONS,
  PROCESSING_ACTIONS,
  resends,
  usesParameters,
  withPeerAt,
} from './shtChanges.ts';

// Each group pairs an expected violation with named mutations. `killedBy` lists invariants, which are explained in
// `harness/docs/invariants.md`. `edits…` alters the named actions' guards or results, and `misreads…` their inputs.
const acceptMutations: readonly ShtMutation[] = [
  ...mutationGroup(killedBy('S7'), {
    'does not remember what it has accepted': altersPeer('accept', (_, { accepted }) => ({
      accepted,
    })),
  }),
  ...mutationGroup(killedBy(['S4', 'S17', 'S26', SPEC_STEP]), {
    'accepts the last number again': accepts(
      (h, seqno, src) => seqno > 0 && seqno === h.peers.get(src)?.accepted,
    ),
  }),
  ...mutationGroup(killedBy('S17', FREQUENT_MOVES), {
    'accepts numbers that are not next': accepts(
      (h, seqno, src) => seqno > (h.peers.get(src)?.accepted ?? 0) + 1,
    ),
  }),
  ...mutationGroup(killedBy(['S4', 'S24', SPEC_STEP], FREQUENT_MOVES), {
    'accepts while another message is waiting': misreadsState('accept', () => ({
      received: undefined,
    })),
  }),
  ...mutationGroup(killedBy('S19', FREQUENT_MOVES), {
    'acknowledges what it has not accepted': editsStep('ignore', (step, h, packet) =>
      packet?.msg.type === 'single'
        ? {
            ...step,
            sends: [
              {
                src: h.constants.me,
                dst: packet.src,
                msg: { type: 'ack', seqno: packet.msg.seqno },
              },
            ],
          }
        : step,
    ),
    'acknowledges the number after the one that it has accepted': editsSent('accept', (msg) =>
      msg.type === 'ack' ? { ...msg, seqno: msg.seqno + 1 } : msg,
    ),
  }),
  ...mutationGroup(killedBy('S17'), {
    'forgets what it has accepted when it answers': altersPeer(ANSWER_ACTIONS, () => ({
      accepted: 0,
    })),
    'forgets all peers but the one that it hears': editsState('accept', ({ peers }, _, packet) => ({
      peers: new Map([...peers].filter(([id]) => id === packet?.src)),
    })),
  }),
  ...mutationGroup(killedBy('S13'), {
    'takes more to be accepted from a host than it has sent': altersPeer(
      'onAck',
      ({ accepted }) => ({ accepted: accepted + 1 }),
    ),
  }),
  ...mutationGroup(
    killedBy(['S20', 'S23', 'S24', 'S27', SPEC_STEP], { compatible: false, hosts: 2 }),
    {
      'processes a message and leaves it waiting': skipsUpdate(PROCESSING_ACTIONS, 'received'),
    },
  ),
  ...mutationGroup(
    killedBy('S16', { hosts: 2, compatible: true, settings: { peers: 2, clients: 6 } }),
    {
      'knows too many clients': usesParameters('accept', () => ({
        maxPeers: Number.POSITIVE_INFINITY,
      })),
    },
  ),
  ...mutationGroup(killedBy('S20 S27', { settings: { unacked: 1, clients: 6 } }), {
    'accepts requests from a client that acknowledges nothing': usesParameters('accept', () => ({
      maxUnacked: Number.POSITIVE_INFINITY,
      maxUnackedBytes: Number.POSITIVE_INFINITY,
    })),
  }),
];

const sendMutations: readonly ShtMutation[] = [
  ...mutationGroup(killedBy('S9 S11'), {
    'uses the last number once more': altersMessage(ANSWER_ACTIONS, (msg) => ({
      ...msg,
      seqno: msg.seqno - 1,
    })),
  }),
  ...mutationGroup(killedBy('S9'), {
    'skips a number': altersMessage(`${ANSWER_ACTIONS} ${MOVE_ACTIONS}`, (msg) => ({
      ...msg,
      seqno: msg.seqno + 1,
    })),
    'does not count the bytes of what it sends': altersPeer('set', () => ({ unackedBytes: 0 })),
  }),
  ...mutationGroup(killedBy('S4 S12 S24'), {
    'forgets what it has sent': altersPeer(ANSWER_ACTIONS, (_, { unacked, unackedBytes }) => ({
      unacked,
      unackedBytes,
    })),
  }),
  ...mutationGroup(killedBy('S9 S24'), {
    'keeps only the last message that it has sent': altersPeer(ANSWER_ACTIONS, ({ unacked }) => ({
      unacked: unacked.slice(-1),
    })),
  }),
  ...mutationGroup(killedBy('S17'), {
    'forgets a client that it has answered': editsState('get', ({ peers }, { received }) => ({
      peers: new Map([...peers].filter(([id]) => id !== received?.src)),
    })),
  }),
  ...mutationGroup(killedBy('S10', FREQUENT_MOVES), {
    'keeps what it does not send': dropsSent('get redirect delegate'),
  }),
  ...mutationGroup(killedBy('S10'), {
    'sends under another number than it keeps': editsSent(ANSWER_ACTIONS, (msg) => ({
      ...(msg as SingleMessage),
      seqno: 99,
    })),
  }),
  ...mutationGroup(killedBy('S15', { settings: { maxSeqno: 3 } }), {
    'gives numbers beyond the last': usesParameters(ANSWER_ACTIONS, () => ({
      maxSeqno: Number.POSITIVE_INFINITY,
    })),
  }),
  ...mutationGroup(killedBy('S11 S12', FREQUENT_MOVES), {
    'sends again under a new number': resends('resend', (msg, { unacked }) => ({
      ...msg,
      seqno: msg.seqno + unacked.length,
    })),
  }),
  ...mutationGroup(WRONG_REPLY, {
    'answers a client that asks again under a new number': resends(
      'acceptAgain',
      (msg, { unacked }) => ({
        ...msg,
        seqno: msg.seqno + (msg.content.type === 'reply' ? unacked.length : 0),
      }),
    ),
  }),
  ...mutationGroup(killedBy('S11', FREQUENT_MOVES), {
    'sends something else again': resends('resend', (msg) => ({
      ...msg,
      content: { type: 'get', key: 1n },
    })),
  }),
  ...mutationGroup(killedBy('S8', FREQUENT_MOVES), {
    'says that messages are for others': resends('resend', (msg) => ({ ...msg, dst: 'mallory' })),
  }),
  ...mutationGroup(killedBy('S22', FREQUENT_MOVES), {
    'notes what it has not sent': editsState('resend', (after) => ({
      noted: new Map(
        [...after.noted].map(([id]) => {
          const peer = after.peers.get(id);
          return [id, peer === undefined ? 0 : lastSent(peer) + 1];
        }),
      ),
    })),
  }),
];

/** After an acknowledgement the host keeps `count` messages too many; too few if it is negative. */
const keepsMore = (count: number): ShtChange =>
  altersPeer('onAck', ({ unacked }, before) => ({
    unacked: before.unacked.slice(Math.max(0, before.unacked.length - unacked.length - count)),
  }));

const ackMutations: readonly ShtMutation[] = [
  ...mutationGroup(killedBy('S9'), {
    'keeps one message that is acknowledged': keepsMore(1),
    'takes an acknowledgement for that of one number': altersPeer(
      'onAck',
      ({ acked }, { unacked }) => ({
        unacked: unacked.filter(({ seqno }) => seqno !== acked),
      }),
    ),
    'counts the bytes of what is acknowledged for ever': altersPeer(
      'onAck',
      (_, { unackedBytes }) => ({ unackedBytes }),
    ),
  }),
  ...mutationGroup(killedBy('S9 S17'), {
    'forgets one message more than are acknowledged': keepsMore(-1),
  }),
  ...mutationGroup(killedBy('S19', FREQUENT_MOVES), {
    'takes too much to be acknowledged': editsState('onAck', (after, h, packet) => {
      const id = packet?.src ?? '';
      const peer = after.peers.get(id);
      return peer?.unacked.length === 0 && isHost(h, id)
        ? withPeerAt(after, id, { acked: peer.acked + 1 })
        : after;
    }),
  }),
];

const evictionMutations: readonly ShtMutation[] = [
  ...mutationGroup(killedBy('S17', FEW_PEERS), {
    'forgets clients and the numbers that they have used': skipsUpdate('accept', 'forgotten'),
  }),
  ...mutationGroup(killedBy('S4 S17 S19', FEW_PEERS), {
    'forgets other hosts as well as clients': editsState(
      'accept',
      ({ peers, forgotten }, before, packet) =>
        forgotten === before.forgotten
          ? {}
          : { peers: new Map([...peers].filter(([id]) => id === packet?.src)) },
    ),
  }),
  ...mutationGroup(killedBy('S12 S17 S19', FEW_PEERS), {
    'begins with the first number for a client that may have been forgotten': accepts(
      (h, seqno, src) => h.forgotten > 0 && !h.peers.has(src) && seqno === 1,
    ),
  }),
];

const resetsPeers = (overrides: Partial<Peer>): ShtChange =>
  editsRestart(({ peers }) => ({
    peers: new Map([...peers].map(([id, peer]) => [id, { ...peer, ...overrides }])),
  }));

const restartMutations: readonly ShtMutation[] = [
  ...mutationGroup(killedBy('S7 S17', DURABLE), {
    'restart: forgets every peer': editsRestart(() => ({ peers: new Map() })),
    'restart: forgets what it has accepted': resetsPeers({ accepted: 0 }),
    'restart: forgets what is unacknowledged': resetsPeers({ unacked: [], unackedBytes: 0 }),
    'restart: counts its delegations anew': editsRestart(() => ({ numDelegations: 1 })),
  }),
  ...mutationGroup(killedBy('S24 S29', DURABLE), {
    'restart: forgets the message that it has accepted': editsRestart(() => ({
      received: undefined,
    })),
  }),
  ...mutationGroup(killedBy(['S1', 'S23', SPEC_STEP], DURABLE), {
    'restart: forgets its orders': editsRestart(() => ({ orders: [] })),
    'restart: forgets that it has handed its keys on': editsRestart(() => ({ delegationMap: [] })),
    'restart: forgets its table': editsRestart(({ table }) => ({ table: table.within(1n, 0n) })),
  }),
  ...mutationGroup(
    killedBy('S17', { ...FEW_PEERS, settings: { ...FEW_PEERS.settings, durable: true } }),
    {
      'restart: forgets the numbers of forgotten clients': editsRestart(() => ({ forgotten: 0 })),
    },
  ),
];

/** Safe protocols that make no progress. */
export const liveness: readonly ShtMutation[] = [
  ...mutationGroup(STUCK, {
    'sends nothing again': disables('resend'),
    'notes nothing of what it should send again': editsState('resend', () => ({
      noted: new Map(),
    })),
    'does not acknowledge again': editsStep('acceptAgain', ({ state, sends: packets }) => ({
      state,
      sends: packets.filter(({ msg }) => msg.type !== 'ack'),
    })),
    'resends only the first delegations to a full host': usesParameters('resend', () => ({
      resendsAll: false,
    })),
    'hears no acknowledgement': disables('onAck'),
    'keeps for ever what it can do nothing with': disables('discard'),
  }),
  ...mutationGroup(
    { ...STUCK, options: FREQUENT_MOVES },
    {
      'never carries an order out': disables('delegate'),
      'carries orders out only while nothing was sent to their recipients': editsGuard(
        'delegate',
        (h, _, isEnabled) =>
          isEnabled
          && h.orders.every(({ recipient }) => (h.peers.get(recipient)?.acked ?? 0) === 0),
      ),
    },
  ),
  ...mutationGroup(
    {
      ...STUCK,
      options: { ...FREQUENT_MOVES, settings: { ...FREQUENT_MOVES.settings, resent: 1 } },
    },
    {
      'sends again only what it has sent last': resends(
        'resend',
        (_, { unacked }) => unacked.at(-1) as SingleMessage,
      ),
    },
  ),
];

export const delivery: readonly ShtMutation[] = [
  ...acceptMutations,
  ...sendMutations,
  ...ackMutations,
  ...evictionMutations,
  ...restartMutations,
];
