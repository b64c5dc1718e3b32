/**
 * # The ghost state of a hash table
 *
 * Tracks all single messages sent so far, the state of each host, the location of every key (`keyLocations.ts`), and
 * the state of the specification that follows from these. That state's table is updated incrementally: after a step,
 * only the keys that moved or changed at the host are looked up again, whichever action it was.
 *
 * A request takes effect in the step in which a host processes it and replies to its client. That appends a *row*, the
 * request with its reply, to the specification's log. The request is either the host's *waiting* message, `received`,
 * or part of a batch, an `ask` message.
 *
 * The ghost state also records the last step and what it changed. Invariants are evaluated only on those changes, so
 * they must be checked after every step. Without a last step they are evaluated on the entire state.
 */
import type { Parameters, ShtConfiguration } from '../../protocol/sht/configuration.ts';
import type { Host } from '../../protocol/sht/host.ts';
import { ALL_KEYS, type Key, type KeyRange, type Value } from '../../protocol/sht/keys.ts';
import type { Content, Message, Request, SingleMessage } from '../../protocol/sht/messages.ts';
import type { Peer } from '../../protocol/sht/singleDelivery.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import { differingKeys } from '../../spec/framework/insertionOrderMap.ts';
import type { OrderedMap } from '../../spec/framework/orderedMap.ts';
import type { ExecutedRequest, RequestMessage } from '../../spec/sht/service.ts';
import type { SystemStep } from '../framework/systemRefinement.ts';
import { lastSent, peerOf } from './definitions.ts';
import { ShtHistory } from './history.ts';
import {
  type Delegation,
  type HostKeys,
  inFlight,
  rangesChanged,
  rangesOf,
  valueAt,
  valuesWithin,
  waitingAt,
} from './keyLocations.ts';
import { SentMessages } from './sentMessages.ts';

/** The constants of a service. */
export interface ShtSetting {
  readonly configuration: ShtConfiguration;
  readonly parameters: Parameters;
}

const EMPTY: readonly never[] = [];

export class Ghost {
  readonly setting: ShtSetting;
  /** The longest value that any host accepts, and may then delegate to others, in bytes. */
  readonly longestValue: number;
  /** The last step of a host; `undefined` if invariants are to be evaluated for everything. */
  last: SystemStep<Host, Message> | undefined;
  /** The new state of each peer that the step changed. */
  changedPeers: readonly (readonly [id: EndPoint, peer: Peer])[] = EMPTY;
  /** The ranges whose location the step changed. */
  movedRanges: readonly KeyRange[] = EMPTY;
  /** The keys outside of these ranges that the step has changed in the host's table. */
  changedKeys: readonly Key[] = EMPTY;
  /** How many requests had taken effect before the step. */
  executedBefore = 0;
  readonly #indices: ReadonlyMap<EndPoint, number>;
  readonly #hosts: Host[];
  readonly #hostKeys: HostKeys[];
  /** The delegations in flight, by sender and recipient. `#delegations` is the flattened list. */
  readonly #inFlight: (readonly Delegation[])[][];
  #delegations: readonly Delegation[] = EMPTY;
  readonly #sent: SentMessages;
  readonly #history: ShtHistory;

  /** A service with hosts in these states, before anything was sent; or a copy of `original`. */
  constructor(setting: ShtSetting, hosts: readonly Host[], original?: Ghost) {
    this.setting = setting;
    this.#hosts = [...hosts];
    if (original !== undefined) {
      this.longestValue = original.longestValue;
      this.last = original.last;
      this.changedPeers = original.changedPeers;
      this.changedKeys = original.changedKeys;
      this.movedRanges = original.movedRanges;
      this.executedBefore = original.executedBefore;
      this.#indices = original.#indices;
      this.#hostKeys = [...original.#hostKeys];
      this.#inFlight = original.#inFlight.map((from) => [...from]);
      this.#delegations = original.#delegations;
      this.#sent = original.#sent.copy();
      this.#history = original.#history.copy();
      return;
    }
    const { hosts: names } = setting.configuration;
    this.longestValue = Math.max(
      ...hosts.map(({ constants: { parameters } }) => parameters.maxValueBytes),
    );
    this.#indices = new Map(names.map((host, index) => [host, index]));
    this.#hostKeys = hosts.map(keysOf);
    this.#inFlight = hosts.map((from) => hosts.map((to) => inFlight(from, to)));
    this.#delegations = this.#inFlight.flat(2);
    this.#sent = new SentMessages();
    const values = valuesWithin(ALL_KEYS, this.#delegations, this.#hostKeys);
    this.#history = new ShtHistory(new Set(names), values);
  }

  /** A copy that changes independently. */
  copy(): Ghost {
    return new Ghost(this.setting, this.#hosts, this);
  }

  get history(): ShtHistory {
    return this.#history;
  }

  get sent(): SentMessages {
    return this.#sent;
  }

  get hosts(): readonly Host[] {
    return this.#hosts;
  }

  /** The delegations in flight between hosts. */
  get delegations(): readonly Delegation[] {
    return this.#delegations;
  }

  /** The keys that each host claims. */
  get hostKeys(): readonly HostKeys[] {
    return this.#hostKeys;
  }

  /** Returns the index of a host in the configuration, or `undefined` if the end point is not a host. */
  indexOf(id: EndPoint): number | undefined {
    return this.#indices.get(id);
  }

  /** Returns the sent requests that match a log row's client, server and sequence number. */
  requestsFor({ client, server, seqno }: ExecutedRequest): readonly Packet<RequestMessage>[] {
    return this.#sent.withSeqno(client, server, seqno).flatMap(({ content }) => {
      if (content.type !== 'get' && content.type !== 'set') return [];
      return [{ src: client, dst: server, msg: { type: 'request', seqno, request: content } }];
    });
  }

  /** Records a packet sent by a client or a stranger. */
  onExternalPacket(packet: Packet<Message>): void {
    this.#sent.add(packet);
  }

  /** Records a step of a host. */
  onStep(systemStep: SystemStep<Host, Message>): void {
    const { host, before, step } = systemStep;
    this.last = systemStep;
    this.executedBefore = this.#history.state.executed.length;
    this.movedRanges = EMPTY;
    this.changedKeys = EMPTY;
    this.changedPeers = EMPTY;
    for (const packet of step.sends) this.#sent.add(packet);
    if (step.state === before) return;
    this.#hosts[host] = step.state;
    this.changedPeers = changedPeers(before, step.state);
    this.movedRanges = this.#updateClaims(host, before, step.state);
    this.changedKeys = changedKeys(before, step.state, this.movedRanges);
    this.#history.advance(this.#mapAfter(), rowsOf(systemStep));
  }

  /** Records which keys a host now claims. Returns the ranges whose location changed. */
  #updateClaims(host: number, before: Host, after: Host): readonly KeyRange[] {
    const ranges: KeyRange[] = [];
    for (const [id] of this.changedPeers) {
      const other = this.indexOf(id);
      if (other === undefined) continue;
      ranges.push(...this.#updateInFlight(host, other), ...this.#updateInFlight(other, host));
    }
    if (ranges.length > 0) this.#delegations = this.#inFlight.flat(2);
    const { table, received, delegationMap } = after;
    const old = this.#hostKeys[host] as HostKeys;
    const isSameMap = delegationMap === before.delegationMap;
    if (isSameMap && received === before.received && table === old.table) return ranges;
    const waiting = waitingAt(after);
    const own = isSameMap ? old.own : rangesOf(delegationMap, after.constants.me);
    this.#hostKeys[host] = { waiting, own, table };
    if (waiting !== old.waiting) {
      if (waiting !== undefined) ranges.push(waiting.range);
      if (old.waiting !== undefined) ranges.push(old.waiting.range);
    }
    if (!isSameMap) {
      ranges.push(...rangesChanged(before.delegationMap, delegationMap, after.constants.me));
    }
    return ranges;
  }

  /** Records the delegations in flight between two hosts. Returns the ranges of those that were added or removed. */
  #updateInFlight(from: number, to: number): readonly KeyRange[] {
    const sent = this.#inFlight[from] as (readonly Delegation[])[];
    const old = sent[to] as readonly Delegation[];
    const current = inFlight(this.#hosts[from] as Host, this.#hosts[to] as Host);
    if (old.length === 0 && current.length === 0) return EMPTY;
    sent[to] = current;
    const changed = [
      ...old.filter((each) => !current.includes(each)),
      ...current.filter((each) => !old.includes(each)),
    ];
    return changed.map(({ range }) => range);
  }

  /** The service's table after the step. */
  #mapAfter(): OrderedMap<Value> {
    let { map } = this.#history.state;
    for (const range of this.movedRanges) {
      const { low, high } = range;
      const values = valuesWithin(range, this.#delegations, this.#hostKeys);
      if (!map.within(low, high).equals(values)) map = map.outside(low, high).merge(values);
    }
    for (const key of this.changedKeys) {
      const value = valueAt(key, this.#delegations, this.#hostKeys);
      map = value === undefined ? map.without(key) : map.with(key, value);
    }
    return map;
  }
}

const keysOf = (h: Host): HostKeys => ({
  waiting: waitingAt(h),
  own: rangesOf(h.delegationMap, h.constants.me),
  table: h.table,
});

function changedPeers(before: Host, after: Host): readonly (readonly [EndPoint, Peer])[] {
  if (before.peers === after.peers) return EMPTY;
  const changed: [EndPoint, Peer][] = [];
  for (const id of differingKeys(before.peers, after.peers)) {
    const peer = after.peers.get(id);
    if (peer !== undefined) changed.push([id, peer]);
  }
  return changed;
}

/** The keys outside of these ranges that differ in a host's table. */
function changedKeys(before: Host, after: Host, ranges: readonly KeyRange[]): readonly Key[] {
  let old = before.table;
  let current = after.table;
  if (old === current) return EMPTY;
  for (const { low, high } of ranges) {
    old = old.outside(low, high);
    current = current.outside(low, high);
  }
  return [...old.differences(current)];
}

/** A step without the index of its host. */
type HostStep = Omit<SystemStep<Host, Message>, 'host'>;

/** A batched request, with its sequence number and its answer. */
export interface ServedRequest {
  readonly seqno: number;
  readonly request: Request;
  readonly answer: SingleMessage | undefined;
}

/** Returns the batched requests that a host accepted in a step. */
export function servedIn({ before, packet, step }: HostStep): readonly ServedRequest[] {
  if (packet?.msg.type !== 'ask') return EMPTY;
  const { src, msg } = packet;
  const old = peerOf(before, src);
  const peer = peerOf(step.state, src);
  const answers = peer.unacked.slice(Math.max(0, lastSent(old) - peer.acked));
  return msg.requests
    .map((request, index) => ({ seqno: msg.seqno + index, request }))
    .filter(({ seqno }) => seqno > old.accepted && seqno <= peer.accepted)
    .map(({ seqno, request }, index) => ({ seqno, request, answer: answers[index] }));
}

/** Returns the log rows of the requests that the host processed and replied to in a step. */
export function rowsOf(systemStep: HostStep): readonly ExecutedRequest[] {
  const { before, packet, step } = systemStep;
  const { received: waiting } = before;
  const server = before.constants.me;
  if (packet?.msg.type === 'ask') {
    const { src: client } = packet;
    return servedIn(systemStep).flatMap(({ seqno, request, answer }) =>
      rowOf({ client, server, seqno, request }, answer),
    );
  }
  if (waiting === undefined || step.state.received === waiting) return EMPTY;
  const { src: client, msg } = waiting;
  const { seqno, content: request } = msg;
  if (request.type !== 'get' && request.type !== 'set') return EMPTY;
  const answer = step.sends.find(({ dst, msg: sent }) => dst === client && isReply(sent));
  return rowOf({ client, server, seqno, request }, answer?.msg);
}

/** Returns the log row of a request if `answer` is a reply. `done` stands for a reply with the value that was set. */
function rowOf(
  { client, server, seqno, request }: Omit<ExecutedRequest, 'reply' | 'replySeqno'>,
  answer: Message | undefined,
): readonly ExecutedRequest[] {
  if (answer === undefined || !isReply(answer)) return EMPTY;
  const { seqno: replySeqno, content } = answer;
  const source = content.type === 'done' ? request : content;
  const reply = 'value' in source ? source.value : undefined;
  return [{ client, server, seqno, request, reply, replySeqno }];
}

export interface SingleReply extends SingleMessage {
  readonly content: Extract<Content, { readonly type: 'reply' | 'done' }>;
}

export const isReply = (msg: Message): msg is SingleReply =>
  msg.type === 'single' && (msg.content.type === 'reply' || msg.content.type === 'done');
