/**
 * An implementation of Viewstamped Replication, which refines the description in `viewstamped.ts`. Unlike it, a host:
 *
 * - queues packets and handles them in batches, so that one flush of the disk serves many requests,
 * - acknowledges only the last `prepare` of a batch, and sheds requests when its queue is long,
 * - executes committed entries on a map, and replaces the stable ones with a snapshot,
 * - has its own timeouts, and sends no heartbeat while it is busy.
 *
 * The log grows while a host is down, because no entry becomes stable then.
 *
 *     npx ironfleet campaign harness/examples/viewstampedHost.ts
 *     npx ironfleet local harness/examples/viewstampedHost.ts
 *     npx ironfleet crash harness/examples/viewstampedHost.ts
 */
import { deepStrictEqual } from 'node:assert';
import type { Place, RunningHost, World } from 'ironfleet/harness';
import { concat, decode, defineSystem, encode, isPrefix } from 'ironfleet/harness';
import viewstamped, {
  type Entry,
  type Message,
  messages,
  type State,
  type Vote,
} from './viewstamped.ts';

type Of<Type> = Extract<Message, { type: Type }>;

const VIEW_TIMEOUT_MS = [600, 900] as const;
const HEARTBEAT_MS = 80;
const MAX_QUEUED = 256;

/** A client's latest executed request, and the value that it read. */
interface Session {
  readonly id: number;
  readonly value: string | undefined;
}

/** Frozen records, so that a step need not search them for changes. */
interface Snapshot {
  readonly values: Readonly<Record<string, string>>;
  readonly sessions: Readonly<Record<string, Session>>;
}

/** The replicated map. */
class Store {
  readonly #values: Map<string, string>;
  readonly sessions: Map<string, Session>;

  constructor({ values, sessions }: Snapshot) {
    this.#values = new Map(Object.entries(values));
    this.sessions = new Map(Object.entries(sessions));
  }

  execute({ client, id, key, value }: Entry): Session {
    const session = Object.freeze({ id, value: this.#values.get(key) });
    this.sessions.set(client, session);
    if (value !== undefined) this.#values.set(key, value);
    return session;
  }

  snapshot(): Snapshot {
    return Object.freeze({
      values: Object.freeze(Object.fromEntries(this.#values)),
      sessions: Object.freeze(Object.fromEntries(this.sessions)),
    });
  }
}

/** `snapshot` stands for the first `stable` entries of the log, and `tail` has the others. */
export interface HostState extends Omit<State, 'log'> {
  readonly snapshot: Snapshot;
  readonly tail: readonly Entry[];
}

export class Replica implements RunningHost, HostState {
  view: number;
  lastNormal: number;
  snapshot: Snapshot;
  readonly tail: Entry[];
  stable: number;
  commit: number;
  sent = 0;
  readonly acknowledged = new Map<string, number>();
  readonly votes = new Map<string, Vote>();
  readonly #place: Place;
  readonly #chunk: number;
  /** The map after the first `commit` entries. */
  readonly #store: Store;
  readonly #queue: [from: string, message: Message][] = [];
  /** The packets of the current step. A later acknowledgement replaces an earlier one. */
  readonly #outbox: [to: readonly string[], message: Message][] = [];
  #acknowledgement: [to: readonly string[], message: Message] | undefined;
  #postponesSuspicion = false;
  #isBusy = false;

  constructor(place: Place, chunk: number, recovered: Partial<HostState> = {}) {
    this.#place = place;
    this.#chunk = chunk;
    this.view = recovered.view ?? 0;
    this.lastNormal = recovered.lastNormal ?? 0;
    this.snapshot = new Store(recovered.snapshot ?? { values: {}, sessions: {} }).snapshot();
    this.tail = (recovered.tail ?? []).map((entry) => Object.freeze(entry));
    this.stable = recovered.stable ?? 0;
    this.commit = this.stable;
    this.#store = new Store(this.snapshot);
    this.#execute(recovered.commit ?? 0);
  }

  start(world: World): void {
    world.set('suspect', VIEW_TIMEOUT_MS);
    world.set('heartbeat', HEARTBEAT_MS);
  }

  receive(from: string, bytes: Uint8Array): void {
    const message = decode(messages, bytes);
    if (message === undefined) return;
    if (message.type === 'request' && this.#queue.length >= MAX_QUEUED) return;
    this.#queue.push([from, message]);
  }

  /** Handles all packets that have arrived. The host's state is on disk before any reply leaves. */
  act(world: World): string | undefined {
    if (this.#queue.length === 0) return undefined;
    for (const [from, message] of this.#queue.splice(0)) this.#handle(from, message);
    const start = Math.max(this.sent, this.commit);
    if (this.#leads && start < this.#length) {
      this.sent = this.#length;
      this.#isBusy = true;
      this.#prepare(this.#place.others, start, this.#length);
    }
    if (this.#postponesSuspicion) world.set('suspect', VIEW_TIMEOUT_MS);
    this.#postponesSuspicion = false;
    this.#flush(world);
    return 'batch';
  }

  timer(name: string, world: World): void {
    if (name === 'heartbeat') {
      world.set('heartbeat', HEARTBEAT_MS);
      if (this.#leads && !this.#isBusy)
        this.#prepare(this.#place.others, this.#length, this.#length);
      this.#isBusy = false;
    } else {
      world.set('suspect', VIEW_TIMEOUT_MS);
      if (!this.#leads) this.#changeView(this.view + 1);
    }
    this.#flush(world);
  }

  #handle(from: string, message: Message): void {
    if (message.type === 'request') this.#onRequest(from, message);
    else if (message.type === 'reply' || message.view < this.view) return;
    else if (message.type === 'prepare') this.#onPrepare(from, message);
    else if (message.type === 'doViewChange') this.#onDoViewChange(from, message);
    else if (message.view > this.view) return;
    else if (message.type === 'prepareOk') this.#onPrepareOk(from, message);
    else if (message.type === 'getState') this.#onGetState(from, message);
    else this.#onNewState(from, message);
  }

  #onRequest(client: string, { type: _, ...request }: Of<'request'>): void {
    if (!this.#leads) return;
    const pending = this.#entries(this.commit).findLast((entry) => entry.client === client);
    const session = this.#store.sessions.get(client);
    const latest = pending ?? session;
    if (latest === undefined || request.id > latest.id)
      this.tail.push(Object.freeze({ client, ...request }));
    else if (latest === session && request.id === session.id) this.#reply(client, session);
  }

  #onPrepare(primary: string, { view, start, entries, commit, stable }: Of<'prepare'>): void {
    this.#postponesSuspicion = true;
    if (view > this.view) this.#enter(view);
    if (this.lastNormal < view) {
      this.#getState(primary);
      return;
    }
    const hasGap = start > this.#length;
    if (!hasGap) this.#append(entries.slice(this.#length - start));
    this.#execute(Math.min(commit, this.#length));
    this.#compact(stable);
    this.#acknowledgement = [[primary], { type: 'prepareOk', view, length: this.#length, hasGap }];
  }

  #onPrepareOk(backup: string, { length, hasGap }: Of<'prepareOk'>): void {
    const { others } = this.#place;
    const known = Math.max(length, this.acknowledged.get(backup) ?? 0);
    this.acknowledged.set(backup, known);
    const lengths = others.map((host) => this.acknowledged.get(host) ?? 0).sort((a, b) => a - b);
    const [everywhere = 0] = lengths;
    const majority = lengths[Math.floor(others.length / 2)] ?? 0;
    for (const [client, session] of this.#execute(majority)) this.#reply(client, session);
    this.#compact(everywhere - (everywhere % this.#chunk));
    const start = Math.max(known, this.stable);
    if (hasGap) this.#prepare([backup], start, start + this.#chunk);
  }

  #onDoViewChange(voter: string, { view, lastNormal, length }: Of<'doViewChange'>): void {
    const { me, others } = this.#place;
    if (view > this.view) this.#changeView(view);
    if (this.lastNormal === view || !this.#isPrimary) return;
    this.votes.set(voter, { lastNormal, length });
    if (2 * this.votes.size < others.length) return;
    const own = { lastNormal: this.lastNormal, length: this.#length };
    const candidates = [me, ...others].flatMap((host) => {
      const vote = host === me ? own : this.votes.get(host);
      return vote ? [{ host, ...vote }] : [];
    });
    candidates.sort((a, b) => b.lastNormal - a.lastNormal || b.length - a.length);
    const best = candidates[0]?.host ?? me;
    if (best === me) this.lastNormal = view;
    else this.#getState(best);
  }

  #onGetState(host: string, message: Of<'getState'>): void {
    const { view, commit } = this;
    const start = Math.max(message.commit, this.stable);
    const isComplete = commit - start <= this.#chunk;
    const entries = this.#entries(start, isComplete ? this.#length : start + this.#chunk);
    this.#outbox.push([[host], { type: 'newState', view, start, entries, commit, isComplete }]);
  }

  #onNewState(host: string, { view, start, entries, commit, isComplete }: Of<'newState'>): void {
    const end = start + entries.length;
    if (this.lastNormal === view || end < this.commit) return;
    this.#postponesSuspicion = true;
    const before = this.commit;
    // Committed entries are the same in both logs, and may already be in the snapshot.
    const first = Math.max(start, before);
    const fresh = entries.slice(first - start);
    const own = this.#entries(first, end);
    const differs = fresh.some(
      ({ client, id }, i) => own[i]?.client !== client || own[i].id !== id,
    );
    if (isComplete || differs) {
      this.tail.length = first - this.stable;
      this.#append(fresh);
    }
    this.#execute(Math.min(commit, end));
    if (isComplete) this.lastNormal = view;
    else if (this.commit > before) this.#getState(host);
  }

  #enter(view: number): void {
    this.view = view;
    this.sent = 0;
    this.acknowledged.clear();
    this.votes.clear();
  }

  #changeView(view: number): void {
    this.#enter(view);
    this.#postponesSuspicion = true;
    const vote = { view, lastNormal: this.lastNormal, length: this.#length };
    this.#outbox.push([this.#place.others, { type: 'doViewChange', ...vote }]);
  }

  /** Commits and executes the entries up to `commit`, and returns their results. */
  #execute(commit: number): readonly (readonly [client: string, Session])[] {
    if (commit <= this.commit) return [];
    const entries = this.#entries(this.commit, commit);
    this.commit = commit;
    return entries.map((entry) => [entry.client, this.#store.execute(entry)]);
  }

  /** Moves the entries up to `stable` from the log into the snapshot. */
  #compact(stable: number): void {
    if (stable <= this.stable) return;
    const store = new Store(this.snapshot);
    for (const entry of this.tail.splice(0, stable - this.stable)) store.execute(entry);
    this.snapshot = store.snapshot();
    this.stable = stable;
  }

  #append(entries: readonly Entry[]): void {
    for (const entry of entries) this.tail.push(Object.freeze(entry));
  }

  /** Takes positions in the whole log. */
  #entries(start: number, end = this.#length): readonly Entry[] {
    return this.tail.slice(start - this.stable, end - this.stable);
  }

  get #length(): number {
    return this.stable + this.tail.length;
  }

  get #isPrimary(): boolean {
    const { me, hosts } = this.#place;
    return hosts[this.view % hosts.length] === me;
  }

  get #leads(): boolean {
    return this.lastNormal === this.view && this.#isPrimary;
  }

  #prepare(backups: readonly string[], start: number, end: number): void {
    const { view, commit, stable } = this;
    const entries = this.#entries(start, end);
    this.#outbox.push([backups, { type: 'prepare', view, start, entries, commit, stable }]);
  }

  #getState(host: string): void {
    this.#outbox.push([[host], { type: 'getState', view: this.view, commit: this.commit }]);
  }

  #reply(client: string, { id, value }: Session): void {
    this.#outbox.push([[client], { type: 'reply', id, value }]);
  }

  #flush(world: World): void {
    if (this.#acknowledgement) this.#outbox.push(this.#acknowledgement);
    this.#acknowledgement = undefined;
    for (const [hosts, message] of this.#outbox.splice(0)) {
      const bytes = encode(messages, message);
      for (const host of hosts) world.send(host, bytes);
    }
  }
}

/** The logs whose snapshots have been computed, by their last entries. */
const computed = new WeakMap<Entry, { log: readonly Entry[]; snapshot: Snapshot }>();

/** The snapshot that stands for these entries, according to the description. It extends an earlier one if it can. */
function snapshotOf(log: readonly Entry[]): Snapshot {
  const known = log.findLast((entry) => computed.has(entry));
  const earlier = known && computed.get(known);
  const base = earlier && isPrefix(earlier.log, log) ? earlier : undefined;
  const values = new Map(Object.entries(base?.snapshot.values ?? {}));
  const sessions = new Map(Object.entries(base?.snapshot.sessions ?? {}));
  for (const { client, id, key, value } of log.slice(base?.log.length ?? 0)) {
    sessions.set(client, { id, value: values.get(key) });
    if (value !== undefined) values.set(key, value);
  }
  const snapshot = { values: Object.fromEntries(values), sessions: Object.fromEntries(sessions) };
  const last = log.at(-1);
  if (last) computed.set(last, { log, snapshot });
  return snapshot;
}

/** The snapshots that have been checked, with their positions. */
const checked = new WeakMap<Snapshot, number>();

/** The description remembers the entries that the host has discarded. They must match its snapshot. */
function toModel({ snapshot, tail, ...shared }: HostState, before: State): State {
  const discarded = before.log.slice(0, shared.stable);
  if (checked.get(snapshot) !== shared.stable) deepStrictEqual(snapshot, snapshotOf(discarded));
  checked.set(snapshot, shared.stable);
  return { ...shared, log: concat(discarded, tail) };
}

export default defineSystem({
  ...viewstamped.description,
  implementation: {
    toModel,
    create: (context, recovered) => new Replica(context, context.settings.chunk, recovered),
    state: (host) => ({ ...host }),
    durable: ['view', 'lastNormal', 'snapshot', 'tail', 'stable', 'commit'],
  },
});
