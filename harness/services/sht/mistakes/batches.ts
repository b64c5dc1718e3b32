/** # Mutations in serving a batch: which requests are executed, and how they are answered */
import { peerAt, sendTo } from '../../../../protocol/sht/host.ts';
import { bytesOf, type Content, type Message } from '../../../../protocol/sht/messages.ts';
import { lastSent, type Peer } from '../../../../protocol/sht/singleDelivery.ts';
import {
  editsSent,
  editsStep,
  misreads,
  misreadsState,
  skipsUpdate,
} from '../../../simulator/mutation/protocolChanges.ts';
import {
  EXECUTED,
  FEW_PEERS,
  killedBy,
  mutationGroup,
  type ShtChange,
  type ShtMutation,
  SPEC_STEP,
} from './builders.ts';
import { altersPeer, resends, usesParameters, withPeerAt } from './shtChanges.ts';

type BatchMessage = Extract<Message, { readonly type: 'ask' }>;

/** Serves an altered batch instead of the one that was sent. */
const servesAsIf = (
  change: (batch: BatchMessage, sender: Peer) => Partial<BatchMessage>,
): ShtChange =>
  misreads('serve', ({ src, msg }, h) =>
    msg.type === 'ask' ? { msg: { ...msg, ...change(msg, peerAt(h, src)) } } : {},
  );

/** Alters new answers, both in the packets sent and in the queue of unacknowledged messages. */
const answersWith = (change: (answer: Content) => Content): ShtChange =>
  editsStep('serve', ({ state, sends: packets }, h, packet) => {
    const id = packet?.src ?? '';
    const last = lastSent(peerAt(h, id));
    const unacked = peerAt(state, id).unacked.map((msg) =>
      msg.seqno > last ? { ...msg, content: change(msg.content) } : msg,
    );
    const unackedBytes = unacked.reduce((sum, { content }) => sum + bytesOf(content), 0);
    return {
      state: withPeerAt(state, id, { unacked, unackedBytes }),
      sends: packets.map(({ msg, ...packet }) => ({
        ...packet,
        msg: msg.type === 'answer' ? { ...msg, contents: msg.contents.map(change) } : msg,
      })),
    };
  });

// Each group pairs an expected violation with named mutations. `killedBy` lists invariants, which are explained in
// `harness/docs/invariants.md`. `edits…` alters the named actions' guards or results, and `misreads…` their inputs.
const execution: readonly ShtMutation[] = [
  ...mutationGroup(killedBy(['S24', 'S28', SPEC_STEP, EXECUTED]), {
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
  ...mutationGroup(killedBy('S17'), {
    'serve: accepts one request more than it answers': altersPeer(
      'serve',
      ({ accepted }, before) => ({
        accepted: accepted === before.accepted ? accepted : accepted + 1,
      }),
    ),
  }),
  ...mutationGroup(killedBy('S20', { compatible: false, settings: { unacked: 2, clients: 6 } }), {
    'serve: answers a client that acknowledges nothing': usesParameters('serve', () => ({
      maxUnacked: Number.POSITIVE_INFINITY,
      maxUnackedBytes: Number.POSITIVE_INFINITY,
    })),
  }),
  ...mutationGroup(killedBy([SPEC_STEP]), {
    'serve: says that a set is done, and does not set': skipsUpdate('serve', 'table'),
  }),
  ...mutationGroup(killedBy('S17', FEW_PEERS), {
    'serve: takes any number from a client that may have been forgotten': misreadsState(
      'serve',
      ({ forgotten, peers }, packet) =>
        forgotten > 0 && packet?.msg.type === 'ask' && !peers.has(packet.src)
          ? { forgotten: packet.msg.seqno - 1 }
          : {},
    ),
  }),
];

const answers: readonly ShtMutation[] = [
  ...mutationGroup(killedBy(['S24', SPEC_STEP]), {
    'serve: says that a get is done': answersWith((answer) =>
      answer.type === 'reply' ? { type: 'done' } : answer,
    ),
  }),
  ...mutationGroup(killedBy('S10'), {
    'serve: sends only the last answer': editsSent('serve', (msg) =>
      msg.type === 'answer'
        ? { ...msg, seqno: msg.seqno + msg.contents.length - 1, contents: msg.contents.slice(-1) }
        : msg,
    ),
  }),
  ...mutationGroup(killedBy('S19'), {
    'serve: keeps the answers that have arrived': servesAsIf(() => ({ arrived: 0 })),
    'serve: takes one answer more to have arrived': servesAsIf(({ arrived }) => ({
      arrived: arrived + 1,
    })),
  }),
  ...mutationGroup(killedBy(['S11', 'S12', EXECUTED]), {
    'serve: repeats answers under new numbers': resends('serve', (msg, { unacked }) => ({
      ...msg,
      seqno: msg.seqno + unacked.length,
    })),
  }),
  ...mutationGroup(killedBy('S17'), {
    'serve: gives a new answer to what it has accepted': editsStep('serve', (step, h, packet) => {
      const { accepted, unacked } = peerAt(h, packet?.src ?? '');
      const last = unacked.at(-1);
      if (packet?.msg.type !== 'ask' || packet.msg.seqno > accepted || !last) return step;
      const { state, sends: extra } = sendTo(step.state, packet.src, last.content);
      return { state, sends: [...step.sends, ...extra] };
    }),
  }),
];

export const batchMutations: readonly ShtMutation[] = [...execution, ...answers];
