/** # Why a request is answered, by contradiction: refinement/framework/liveness/proof.ts explains the lines */
import type { Host } from '../../../protocol/sht/host.ts';
import type { Proof } from '../../framework/liveness/proof.ts';
import { ifDefined, implies } from '../../framework/proof/facts.ts';
import { lastSent, peerOf } from '../definitions.ts';
import { isAlwaysAnswered } from '../liveness.ts';
import { lastProcessed } from '../proof/link.ts';
import { miscountedBytes } from '../proof/unackedBytes.ts';
import type { Sht } from './types.ts';

type OfHost = (host: Host, c: Sht['constants']) => boolean;

const ofTheHost = (holds: OfHost): { readonly state: OfHost } => ({
  state: (host, c) => implies(host.constants.me === c.host, () => holds(host, c)),
});

export const messageIsProcessed: Proof<Sht> = {
  'some action is enabled for each pending message, and removes it': {
    at: 'host',
    repeats: 'impossible',
    by: { fair: 'processes' },
  },
};

export const requestIsAnswered: Proof<Sht> = {
  "the host never forgets the client's session, and never takes the answer for acknowledged": {
    invariant: ofTheHost(
      (host, c) => host.forgotten < c.seqno && peerOf(host, c.client).acked < c.seqno,
    ),
  },
  'each request that the host processes gets one answer, so a request and its answer have the same number':
    {
      invariant: ofTheHost(
        (host, c) =>
          lastSent(peerOf(host, c.client)) === lastProcessed(host, c.client)
          && ifDefined(host.received, ({ src, msg }) =>
            implies(src === c.client, () => isAlwaysAnswered(msg.content)),
          ),
      ),
      using: ['an order moves'],
    },
  "only the bytes of unacknowledged answers count against the client's window": {
    invariant: ofTheHost((host, c) => miscountedBytes(peerOf(host, c.client)) === 0),
  },
  'an acknowledgement of the earlier answers arrives, and the host drops them': {
    at: 'host',
    eventually: (host, c) => peerOf(host, c.client).acked === c.seqno - 1,
    by: { assumption: 'keeps acknowledging' },
  },
  'the window is then empty, so the host accepts the next copy of the request': {
    at: 'host',
    eventually: (host, c) => peerOf(host, c.client).accepted >= c.seqno,
    by: { assumption: 'keeps resending' },
  },
  'once the request is processed, its answer is the oldest unacknowledged one': {
    at: 'host',
    hence: {
      state: (host, c) =>
        implies(
          host.received === undefined,
          () => peerOf(host, c.client).unacked[0]?.seqno === c.seqno,
        ),
    },
    using: ['have no gaps'],
  },
  'whenever the client repeats its last accepted request, the host resends that answer': {
    at: 'host',
    repeats: 'impossible',
    by: { assumption: 'keeps resending' },
  },
};

export const forgottenClientRecovers: Proof<Sht> = {
  'the host replies with `beginAfter` to each request of a forgotten session': {
    at: 'host',
    repeats: 'impossible',
    by: { assumption: 'keeps sending' },
  },
};

export const numbersAreSent: Proof<Sht> = {
  'the host replies to each `numbersRequest`, even while a message is pending': {
    at: 'host',
    repeats: 'impossible',
    by: { assumption: 'keeps requesting' },
  },
};
