import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import {
  eventLoopTurns,
  type FakeNetwork,
  HostLoopFixture,
  type ScriptedHost,
} from '../../harness/dev/testing/hosts/scriptedHosts.ts';

let stage: HostLoopFixture;
let host: ScriptedHost;
let network: FakeNetwork;
let events: string[];

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  stage = new HostLoopFixture();
  ({ host, network, events } = stage);
});

afterEach(() => {
  stage.stop();
  vi.useRealTimers();
});

/** Advances the clock, and the timers with it. */
async function advance(ms: number): Promise<void> {
  await eventLoopTurns();
  stage.now += ms;
  vi.advanceTimersByTime(ms);
  await eventLoopTurns();
}

describe('deadlines', () => {
  test('the host steps at its deadline, and not before', async () => {
    host.deadline = 5000;
    host.onStep = () => {
      host.deadline = Number.POSITIVE_INFINITY;
    };
    void stage.run();
    await advance(4999);
    expect(events).not.toContain('deadline');
    await advance(1);
    expect(stage.count('deadline')).toBe(1);
    await advance(1e6);
    expect(stage.count('deadline')).toBe(1);
  });

  test('a deadline that a packet brings forward is met', async () => {
    host.deadline = 5000;
    host.onStep = (io, wake) => {
      if (wake === 'packet') io.receive();
      host.deadline = wake === 'packet' ? 100 : Number.POSITIVE_INFINITY;
    };
    void stage.run();
    await advance(10);
    network.arrive();
    await advance(89);
    expect(events).not.toContain('deadline');
    await advance(1);
    expect(events).toContain('deadline');
  });

  test('a postponed deadline is met even though the timer fires early', async () => {
    host.deadline = 100;
    host.onStep = (io, wake) => {
      if (wake === 'packet') io.receive();
      host.deadline = wake === 'packet' ? 300 : Number.POSITIVE_INFINITY;
    };
    void stage.run();
    await advance(50);
    network.arrive();
    for (let ms = 50; ms < 299; ms++) await advance(1);
    expect(events).not.toContain('deadline');
    await advance(1);
    expect(events).toContain('deadline');
  });

  test('a deadline beyond the maximum timer delay does not fire immediately', async () => {
    host.deadline = 1e12;
    const done = stage.run();
    await advance(10_000);
    expect(events).not.toContain('deadline');
    expect(vi.getTimerCount()).toBe(1);
    stage.stop();
    expect(await done).toMatchObject({ wakeUps: 1 });
    expect(vi.getTimerCount()).toBe(0);
  });
});
