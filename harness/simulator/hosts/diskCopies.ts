/** # Reading copies of a disk, as if its machine had crashed now. The disk itself does not change. */
import type { DurableHost } from '../../../impl/framework/durable.ts';
import { DurableStore } from '../../../impl/storage/durableStore.ts';
import type { StoreIdentity } from '../../../impl/storage/manifest.ts';
import { openManifest, recoverHost } from '../../../impl/storage/recovery.ts';
import type { Random } from '../random.ts';
import { SimulatedDisk } from './simulatedDisk.ts';

/** Reads everything, and keeps nothing. */
const READER: DurableHost = {
  restore: (chunks) => [...chunks],
  redo() {},
  restarted() {},
  recordOf: () => undefined,
  step: () => 'idle',
  nextDeadline: () => Number.POSITIVE_INFINITY,
  snapshot: () => ({}),
};

/** A start takes several times as long as reading. */
const START_RATE = 0.1;

/** Loads into `host` a state that could be recovered after a power cut. */
export function recoverAfterPowerCut(disk: SimulatedDisk, host: DurableHost, random: Random): void {
  const copy = new SimulatedDisk({}, disk.afterPowerCut(random));
  const manifest = openManifest(copy);
  if (manifest !== undefined) recoverHost(copy, manifest, host);
}

/**
 * Files are renamed and removed in any order until their folder is flushed. Throws if a power cut leaves them unreadable:
 * now, or during the start after a kill, which inherits the unflushed changes.
 */
export function checkUnflushedFolder(
  disk: SimulatedDisk,
  identity: StoreIdentity,
  random: Random,
): void {
  recoverAfterPowerCut(disk, READER, random);
  if (!random.happens(START_RATE)) return;
  const copy: SimulatedDisk = disk.afterKill({
    before(operation) {
      if (operation === 'flushNames') recoverAfterPowerCut(copy, READER, random);
    },
  });
  DurableStore.open(copy, identity, identity.host).recover(READER);
}
