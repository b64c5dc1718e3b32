import { describe, expect, test } from 'vitest';
import { LockHost } from '../../../impl/lock/host.ts';
import { type Content, KEY_INF, KEY_ZERO, marshal } from '../../../impl/sht/messages.ts';
import { DEFAULT } from '../../../protocol/sht/configuration.ts';
import { behavioursOf } from '../../campaign/behaviour/behaviour.ts';
import { schedule as fileFormat } from '../../campaign/behaviour/schedule.ts';
import { shrink } from '../../campaign/counterexamples/shrink.ts';
import { type LockConfig, lockHosts } from '../../services/lock/hosts.ts';
import { shtHosts } from '../../services/sht/hosts.ts';
import { Cluster } from '../cluster.ts';
import { NO_FAULTS } from '../faults/faults.ts';

const CONFIG: LockConfig = {
  hosts: 3,
  retryPeriod: 50,
  compatible: false,
  durable: true,
  hold: 0,
  maxEpoch: Number.MAX_SAFE_INTEGER,
};
const PLAN = { seed: 3, steps: 600, faults: { ...NO_FAULTS, loss: 0.1, restart: 0.3 } };

test('power cuts and restarts are deterministic and can be replayed', () => {
  const run = () => behavioursOf(lockHosts(CONFIG)).run(PLAN, { digest: true, schedule: true });
  const { violation, seen, faults, liveness, digest, checked, schedule } = run();
  expect([violation, liveness]).toEqual([undefined, 'kept']);
  expect(seen.actions['restart']).toBeGreaterThan(10);
  expect(faults['a host was started again']).toBeGreaterThan(10);
  expect(checked?.B5).toBe(seen.actions['restart']);
  expect(run().digest).toBe(digest);
  const parsed = fileFormat.parse(JSON.parse(JSON.stringify(schedule)));
  expect(parsed).toEqual(schedule);
  const replayed = behavioursOf(lockHosts(CONFIG)).replay(parsed);
  expect([replayed.violation, replayed.seen.actions]).toEqual([undefined, seen.actions]);
});

/** Forgets on restart that it holds the lock. */
class ForgetfulHost extends LockHost {
  override restarted(): void {
    this.held = false;
    super.restarted();
  }
}

test('a host that loses state violates B5, with a short counterexample', () => {
  const { retryPeriod, compatible, hold, maxEpoch } = CONFIG;
  const options = { retryPeriod, compatible, hold, maxEpoch };
  const service = lockHosts(CONFIG);
  const ring = service.refinement.protocol.hosts;
  const behaviours = behavioursOf({
    ...service,
    createDurable: (me, _, storage) => new ForgetfulHost(me, ring, options, () => {}, storage),
  });
  const { violation, schedule } = behaviours.run(PLAN, { schedule: true });
  if (violation === undefined || schedule === undefined) throw new Error('expected a violation');
  expect(violation).toMatchObject({ boundary: 'B5', difference: { path: '.held' } });
  const shrunk = shrink(behaviours, schedule, violation);
  expect(shrunk.schedule.events).toEqual([{ restart: 'a' }]);
  const { transcript: steps, violation: replayedViolation } = behaviours.replay(shrunk.schedule, {
    transcript: true,
  });
  expect(steps).toMatchObject([{ host: 'a', action: 'restart' }]);
  expect(replayedViolation?.message).toContain('disk      kept 0 of 0 batches of records');
});

describe('after the network heals', () => {
  const config = { hosts: 2, clients: 1, keys: 1, administrators: false, durable: true };
  const setUp = (src: string, content: Content) => {
    const world = new Cluster(shtHosts({ ...config, parameters: DEFAULT }));
    const bytes = marshal({ type: 'single', seqno: 1, dst: 'a0', content });
    const arrive = () => world.step(0, world.send(src, 'a0', bytes), 0);
    return { world, arrive };
  };

  test('hosts first receive the packets that their machines have queued', () => {
    const range = { low: KEY_ZERO, high: KEY_INF };
    const { world, arrive } = setUp('ad', { type: 'shard', range, recipient: 'b0' });
    expect(arrive()).toBeUndefined();
    world.heal();
    expect([...world.receiveQueued([0, 1], [0, 0])].map(({ dst }) => dst)).toEqual(['ad']);
    expect(world.stateOf(0)).toMatchObject({ received: { msg: { content: { type: 'shard' } } } });
    expect([...world.receiveQueued([0, 1], [0, 0])]).toEqual([]);
  });

  test('a disk takes no longer for a long record than for a short one', () => {
    for (const length of [1, 20_000]) {
      const { world, arrive } = setUp('01', { type: 'set', key: 1n, value: 'x'.repeat(length) });
      world.heal();
      expect(arrive()).toBeUndefined();
      world.machines?.work(0);
      expect(world.step(0, undefined, 0)).toMatchObject([{ dst: '01' }]);
    }
  });
});
