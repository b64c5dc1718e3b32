import { fail } from 'node:assert';
import { fc, test } from '@fast-check/vitest';
import { afterEach, beforeEach, expect, vi } from 'vitest';
import { type BankCode, bankService } from '../../../harness/dev/testing/rsl/bank.ts';
import { RunningReplicas } from '../../../harness/dev/testing/rsl/runningReplicas.ts';
import { SimulatedDisk } from '../../../harness/simulator/hosts/simulatedDisk.ts';
import { NO_FLOW_CONTROL } from '../../framework/io.ts';
import { DEFAULT } from '../../rsl/parameters.ts';
import { isSupply } from '../../rsl/stateTransfer.ts';
import { ReplicaComparison } from './comparison.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Each replica runs its own code. One without code compares nothing, as with `checksums=false`. */
const compare = (...codes: (BankCode | undefined)[]) => compareWith({}, codes);

function compareWith(options, codes: (BankCode | undefined)[]) {
  const flow = { ...NO_FLOW_CONTROL, transferOf() {} };
  const cluster = new RunningReplicas(codes.length, DEFAULT, bankService(), () => ({ flow }));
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
    return codes[index] && new ReplicaComparison(replica, networks[index], warn, options);
  });
  cluster.settle();
  let seqno = 0;
  return {
    cluster,
    comparisons,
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

test('without a majority for one state, no replica answers or is ready, until there is one', () => {
  const { cluster, deposit, warnings } = compare({}, {}, {});
  const balances = (...values) => {
    for (const [index, { executor }] of cluster.hosts.entries())
      executor.app.balance = values[index];
    seconds(2);
    cluster.replies();
    deposit(0);
    return cluster.replies().map(({ msg }) => `${Buffer.from(msg.reply)}`);
  };
  deposit(5);
  expect(balances(5, 6, 7)).toEqual([]);
  const advice = expect.stringContaining('back up a0 with --unconfirmed');
  expect(cluster.hosts.map(({ status }) => status.notReadyReason())).toEqual(Array(3).fill(advice));
  expect(warnings).toEqual(Array(3).fill([advice]));
  expect(balances(5, 5, 7)).toEqual(['5']);
});

test('replies without a majority stop the service only until the states are found equal', () => {
  const codes = ['a', 'b', 'c'].map((mark) => ({
    reply: (balance) => (balance === 1 ? mark : ''),
  }));
  const { cluster, deposit, warnings } = compare(...codes);
  deposit(1);
  seconds(2);
  expect(warnings[0]).toEqual(once(/replies differ .* no majority/));
  expect(cluster.hosts[0].policy.splitReason()).toBeUndefined();
});

test('a split survives a restart of all servers, and reaches a server that has missed it', () => {
  const disk = new SimulatedDisk();
  const before = compareWith({ disk }, [{ limit: 1 }, {}]);
  before.deposit(5);
  seconds(2);
  for (const comparison of before.comparisons) comparison.close();
  const { cluster, networks, warnings } = compareWith({ disk }, [{}, undefined]);
  expect(warnings[0]).toEqual(once(/no majority for one state/));
  new ReplicaComparison(cluster.hosts[1], networks[1], () => {});
  seconds(1);
  expect(cluster.hosts.map(({ policy }) => policy.splitReason())).toEqual(
    Array(2).fill(warnings[0][0]),
  );
});

test('a split lasts while the replica that differs is silent', () => {
  const { cluster, comparisons, deposit } = compare({ limit: 1 }, {});
  deposit(5);
  seconds(2);
  comparisons[1].close();
  deposit(5);
  seconds(60);
  expect(cluster.hosts[0].policy.splitReason()).toMatch(/no majority for one state/);
});

test('an outvoted replica casts no doubt on a healthy one while the third is down', () => {
  const { cluster, comparisons, deposit, health, warnings } = compare({}, {}, {});
  deposit(5);
  cluster.hosts[1].executor.app.balance++;
  seconds(2);
  comparisons[2].close();
  deposit(5);
  seconds(20);
  expect(health().slice(0, 2)).toEqual([0, 1]);
  expect(warnings[0].join()).not.toContain('no majority');
});

test('an outvoted leader hands over, and is passed over until it agrees again', () => {
  const { cluster, deposit } = compare({}, {}, {});
  const leader = () => {
    cluster.advance(300);
    return cluster.hosts.findIndex(({ leads }) => leads);
  };
  deposit(5);
  cluster.hosts[0].executor.app.balance++;
  seconds(2);
  expect(leader()).toBe(1);
  expect(cluster.hosts[1].administration.transferLeadership('a0')).toContain('diverged');
  cluster.hosts[1].administration.transferLeadership('c0');
  expect(leader()).toBe(2);
  cluster.isLost = ({ src, dst }) => src === 'c0' || dst === 'c0';
  cluster.advance(3000);
  expect(leader()).toBe(1);
  cluster.hosts[0].executor.app.balance--;
  seconds(1);
  expect(cluster.hosts[1].administration.transferLeadership('a0')).toBeUndefined();
});

test('an outvoted replica supplies its state only if no other can, also after its restart', () => {
  const { cluster, deposit, networks, comparisons } = compare({}, {}, {});
  const isSupplied = (isCutOff) => {
    let supplied = false;
    cluster.isLost = ({ src, dst, bytes }) => {
      supplied ||= isSupply(bytes);
      return isCutOff && (src === 'a0' || dst === 'a0');
    };
    cluster.advance(3000);
    cluster.send('c0', 'b0', {
      type: 'appStateRequest',
      ballot: cluster.hosts[2].election.view,
      operation: 1,
    });
    cluster.settle();
    return supplied;
  };
  deposit(5);
  cluster.hosts[1].executor.app.balance++;
  seconds(1);
  for (const comparison of comparisons.slice(1)) comparison.close();
  new ReplicaComparison(cluster.hosts[1], networks[1], () => {});
  seconds(1);
  expect([isSupplied(false), isSupplied(true)]).toEqual([false, true]);
});

test('an outvoted replica serves no client until it agrees again, unless all are outvoted', () => {
  const { cluster, deposit } = compare({}, {}, {});
  const [, replica] = cluster.hosts;
  const serves = () => {
    const before = cluster.replies().length;
    cluster.send('01', 'b0', { type: 'request', seqno: 0, request: Buffer.from('5') });
    cluster.advance(300);
    return [
      cluster.replies().length > before,
      !replica.status.notReadyReason(),
      !replica.administration.backupObstacle(),
    ];
  };
  deposit(5);
  replica.executor.app.balance++;
  seconds(2);
  expect(serves()).toEqual([false, false, false]);
  replica.executor.app.balance--;
  seconds(1);
  expect(serves()).toEqual([true, true, true]);
  replica.policy.isOutvoted = () => true;
  expect(serves()).toEqual([true, true, true]);
});

test('an exception on one replica is a divergence', () => {
  const { cluster, deposit, health } = compare({}, {}, { reply: () => fail('only here') });
  cluster.hosts[2].observer.requestFailed = () => {};
  deposit(5);
  seconds(1);
  expect(health()).toEqual([0, 0, 1]);
});

test('a higher version neither compares its state with a lower one, nor supplies it', () => {
  const { cluster, deposit, warnings } = compare({}, {}, { save: (balance) => `+${balance}` });
  for (const { policy } of cluster.hosts) policy.versionOf = (id) => (id === 'c0' ? 2 : 1);
  deposit(5);
  seconds(10);
  const suppliers = [];
  cluster.isLost = ({ src, bytes }) => isSupply(bytes) && suppliers.push(src) > 0;
  const request = { type: 'appStateRequest', ballot: cluster.hosts[0].election.view, operation: 1 };
  cluster.send('b0', 'c0', request);
  cluster.send('c0', 'b0', request);
  cluster.settle();
  expect([warnings.flat(), suppliers]).toEqual([[], ['b0']]);
});

test.each([
  [true, 0],
  [false, 1],
])(
  'a leader that blocks for seconds, announced: %s, causes %i elections',
  (mayBlock, elections) => {
    const save = vi.fn(String).mockImplementationOnce((balance) => {
      cluster.send('01', 'b0', { type: 'request', seqno: 9, request: Buffer.from('1') });
      cluster.advance(3500, [1, 2]);
      return `${balance}`;
    });
    const { cluster, deposit } = compareWith({ mayBlock }, [{ save }, {}, {}]);
    deposit(5);
    seconds(1.1);
    cluster.advance(500);
    expect(save).toHaveBeenCalled();
    expect(cluster.count('startPhase2')).toBe(1 + elections);
  },
);

test('without `comparesStates`, no replica serialises its state, and replies are still compared', () => {
  const save = vi.fn(String);
  const options = { mayBlock: true, comparesStates: false };
  const { cluster, deposit, health } = compareWith(options, [{ save }, { save }, { save }]);
  deposit(5);
  cluster.hosts[1].executor.app.balance++;
  seconds(5);
  expect(health()).toEqual([0, 0, 0]);
  deposit(5);
  seconds(1.5);
  expect([health(), save.mock.calls]).toEqual([[0, 1, 0], []]);
});

test('a state of megabytes is compared', () => {
  const code = { save: (balance) => `${balance}`.padStart(5_000_000) };
  const { cluster, deposit, health } = compareWith({ mayBlock: true }, [code, code, code]);
  deposit(5);
  cluster.hosts[1].executor.app.balance++;
  seconds(1.5);
  expect(health()).toEqual([0, 1, 0]);
});

test('a state that cannot be compared is read once, and the log says so', () => {
  const save = vi.fn(() => fail('not implemented'));
  const { deposit, warnings, health } = compare({ save }, {}, {});
  deposit(5);
  seconds(10);
  expect([save.mock.calls.length, warnings[0], health('confirmedOperation')[0]]).toEqual([
    1,
    once(/not its state: not implemented/),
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
