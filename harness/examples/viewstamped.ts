/**
 * Viewstamped Replication (Liskov and Cowling, 2012), for replicas with disks. It replicates a map: a request reads a
 * key and may write it, and the reply has the value that it read. `viewstampedHost.ts` implements it.
 *
 * Time is divided into *views*, and hosts take turns as the view's *primary*. It appends requests to its log, and an
 * entry is *committed* once a majority has it. If the primary is silent, the *backups* begin a view change. The next
 * primary hears from a majority, and takes the log of the host that was in a view last; of those, the longest.
 *
 * Unlike in the paper, logs travel only on request, and in chunks. An entry is *stable* when it is committed and all
 * hosts have it. No message carries a stable entry, so an implementation can discard it.
 *
 *     npx ironfleet campaign harness/examples/viewstamped.ts                     random behaviours
 *     npx ironfleet campaign harness/examples/viewstamped.ts --wrong truncate    with a wrong rule
 */
import { concat, defineMessages, defineSystem, isPrefix, type MessageOf } from 'ironfleet/harness';

const entries = {
  list: { client: 'string', id: 'number', key: 'string', value: { optional: 'string' } },
} as const;

export const messages = defineMessages({
  // The ids of a client's requests must increase.
  request: { id: 'number', key: 'string', value: { optional: 'string' } },
  reply: { id: 'number', value: { optional: 'string' } },
  prepare: { view: 'number', start: 'number', entries, commit: 'number', stable: 'number' },
  prepareOk: { view: 'number', length: 'number', hasGap: 'boolean' },
  doViewChange: { view: 'number', lastNormal: 'number', length: 'number' },
  getState: { view: 'number', commit: 'number' },
  newState: { view: 'number', start: 'number', entries, commit: 'number', isComplete: 'boolean' },
});

export type Message = MessageOf<typeof messages>;
export type Entry = Extract<Message, { type: 'prepare' }>['entries'][number];

/** How recent a host's log is. */
export interface Vote {
  readonly lastNormal: number;
  readonly length: number;
}

export interface State {
  readonly view: number;
  /** The latest view whose log this host has. If that is `view`, the host is *normal*, and otherwise changes views. */
  readonly lastNormal: number;
  readonly log: readonly Entry[];
  /** How many entries are committed, and how many are stable, as far as this host knows. */
  readonly commit: number;
  readonly stable: number;
  /** At the primary: how many entries it has sent, and how many each backup has acknowledged. */
  readonly sent: number;
  readonly acknowledged: ReadonlyMap<string, number>;
  /** At the next primary, during a view change. */
  readonly votes: ReadonlyMap<string, Vote>;
}

const VIEW_TIMEOUT = [500, 1000] as const;
const HEARTBEAT = 100;

const primaryOf = (view: number, hosts: readonly string[]) => hosts[view % hosts.length] ?? '';

const isNormal = ({ view, lastNormal }: State) => view === lastNormal;

const leads = (state: State, me: string, hosts: readonly string[]) =>
  isNormal(state) && primaryOf(state.view, hosts) === me;

/** A host's state after it has heard of `view`. */
const inView = (view: number, state: State): State =>
  view > state.view
    ? { ...state, view, sent: 0, acknowledged: new Map(), votes: new Map() }
    : state;

const voteOf = ({ view, lastNormal, log }: State): Message => ({
  type: 'doViewChange',
  view,
  lastNormal,
  length: log.length,
});

function prepare({ view, log, commit, stable }: State, start: number, end: number): Message {
  return { type: 'prepare', view, start, entries: log.slice(start, end), commit, stable };
}

const valueAfter = (log: readonly Entry[], key: string) =>
  log.findLast((entry) => entry.key === key && entry.value !== undefined)?.value;

/** The reply to an entry has the value that the entries before it have last written to its key. */
function replyTo({ id, key }: Entry, before: readonly Entry[]): Message {
  return { type: 'reply', id, value: valueAfter(before, key) };
}

const isSame = (a: Entry | undefined, b: Entry | undefined) =>
  a?.client === b?.client && a?.id === b?.id;

export default defineSystem({
  name: 'viewstamped',
  about: 'a primary and its backups replicate a map',
  hosts: [3, 5],
  settings: {
    // The entries in a chunk. `stable` advances in these units, too.
    chunk: [100, 2],
    wrong: {
      none: 'the right rules',
      truncate: 'a host that fetches committed entries drops all later ones',
      'longest-log': 'the next primary takes the longest log, whatever its view',
    },
  },
  onlyIfAsked: ['wrong'],
  messages,

  initial: ({ set }): State => {
    set('suspect', VIEW_TIMEOUT);
    set('heartbeat', HEARTBEAT);
    const positions = { commit: 0, stable: 0, sent: 0 };
    const heard = { acknowledged: new Map(), votes: new Map() };
    return { view: 0, lastNormal: 0, log: [], ...positions, ...heard };
  },
  durable: ['view', 'lastNormal', 'log', 'commit', 'stable'],

  timers: {
    // The primary has been silent, or the view change takes too long. The host moves to the next view.
    suspect({ state, me, hosts, others, set, send, update }) {
      set('suspect', VIEW_TIMEOUT);
      if (leads(state, me, hosts)) return;
      const next = inView(state.view + 1, state);
      update(next);
      send(others, voteOf(next));
    },
    // An empty `prepare` shows that the primary is alive, and lets backups notice what they lack.
    heartbeat({ state, me, hosts, others, set, send }) {
      set('heartbeat', HEARTBEAT);
      const { length } = state.log;
      if (leads(state, me, hosts)) send(others, prepare(state, length, length));
    },
  },

  actions: {
    // The primary sends all its new entries in one message.
    replicate({ state, me, hosts, others, send, update }) {
      const start = Math.max(state.sent, state.commit);
      const { length } = state.log;
      if (!leads(state, me, hosts) || start >= length) return;
      update({ sent: length });
      send(others, prepare(state, start, length));
    },
  },

  on: {
    // The primary appends a new request. It answers a repeated one again, once that is committed.
    request({ state, message: { type: _, ...request }, from, me, hosts, send, update }) {
      if (!leads(state, me, hosts)) return;
      const { log, commit } = state;
      const index = log.findLastIndex(({ client }) => client === from);
      const last = log[index];
      if (last === undefined || request.id > last.id)
        update({ log: concat(log, [{ client: from, ...request }]) });
      else if (request.id === last.id && index < commit)
        send(from, replyTo(last, log.slice(0, index)));
    },
    // A normal backup's log is a prefix of the primary's. Any other host must first fetch the log of this view.
    prepare({ state: before, message, from, set, send, update }) {
      const { view, start } = message;
      if (view < before.view) return;
      set('suspect', VIEW_TIMEOUT);
      const state = inView(view, before);
      update(state);
      if (!isNormal(state)) {
        send(from, { type: 'getState', view, commit: state.commit });
        return;
      }
      const hasGap = start > state.log.length;
      const added = hasGap ? [] : message.entries.slice(state.log.length - start);
      const length = state.log.length + added.length;
      update({
        log: added.length === 0 ? state.log : concat(state.log, added),
        commit: Math.max(state.commit, Math.min(message.commit, length)),
        stable: Math.max(state.stable, message.stable),
      });
      send(from, { type: 'prepareOk', view, length, hasGap });
    },
    // The primary commits what a majority has, and answers those requests. It fills a backup's gap chunk by chunk.
    prepareOk({ state, settings: { chunk }, message, from, hosts, others, send, update }) {
      if (message.view !== state.view) return;
      const { log } = state;
      const length = Math.max(message.length, state.acknowledged.get(from) ?? 0);
      const acknowledged = new Map(state.acknowledged).set(from, length);
      const lengths = others.map((host) => acknowledged.get(host) ?? 0).sort((a, b) => b - a);
      const commit = Math.max(state.commit, lengths[Math.floor(hosts.length / 2) - 1] ?? 0);
      const everywhere = Math.min(...lengths);
      const stable = Math.max(state.stable, everywhere - (everywhere % chunk));
      const next = { ...state, acknowledged, commit, stable };
      update(next);
      for (const [offset, entry] of log.slice(state.commit, commit).entries())
        send(entry.client, replyTo(entry, log.slice(0, state.commit + offset)));
      const start = Math.max(length, stable);
      if (message.hasGap) send(from, prepare(next, start, start + chunk));
    },
    // A host joins a view change. With a majority of votes, the next primary keeps its log or fetches a better one.
    doViewChange({ state: before, settings, message, from, me, hosts, others, set, send, update }) {
      const { view, lastNormal, length } = message;
      const state = inView(view, before);
      if (view > before.view) {
        set('suspect', VIEW_TIMEOUT);
        update(state);
        send(others, voteOf(state));
      }
      if (view < state.view || isNormal(state) || primaryOf(view, hosts) !== me) return;
      const votes = new Map(state.votes).set(from, { lastNormal, length });
      update({ votes });
      if (2 * (votes.size + 1) <= hosts.length) return;
      let best = { host: me, lastNormal: state.lastNormal, length: state.log.length };
      for (const host of others) {
        const vote = votes.get(host);
        if (vote === undefined) continue;
        const lead = settings.wrong === 'longest-log' ? 0 : vote.lastNormal - best.lastNormal;
        if (lead > 0 || (lead === 0 && vote.length > best.length)) best = { host, ...vote };
      }
      if (best.host === me) update({ lastNormal: view });
      else send(best.host, { type: 'getState', view, commit: state.commit });
    },
    // A host sends a chunk of committed entries, or the rest of its log if few of these are left.
    getState({ state, settings: { chunk }, message, from, send }) {
      const { view, log, commit } = state;
      if (message.view !== view) return;
      const start = Math.max(message.commit, state.stable);
      const isComplete = commit <= start + chunk;
      const part = log.slice(start, isComplete ? log.length : start + chunk);
      send(from, { type: 'newState', view, start, entries: part, commit, isComplete });
    },
    // The rest of the log makes a host normal. Until then it keeps its later entries, which may be committed too.
    newState({ state, settings: { wrong }, message, from, set, send, update }) {
      const { view, start, isComplete } = message;
      const end = start + message.entries.length;
      if (view !== state.view || isNormal(state) || end < state.commit) return;
      set('suspect', VIEW_TIMEOUT);
      const agrees = message.entries.every((entry, i) => isSame(entry, state.log[start + i]));
      const keeps = agrees && !isComplete && wrong !== 'truncate';
      const log = keeps ? state.log : concat(state.log.slice(0, start), message.entries);
      const commit = Math.max(state.commit, Math.min(message.commit, end));
      update({ log, commit, lastNormal: isComplete ? view : state.lastNormal });
      if (!isComplete && commit > state.commit) send(from, { type: 'getState', view, commit });
    },
  },

  spec: {
    // The abstract state is the longest log that a host knows to be committed.
    view: ({ hosts }) => {
      const { state } = hosts.reduce((a, b) => (b.state.commit > a.state.commit ? b : a));
      return state.log.slice(0, state.commit);
    },
    next: {
      'a committed entry stays': (before, after) => isPrefix(before, after),
    },
    show: (log) => log.map(({ client, id }) => `${client}.${id}`).join(' ') || 'nothing',
  },
  invariants: {
    'all hosts have the stable entries': ({ hosts }) =>
      hosts.every(({ state: { stable, log } }) =>
        hosts.every(({ state }) => isSame(log[stable - 1], state.log[stable - 1])),
      ),
    'hosts agree on committed entries': ({ hosts }) =>
      hosts.every(({ state: a }) =>
        hosts.every(({ state: b }) => {
          const last = Math.min(a.commit, b.commit) - 1;
          return isSame(a.log[last], b.log[last]);
        }),
      ),
  },

  faults: { staysDown: 'minority' },
  clients: {
    count: 3,
    sends: ['request'],
    request: ({ id, choose }) => ({
      type: 'request',
      id,
      key: choose(['a', 'b']),
      value: choose([undefined, '', `${id % 10}`]),
    }),
    answers: (message, request) => message.type === 'reply' && message.id === request.id,
    machine: {
      initial: new Map<string, string>(),
      handle: (map, { id, key, value }) => ({
        state: value === undefined ? map : new Map(map).set(key, value),
        reply: { type: 'reply', id, value: map.get(key) },
      }),
    },
  },
  sometimes: {
    'entries become stable in a later view': ({ hosts }) =>
      hosts.some(({ state }) => state.stable > 0 && state.lastNormal > 0),
  },
  exploreWhile: ({ hosts }) => hosts.every(({ state }) => state.view < 3 && state.log.length < 3),
});
