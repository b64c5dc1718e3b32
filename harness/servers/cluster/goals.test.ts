import { expect, test } from 'vitest';
import { campaignAt } from '../../models/system.ts';
import { loadSystem } from '../../registry/load.ts';

const store = campaignAt(await loadSystem('store'), 'program');
const DISK_FULL = 'a server stops because its disk is full';

test('a campaign without options requires every goal', () => {
  expect(store.never?.({})).toEqual([]);
});

test('options rule out the goals that need an excluded fault, task or server', () => {
  const never = store.never?.({ hosts: 1, settings: { faults: 'powerCut', tasks: 'restore' } });
  expect(never).toEqual(
    expect.arrayContaining([DISK_FULL, 'a server is replaced', 'requests are relayed']),
  );
  expect(never).not.toContain('a power cut takes writes');
  expect(never).not.toContain('a backup is restored');
  expect(store.never?.({ settings: { faults: 'fullDisk' } })).not.toContain(DISK_FULL);
});
