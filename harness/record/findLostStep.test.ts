import { expect, test } from 'vitest';
import type { Storage } from '../../impl/framework/durable.ts';
import { LockHost } from '../../impl/lock/host.ts';
import { behavioursOf } from '../campaign/behaviour/behaviour.ts';
import { lockHosts } from '../services/lock/hosts.ts';
import { withDependencies } from './dependencies.ts';

const OPTIONS = { retryPeriod: 50, compatible: false, hold: 0, maxEpoch: 100 };

/** Lets a host, possibly with a storage bug, grant the lock and then restart. */
function grantAndRestart(create: (ring: readonly string[], storage: Storage) => LockHost) {
  const service = lockHosts({ ...OPTIONS, hosts: 1, durable: true });
  const { protocol } = service.refinement;
  const behaviours = behavioursOf({
    ...service,
    createDurable: (_, __, storage) => create(protocol.hosts, storage),
  });
  const disk = Array.from({ length: 20 }, () => ({ disk: 'a' }));
  const events = [{ step: 'a', clock: 0 }, ...disk, { restart: 'a' }];
  const { record, violation } = behaviours.replay({ events }, { record: true });
  const { steps = [] } = record ? withDependencies(record, protocol) : {};
  return { message: violation?.message, steps };
}

const newHost = (ring: readonly string[], storage: Storage): LockHost =>
  new LockHost('a', ring, OPTIONS, () => {}, storage);

const withOverrides = (storage: Storage, overrides: Partial<Storage>): Storage => ({
  write: (record) => storage.write(record),
  save: (chunks, done) => storage.save(chunks, done),
  isQuiet: true,
  isLong: false,
  ...overrides,
});

class RedoesNothing extends LockHost {
  override redo(): void {}
}

class RestoresNothing extends LockHost {
  override restore(): void {}
}

test('a host that recovers correctly causes no violation', () => {
  expect(grantAndRestart(newHost).message).toBeUndefined();
});

test.each([
  [
    'which wrote no record',
    (ring, storage) => newHost(ring, withOverrides(storage, { write: () => {} })),
  ],
  [
    'whose record was on disk, but not recovered',
    (ring, storage) => new RedoesNothing('a', ring, OPTIONS, () => {}, storage),
  ],
  [
    'whose effect differs after recovery',
    (ring, storage) =>
      new RestoresNothing('a', ring, OPTIONS, () => {}, withOverrides(storage, { isLong: true })),
  ],
] satisfies readonly [string, Parameters<typeof grantAndRestart>[0]][])(
  'a recovery violation names the lost step, %s',
  (fate, create) => {
    const { message, steps } = grantAndRestart(create);
    expect(message).toContain(`changed   by step 0, a grant, ${fate}`);
    expect(steps).toHaveLength(2);
    expect(steps[1]?.dependsOn).toContainEqual({ field: 'held', steps: [0] });
  },
);
