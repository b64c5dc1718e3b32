/**
 * Time in a replicated store: a key expires, and no replica reads its clock to decide that. This is a small model of
 * `spec/apps/storeTime.ts`, with one key that is written once.
 *
 * The store has a logical time, which only a *tick* advances: a request in which a leader reports how far its own clock
 * has moved. Host `a` also stands for the replicated log: it executes requests in one order, and sends each result to
 * `b`. Both hosts may believe that they lead, and make ticks.
 *
 *     npx ironfleet explore harness/examples/storeTime.ts                     all behaviours
 *     npx ironfleet explore harness/examples/storeTime.ts --wrong own-clock   what happens with a wrong rule
 *     npx ironfleet explore harness/examples/storeTime.ts --help              all wrong rules
 */
import { defineSystem } from 'ironfleet/harness';

/** The key's time to live, in milliseconds. */
const TTL = 100;

/** The key goes through these in order. It is `starting` until a tick starts its time to live. */
const PHASES = ['absent', 'starting', 'running', 'gone'] as const;

interface State {
  /** The store: its time, the key, and when the key expires. */
  readonly time: number;
  readonly key: (typeof PHASES)[number];
  readonly deadline: number;
  /** A leader's clock minus the store's time; undefined if the host does not lead. Another leader's tick clears it. */
  readonly offset: number | undefined;
}

/** The abstract state: the key's status, and the real time at which it was written or expired. */
interface View {
  readonly key: 'absent' | 'written' | 'gone';
  readonly at: number;
}

export default defineSystem({
  name: 'store time',
  about: 'a key expires by a time that is in the log',
  hosts: 2,

  settings: {
    wrong: {
      none: 'the right rules',
      'own-clock': 'each replica expires the key by its own clock',
      'wall-clock': 'leaders take the time from their wall clocks, and that of b is ahead',
      'stale-tick': 'a tick counts even if the time has changed since it was made',
      'unseen-write': 'a tick starts the time to live of a write that its maker had not seen',
    },
  },
  onlyIfAsked: ['wrong'],
  clocks: { drift: 0, tick: TTL },

  messages: {
    tick: { from: 'number', to: 'number', seen: 'boolean' },
    written: {},
    ticked: { time: 'number', key: PHASES, by: 'string' },
  },
  initial: (): State => ({ time: 0, key: 'absent', deadline: 0, offset: undefined }),

  actions: {
    write({ me, hosts, others, settings: { wrong }, state: { key }, now, send, update }) {
      if (me !== hosts[0] || key !== 'absent') return;
      update({ key: 'starting', deadline: wrong === 'own-clock' ? now + TTL : 0 });
      send(others, { type: 'written' });
    },

    // A new leader continues from the store's current time. Time without a leader is not counted.
    lead({ me, hosts, settings: { wrong }, state: { time, offset }, now, update }) {
      if (offset !== undefined || wrong === 'own-clock') return;
      const wallClockError = me === hosts[0] ? 0 : TTL;
      update({ offset: wrong === 'wall-clock' ? -wallClockError : now - time });
    },

    // A leader submits a tick: how much time has passed by its clock, and whether it had seen the write by then.
    makeTick({ hosts, state: { time, key, offset }, now, send }) {
      if (offset === undefined || now - offset <= time) return;
      send(hosts[0], { type: 'tick', from: time, to: now - offset, seen: key !== 'absent' });
    },

    expire({ settings: { wrong }, state: { key, deadline }, now, update }) {
      if (wrong === 'own-clock' && key === 'starting' && deadline <= now) update({ key: 'gone' });
    },
  },

  on: {
    // The log executes a tick. Only this starts a time to live, or ends it.
    tick({ me, others, settings: { wrong }, state, message, from: by, send, update }) {
      const { from, to, seen } = message;
      if (wrong === 'stale-tick' ? to <= state.time : from !== state.time) return;
      const starts = state.key === 'starting' && (seen || wrong === 'unseen-write');
      const ends = state.key === 'running' && state.deadline <= to;
      const key = starts ? 'running' : ends ? 'gone' : state.key;
      update({ time: to, key, deadline: starts ? to + TTL : state.deadline });
      if (by !== me) update({ offset: undefined });
      send(others, { type: 'ticked', time: to, key, by });
    },

    // Host b learns what the log has executed, perhaps late.
    written({ settings: { wrong }, state: { key }, now, update }) {
      if (key === 'absent')
        update({ key: 'starting', deadline: wrong === 'own-clock' ? now + TTL : 0 });
    },
    ticked({ me, state, message: { time, key, by }, update }) {
      if (time <= state.time) return;
      update({
        time,
        key: key === 'absent' ? state.key : key,
        offset: by === me ? state.offset : undefined,
      });
    },
  },

  spec: {
    view({ hosts: [{ state }], time }, before: View = { key: 'absent', at: 0 }): View {
      const key = state.key === 'absent' ? 'absent' : state.key === 'gone' ? 'gone' : 'written';
      return key === before.key ? before : { key, at: time };
    },
    next: {
      'a key is not gone before its time to live has passed': (before, after) =>
        after.key !== 'gone' || after.at >= before.at + TTL,
    },
    show: ({ key, at }) => (key === 'absent' ? 'no key' : `${key} at ${at} ms`),
  },
  invariants: {
    'a key that one replica shows as gone does not come back at the next': ({ hosts }) =>
      hosts[0].state.key === 'gone' || hosts.every(({ state }) => state.key !== 'gone'),
  },
  impossible: ({ settings: { wrong } }) =>
    wrong === 'own-clock' ? ['lead', 'makeTick', 'tick', 'ticked'] : ['expire'],
  sometimes: { 'the key expires': ({ hosts }) => hosts.every(({ state }) => state.key === 'gone') },
  exploreWhile: ({ time }) => time <= 2 * TTL,
});
