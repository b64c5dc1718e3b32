import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { SimulatedDisk } from '../../harness/simulation/simulatedDisk.ts';
import { runOnDelayedFlushDisks } from '../../harness/testing/delayedFlushDisk.ts';
import { Ledger } from '../../harness/testing/ledger.ts';
import { DAMAGE_NAMES, damaged, IDENTITY, StoreRun } from '../../harness/testing/storeRuns.ts';
import { UsageError } from '../commandLine/usageError.ts';
import { type Disk, takeNow } from './disk.ts';
import { DurableStore } from './durableStore.ts';
import { type Manifest, readManifest, writeManifest } from './manifest.ts';
import { NodeDisk } from './nodeDisk.ts';

const SEEDS = Array.from({ length: 50 }, (_, index) => index + 1);

describe('a store', () => {
  test('keeps through power cuts, kills and failures what the host was based on', () => {
    for (const seed of SEEDS) {
      const run = new StoreRun(seed);
      run.failures = 0.02;
      run.powerCutRate = 0.01;
      run.runRandomly();
      run.restart('after a power cut');
    }
  });

  test('goes on when a flush of the system ends, and not before', () => {
    for (const seed of SEEDS) expect(() => runOnDelayedFlushDisks(seed)).not.toThrow();
  });

  test.each(DAMAGE_NAMES)('is refused or repaired with a file %s', (damage) => {
    let refused = 0;
    for (const seed of SEEDS) {
      const run = new StoreRun(seed);
      run.runRandomly();
      run.idle();
      if (!run.opensWith(damaged(run, run.disk.files, damage))) refused++;
    }
    expect(refused).toBeGreaterThan(0);
    expect(refused).toBeLessThan(SEEDS.length);
  });

  test('forgets one batch at most if the power goes and a file is damaged, too', () => {
    for (const seed of SEEDS) {
      const run = new StoreRun(seed);
      run.runRandomly();
      const files = run.disk.afterPowerCut(run.random);
      const damage = run.random.pick(['cut off', 'with a flipped bit'] as const);
      // A record of the host's own may have been flushed together with the batch.
      run.opensWith(damaged(run, files, damage), run.longestBatch + 1);
    }
  });

  test('is refused if a later release has written it', () => {
    const disk = new SimulatedDisk();
    DurableStore.open(disk, IDENTITY, 'id').recover(new Ledger());
    const manifest = readManifest(disk) as Manifest;
    takeNow(writeManifest(disk, { ...manifest, format: 5 }));
    expect(recovered(disk)).toMatch(
      /has format 5, and this release reads 1 to 4; start the server/,
    );
  });

  test('does not blame the release for a record that needs one that was not written', () => {
    const disk = new SimulatedDisk();
    const store = DurableStore.open(disk, IDENTITY, 'id');
    store.recover(new Ledger());
    store.write([Buffer.from('second')]);
    const host = Object.assign(new Ledger(), {
      redo() {
        throw new RangeError('no first');
      },
    });
    expect(() => DurableStore.open(disk, IDENTITY, 'id').recover(host)).toThrow(
      /^The store is inconsistent at batch 1 of its log: no first\. .* left out a record/,
    );
  });

  test('is the same in files of the system', () => {
    const folder = mkdtempSync(join(tmpdir(), 'store-'));
    for (const seed of SEEDS.slice(0, 15)) {
      const run = new StoreRun(seed);
      run.runRandomly();
      const files = damaged(run, run.disk.files, run.random.pick(DAMAGE_NAMES));
      const path = join(folder, `${seed}`);
      mkdirSync(path);
      for (const [name, bytes] of files) writeFileSync(join(path, name), bytes);
      const expected = recovered(new SimulatedDisk({}, files));
      expect(recovered(new NodeDisk(path))).toEqual(expected);
      // It was refused before anything was changed, or is the same once more.
      expect(recovered(new NodeDisk(path))).toEqual(expected);
    }
    rmSync(folder, { recursive: true });
  });
});

/** What a host is given, or why the store is refused. */
function recovered(disk: Disk): readonly string[] | string {
  const ledger = new Ledger();
  try {
    const store = DurableStore.open(disk, IDENTITY, 'id');
    store.recover(ledger);
    store.close();
    return ledger.records;
  } catch (error) {
    if (error instanceof UsageError) return error.message;
    throw error;
  }
}
