/** # Mistakes in serving an `ask`: which of its requests are carried out, and what is answered */
import { peerAt, sendTo } from '../../../../protocol/sht/host.ts';
import { bytesOf, type Content, type Message } from '../../../../protocol/sht/messages.ts';
import { lastSent, type Peer } from '../../../../protocol/sht/singleDelivery.ts';
import { asIf, does, keeps, misreads, sends } from '../../../simulation/protocolChanges.ts';
import { believesIn, remembers, resends, withPeerAt } from './shtChanges.ts';
import {
  by,
  EXECUTED,
  FORGETFUL,
  type ShtChange,
  type ShtMistake,
  SPECIFIED,
  wrong,
} from './terms.ts';

type Ask = Extract<Message, { readonly type: 'ask' }>;

/** Serves another `ask` than the one that was sent. */
const servesAsIf = (change: (ask: Ask, sender: Peer) => Partial<Ask>): ShtChange =>
  misreads('serve', ({ src, msg }, h) =>
    msg.type === 'ask' ? { msg: { ...msg, ...change(msg, peerAt(h, src)) } } : {},
  );

/** Gives other answers, and keeps them until they are acknowledged. */
const answersWith = (change: (answer: Content) => Content): ShtChange =>
  does('serve', ({ state, sends: all }, h, packet) => {
    const id = packet?.src ?? '';
    const last = lastSent(peerAt(h, id));
    const unacked = peerAt(state, id).unacked.map((msg) =>
      msg.seqno > last ? { ...msg, content: change(msg.content) } : msg,
    );
    const unackedBytes = unacked.reduce((sum, { content }) => sum + bytesOf(content), 0);
    return {
      state: withPeerAt(state, id, { unacked, unackedBytes }),
      sends: all.map(({ msg, ...packet }) => ({
        ...packet,
        msg: msg.type === 'answer' ? { ...msg, contents: msg.contents.map(change) } : msg,
      })),
    };
  });

const carryingOut: readonly ShtMistake[] = [
  ...wrong(by(['S24', 'S28', SPECIFIED, EXECUTED]), {
    'serve: carries out again what it has accepted': servesAsIf(({ seqno }, { accepted }) =>
      seqno <= accepted ? { seqno: accepted + 1 } : {},
    ),
    'serve: skips the first request': servesAsIf(({ requests }) => ({
      requests: requests.slice(1),
    })),
    'serve: carries out the last request first': servesAsIf(({ requests }) => ({
      requests: requests.toReversed(),
    })),
  }),
  ...wrong(by('S17'), {
    'serve: accepts one request more than it answers': remembers(
      'serve',
      ({ accepted }, before) => ({
        accepted: accepted === before.accepted ? accepted : accepted + 1,
      }),
    ),
  }),
  ...wrong(by('S20', { compatible: false, settings: { unacked: 2, clients: 6 } }), {
    'serve: answers a client that acknowledges nothing': believesIn('serve', () => ({
      maxUnacked: Number.POSITIVE_INFINITY,
      maxUnackedBytes: Number.POSITIVE_INFINITY,
    })),
  }),
  ...wrong(by([SPECIFIED]), {
    'serve: says that a set is done, and does not set': keeps('serve', 'table'),
  }),
  ...wrong(by('S17', FORGETFUL), {
    'serve: takes any number from a client that may have been forgotten': asIf(
      'serve',
      ({ forgotten, peers }, packet) =>
        forgotten > 0 && packet?.msg.type === 'ask' && !peers.has(packet.src)
          ? { forgotten: packet.msg.seqno - 1 }
          : {},
    ),
  }),
];

const answering: readonly ShtMistake[] = [
  ...wrong(by('S24'), {
    'serve: says that a get is done': answersWith((answer) =>
      answer.type === 'reply' ? { type: 'done' } : answer,
    ),
  }),
  ...wrong(by('S10'), {
    'serve: sends only the last answer': sends('serve', (msg) =>
      msg.type === 'answer'
        ? { ...msg, seqno: msg.seqno + msg.contents.length - 1, contents: msg.contents.slice(-1) }
        : msg,
    ),
  }),
  ...wrong(by('S19'), {
    'serve: keeps the answers that have arrived': servesAsIf(() => ({ arrived: 0 })),
    'serve: takes one answer more to have arrived': servesAsIf(({ arrived }) => ({
      arrived: arrived + 1,
    })),
  }),
  ...wrong(by(['S11', 'S12', EXECUTED]), {
    'serve: repeats answers under new numbers': resends('serve', (msg, { unacked }) => ({
      ...msg,
      seqno: msg.seqno + unacked.length,
    })),
  }),
  ...wrong(by('S17'), {
    'serve: gives a new answer to what it has accepted': does('serve', (step, h, packet) => {
      const { accepted, unacked } = peerAt(h, packet?.src ?? '');
      const last = unacked.at(-1);
      if (packet?.msg.type !== 'ask' || packet.msg.seqno > accepted || !last) return step;
      const { state, sends: again } = sendTo(step.state, packet.src, last.content);
      return { state, sends: [...step.sends, ...again] };
    }),
  }),
];

export const asking: readonly ShtMistake[] = [...carryingOut, ...answering];
