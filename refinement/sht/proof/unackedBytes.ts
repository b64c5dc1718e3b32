/**
 * # `unackedBytes` is the size of the unacknowledged messages
 *
 * A host stops accepting a client's requests while `unackedBytes` is at its limit. So liveness needs that this counter
 * equals the sum over `unacked`, that is, that `miscountedBytes` stays 0. The solver cannot do induction over a list.
 * So the lemma about sums is written as a function, `haveSameBytes`: its contract is the claim, and its loop invariant
 * is the induction hypothesis.
 */
// biome-ignore lint/style/noRestrictedImports: any measure will do, if the protocol subtracts what it has added
import { bytesOf, type SingleMessage } from '../../../protocol/sht/messages.ts';
import type { Peer } from '../../../protocol/sht/singleDelivery.ts';
import { foldPrefix, implies } from '../../framework/proof/facts.ts';
import type { Contract } from '../../framework/proof/layeredProof.ts';

type Messages = readonly SingleMessage[];

const addBytes = (sum: number, { content }: SingleMessage): number => sum + bytesOf(content);

const bytesBefore = (messages: Messages, end: number): number =>
  foldPrefix(messages, end, 0, addBytes);

const totalBytes = (messages: Messages): number => bytesBefore(messages, messages.length);

export const miscountedBytes = ({ unacked, unackedBytes }: Peer): number =>
  unackedBytes - totalBytes(unacked);

/** `part` has the messages of `whole` from index `start` on. */
interface Slice {
  readonly whole: Messages;
  readonly part: Messages;
  readonly start: number;
}

const isSlice = (whole: Messages, part: Messages, start: number): boolean =>
  start >= 0
  && start + part.length <= whole.length
  && part.every(
    ({ content }, index) =>
      bytesOf(content) === bytesOf((whole[start + index] as SingleMessage).content),
  );

const agreeUpTo = ({ whole, part, start }: Slice, end: number): boolean =>
  bytesBefore(whole, start + end) === bytesBefore(whole, start) + bytesBefore(part, end);

/** The sum of a slice is the difference of two prefix sums. Only the contract matters, not the result. */
function haveSameBytes(whole: Messages, part: Messages, start: number): boolean {
  for (let index = 0; index < part.length; index++) {
    if (!agreeUpTo({ whole, part, start }, index)) return false;
  }
  return true;
}

interface Sent {
  readonly peer: Peer;
}

const unfolds = ['totalBytes'];

/** `nextMessage` and `acknowledge` are in `protocol/sht/singleDelivery.ts`. `Contract` documents the options. */
export const bytesContracts: Readonly<Record<string, Contract>> = {
  bytesOf: { hidesArguments: true },

  totalBytes: {
    ensures: (sum: number, messages: Messages) => implies(messages.length === 0, sum === 0),
    hidesArguments: true,
  },

  haveSameBytes: {
    ensures: (_: boolean, whole: Messages, part: Messages, start: number) =>
      agreeUpTo({ whole, part, start }, part.length) || !isSlice(whole, part, start),
  },

  nextMessage: {
    ensures: ({ peer: after }: Sent, before: Peer) =>
      miscountedBytes(after) === miscountedBytes(before),
    by: ({ peer: after }: Sent, before: Peer) => haveSameBytes(after.unacked, before.unacked, 0),
    isTransparent: true,
    unfolds,
  },

  acknowledge: {
    ensures: (after: Peer, before: Peer, seqno: number) =>
      implies(seqno >= before.acked, () => miscountedBytes(after) === miscountedBytes(before)),
    by: ({ unacked: rest }: Peer, { unacked }: Peer) =>
      haveSameBytes(unacked, rest, unacked.length - rest.length),
    isTransparent: true,
    unfolds,
  },
};

interface Acknowledging {
  readonly peer: Peer;
  readonly count: number;
  readonly index: number;
  readonly unackedBytes: number;
}

export const bytesLoops = {
  haveSameBytes: ({ whole, part, start, index }: Slice & { readonly index: number }) =>
    index <= part.length
    && (agreeUpTo({ whole, part, start }, index) || !isSlice(whole, part, start)),

  acknowledge: ({ peer, count, index, unackedBytes }: Acknowledging) =>
    index <= Math.max(count, 0)
    && unackedBytes === peer.unackedBytes - bytesBefore(peer.unacked, index),
};
