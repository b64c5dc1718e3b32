import { fail } from 'node:assert';
import { fc, test } from '@fast-check/vitest';
import { afterEach, beforeEach, expect, vi } from 'vitest';
import { type BankCode, bankService } from '../../harness/testing/rsl/bank.ts';
import { RunningReplicas } from '../../harness/testing/rsl/runningReplicas.ts';
import { DEFAULT } from '../rsl/parameters.ts';
import { ReplicaComparison } from './comparison.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Each replica runs its own code. One without code stands for an earlier release. */
function compare(...codes: (BankCode | undefined)[]) {
  const cluster = new RunningReplicas(codes.length, DEFAULT, bankService());
  const servers = cluster.ids.map((id) => ({ endPoint: id, friendlyName: id }));
  const warnings = codes.map(() => []);
  const networks = cluster.ids.map((id, index) => ({
    service: { servers },
    reached: new Set(cluster.ids.toSpliced(index, 1)),
    onComparison() {},
    sendComparison(message) {
      for (const other of networks.toSpliced(index, 1)) other.onComparison(id, message);
    },
  }));
  const comparisons = cluster.hosts.map((replica, index) => {
    replica.executor.app = bankService(codes[index]).initialize();
    const warn = (line) => warnings[index].push(line);
    return codes[index] && new ReplicaComparison(replica, networks[index], warn);
  });
  cluster.settle();
  let seqno = 0;
  return {
    cluster,
    networks,
    warnings,
    /** Only the replicas in `running` take steps. */
    deposit(amount: number, running?: number[]) {
      const request = Buffer.from(`${amount}`);
      cluster.send('01', 'a0', { type: 'request', seqno: seqno++, request });
      cluster.advance(DEFAULT.heartbeatPeriod + 10, running);
    },
    health: (name = 'diverged') => comparisons.map((each) => each?.health[name]),
  };
}

const seconds = (count: number) => vi.advanceTimersByTime(1000 * count);
const once = (pattern: RegExp) => [expect.stringMatching(pattern)];

test('all replicas name the one with another state, until it is repaired', () => {
  const { cluster, deposit, warnings, health } = compare({}, {}, {});
  deposit(5);
  cluster.hosts[1].executor.app.balance++;
  seconds(30);
  expect(warnings).toEqual(Array(3).fill(once(/states differ before operation 1.* with b0\./)));
  expect([health(), health('confirmedOperation')]).toEqual([
    [0, 1, 0],
    [1, 0, 1],
  ]);
  cluster.hosts[1].executor.app.balance--;
  seconds(1);
  expect(health()).toEqual([0, 0, 0]);
});

test('one different reply is reported for ten minutes, although the states are equal', () => {
  const reply = (balance) => `${balance === 2 ? 'two' : balance}`;
  const { deposit, warnings, health } = compare({ reply }, {}, {});
  for (let count = 0; count < 3; count++) deposit(1);
  seconds(1);
  deposit(1);
  seconds(590);
  expect(warnings[2]).toEqual(once(/replies differ in operations 0 to 2.* with a0\./));
  expect(health()).toEqual([1, 0, 0]);
  seconds(20);
  expect(health()).toEqual([0, 0, 0]);
});

test('without a majority, no replica is cleared', () => {
  const { deposit, warnings, health } = compare(undefined, { limit: 1 }, {});
  deposit(5);
  seconds(10);
  expect(warnings[1][0]).toContain('no majority among b0, c0.');
  expect(health()).toEqual([undefined, 1, 1]);
});

test.each([
  [() => 'x'.repeat(2 ** 22 + 1), /not its state: it exceeds 4194304 bytes/],
  [() => fail('not implemented'), /not its state: not implemented/],
])('a state that cannot be compared is read once, and the log says so', (format, warning) => {
  const save = vi.fn(format);
  const { deposit, warnings, health } = compare({ save }, {}, {});
  deposit(5);
  seconds(10);
  expect([save.mock.calls.length, warnings[0], health('confirmedOperation')[0]]).toEqual([
    1,
    once(warning),
    0,
  ]);
});

const traffic = fc.array(
  fc.record({ running: fc.constantFrom([0, 1, 2], [0, 1], [0, 2]), pause: fc.nat(1) }),
  { maxLength: 6 },
);

test.prop([traffic, fc.option(fc.nat(2)), fc.uint8Array()], { numRuns: 40 })(
  'exactly the replica with another rule is reported, however the replicas lag',
  (requests, odd, garbage) => {
    vi.clearAllTimers();
    const codes = [0, 1, 2].map((index) => (index === odd ? { limit: 1 } : {}));
    const { deposit, networks, warnings, health } = compare(...codes);
    networks[0].onComparison('b0', garbage);
    for (const { running, pause } of requests) {
      deposit(2, running);
      seconds(pause);
    }
    deposit(2);
    seconds(6);
    expect(health()).toEqual([0, 1, 2].map((index) => Number(index === odd)));
    expect(warnings.map(({ length }) => length > 0)).toEqual(Array(3).fill(odd !== null));
  },
);
