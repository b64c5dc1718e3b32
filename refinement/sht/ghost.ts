/**
 * # The ghost state of a hash table
 *
 * All single messages sent so far, the state of each host, the place of every key, and the history of the service
 * that follows from this. A step moves few keys, if any. So only the values of these ranges and of changed entries
 * are looked up again; where one differs from the service's table, the step has changed the table. The name of the
 * action does not matter.
 *
 * A request takes effect in the step in which a host processes it and replies to its client. So a row of the log
 * consists of the request that was waiting, or a part of the `ask` that was received, and of the reply to it.
 *
 * The ghost state also knows the last step and what it changed. Invariants are evaluated only for that, so they must
 * be checked after every step. Without a last step they are evaluated for everything.
 */
import type { Configuration, Parameters } from '../../protocol/sht/configuration.ts';
import type { Host } from '../../protocol/sht/host.ts';
import { ALL_KEYS, type Key, type KeyRange, type Value } from '../../protocol/sht/keys.ts';
import type { Content, Message, Request, SingleMessage } from '../../protocol/sht/messages.ts';
import type { Peer } from '../../protocol/sht/singleDelivery.ts';
import { differingKeys } from '../../spec/framework/arrivalMap.ts';
import type { EndPoint, Packet } from '../../spec/framework/environment.ts';
import type { OrderedMap } from '../../spec/framework/orderedMap.ts';
import type { Executed, RequestMessage } from '../../spec/sht/service.ts';
import type { SystemStep } from '../framework/systemRefinement.ts';
import { lastSent, peerOf } from './definitions.ts';
import { History } from './history.ts';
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
export interface Setting {
  readonly configuration: Configuration;
  readonly parameters: Parameters;
}

const NOTHING: readonly never[] = [];

export class Ghost {
  readonly setting: Setting;
  /** The longest value that any host accepts, and may then delegate to others, in bytes. */
  readonly longestValue: number;
  /** The last step of a host; `undefined` if invariants are to be evaluated for everything. */
  last: SystemStep<Host, Message> | undefined;
  /** What the host remembers of the peers that this step has changed. */
  changedPeers: readonly (readonly [id: EndPoint, peer: Peer])[] = NOTHING;
  /** The ranges of which the step has changed the location. */
  movedRanges: readonly KeyRange[] = NOTHING;
  /** The keys outside of these ranges that the step has changed in the host's table. */
  changedKeys: readonly Key[] = NOTHING;
  /** How many requests had taken effect before the step. */
  executedBefore = 0;
  readonly #indices: ReadonlyMap<EndPoint, number>;
  readonly #hosts: Host[];
  readonly #hostKeys: HostKeys[];
  /** The delegations in flight from each host to each host, and all of them. */
  readonly #inFlight: (readonly Delegation[])[][];
  #delegations: readonly Delegation[] = NOTHING;
  readonly #sent: SentMessages;
  readonly #history: History;

  /** A service with hosts in these states, before anything was sent; or a copy of `original`. */
  constructor(setting: Setting, hosts: readonly Host[], original?: Ghost) {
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
    this.#history = new History(new Set(names), values);
  }

  /** A copy that changes independently. */
  copy(): Ghost {
    return new Ghost(this.setting, this.#hosts, this);
  }

  get history(): History {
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

  /** The index of a host in the configuration; `undefined` if the end point is no host. */
  indexOf(id: EndPoint): number | undefined {
    return this.#indices.get(id);
  }

  /** The requests that a client has sent with the number in a row of the log. */
  requestsFor({ client, server, seqno }: Executed): readonly Packet<RequestMessage>[] {
    return this.#sent.withNumber(client, server, seqno).flatMap(({ content }) => {
      if (content.type !== 'get' && content.type !== 'set') return [];
      return [{ src: client, dst: server, msg: { type: 'request', seqno, request: content } }];
    });
  }

  /** A client or a stranger has sent a packet. */
  hear(packet: Packet<Message>): void {
    this.#sent.add(packet);
  }

  /** A host has taken a step. */
  act(act: SystemStep<Host, Message>): void {
    const { host, before, step } = act;
    this.last = act;
    this.executedBefore = this.#history.state.executed.length;
    this.movedRanges = NOTHING;
    this.changedKeys = NOTHING;
    this.changedPeers = NOTHING;
    for (const packet of step.sends) this.#sent.add(packet);
    if (step.state === before) return;
    this.#hosts[host] = step.state;
    this.changedPeers = changedPeers(before, step.state);
    this.movedRanges = this.#replace(host, before, step.state);
    this.changedKeys = changedKeys(before, step.state, this.movedRanges);
    this.#history.advance(this.#mapAfter(), rowsOf(act));
  }

  /** Records which keys a host claims now; gives the ranges that have another location. */
  #replace(host: number, before: Host, after: Host): readonly KeyRange[] {
    const ranges: KeyRange[] = [];
    for (const [id] of this.changedPeers) {
      const other = this.indexOf(id);
      if (other === undefined) continue;
      ranges.push(...this.#look(host, other), ...this.#look(other, host));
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

  /**
   * Records the delegations in flight between two hosts; gives the ranges of those that are new or
   * gone.
   */
  #look(from: number, to: number): readonly KeyRange[] {
    const sent = this.#inFlight[from] as (readonly Delegation[])[];
    const old = sent[to] as readonly Delegation[];
    const now = inFlight(this.#hosts[from] as Host, this.#hosts[to] as Host);
    if (old.length === 0 && now.length === 0) return NOTHING;
    sent[to] = now;
    const changed = [
      ...old.filter((each) => !now.includes(each)),
      ...now.filter((each) => !old.includes(each)),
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
  if (before.peers === after.peers) return NOTHING;
  const changed: [EndPoint, Peer][] = [];
  for (const id of differingKeys(before.peers, after.peers)) {
    const peer = after.peers.get(id);
    if (peer !== undefined) changed.push([id, peer]);
  }
  return changed;
}

/** The keys outside of these ranges that differ in a host's table. */
function changedKeys(before: Host, after: Host, ranges: readonly KeyRange[]): readonly Key[] {
  let [old, now] = [before.table, after.table];
  if (old === now) return NOTHING;
  for (const { low, high } of ranges) [old, now] = [old.outside(low, high), now.outside(low, high)];
  return [...old.differences(now)];
}

/** A step, whichever host takes it. */
type Taken = Omit<SystemStep<Host, Message>, 'host'>;

/** A request of an `ask`, with its number, and the answer to it. */
export interface Served {
  readonly seqno: number;
  readonly request: Request;
  readonly answer: SingleMessage | undefined;
}

/** The requests of an `ask` that a host has accepted in a step. */
export function servedIn({ before, packet, step }: Taken): readonly Served[] {
  if (packet?.msg.type !== 'ask') return NOTHING;
  const { src, msg } = packet;
  const [old, peer] = [peerOf(before, src), peerOf(step.state, src)];
  const answers = peer.unacked.slice(Math.max(0, lastSent(old) - peer.acked));
  return msg.requests
    .map((request, place) => ({ seqno: msg.seqno + place, request }))
    .filter(({ seqno }) => seqno > old.accepted && seqno <= peer.accepted)
    .map((asked, place) => ({ ...asked, answer: answers[place] }));
}

/** The requests that took effect in a step: those that a host has taken up and replied to. */
export function rowsOf(act: Taken): readonly Executed[] {
  const { before, packet, step } = act;
  const { received: waiting } = before;
  const server = before.constants.me;
  if (packet?.msg.type === 'ask') {
    const { src: client } = packet;
    return servedIn(act).flatMap(({ answer, ...asked }) =>
      rowOf({ client, server, ...asked }, answer),
    );
  }
  if (waiting === undefined || step.state.received === waiting) return NOTHING;
  const { src: client, msg } = waiting;
  const { seqno, content: request } = msg;
  if (request.type !== 'get' && request.type !== 'set') return NOTHING;
  const answer = step.sends.find(({ dst, msg: said }) => dst === client && isReply(said));
  return rowOf({ client, server, seqno, request }, answer?.msg);
}

/** The row of a request, if this is a reply to it. `done` stands for a reply with the value that was set. */
function rowOf(
  asked: Omit<Executed, 'reply' | 'replySeqno'>,
  answer: Message | undefined,
): readonly Executed[] {
  if (answer === undefined || !isReply(answer)) return NOTHING;
  const { seqno: replySeqno, content } = answer;
  const said = content.type === 'done' ? asked.request : content;
  return [{ ...asked, reply: 'value' in said ? said.value : undefined, replySeqno }];
}

export interface Reply extends SingleMessage {
  readonly content: Extract<Content, { readonly type: 'reply' | 'done' }>;
}

export const isReply = (msg: Message): msg is Reply =>
  msg.type === 'single' && (msg.content.type === 'reply' || msg.content.type === 'done');
