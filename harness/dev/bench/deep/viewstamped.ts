/**
 * Viewstamped Replication (Liskov and Cowling, 2012), whose replicas recover from each other instead of from a disk.
 * Michael, Ports, Sharma and Szekeres showed in 2017 that a replica can then forget that it has left a view. The
 * repair keeps the view number on disk. Messages carry whole logs, and an entry is the view in which it was written.
 */
import { defineMessages, defineSystem, type Turn } from 'ironfleet/harness';

type Log = readonly number[];

/** What a replica reports in a view change or to a recovering replica. */
interface Report {
  readonly view: number;
  readonly log: Log;
}

interface State {
  readonly hasBooted: boolean;
  readonly nonce: number;
  readonly status: 'booting' | 'normal' | 'changing' | 'recovering';
  readonly view: number;
  readonly lastNormal: number;
  readonly log: Log;
  readonly commit: number;
  readonly reports: ReadonlyMap<string, Report>;
}

const log = { list: 'number' } as const;
const messages = defineMessages({
  prepare: { view: 'number', log, commit: 'number' },
  prepareOk: { view: 'number', length: 'number' },
  startViewChange: { view: 'number' },
  doViewChange: { view: 'number', lastNormal: 'number', log },
  recovery: { nonce: 'number' },
  recoveryResponse: { nonce: 'number', view: 'number', log },
});

const settings = {
  wrong: { none: 'the right rules', diskless: 'a replica that restarts forgets its view' },
} as const;

type ReplicaTurn = Turn<typeof messages, State, typeof settings>;

const SUSPECT = [600, 1200] as const;
const WRITE = [100, 400] as const;
const NO_REPORTS: State['reports'] = new Map();

const primaryOf = (hosts: readonly string[], view: number) => hosts[view % hosts.length] ?? '';

function leaveView({ others, send, update }: ReplicaTurn, view: number): void {
  update({ status: 'changing', view, reports: NO_REPORTS });
  send(others, { type: 'startViewChange', view });
}

const isActive = ({ status }: State) => status === 'normal' || status === 'changing';

// With three replicas, a replica and one other are a quorum.
// biome-ignore lint/style/noDefaultExport: a campaign loads its module's default export.
export default defineSystem({
  name: 'viewstamped replication',
  hosts: 3,
  settings,
  onlyIfAsked: ['wrong'],
  messages,
  initial({ set }): State {
    set('suspect', SUSPECT);
    set('write', WRITE);
    const empty = { view: 0, lastNormal: 0, log: [], commit: 0, reports: NO_REPORTS };
    return { hasBooted: false, nonce: 0, status: 'booting', ...empty };
  },
  // A real replica needs no disk for `hasBooted` or `nonce`: they model an operator's flag and a random nonce.
  durable: ({ settings: { wrong } }) =>
    wrong === 'diskless' ? ['hasBooted', 'nonce'] : ['hasBooted', 'nonce', 'view'],

  actions: {
    boot({ state: { status, hasBooted, nonce }, others, send, update }) {
      if (status !== 'booting') return;
      update({ hasBooted: true, nonce: nonce + 1, status: hasBooted ? 'recovering' : 'normal' });
      if (hasBooted) send(others, { type: 'recovery', nonce: nonce + 1 });
    },
  },

  timers: {
    suspect(turn) {
      turn.set('suspect', SUSPECT);
      if (isActive(turn.state)) leaveView(turn, turn.state.view + 1);
    },
    write({ state: { status, view, log, commit }, me, hosts, others, set, send, update }) {
      set('write', WRITE);
      if (status !== 'normal' || primaryOf(hosts, view) !== me) return;
      update({ log: [...log, view] });
      send(others, { type: 'prepare', view, log: [...log, view], commit });
    },
  },

  on: {
    // The first `prepare` of a view also starts it.
    prepare({ state, message: { view, log, commit }, from, set, send, update }) {
      if (!isActive(state) || view < state.view) return;
      if (state.status === 'normal' && view === state.view && log.length < state.log.length) return;
      set('suspect', SUSPECT);
      update({ status: 'normal', view, lastNormal: view, log, commit });
      send(from, { type: 'prepareOk', view, length: log.length });
    },
    prepareOk({ state, message: { view, length }, update }) {
      if (state.status === 'normal' && view === state.view && length > state.commit)
        update({ commit: length });
    },
    startViewChange(turn) {
      const { state, message, me, hosts, send } = turn;
      const { view } = message;
      if (!isActive(state) || view < state.view) return;
      if (view > state.view) leaveView(turn, view);
      else if (state.status !== 'changing') return;
      const primary = primaryOf(hosts, view);
      if (primary !== me)
        send(primary, { type: 'doViewChange', view, lastNormal: state.lastNormal, log: state.log });
    },
    doViewChange({ state, message: { view, lastNormal, log: theirs }, others, send, update }) {
      if (state.status !== 'changing' || view !== state.view) return;
      const isNewer = (lastNormal - state.lastNormal || theirs.length - state.log.length) > 0;
      const log = isNewer ? theirs : state.log;
      update({ status: 'normal', lastNormal: view, log });
      send(others, { type: 'prepare', view, log, commit: state.commit });
    },
    recovery({ state: { status, view, log }, message: { nonce }, from, send }) {
      if (status === 'normal') send(from, { type: 'recoveryResponse', nonce, view, log });
    },
    recoveryResponse({ state, message: { nonce, view, log }, from, hosts, update }) {
      if (state.status !== 'recovering' || nonce !== state.nonce) return;
      const reports = new Map(state.reports).set(from, { view, log });
      const latest = Math.max(state.view, ...[...reports.values()].map((report) => report.view));
      const ofPrimary = reports.get(primaryOf(hosts, latest));
      if (reports.size < 2 || ofPrimary?.view !== latest) return update({ reports });
      update({ ...ofPrimary, status: 'normal', lastNormal: latest, reports: NO_REPORTS });
    },
  },

  spec: {
    view: ({ hosts }, before: Log = []) =>
      hosts.reduce(
        (longest, { state: { log, commit } }) =>
          commit > longest.length ? log.slice(0, commit) : longest,
        before,
      ),
    next: {
      'a committed entry stays': (before, after) => before.every((view, i) => after[i] === view),
    },
  },
  invariants: {
    'replicas agree on committed entries': ({ hosts }) =>
      hosts.every(({ state: a }) =>
        hosts.every(({ state: b }) =>
          a.log.slice(0, Math.min(a.commit, b.commit)).every((view, i) => b.log[i] === view),
        ),
      ),
  },
  exploreWhile: ({ hosts }) =>
    hosts.every(({ state: { view, log, nonce } }) => view < 3 && log.length < 3 && nonce < 3),
});
