/** # Mistakes in single delivery: messages that come twice, or not at all, or under another number */
import type { SingleMessage } from '../../../../protocol/sht/messages.ts';
import { lastSent, type Peer } from '../../../../protocol/sht/singleDelivery.ts';
import {
  allows,
  asIf,
  does,
  keeps,
  leaves,
  never,
  restarts,
  sends,
  silent,
} from '../../../simulation/protocolChanges.ts';
import {
  ANSWERING,
  accepts,
  believesIn,
  isHost,
  MOVING,
  PROCESSING,
  remembers,
  resends,
  tells,
  withPeerAt,
} from './shtChanges.ts';
import {
  by,
  DURABLE,
  FORGETFUL,
  RESTLESS,
  type ShtChange,
  type ShtMistake,
  SPECIFIED,
  STUCK,
  WRONG_REPLY,
  wrong,
} from './terms.ts';

const accepting: readonly ShtMistake[] = [
  ...wrong(by('S7'), {
    'does not remember what it has accepted': remembers('accept', (_, { accepted }) => ({
      accepted,
    })),
  }),
  ...wrong(by(['S4', 'S17', 'S26', SPECIFIED]), {
    'accepts the last number again': accepts(
      (h, seqno, src) => seqno > 0 && seqno === h.peers.get(src)?.accepted,
    ),
  }),
  ...wrong(by('S17', RESTLESS), {
    'accepts numbers that are not next': accepts(
      (h, seqno, src) => seqno > (h.peers.get(src)?.accepted ?? 0) + 1,
    ),
  }),
  ...wrong(by(['S4', 'S24', SPECIFIED], RESTLESS), {
    'accepts while another message is waiting': asIf('accept', () => ({ received: undefined })),
  }),
  ...wrong(by('S19', RESTLESS), {
    'acknowledges what it has not accepted': does('ignore', (step, h, packet) =>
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
    'acknowledges the number after the one that it has accepted': sends('accept', (msg) =>
      msg.type === 'ack' ? { ...msg, seqno: msg.seqno + 1 } : msg,
    ),
  }),
  ...wrong(by('S17'), {
    'forgets what it has accepted when it answers': remembers(ANSWERING, () => ({ accepted: 0 })),
    'forgets all peers but the one that it hears': leaves('accept', ({ peers }, _, packet) => ({
      peers: new Map([...peers].filter(([id]) => id === packet?.src)),
    })),
  }),
  ...wrong(by('S13'), {
    'takes more to be accepted from a host than it has sent': remembers(
      'hearAck',
      ({ accepted }) => ({ accepted: accepted + 1 }),
    ),
  }),
  ...wrong(by(['S20', 'S23', 'S24', 'S27', SPECIFIED], { compatible: false, hosts: 2 }), {
    'processes a message and leaves it waiting': keeps(PROCESSING, 'received'),
  }),
  ...wrong(by('S16', { hosts: 2, compatible: true, settings: { peers: 2, clients: 6 } }), {
    'knows too many clients': believesIn('accept', () => ({ maxPeers: Number.POSITIVE_INFINITY })),
  }),
  ...wrong(by('S20 S27', { settings: { unacked: 1, clients: 6 } }), {
    'accepts requests from a client that acknowledges nothing': believesIn('accept', () => ({
      maxUnacked: Number.POSITIVE_INFINITY,
      maxUnackedBytes: Number.POSITIVE_INFINITY,
    })),
  }),
];

const sending: readonly ShtMistake[] = [
  ...wrong(by('S9 S11'), {
    'uses the last number once more': tells(ANSWERING, (msg) => ({ ...msg, seqno: msg.seqno - 1 })),
  }),
  ...wrong(by('S9'), {
    'skips a number': tells(`${ANSWERING} ${MOVING}`, (msg) => ({ ...msg, seqno: msg.seqno + 1 })),
    'does not count the bytes of what it sends': remembers('set', () => ({ unackedBytes: 0 })),
  }),
  ...wrong(by('S4 S12 S24'), {
    'forgets what it has sent': remembers(ANSWERING, (_, { unacked, unackedBytes }) => ({
      unacked,
      unackedBytes,
    })),
  }),
  ...wrong(by('S9 S24'), {
    'keeps only the last message that it has sent': remembers(ANSWERING, ({ unacked }) => ({
      unacked: unacked.slice(-1),
    })),
  }),
  ...wrong(by('S17'), {
    'forgets a client that it has answered': leaves('get', ({ peers }, { received }) => ({
      peers: new Map([...peers].filter(([id]) => id !== received?.src)),
    })),
  }),
  ...wrong(by('S10', RESTLESS), {
    'keeps what it does not send': silent('get redirect delegate'),
  }),
  ...wrong(by('S10'), {
    'sends under another number than it keeps': sends(ANSWERING, (msg) => ({
      ...(msg as SingleMessage),
      seqno: 99,
    })),
  }),
  ...wrong(by('S15', { settings: { maxSeqno: 3 } }), {
    'gives numbers beyond the last': believesIn(ANSWERING, () => ({
      maxSeqno: Number.POSITIVE_INFINITY,
    })),
  }),
  ...wrong(by('S11 S12', RESTLESS), {
    'sends again under a new number': resends('resend', (msg, { unacked }) => ({
      ...msg,
      seqno: msg.seqno + unacked.length,
    })),
  }),
  ...wrong(WRONG_REPLY, {
    'answers a client that asks again under a new number': resends(
      'acceptAgain',
      (msg, { unacked }) => ({
        ...msg,
        seqno: msg.seqno + (msg.content.type === 'reply' ? unacked.length : 0),
      }),
    ),
  }),
  ...wrong(by('S11', RESTLESS), {
    'sends something else again': resends('resend', (msg) => ({
      ...msg,
      content: { type: 'get', key: 1n },
    })),
  }),
  ...wrong(by('S8', RESTLESS), {
    'says that messages are for others': resends('resend', (msg) => ({ ...msg, dst: 'mallory' })),
  }),
  ...wrong(by('S22', RESTLESS), {
    'notes what it has not sent': leaves('resend', (after) => ({
      noted: new Map(
        [...after.noted].map(([id]) => {
          const peer = after.peers.get(id);
          return [id, peer === undefined ? 0 : lastSent(peer) + 1];
        }),
      ),
    })),
  }),
];

/** After an acknowledgement the host keeps this many messages more than it should, or fewer. */
const keepsMore = (count: number): ShtChange =>
  remembers('hearAck', ({ unacked }, before) => ({
    unacked: before.unacked.slice(Math.max(0, before.unacked.length - unacked.length - count)),
  }));

const acknowledged: readonly ShtMistake[] = [
  ...wrong(by('S9'), {
    'keeps one message that is acknowledged': keepsMore(1),
    'takes an acknowledgement for that of one number': remembers(
      'hearAck',
      ({ acked }, { unacked }) => ({
        unacked: unacked.filter(({ seqno }) => seqno !== acked),
      }),
    ),
    'counts the bytes of what is acknowledged for ever': remembers(
      'hearAck',
      (_, { unackedBytes }) => ({ unackedBytes }),
    ),
  }),
  ...wrong(by('S9 S17'), {
    'forgets one message more than are acknowledged': keepsMore(-1),
  }),
  ...wrong(by('S19', RESTLESS), {
    'takes too much to be acknowledged': leaves('hearAck', (after, h, packet) => {
      const id = packet?.src ?? '';
      const peer = after.peers.get(id);
      return peer?.unacked.length === 0 && isHost(h, id)
        ? withPeerAt(after, id, { acked: peer.acked + 1 })
        : after;
    }),
  }),
];

const forgetting: readonly ShtMistake[] = [
  ...wrong(by('S17', FORGETFUL), {
    'forgets clients and the numbers that they have used': keeps('accept', 'forgotten'),
  }),
  ...wrong(by('S4 S17 S19', FORGETFUL), {
    'forgets other hosts as well as clients': leaves(
      'accept',
      ({ peers, forgotten }, before, packet) =>
        forgotten === before.forgotten
          ? {}
          : { peers: new Map([...peers].filter(([id]) => id === packet?.src)) },
    ),
  }),
  ...wrong(by('S12 S17 S19', FORGETFUL), {
    'begins with the first number for a client that may have been forgotten': accepts(
      (h, seqno, src) => h.forgotten > 0 && !h.peers.has(src) && seqno === 1,
    ),
  }),
];

const forgetsOfPeers = (parts: Partial<Peer>): ShtChange =>
  restarts(({ peers }) => ({
    peers: new Map([...peers].map(([id, peer]) => [id, { ...peer, ...parts }])),
  }));

const restarting: readonly ShtMistake[] = [
  ...wrong(by('S7 S17', DURABLE), {
    'restart: forgets every peer': restarts(() => ({ peers: new Map() })),
    'restart: forgets what it has accepted': forgetsOfPeers({ accepted: 0 }),
    'restart: forgets what is unacknowledged': forgetsOfPeers({ unacked: [], unackedBytes: 0 }),
    'restart: counts its delegations anew': restarts(() => ({ numDelegations: 1 })),
  }),
  ...wrong(by('S24 S29', DURABLE), {
    'restart: forgets the message that it has accepted': restarts(() => ({ received: undefined })),
  }),
  ...wrong(by(['S1', 'S23', SPECIFIED], DURABLE), {
    'restart: forgets its orders': restarts(() => ({ orders: [] })),
    'restart: forgets that it has handed its keys on': restarts(() => ({ delegationMap: [] })),
    'restart: forgets its table': restarts(({ table }) => ({ table: table.within(1n, 0n) })),
  }),
  ...wrong(by('S17', { ...FORGETFUL, settings: { ...FORGETFUL.settings, durable: true } }), {
    'restart: forgets the numbers of forgotten clients': restarts(() => ({ forgotten: 0 })),
  }),
];

/** Safe protocols that make no progress. */
export const liveness: readonly ShtMistake[] = [
  ...wrong(STUCK, {
    'sends nothing again': never('resend'),
    'notes nothing of what it should send again': leaves('resend', () => ({ noted: new Map() })),
    'does not acknowledge again': does('acceptAgain', ({ state, sends: all }) => ({
      state,
      sends: all.filter(({ msg }) => msg.type !== 'ack'),
    })),
    'hears no acknowledgement': never('hearAck'),
    'keeps for ever what it can do nothing with': never('discard'),
  }),
  ...wrong(
    { ...STUCK, options: RESTLESS },
    {
      'never carries an order out': never('delegate'),
      'carries orders out only while nothing was sent to their recipients': allows(
        'delegate',
        (h, _, rightly) =>
          rightly && h.orders.every(({ recipient }) => (h.peers.get(recipient)?.acked ?? 0) === 0),
      ),
    },
  ),
  ...wrong(
    { ...STUCK, options: { ...RESTLESS, settings: { ...RESTLESS.settings, resent: 1 } } },
    {
      'sends again only what it has sent last': resends(
        'resend',
        (_, { unacked }) => unacked.at(-1) as SingleMessage,
      ),
    },
  ),
];

export const delivery: readonly ShtMistake[] = [
  ...accepting,
  ...sending,
  ...acknowledged,
  ...forgetting,
  ...restarting,
];
