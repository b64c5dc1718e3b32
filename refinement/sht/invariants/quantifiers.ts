/**
 * # The quantifiers of the hash table
 *
 * Each function here turns a predicate on one element, such as a message, a peer or a key, into a statement about all
 * of them. `refinement/framework/quantifiers.ts` has the general ones. After a step, a quantifier visits only what has
 * changed: `before` is the host's previous state, and `ghost.last` is the step. Without them, it visits every element.
 * A *single* message has a sequence number and a *content*; `ask` and `answer` are batches of such contents.
 */
import type { Host } from '../../../protocol/sht/host.ts';
import {
  ALL_KEYS,
  KEY_INF,
  type Key,
  type KeyRange,
  type Value,
} from '../../../protocol/sht/keys.ts';
import type { Content, Message, SingleMessage } from '../../../protocol/sht/messages.ts';
import type { Peer } from '../../../protocol/sht/singleDelivery.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { forAll, type Verdict } from '../../../spec/framework/verdict.ts';
import {
  type Invariants,
  type QuantifiedStatement,
  quantifiers,
  SENT,
} from '../../framework/quantifiers.ts';
import type { SystemStep } from '../../framework/systemRefinement.ts';
import { contains, lastSent, peerOf, singlesIn } from '../definitions.ts';
import { type Ghost, servedIn } from '../ghost.ts';
import { claimsKey, type HostKeys } from '../keyLocations.ts';

type ShtStatement = QuantifiedStatement<Host, Message, Ghost>;
export type ShtInvariants = Invariants<Host, Message, Ghost>;
type ContentOf<Type extends Content['type']> = Extract<Content, { readonly type: Type }>;

export const { every, everyHost, everyStep } = quantifiers<Host, Message, Ghost>();
const { everyMessage: everyMessageOf } = quantifiers<Host, Message, Ghost>();

/** Every message of this type that a host has sent. */
export const everyMessage = <Type extends Message['type']>(
  type: Type,
  holds: (
    msg: Message & { readonly type: Type },
    dst: EndPoint,
    sender: Host,
    ghost: Ghost,
  ) => Verdict,
): ShtStatement =>
  everyMessageOf(type, (msg, ghost, sender, { dst }) =>
    holds(msg, dst, ghost.hosts[sender] as Host, ghost),
  );

/** Every single message that a host has sent, including the items of batched answers. */
export const everySingle = (
  holds: (msg: SingleMessage, dst: EndPoint, sender: Host, ghost: Ghost) => Verdict,
): ShtStatement => ({
  dependsOn: ['single', 'answer'],
  ofPacket: (packet, ghost, sender) =>
    forAll(singlesIn(packet), (msg) => holds(msg, packet.dst, ghost.hosts[sender] as Host, ghost)),
});

/** Every content of this type that a host has sent. */
export const everyContent = <Type extends Content['type']>(
  type: Type,
  holds: (content: ContentOf<Type>, dst: EndPoint, sender: Host, ghost: Ghost) => Verdict,
): ShtStatement =>
  everySingle(({ content }, dst, sender, ghost) =>
    content.type === type ? holds(content as ContentOf<Type>, dst, sender, ghost) : undefined,
  );

/** Every peer of every host, as the host remembers it. */
export const everyPeer = (
  holds: (peer: Peer, id: EndPoint, host: Host, ghost: Ghost) => Verdict,
): ShtStatement => ({
  dependsOn: ['peers'],
  ofHost: (host, ghost, _index, before) =>
    forAll(before === undefined ? host.peers : ghost.changedPeers, ([id, peer]) =>
      holds(peer, id, host, ghost),
    ),
});

/**
 * Every pair of hosts, with the state that each keeps about the other. It is evaluated only when `mine` changes, which
 * is enough because the counters in `theirs` never decrease (S17).
 */
export const everyTwoHosts = (holds: (mine: Peer, theirs: Peer) => Verdict): ShtStatement =>
  everyPeer((mine, id, { constants }, ghost) => {
    const other = ghost.hosts[ghost.indexOf(id) ?? -1];
    return other === undefined ? undefined : holds(mine, peerOf(other, constants.me));
  });

/** Every key, with the number of hosts and delegations in flight that claim it. */
export const everyKey = (holds: (key: Key, claims: number) => Verdict): ShtStatement => ({
  dependsOn: ['peers', 'received', 'delegationMap'],
  ofSystem: (_hosts, ghost) =>
    forAll(ghost.last === undefined ? [ALL_KEYS] : ghost.movedRanges, (range) =>
      forAll(boundaryKeys(range, ghost), (key) => holds(key, claimsOf(key, ghost))),
    ),
});

const claimsOf = (key: Key, { delegations, hostKeys }: Ghost): number =>
  delegations.filter(({ range }) => contains(range, key)).length
  + hostKeys.filter((keys) => claimsKey(keys, key)).length;

/** Returns the first key of a range and each key at which a claim starts or ends. Claims are constant in between. */
function boundaryKeys(range: KeyRange, { delegations, hostKeys }: Ghost): Iterable<Key> {
  const claimed = [
    ...delegations.map((delegation) => delegation.range),
    ...hostKeys.flatMap(({ own, waiting }) => (waiting ? [...own, waiting.range] : own)),
  ];
  const bounds = [range.low, 0n, ...claimed.flatMap(({ low, high }) => [low, high])];
  return new Set(bounds.filter((key) => 0n <= key && key < KEY_INF && contains(range, key)));
}

/**
 * Every key in the table of every host, with its value and the host's claims. Sampled checks skip this, because a table
 * may be large.
 */
export const everyStored = (
  holds: (key: Key, value: Value, claimed: HostKeys, ghost: Ghost) => Verdict,
): ShtStatement => ({
  dependsOn: ['table', 'received', 'delegationMap'],
  ofHost: ({ table }, ghost, index, before) => {
    const claimed = ghost.hostKeys[index] as HostKeys;
    const check = ([key, value]: readonly [Key, Value]): Verdict =>
      holds(key, value, claimed, ghost);
    // Without `before`, this is a check of the entire state if there is no last step, and otherwise a sampled one.
    if (before === undefined) return ghost.last === undefined ? forAll(table, check) : undefined;
    return (
      forAll(ghost.changedKeys, (key) =>
        table.has(key) ? check([key, table.get(key) as Value]) : undefined,
      ) ?? forAll(ghost.movedRanges, ({ low, high }) => forAll(table.within(low, high), check))
    );
  },
});

/** Every packet of this type that a host sends in a step, including retransmissions. */
export const everySend = (
  type: Message['type'],
  holds: (dst: EndPoint, before: Host, ghost: Ghost) => Verdict,
): ShtStatement => ({
  dependsOn: [SENT],
  ofHost: (_host, ghost, _index, before) =>
    before === undefined
      ? undefined
      : forAll(ghost.last?.step.sends ?? [], ({ dst, msg }) =>
          msg.type === type ? holds(dst, before, ghost) : undefined,
        ),
});

/** Every batch that changes the host's state for its sender. */
export const everyBatch = (
  holds: (batch: Message & { readonly type: 'ask' }, before: Peer, after: Peer) => Verdict,
): ShtStatement => ({
  dependsOn: ['peers'],
  ofHost: (host, { last }, _index, before) => {
    if (before === undefined || last?.packet?.msg.type !== 'ask') return undefined;
    const { src, msg } = last.packet;
    return holds(msg, peerOf(before, src), peerOf(host, src));
  },
});

/** A waiting message or a batched request, with the host's state before and after processing it. */
export interface ProcessedMessage {
  readonly before: Host;
  readonly after: Host;
  readonly src: EndPoint;
  readonly content: Content;
  /** The host's answer, if it sent exactly one message to `src`. */
  readonly reply: Content | undefined;
}

/** Every message that a step processes: `ofStep` covers the waiting message, and `ofHost` the requests of a batch. */
export const everyProcessing = (holds: (processed: ProcessedMessage) => Verdict): ShtStatement => ({
  dependsOn: ['received', 'peers'],
  ofStep: (before, after) => {
    const { received } = before;
    if (received === undefined || after.received === received) return undefined;
    const { src, msg } = received;
    const peer = peerOf(after, src);
    const sentOneMessage = lastSent(peer) === lastSent(peerOf(before, src)) + 1;
    const reply = sentOneMessage ? peer.unacked.at(-1)?.content : undefined;
    return holds({ before, after, src, content: msg.content, reply });
  },
  ofHost: (_host, { last }, _index, before) =>
    before === undefined || last?.packet?.msg.type !== 'ask'
      ? undefined
      : forAll(processedInLatestBatch(last), holds),
});

let latestBatch: { step: unknown; processed: readonly ProcessedMessage[] } | undefined;

/** Caches its last result, because many invariants check the same step. */
function processedInLatestBatch(step: SystemStep<Host, Message>): readonly ProcessedMessage[] {
  if (latestBatch?.step !== step) latestBatch = { step, processed: [...processedInBatch(step)] };
  return latestBatch.processed;
}

/** Yields the batched requests processed in a step. Each `before` includes the effects of the earlier sets. */
function* processedInBatch(systemStep: SystemStep<Host, Message>): Generator<ProcessedMessage> {
  const { before, packet, step } = systemStep;
  let { table } = before;
  for (const { request, answer } of servedIn(systemStep)) {
    const isSet = request.type === 'set' && answer?.content.type === 'done';
    // `done` stands for a reply with the value that was set.
    const reply = isSet ? ({ ...request, type: 'reply' } as const) : answer?.content;
    const src = packet?.src ?? '';
    yield { before: { ...before, table }, after: step.state, src, content: request, reply };
    if (!isSet) continue;
    const { key, value } = request;
    table = value === undefined ? table.without(key) : table.with(key, value);
  }
}

/** Every reply of this type. */
export const everyReply = <Type extends Content['type']>(
  type: Type,
  holds: (reply: ContentOf<Type>, processed: ProcessedMessage) => Verdict,
): ShtStatement =>
  everyProcessing((processed) =>
    processed.reply?.type === type
      ? holds(processed.reply as ContentOf<Type>, processed)
      : undefined,
  );
