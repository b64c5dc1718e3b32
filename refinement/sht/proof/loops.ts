/**
 * # Loop invariants
 *
 * For the loops of `protocol/sht` whose results matter, except those of the delegation map.
 */
import type { Host } from '../../../protocol/sht/host.ts';
import type { SingleMessage } from '../../../protocol/sht/messages.ts';
import type { Peer } from '../../../protocol/sht/singleDelivery.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { lastSent, peerOf } from '../definitions.ts';
import { execution } from './execution.ts';
import type { History } from './history.ts';
import { knows } from './link.ts';
import { type Batch, recordBatch } from './record.ts';

interface Eviction {
  readonly h: Host;
  readonly highest: number;
}

interface Serving extends Batch {
  /** The host before the step, and now. */
  readonly h: Host;
  readonly state: Host;
  readonly src: EndPoint;
  /** The client's delivery state before the first request. */
  readonly peer: Peer;
}

interface Packing {
  readonly answers: readonly SingleMessage[];
  readonly first: number;
}

/** Each request so far was accepted and has one answer (S17). The step could end here. */
function isServing(variables: Serving, seen: readonly unknown[], history: History): boolean {
  const { h: before, state, src, peer, seqno, requests } = variables;
  const { accepted, acked, unacked } = peerOf(state, src);
  const next = recordBatch(history, before, state, src, { seqno, requests });
  return (
    state.received === undefined
    && state.peers.has(src)
    && acked === peer.acked
    && accepted === peer.accepted + seen.length
    && unacked.length === peer.unacked.length + seen.length
    && Object.values(execution.rules).every((rule) => rule(history, next, before.constants.me))
    && Object.values(knows).every((holds) => holds(next, state))
  );
}

export const loops = {
  'serve.step': isServing,

  /** No client so far has used a number above `highest`. */
  evictClientsIfFull: ({ h, highest }: Eviction, seen: readonly (readonly [EndPoint, Peer])[]) =>
    highest >= h.forgotten
    && seen.every(
      ([id, peer]) =>
        h.constants.hosts.includes(id) || (highest >= peer.accepted && highest >= lastSent(peer)),
    ),

  acknowledge: ({ index }: { readonly index: number }) => index >= 0,

  packAnswers: ({ answers, first }: Packing) =>
    first === 0 || (first > 0 && first < answers.length),
};
