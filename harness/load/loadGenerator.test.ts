import { describe, expect, test } from 'vitest';
import { RslClient } from '../../impl/rsl/client/client.ts';
import { RefusedError } from '../../impl/sht/client/errors.ts';
import { FakeReplicas } from '../dev/testing/rsl/fakeReplicas.ts';
import { VirtualTimers } from '../simulator/clients/virtualTimers.ts';
import { Random } from '../simulator/random.ts';
import type { LoadCall } from './loadGenerator.ts';
import { LoadGenerator, type LoadGeneratorSettings } from './loadGenerator.ts';

/** The maximum one-way delay of a message. */
const DELAY = 8;

const call: LoadCall = {
  request: Buffer.from('request'),
  describe: () => [],
  judge: (reply) => (Buffer.from(reply).toString() === 'right' ? undefined : 'it is not right'),
};

/** Sets up a load on one client of one replica, which replies with `answer()`. */
function setUp(
  settings: Partial<LoadGeneratorSettings> = {},
  inFlight = 1,
  answer = () => 'right',
) {
  const timers = new VirtualTimers();
  const replicas = new FakeReplicas(
    { servers: 1, allReply: false, delay: DELAY, answer },
    timers,
    3,
  );
  const client = RslClient.over(replicas.network, timers, { timeout: 1000 });
  replicas.connect(0);
  const failures: unknown[] = [];
  const load = new LoadGenerator({
    workload: { next: () => call },
    timers,
    inFlight,
    onFailure: (error) => failures.push(error),
    ...settings,
  });
  const drive = (thread = 0): void => load.drive({ thread, client, random: new Random(thread) });
  /** Advances virtual time, and runs pending callbacks after every millisecond. */
  const advance = async (ms: number): Promise<void> => {
    for (let elapsed = 0; elapsed < ms; elapsed++) {
      timers.pass(1);
      await new Promise((resolve) => setImmediate(resolve));
    }
  };
  return { timers, replicas, client, load, drive, pass: advance, failures };
}

describe('a load generator', () => {
  test('keeps `inFlight` requests of each client in flight', async () => {
    const { client, load, drive, pass: advance, replicas } = setUp({}, 5);
    drive();
    expect(client.inFlight).toBe(5);
    await advance(200);
    expect(client.inFlight).toBe(5);
    expect(load.answered).toBe(replicas.sent.length - 5);
    expect(load.latencies.count).toBe(load.answered);
    expect(load.latencies.max).toBeLessThan((2 * DELAY + 3) * 1000);
    expect(load.latencyBuckets.reduce((sum, times) => sum + times, 0)).toBe(load.answered);
    expect(load.elapsedMs).toBe(200);
  });

  test('counts rejected requests as answered too', async () => {
    const rejected: LoadCall = { ...call, isRejected: () => true };
    const calls = [call, rejected, rejected];
    const { load, drive, pass: advance } = setUp({ workload: { next: () => calls.pop() ?? call } });
    drive();
    await advance(200);
    expect(load.rejected).toBe(2);
    expect(load.answered).toBeGreaterThan(3);
  });

  test('keeps its request rate however slow the replies are', async () => {
    const { load, drive, pass: advance, replicas } = setUp({ ratePerClient: 100 });
    drive();
    await advance(1000);
    expect(replicas.sent.length).toBeGreaterThanOrEqual(99);
    expect(replicas.sent.length).toBeLessThanOrEqual(101);
    replicas.pause(0, true);
    await advance(500);
    replicas.pause(0, false);
    await advance(100);
    expect(load.answered).toBeGreaterThanOrEqual(155);
    // Requests that were due during the pause waited for anything from none to all of it.
    expect(load.latencies.percentile(100)).toBeGreaterThan(480_000);
    expect(load.latencies.percentile(70)).toBeGreaterThan(20_000);
    expect(load.latencies.percentile(50)).toBeLessThan(20_000);
  });

  test('records the longest gap between replies', async () => {
    const { load, drive, pass: advance, replicas } = setUp();
    drive(0);
    drive(1);
    await advance(300);
    replicas.pause(0, true);
    await advance(400);
    replicas.pause(0, false);
    await advance(100);
    const { from, lengthMs } = load.longestGap;
    expect(from).toBeGreaterThan(280);
    expect(from).toBeLessThan(310);
    expect(from + lengthMs).toBeGreaterThan(700);
    expect(from + lengthMs).toBeLessThan(720);
  });

  test('counts the gap after the last reply', async () => {
    const { load, drive, pass: advance, replicas, timers } = setUp();
    drive();
    await advance(100);
    replicas.pause(0, true);
    await advance(200);
    const stopping = load.stop(50);
    timers.pass(50);
    await stopping;
    expect(load.longestGap.lengthMs).toBeGreaterThan(180);
    expect(load.elapsedMs).toBe(300);
  });

  test('counts failures by kind and continues', async () => {
    const { client, load, drive, pass: advance, replicas } = setUp({}, 2);
    drive();
    await advance(100);
    replicas.pause(0, true);
    await advance(1100);
    replicas.pause(0, false);
    const answered = load.answered;
    await advance(300);
    expect([...load.errors]).toEqual([['RequestTimeoutError', 2]]);
    expect(load.failed).toBe(2);
    expect(load.answered).toBeGreaterThan(answered);
    client.close();
    await advance(100);
    // When requests can no longer be sent, it pauses between attempts.
    expect(load.errors.get('ClientClosedError')).toBeGreaterThan(10);
    expect(load.errors.get('ClientClosedError')).toBeLessThan(30);
  });

  test('counts wrong answers and records the first ten', async () => {
    let answers = 0;
    const { load, drive, pass: advance } = setUp({}, 1, () => (answers++ < 3 ? 'right' : 'wrong'));
    drive();
    await advance(1000);
    expect(load.wrongAnswers).toBe(load.answered - 3);
    expect(load.wrongAnswerReasons).toEqual(Array.from({ length: 10 }, () => 'it is not right'));
  });

  test('reports why hosts rejected requests', async () => {
    const { load, pass: advance, timers } = setUp();
    const submit = (): Promise<never> =>
      new Promise((_, reject) => {
        timers.after(1, () => reject(new RefusedError('host', 'the store is full')));
      });
    load.drive({ thread: 1, client: { submit }, random: new Random(1) });
    await advance(10);
    expect([...load.errors.keys()]).toEqual(['RefusedError (the store is full)']);
  });

  test('waits for requests in flight when it stops, up to a timeout', async () => {
    const { client, load, drive, pass: advance, replicas, timers } = setUp({}, 3);
    drive();
    await advance(50);
    const { answered } = load;
    let stopped = false;
    void load.stop(1000).then(() => {
      stopped = true;
    });
    await advance(3 * DELAY);
    expect({ stopped, inFlight: client.inFlight }).toEqual({ stopped: true, inFlight: 0 });
    expect(load.answered).toBe(answered);

    const other = setUp({}, 3);
    other.drive();
    other.replicas.pause(0, true);
    const stopping = other.load.stop(100);
    other.timers.pass(100);
    await stopping;
    expect(other.client.inFlight).toBe(3);
    expect(replicas.sent.length).toBeGreaterThan(0);
    expect(timers.now()).toBeLessThan(100);
  });

  test('notifies its observer of every request', async () => {
    const seen: (number | string)[] = [];
    const { drive, pass: advance } = setUp({
      observer: {
        began: (thread) => seen.push(`begins ${thread}`),
        answered: (thread, count) => seen.push(`${thread} ends ${count}`),
      },
    });
    drive(4);
    await advance(2 * DELAY + 2);
    expect(seen.slice(0, 3)).toEqual(['begins 4', '4 ends 1', 'begins 4']);
  });

  test('stops on an error other than a failed request', async () => {
    const failure = new Error('no space');
    const {
      load,
      client,
      drive,
      pass: advance,
      failures,
    } = setUp({
      observer: {
        answered: () => {
          throw failure;
        },
      },
    });
    drive();
    await advance(100);
    expect(failures).toEqual([failure]);
    expect({ stopped: load.isStopped, inFlight: client.inFlight }).toEqual({
      stopped: true,
      inFlight: 0,
    });
  });
});
