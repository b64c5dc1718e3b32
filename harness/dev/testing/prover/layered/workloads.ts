/** # Settings and clients under which every action of the built-in services occurs */
import { COMPATIBLE, DEFAULT } from '../../../../../protocol/rsl/configuration.ts';
import { encodeCommand } from '../../../../../protocol/rsl/membership.ts';
import type { Replica } from '../../../../../protocol/rsl/replica.ts';
import * as shtParameters from '../../../../../protocol/sht/configuration.ts';
import type { Host } from '../../../../../protocol/sht/host.ts';
import { KEY_ZERO } from '../../../../../protocol/sht/keys.ts';
import type { Content, Message, Request } from '../../../../../protocol/sht/messages.ts';
import { HOSTS, type Workload } from './realSteps.ts';

const LOCK_LIMITS = { maxEpoch: 50, retryPeriod: 3 };

export const lockWorkload = (isDurable: boolean): Workload => ({
  settings: [isDurable, undefined].map((durable) => ({ ...LOCK_LIMITS, durable })),
  load: 0.05,
  request: (_host, now, random) => ({
    src: 'stranger',
    msg: random.pick([{ type: 'transfer', epoch: now }, { type: 'invalid' }]),
  }),
});

/** With the first, leaders change before they have repeated lost proposals, which leaves gaps. */
const TIMINGS = [
  { baselineViewTimeout: 60, retryPeriod: 500, maxBatchSize: 1 },
  { baselineViewTimeout: 300, retryPeriod: 40, maxBatchSize: 2 },
];

/** Small limits keep the states small. */
const rslSettings = (modes: readonly object[]) =>
  modes.flatMap((mode) =>
    TIMINGS.map((timing, index) => ({
      initial: '',
      lacksReads: false,
      lacksMinimum: index === 0, // Covers applications with and without `minCachedReplies`.
      parameters: {
        ...mode,
        maxLogLength: 4,
        maxBatchDelay: 2,
        maxCachedReplies: 2,
        heartbeatPeriod: 40,
        ...timing,
      },
    })),
  );

const NOT_DURABLE = { ...DEFAULT, durable: false };

export const RSL_WORKLOAD: Workload = {
  settings: rslSettings([DEFAULT, NOT_DURABLE, COMPATIBLE]),
  load: 0.08,
  request(_replica, now, random) {
    // The application is a register: 'r' reads it, and the others are values to write.
    const request = random.pick(['r', 'x', 'y']);
    const isRead = request === 'r' && random.happens(0.8);
    return {
      src: random.pick(['alice', 'bob', 'carol']),
      msg: { type: 'request', seqno: Math.floor(now / 100), request, ...(isRead && { isRead }) },
    };
  },
};

const VOTERS = [
  [0, 1],
  [0, 2],
  [1, 2],
  [0, 1, 2],
];

export const MEMBERS_WORKLOAD: Workload = {
  settings: [1, 2, 3].flatMap((founders) =>
    rslSettings([DEFAULT]).map((settings) => ({
      ...settings,
      members: { founders, administrators: ['admin'] },
    })),
  ),
  load: RSL_WORKLOAD.load,
  request(replica: Replica, now, random) {
    const last = replica.executor.configurations?.at(-1);
    if (last === undefined || random.happens(0.6))
      return RSL_WORKLOAD.request(replica as never, now, random);
    // Each remaining host joins as a learner. After that, the voters change at random.
    const members =
      last.next < HOSTS.length
        ? { voters: last.voters, learners: [...last.learners, last.next] }
        : { voters: random.pick(VOTERS), learners: [] };
    const request = encodeCommand({ after: last.number, file: '', ...members });
    return { src: 'admin', msg: { type: 'request', seqno: now, request } };
  },
};

const SHT_LIMITS = {
  maxDelegationKeys: 1,
  maxPeers: 3,
  maxClientBytes: 1_000,
  maxValueBytes: 2,
  resendPeriod: 20,
};

export const SHT_WORKLOAD: Workload = {
  settings: [shtParameters.DEFAULT, shtParameters.COMPATIBLE].flatMap((mode) =>
    [true, false].map((durable) => ({
      parameters: { ...mode, ...SHT_LIMITS },
      administrators: durable ? ['alice'] : undefined,
      aliases: undefined,
      durable,
    })),
  ),
  load: 0.1,
  request(host: Host, _now, random) {
    const src = random.pick(['alice', 'alice', 'alice', 'bob', 'carol', 'dave', 'erin']);
    const key = BigInt(random.below(4));
    // Mostly the next sequence number, and sometimes a duplicate or a gap.
    const seqno = (host.peers.get(src)?.accepted ?? host.forgotten) + random.pick([0, 1, 1, 1, 2]);
    const requests: Request[] = [
      { type: 'get', key },
      { type: 'set', key, value: random.pick(['x', 'y', 'too long', undefined]) },
    ];
    const range = { low: key, high: key + BigInt(random.below(3)) };
    const content = random.pick<Content>([
      ...requests,
      { type: 'shard', range, recipient: random.pick(HOSTS) },
      { type: 'statusRequest', from: key, samples: 1 },
      { type: 'shard', range: { low: KEY_ZERO, high: key }, recipient: random.pick(HOSTS) },
      { type: 'done' },
    ]);
    const other = random.pick<Message>([
      { type: 'ask', seqno, arrived: 0, requests },
      { type: 'ack', seqno },
      { type: 'numbersRequest' },
      { type: 'invalid' },
    ]);
    return { src, msg: random.happens(0.7) ? { type: 'single', seqno, dst: '', content } : other };
  },
};
