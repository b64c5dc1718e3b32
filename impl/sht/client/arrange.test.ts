import { describe, expect, test } from 'vitest';
import { VirtualTimers } from '../../../harness/simulator/clients/virtualTimers.ts';
import { KEY_INF, type KeyRange, type Reason } from '../messages.ts';
import { arrange, type ShardAdmin } from './arrange.ts';
import { type HostReport, type KeyLayout, mergeReports } from './keyLayout.ts';

const range = (low: number, high: number): KeyRange => ({ low: BigInt(low), high: BigInt(high) });

/** Returns the report of a host that stores those of the keys 0 to 99 that are in its ranges. */
function host(own: readonly KeyRange[], orders: HostReport['orders'] = []): HostReport {
  const all = Array.from({ length: 100 }, (_, key) => BigInt(key));
  const samples = all.filter((key) => own.some(({ low, high }) => low <= key && key < high));
  return { keys: samples.length, own, orders, samples };
}

const rest = { low: 100n, high: KEY_INF };

/** A fake administrator whose polls return `pollResults` in turn, repeating the last one. */
function setUp(
  pollResults: readonly (readonly HostReport[])[],
  reasons: (Reason | undefined)[] = [],
) {
  const timers = new VirtualTimers();
  const orders: string[] = [];
  let polls = 0;
  const admin: ShardAdmin = {
    async survey() {
      const reports = pollResults[Math.min(polls++, pollResults.length - 1)] ?? [];
      return mergeReports(reports) as KeyLayout;
    },
    async order(from, { low, high }, recipient) {
      orders.push(`${from}: ${low} to ${high} → ${recipient}`);
      return reasons.shift();
    },
    nameOf: (number) => `host ${number}`,
    now: () => timers.now(),
    async pause(ms) {
      timers.pass(ms);
    },
  };
  return { admin, orders, pollCount: () => polls };
}

const target = [{ range: range(10, 60), recipient: 1 }];

describe('arrange', () => {
  const before = [host([range(0, 50), rest]), host([]), host([range(50, 100)])];
  const done = [host([range(0, 10), rest]), host([range(10, 60)]), host([range(60, 100)])];

  test('sends a command to each owner and polls until the keys have arrived', async () => {
    const inTransit = [host([range(0, 10), rest]), host([range(30, 60)]), host([range(60, 100)])];
    const { admin, orders } = setUp([before, inTransit, done]);
    const reported: number[] = [];
    const arrangement = await arrange(admin, target, {
      progress: ({ keysLeft, keysToMove }) => reported.push(keysLeft, keysToMove),
    });
    expect(orders).toEqual(['0: 10 to 50 → 1', '2: 50 to 60 → 1']);
    expect(reported).toEqual([50, 50, 0, 50, 0, 50]);
    expect(arrangement).toMatchObject({ moved: 50, wasNothing: false });
  });

  test('skips ranges that a pending command covers, whatever its recipient', async () => {
    const withPendingCommands = [
      host([range(0, 50), rest], [{ range: range(5, 30), recipient: 2 }]),
      host([]),
      host([range(50, 100)], [{ range: range(50, 60), recipient: 1 }]),
    ];
    const { admin, orders } = setUp([withPendingCommands, done]);
    await arrange(admin, target, {});
    expect(orders).toEqual(['0: 30 to 50 → 1']);
  });

  test('does nothing when all keys are at their targets', async () => {
    const { admin, orders } = setUp([done]);
    expect(await arrange(admin, target, {})).toMatchObject({ moved: 0, wasNothing: true });
    expect(orders).toEqual([]);
  });

  test.each([
    'the keys are not all here',
    'some of the keys are on the move already',
    'there are too many orders',
  ] as const)('retries after the transient rejection "%s"', async (reason) => {
    const { admin, orders } = setUp([before, before, done], [reason]);
    await arrange(admin, target, {});
    expect(orders.length).toBe(4);
  });

  test('fails on a permanent rejection', async () => {
    const { admin } = setUp([before], ['only an administrator may move keys']);
    await expect(arrange(admin, target, {})).rejects.toMatchObject({
      name: 'OrderRefusedError',
      message: 'host 0 rejected the shard command: only an administrator may move keys',
    });
  });

  test('times out only after keys have stopped moving', async () => {
    const moving = Array.from({ length: 40 }, (_, step) => [
      host([range(0, 50 - step), rest]),
      host([range(50 - step, 50)].filter(({ low, high }) => low < high)),
      host([range(50, 100)], [{ range: range(50, 60), recipient: 1 }]),
    ]);
    const { admin, pollCount } = setUp(moving);
    const stuck = arrange(admin, target, { patience: 1000 });
    await expect(stuck).rejects.toMatchObject({ name: 'StuckError' });
    await expect(stuck).rejects.toThrow(/^No progress for 1 s: /);
    expect(pollCount()).toBe(50);
  });

  test('stops when the signal is aborted', async () => {
    const { admin } = setUp([before]);
    const stop = AbortSignal.abort(new Error('enough'));
    await expect(arrange(admin, target, { signal: stop })).rejects.toThrow('enough');
  });
});
