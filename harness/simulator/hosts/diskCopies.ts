/** # Reading copies of a disk, as if its machine had crashed now. The disk itself does not change. */
import type { DurableHost } from '../../../impl/framework/durable.ts';
import { DurableStore } from '../../../impl/storage/durableStore.ts';
import type { StoreIdentity } from '../../../impl/storage/manifest.ts';
import { openManifest, recoverHost } from '../../../impl/storage/recovery.ts';
import type { Random } from '../random.ts';
import { SimulatedDisk } from './simulatedDisk.ts';

/** A stub host that reads all recovered data and discards it. It tests only that the files are readable. */
const READER: DurableHost = {
  restore: (chunks) => [...chunks],
  redo() {},
  restarted() {},
  recordOf: () => undefined,
  step: () => 'idle',
  nextDeadline: () => Number.POSITIVE_INFINITY,
  snapshot: () => ({}),
};

/** The share of checks that also open the store as a starting server does. That is several times as slow. */
const START_RATE = 0.1;

/** Loads into `host` a state that could be recovered after a power cut. */
export function recoverAfterPowerCut(disk: SimulatedDisk, host: DurableHost, random: Random): void {
  const copy = new SimulatedDisk({}, disk.afterPowerCut(random));
  const manifest = openManifest(copy);
  if (manifest !== undefined) recoverHost(copy, manifest, host);
}

/**
 * Until a folder is flushed, a power cut may keep any subset of its renames and removals. Throws if that can leave the
 * files unreadable. Tries a power cut now, and sometimes a process kill followed by a power cut during the restart,
 * which inherits the unflushed changes.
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
