import { expect, test } from 'vitest';
import { PrimaryBackupHost } from './host.ts';

test('a backup takes over a second after the last heartbeat, and not before', () => {
  const hosts = ['primary', 'backup'];
  const [primary, backup] = hosts.map((me) => new PrimaryBackupHost({ me, hosts, failover: true }));
  let time = 0;
  const world = { now: () => time, send: (_, bytes) => backup.receive('primary', bytes, world) };
  for (; time <= 5_000; time += 100) {
    primary.act(world);
    expect(backup.act(world)).toBeUndefined();
  }
  expect(backup.wakeAt()).toBe(6_000);
  time = 5_999;
  expect(backup.act(world)).toBeUndefined();
  time = 6_000;
  expect([backup.act(world), backup.isPrimary]).toEqual(['goOnAlone', true]);
});
