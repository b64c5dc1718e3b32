import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { runOnDelayedFlushDisks } from '../../harness/dev/testing/hosts/delayedFlushDisk.ts';
import { Ledger } from '../../harness/dev/testing/hosts/ledger.ts';
import {
  DAMAGE_NAMES,
  damaged,
  IDENTITY,
  StoreRun,
} from '../../harness/dev/testing/hosts/storeRuns.ts';
import { LACKS } from '../../harness/dev/testing/platform.ts';
import { SimulatedDisk } from '../../harness/simulator/hosts/simulatedDisk.ts';
import { UsageError } from '../support/usageError.ts';
import { type Disk, runStepsSync } from './disk.ts';
import { DurableStore } from './durableStore.ts';
import { type Manifest, readManifest, writeManifest } from './manifest.ts';
import { NodeDisk } from './nodeDisk.ts';

const SEEDS = Array.from({ length: 50 }, (_, index) => index + 1);

describe('a durable store', () => {
  test('keeps every record that the host acted on, through power cuts, kills and disk errors', () => {
    for (const seed of SEEDS) {
      const run = new StoreRun(seed);
      run.flushFailureRate = 0.02;
      run.powerCutRate = 0.01;
      run.runRandomly();
      run.restart('after a power cut');
    }
  });

  test.skipIf(LACKS.directoryFlushes)(
    'proceeds only after the system has completed a flush',
    () => {
      for (const seed of SEEDS) expect(() => runOnDelayedFlushDisks(seed)).not.toThrow();
    },
  );

  test.each(DAMAGE_NAMES)('is rejected or repaired with a file %s', (damage) => {
    let rejected = 0;
    for (const seed of SEEDS) {
      const run = new StoreRun(seed);
      run.runRandomly();
      run.idle();
      if (!run.opensWith(damaged(run, run.disk.files, damage))) rejected++;
    }
    expect(rejected).toBeGreaterThan(0);
    expect(rejected).toBeLessThan(SEEDS.length);
  });

  test('loses at most one batch if a power cut coincides with a damaged file', () => {
    for (const seed of SEEDS) {
      const run = new StoreRun(seed);
      run.runRandomly();
      const files = run.disk.afterPowerCut(run.random);
      const damage = run.random.pick(['cut off', 'with a flipped bit'] as const);
      // A record written directly by the host may have been flushed together with the batch.
      run.opensWith(damaged(run, files, damage), run.longestBatch + 1);
    }
  });

  test('opens again after any one operation of a start has failed, and it was closed', () => {
    const written = new SimulatedDisk();
    DurableStore.open(written, IDENTITY, 'id').recover(new Ledger());
    let hasFailed = true;
    for (let failing = 0; hasFailed; failing++) {
      let operations = 0;
      const before = () => {
        if (operations++ === failing) throw new Error('ENOSPC');
      };
      const disk = new SimulatedDisk({ before }, written.files);
      const store = DurableStore.open(disk, IDENTITY, 'id');
      try {
        store.recover(new Ledger());
        hasFailed = false;
      } catch {
        store.close();
      }
      expect(tryRecover(new SimulatedDisk({}, disk.files))).toEqual([]);
    }
  });

  test('reports no batch as flushed after the flush of its close has failed', () => {
    const flushes = [];
    let isBroken = false;
    const before = () => {
      if (isBroken) throw new Error('EIO');
    };
    const disk = new SimulatedDisk({ before, flushing: (complete) => flushes.push(complete) });
    const store = DurableStore.open(disk, IDENTITY, 'id');
    store.recover(new Ledger());
    let isDone = false;
    store.append([[Buffer.from('first')]], () => {
      isDone = true;
    });
    isBroken = true;
    expect(() => store.close()).toThrow('EIO');
    isBroken = false;
    expect(flushes).toHaveLength(1);
    flushes[0]();
    expect(isDone).toBe(false);
  });

  test('is rejected if a later release wrote it', () => {
    const disk = new SimulatedDisk();
    DurableStore.open(disk, IDENTITY, 'id').recover(new Ledger());
    const manifest = readManifest(disk) as Manifest;
    runStepsSync(writeManifest(disk, { ...manifest, format: 8 }));
    expect(tryRecover(disk)).toMatch(
      /has format 8, and this release reads 1 to 7; start the server/,
    );
  });

  test('reports a missing record as an inconsistency, but not a lack of memory', () => {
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
    host.redo = () => new ArrayBuffer(2 ** 52);
    expect(() => DurableStore.open(disk, IDENTITY, 'id').recover(host)).toThrow(
      /^Array buffer allocation failed/,
    );
  });

  test('completes a snapshot that takes several flushes, and then needs none', () => {
    const store = DurableStore.open(new SimulatedDisk(), IDENTITY, 'id', { longLogBytes: 1_000 });
    store.recover(new Ledger());
    for (let count = 0; count < 3; count++) store.write([Buffer.alloc(1024 * 1024)]);
    expect([store.isLong, store.savedUpTo]).toEqual([true, 0]);
    store.save([Buffer.alloc(2 * 1024 * 1024)].values());
    for (let count = 0; count < 20; count++) store.writeSnapshot(256 * 1024);
    expect([store.isLong, store.savedUpTo]).toEqual([false, 3]);
  });

  test('many short requests make a snapshot due, and it resets their count', () => {
    const store = DurableStore.open(new SimulatedDisk(), IDENTITY, 'id');
    store.recover(new Ledger());
    store.addReplayWork(40_000);
    expect(store.isLong).toBe(false);
    store.addReplayWork(10_000);
    expect(store.isLong).toBe(true);
    store.save([].values());
    store.writeSnapshot(1_000);
    store.addReplayWork(40_000);
    expect(store.isLong).toBe(false);
    store.addReplayWork(10_000);
    expect(store.isLong).toBe(true);
  });

  test('a snapshot may pause only while it is far ahead of the log', () => {
    const store = DurableStore.open(new SimulatedDisk(), IDENTITY, 'id');
    store.recover(new Ledger());
    store.save([Buffer.alloc(500_000)].values());
    store.writeSnapshot(100_000);
    expect(store.snapshotSlackMs).toBeGreaterThan(0);
    store.write([Buffer.alloc(20_000)]);
    expect(store.snapshotSlackMs).toBe(0);
  });

  test('recovers chunks that shared a buffer, and a long record with an empty part', () => {
    const disk = new SimulatedDisk();
    const store = DurableStore.open(disk, IDENTITY, 'id');
    store.recover(new Ledger());
    let count = 0;
    store.save({ next: (scratch) => ({ done: ++count > 3, value: scratch.fill(count) }) });
    for (let step = 0; step < 30; step++) store.writeSnapshot(10_000);
    store.write([Buffer.alloc(2 ** 20, 4), new Uint8Array(new ArrayBuffer(0))]);
    const read = [];
    const redo = (bytes) => read.push(bytes[0], bytes.at(-1));
    const host = { redo, restore: (chunks) => Array.from(chunks, redo), restarted() {} };
    DurableStore.open(disk, IDENTITY, 'id').recover(host);
    expect(read).toEqual([1, 1, 2, 2, 3, 3, 4, 4]);
  });

  test('recovers identically on the real and the simulated disk', () => {
    const folder = mkdtempSync(join(tmpdir(), 'store-'));
    for (const seed of SEEDS.slice(0, 15)) {
      const run = new StoreRun(seed);
      run.runRandomly();
      const files = damaged(run, run.disk.files, run.random.pick(DAMAGE_NAMES));
      const path = join(folder, `${seed}`);
      mkdirSync(path);
      for (const [name, bytes] of files) writeFileSync(join(path, name), bytes);
      const expected = tryRecover(new SimulatedDisk({}, files));
      expect(tryRecover(new NodeDisk(path))).toEqual(expected);
      // Recovery is idempotent, and does not modify a store that it rejects.
      expect(tryRecover(new NodeDisk(path))).toEqual(expected);
    }
    rmSync(folder, { recursive: true });
  });
});

/** Returns the recovered records, or the reason why the store is rejected. */
function tryRecover(disk: Disk): readonly string[] | string {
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
