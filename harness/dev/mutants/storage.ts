/**
 * # Mutants of the storage
 *
 * These are tested on a durable store alone, in random runs with power cuts and damaged files. The check of recovery,
 * B5, reports a violation if the host loses a record that it has acted on.
 */
import { runOnDelayedFlushDisks } from '../testing/hosts/delayedFlushDisk.ts';
import { CLAUSES, DAMAGE_NAMES, damaged, StoreRun } from '../testing/hosts/storeRuns.ts';
import { bugsIn, killedBy, type Mutant, type ServiceMutant } from './mutant.ts';
import { driverFromCheck } from './testDrivers.ts';

/** The number of runs for each seed. */
const RUNS = 20;

/** Each run has three phases: random steps with faults, more without faults, and opening damaged copies. */
export const stores = driverFromCheck((seed) => {
  let steps = runOnDelayedFlushDisks(seed);
  for (let count = 0; count < RUNS; count++) {
    const run = new StoreRun(seed * RUNS + count);
    // Six consecutive runs cover both faults, each alone, and neither.
    run.flushFailureRate = count % 3 === 0 ? 0.02 : 0;
    run.powerCutRate = count % 2 === 0 ? 0.01 : 0;
    steps += run.runRandomly();
    run.restart('after a power cut');
    run.flushFailureRate = 0;
    run.powerCutRate = 0;
    steps += run.runRandomly();
    run.idle(); // Records the last flush, so that damage to the last batch is detectable.
    for (let damages = 0; damages < 8; damages++) {
      run.opensWith(damaged(run, run.disk.files, run.random.pick(DAMAGE_NAMES)));
    }
  }
  return steps;
});

const ENTRIES = 'impl/storage/entries.ts';
const LOG = 'impl/storage/log.ts';
const DISK = 'impl/storage/disk.ts';
const LONG = 'impl/storage/longRecords.ts';
const NODE_DISK = 'impl/storage/nodeDisk.ts';
const QUEUE = 'impl/storage/writeAhead.ts';
const RECOVERY = 'impl/storage/recovery.ts';
const STORE = 'impl/storage/durableStore.ts';

/** Recovery loses a record, changes one, or rejects undamaged files; or the store stalls after a flush. */
const { lost, changed, opens, stalled } = CLAUSES;

const MUTANTS: readonly ServiceMutant[] = [
  ...bugsIn(ENTRIES, killedBy(changed), {
    'the checksum is ignored': ['window.readUInt32LE(offset) !== crc32(', '0 > crc32('],
  }),
  ...bugsIn(ENTRIES, killedBy([changed, lost]), {
    'a torn record is accepted': [
      [
        'let checksum = crc32(bytes.subarray(4), seed);',
        'let checksum = crc32(bytes.subarray(4, 24), seed);',
      ],
      ['crc32(checked, this.#seed)', 'crc32(checked.subarray(0, 20), this.#seed)'],
    ],
  }),
  ...bugsIn(RECOVERY, killedBy([changed, lost]), {
    'half a snapshot is read': [
      'if (entry?.number !== expected) throw',
      'if (entry === undefined) return;\n    if (entry.number !== expected) throw',
    ],
  }),
  ...bugsIn(STORE, killedBy([lost, opens]), {
    'a failed flush is ignored': [
      `      if (error !== undefined) this.#fail(error);
      if (this.#failure !== undefined) return;
      this.#onFlushed(number);`,
      '      this.#onFlushed(number);',
    ],
    'a failed flush is tried again': [
      `    this.#current.file.flush((error) => {
`,
      `    this.#current.file.flush((error) => {
      if (error !== undefined) {
        this.#current.file.flush(() => {
          this.#onFlushed(number);
          done();
        });
        return;
      }\n`,
    ],
    'packets are received before their records are flushed': [
      'this.#current.file.flush((error) => {',
      '((onFlushed: (error?: Error) => void) => onFlushed())((error) => {',
    ],
    'a record of the host itself is not flushed': [
      'if (number !== undefined) this.#current.file.flushNow();',
      '',
    ],
    'what was read but never flushed is not written again': [
      'of replay.tail) {',
      'of replay.tail.slice(0, 0)) {',
    ],
    'the flush of the last batch is not recorded': [
      'if (this.#markedFlushed === this.#flushed || this.#flushed < this.#lastBatch) return;',
      'if (this.#lastBatch >= 0) return;',
    ],
  }),
  ...bugsIn(NODE_DISK, killedBy([lost, opens]), {
    'the real disk does not wait until the system has flushed': [
      '    this.#calls.fdatasync(this.#file, (error) => {\n',
      '    done(undefined);\n    this.#calls.fdatasync(this.#file, (error) => {\n      if (!error) return;\n',
    ],
    'the real disk does not flush a record of the host itself': [
      'this.#calls.fdatasyncSync(this.#file)',
      'undefined',
    ],
    'the real disk does not wait until names are flushed': [
      'file.flush((error) => done(this.#ignoreUnsupported(error)));',
      'file.flush((error) => this.#ignoreUnsupported(error));\n        done(undefined);',
    ],
    'the real disk does not flush names at once': ['          file.flushNow();\n', ''],
  }),
  ...bugsIn(NODE_DISK, killedBy(stalled), {
    'the real disk takes a flush for done in the next turn': [
      '      done(failure);\n    });',
      '    });\n    setImmediate(done, undefined);',
    ],
    'the real disk takes names for flushed in the next turn': [
      'file.flush((error) => done(this.#ignoreUnsupported(error)));',
      'file.flush(() => {});\n        setImmediate(done, undefined);',
    ],
  }),
  ...bugsIn(STORE, killedBy(opens), {
    'a snapshot takes effect before it is flushed': [
      'this.#file.flush((error) => {',
      '((onFlushed: (error?: Error) => void) => onFlushed())((error) => {',
    ],
  }),
  ...bugsIn(DISK, killedBy([opens, lost]), {
    'older files are removed before the new manifest is on disk': [
      '  disk.rename(tempName, name);\n  yield disk.names;\n',
      '  disk.rename(tempName, name);\n',
    ],
  }),
  ...bugsIn(DISK, killedBy(opens), {
    'the names of new files are not flushed before the manifest has them': [
      'before the rename.\n  yield disk.names;\n',
      'before the rename.\n',
    ],
  }),
  ...bugsIn(STORE, killedBy(opens), {
    'files are removed for a manifest that may not last': ['    disk.names.flushNow();\n', ''],
  }),
  ...bugsIn(RECOVERY, killedBy([lost, opens]), {
    'batches that are missing are taken for ones that were never flushed': [
      'this.last < this.flushed || ',
      '',
    ],
    'a manifest that does not name the later logs is believed': [
      'filter((each) => each > lastLog)',
      'filter(() => false)',
    ],
  }),
  ...bugsIn(LOG, killedBy([lost, opens]), {
    'a log is written to one file only': ['this.#active = this.#active === 0 ? 1 : 0;', ''],
  }),
  ...bugsIn(QUEUE, killedBy([lost, changed, opens]), {
    'the storage is called quiet while written packets wait': [
      '      for (const { packet } of batch) this.#written.push(packet);\n',
      `      for (const { packet } of batch) this.#written.push(packet);
      this.#store.isQuiet = true;
`,
    ],
    'the storage is called quiet while a part of a long record is written': [
      'isQuiet = this.#longOffset === 0',
      'isQuiet = true',
    ],
  }),
  ...bugsIn(RECOVERY, killedBy(changed), {
    'a part of a long record is taken for all of it': [
      'hasPart ? records.slice(0, -1) : records',
      'records',
    ],
  }),
  ...bugsIn(LONG, killedBy([changed, lost]), {
    'a long record that a restart has cut off is put before the next': [
      'if (header.readUIntLE(0, 6) === 0) this.#parts = [];',
      '',
    ],
  }),
];

export const storage: readonly Omit<Mutant, 'service'>[] = MUTANTS.map((mutant) => ({
  ...mutant,
  caughtBy: 'B5',
  driver: 'stores alone',
}));
