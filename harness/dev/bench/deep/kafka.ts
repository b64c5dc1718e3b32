/**
 * One Kafka partition: a controller, three brokers, an in-sync set, and clean elections. The wrong rules are those that
 * KIP-101 and KIP-279 replaced. A record is identified by its offset and its epoch, so a log is a list of epochs.
 */
import { defineMessages, defineSystem } from 'ironfleet/harness';

type Log = readonly number[];

interface Broker {
  readonly epoch: number;
  readonly leader: string;
  readonly mode: 'waiting' | 'leading' | 'truncating' | 'fetching';
  readonly log: Log;
  readonly watermark: number;
  // Only for a leader: its in-sync set, each follower's log length, and who has fetched since the last `checkLag`.
  readonly inSync: readonly string[];
  readonly ends: ReadonlyMap<string, number>;
  readonly fetchers: ReadonlySet<string>;
}

const brokers = { list: 'string' } as const;
const messages = defineMessages({
  appoint: { epoch: 'number', leader: 'string', inSync: brokers },
  heartbeat: { epoch: 'number', inSync: brokers },
  drop: { epoch: 'number', broker: 'string' },
  // Requests the end of the epoch `wanted`. The response has the leader's last epoch up to that, `found`, and its end.
  endRequest: { epoch: 'number', wanted: 'number' },
  endResponse: { epoch: 'number', wanted: 'number', found: 'number', offset: 'number' },
  fetch: { epoch: 'number', offset: 'number' },
  records: { epoch: 'number', offset: 'number', records: { list: 'number' }, watermark: 'number' },
});

const ANNOUNCE = 300;
const SESSION = 700;
const POLL = 120;
const PRODUCE = [50, 500] as const;
const MAX_LAG = 800;
const MIN_IN_SYNC = 2;

const NOT_LEADING = { inSync: [], ends: new Map(), fetchers: new Set<string>() };

const endOfEpoch = (log: Log, epoch: number) => log.findLastIndex((each) => each <= epoch) + 1;
const lastEpoch = (log: Log) => log.at(-1) ?? 0;

function withWatermark(leader: Broker): Broker {
  const { inSync, ends, log, watermark } = leader;
  const followers = inSync.filter((broker) => broker !== leader.leader);
  const replicated = Math.min(log.length, ...followers.map((broker) => ends.get(broker) ?? 0));
  return { ...leader, watermark: Math.max(watermark, replicated) };
}

// biome-ignore lint/style/noDefaultExport: a campaign loads its module's default export.
export default defineSystem({
  name: 'kafka',
  hosts: { controller: 1, broker: 3 },
  settings: {
    wrong: {
      none: 'the right rules',
      watermark: 'a new follower truncates its log to its high watermark (before KIP-101)',
      'one-round':
        'a follower trusts the end of an epoch that the leader never had (before KIP-279)',
    },
  },
  onlyIfAsked: ['wrong'],
  messages,
  roles: (role) => ({
    controller: role({
      initial({ roles, set }) {
        set('announce', 0);
        set('session', SESSION);
        return { epoch: 1, leader: roles.broker[0], inSync: roles.broker as readonly string[] };
      },
      timers: {
        announce({ state, roles, set, send }) {
          set('announce', ANNOUNCE);
          send(roles.broker, { type: 'appoint', ...state });
        },
        session({ state, roles, choose, set, send, update }) {
          const others = state.inSync.filter((broker) => broker !== state.leader);
          const inSync = others.length > 0 ? others : state.inSync;
          const next = { epoch: state.epoch + 1, leader: choose(inSync), inSync };
          set('session', SESSION);
          update(next);
          send(roles.broker, { type: 'appoint', ...next });
        },
      },
      on: {
        // Within an epoch the in-sync set only grows, and the leader counts a broker before the controller does.
        heartbeat({ state, message: { epoch, inSync }, roles, set, update }) {
          if (epoch !== state.epoch) return;
          set('session', SESSION);
          const both = [...inSync, ...state.inSync];
          update({ inSync: roles.broker.filter((broker) => both.includes(broker)) });
        },
        drop({ state, message: { epoch, broker }, roles, send, update }) {
          if (epoch !== state.epoch) return;
          const inSync = state.inSync.filter((each) => each !== broker);
          update({ epoch: epoch + 1, inSync });
          send(roles.broker, { type: 'appoint', epoch: epoch + 1, leader: state.leader, inSync });
        },
      },
    }),
    broker: role({
      initial: (): Broker => ({
        epoch: 0,
        leader: '',
        mode: 'waiting',
        log: [],
        watermark: 0,
        ...NOT_LEADING,
      }),
      durable: ['epoch', 'log', 'watermark'],
      timers: {
        poll({ state: { mode, epoch, leader, log, inSync }, roles, set, send }) {
          set('poll', POLL);
          if (mode === 'leading') send(roles.controller, { type: 'heartbeat', epoch, inSync });
          if (mode === 'fetching') send(leader, { type: 'fetch', epoch, offset: log.length });
          if (mode === 'truncating')
            send(leader, { type: 'endRequest', epoch, wanted: lastEpoch(log) });
        },
        produce({ state, set, update }) {
          if (state.mode !== 'leading') return;
          set('produce', PRODUCE);
          if (state.inSync.length >= MIN_IN_SYNC)
            update(withWatermark({ ...state, log: [...state.log, state.epoch] }));
        },
        checkLag({ state: { mode, epoch, inSync, fetchers }, me, roles, set, send, update }) {
          if (mode !== 'leading') return;
          set('checkLag', MAX_LAG);
          const broker = inSync.find((each) => each !== me && !fetchers.has(each));
          if (broker) send(roles.controller, { type: 'drop', epoch, broker });
          update({ fetchers: new Set() });
        },
      },
      on: {
        appoint({ state, message: { epoch, leader, inSync }, settings, me, set, update }) {
          const mayResume = state.mode === 'waiting' && leader !== me;
          if (epoch < state.epoch || (epoch === state.epoch && !mayResume)) return;
          set('poll', 0);
          update({ ...NOT_LEADING, epoch, leader });
          if (leader === me) {
            set('produce', PRODUCE);
            set('checkLag', MAX_LAG);
            update({ mode: 'leading', inSync });
          } else if (settings.wrong === 'watermark') {
            update({ mode: 'fetching', log: state.log.slice(0, state.watermark) });
          } else {
            update({ mode: state.log.length > 0 ? 'truncating' : 'fetching' });
          }
        },
        endRequest({ state, message: { epoch, wanted }, from, send }) {
          if (state.mode !== 'leading' || epoch !== state.epoch) return;
          const offset = endOfEpoch(state.log, wanted);
          const found = state.log[offset - 1] ?? 0;
          send(from, { type: 'endResponse', epoch, wanted, found, offset });
        },
        endResponse({ state, message: { epoch, wanted, found, offset }, settings, set, update }) {
          if (state.mode !== 'truncating' || epoch !== state.epoch) return;
          if (wanted !== lastEpoch(state.log)) return;
          const trusts = settings.wrong === 'one-round';
          const end = trusts ? offset : Math.min(offset, endOfEpoch(state.log, found));
          const log = state.log.slice(0, end);
          const isDone = trusts || log.length === 0 || lastEpoch(log) === found;
          const watermark = Math.min(state.watermark, log.length);
          set('poll', 0);
          update({ log, watermark, mode: isDone ? 'fetching' : 'truncating' });
        },
        fetch({ state, message: { epoch, offset }, from, roles, send, update }) {
          const { mode, log, inSync, ends, fetchers } = state;
          if (mode !== 'leading' || epoch !== state.epoch || offset > log.length) return;
          // A follower joins the in-sync set once it has all committed records, and all records of earlier epochs.
          const joins = offset >= state.watermark && offset >= endOfEpoch(log, epoch - 1);
          const next = withWatermark({
            ...state,
            inSync: roles.broker.filter(
              (each) => inSync.includes(each) || (each === from && joins),
            ),
            ends: new Map(ends).set(from, Math.max(offset, ends.get(from) ?? 0)),
            fetchers: new Set(fetchers).add(from),
          });
          update(next);
          const records = log.slice(offset);
          send(from, { type: 'records', epoch, offset, records, watermark: next.watermark });
        },
        records({ state, message: { epoch, offset, records, watermark }, update }) {
          if (state.mode !== 'fetching' || epoch !== state.epoch) return;
          if (offset !== state.log.length) return;
          const log = [...state.log, ...records];
          update({ log, watermark: Math.max(state.watermark, Math.min(watermark, log.length)) });
        },
      },
    }),
  }),
  spec: {
    view: ({ roles }, before: Log = []) =>
      roles.broker.reduce(
        (longest, { state: { log, watermark } }) =>
          watermark > longest.length ? log.slice(0, watermark) : longest,
        before,
      ),
    next: {
      'a committed record stays': (before, after) => before.every((epoch, i) => after[i] === epoch),
    },
  },
  invariants: {
    'brokers agree below their high watermarks': ({ roles: { broker } }) =>
      broker.every(({ state: a }) =>
        broker.every(({ state: b }) =>
          a.log
            .slice(0, Math.min(a.watermark, b.watermark))
            .every((epoch, i) => b.log[i] === epoch),
        ),
      ),
  },
  exploreWhile: ({ roles }) =>
    roles.controller[0].state.epoch <= 5
    && roles.broker.every(({ state }) => state.log.length <= 3),
});
