// @module-tag deep
/**
 * Cuts the power of real file systems. Each server has ext4 on a loop device. The device's image has only what the
 * kernel has written to the device, so a copy of it lacks what is still in the file system's cache.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { LACKS } from '../../harness/dev/testing/platform.ts';
import { ServerProcess } from '../../harness/dev/testing/serverProcess.ts';
import { TestService } from '../../harness/dev/testing/servers/testService.ts';
import { perTestFolder } from '../../harness/dev/testing/testFolder.ts';
import { StoreClient } from '../store/client/storeClient.ts';

const directory = perTestFolder();

const LONG_TIMEOUT = { timeout: 60_000 };
const WRITERS = 16;

/** The load before a power cut. */
interface Load {
  readonly writes: number;
  readonly valueBytes: number;
}
const LIGHT: Load = { writes: 300, valueBytes: 100 };
/** Makes the log so long that a snapshot begins shortly before the cut. */
const HEAVY: Load = { writes: 1_100, valueBytes: 64 * 1024 };

/** A server with its disk. The key is on that disk too, because the server writes a marker beside it. */
class Machine {
  readonly #folder: string;
  readonly #image: string;
  readonly #commandLine: readonly string[];
  #server: ServerProcess | undefined;

  constructor(service: TestService, number: number) {
    this.#folder = join(directory, `disk${number}`);
    this.#image = `${this.#folder}.img`;
    const key = join(this.#folder, 'key');
    this.#commandLine = service.commandLine(key, [`data=${join(this.#folder, 'data')}`]);
    mkdirSync(this.#folder);
    copyFileSync(service.privateKeyFile(number), key);
    execFileSync('mkfs.ext4', ['-q', '-b', '4096', '-d', this.#folder, this.#image, '512M']);
    this.#mount();
  }

  get hasSnapshot(): boolean {
    return readdirSync(join(this.#folder, 'data')).some((name) => name.startsWith('state-'));
  }

  async start(prefix: readonly string[]): Promise<void> {
    this.#server = new ServerProcess(this.#commandLine, {}, prefix);
    await this.#server.printed('[[READY]]');
  }

  /** Flushes the new data folder. A server that had lost all of it would wait for its peers, and answer no client. */
  async flushOnceAdmitted(): Promise<void> {
    await this.#server?.printed('Enough other servers know the data of this one now');
    execFileSync('sync', ['--file-system', this.#folder]);
  }

  async kill(): Promise<void> {
    expect(await this.#server?.stop('SIGKILL')).toMatchObject({ code: 'SIGKILL' });
  }

  /** Replaces the disk with a copy that was made before unmounting flushed it. */
  dropUnflushedWrites(): void {
    const copy = `${this.#image}.copy`;
    // If the kernel writes back meanwhile, the copy may have a state that the device never had.
    do execFileSync('cp', ['--sparse=always', this.#image, copy]);
    while (spawnSync('cmp', [this.#image, copy]).status === 1);
    execFileSync('umount', [this.#folder]);
    renameSync(copy, this.#image);
    this.#mount();
  }

  async remove(): Promise<void> {
    await this.#server?.stop('SIGKILL');
    spawnSync('umount', ['--lazy', this.#folder]);
  }

  /** By default, ext4 commits its journal every five seconds, which would hide a missing flush. */
  #mount(): void {
    execFileSync('mount', ['-o', 'loop,commit=600', this.#image, this.#folder]);
  }
}

const machines: Machine[] = [];
afterEach(() => Promise.all(machines.splice(0).map((machine) => machine.remove())));

/** Kills all servers while writes are in flight. Returns the acknowledged ones. */
async function writeUntilKilled(service: TestService, prefix: string, load: Load) {
  const client = await StoreClient.connect(service.serviceFile, LONG_TIMEOUT);
  const acknowledged: [string, string][] = [];
  let killed: Promise<unknown> | undefined;
  const write = async (writer: number) => {
    for (let index = 0; ; index++) {
      const key = `${prefix}/${writer}/${index}`;
      const value = key.padEnd(load.valueBytes, key);
      await client.set(key, value, LONG_TIMEOUT);
      if (acknowledged.push([key, value]) === load.writes)
        killed = Promise.all(machines.map((each) => each.kill())).finally(() => client.close());
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, (_, writer) => write(writer))).catch(
    (error) => killed ?? Promise.reject(error),
  );
  return acknowledged;
}

async function missingKeys(service: TestService, writes: readonly [string, string][]) {
  const client = await StoreClient.connect(service.serviceFile, LONG_TIMEOUT);
  const stored = new Map<string, string>();
  for await (const [key, value] of client.list({}, LONG_TIMEOUT)) stored.set(`${key}`, `${value}`);
  client.close();
  return writes.filter(([key, value]) => stored.get(key) !== value).map(([key]) => key);
}

/** Cuts the power after each load. Returns the acknowledged keys that the first bad cut lost. */
async function lostInPowerCuts(loads: readonly Load[], ignoresFlushes = false) {
  const prefix = ignoresFlushes ? ['eatmydata'] : [];
  const service = await TestService.create('IronRSLStore', join(directory, 'certs'));
  for (const number of [1, 2, 3]) machines.push(new Machine(service, number));
  const start = (some: readonly Machine[]) => Promise.all(some.map((each) => each.start(prefix)));
  await start(machines);
  if (ignoresFlushes) await Promise.all(machines.map((machine) => machine.flushOnceAdmitted()));
  const acknowledged: [string, string][] = [];
  for (const [cut, load] of loads.entries()) {
    acknowledged.push(...(await writeUntilKilled(service, `cut${cut}`, load)));
    for (const machine of machines) machine.dropUnflushedWrites();
    // Every majority must have every acknowledged write, so one server starts only after the check.
    const late = machines.filter((_, index) => index === cut % machines.length);
    await start(machines.filter((each) => !late.includes(each)));
    const lost = await missingKeys(service, acknowledged);
    if (lost.length > 0) return lost;
    await start(late);
  }
  return [];
}

describe.skipIf(LACKS.loopDevices)('power cuts of three servers under load', () => {
  test('lose no acknowledged write', async () => {
    expect(await lostInPowerCuts([LIGHT, HEAVY, LIGHT, LIGHT])).toEqual([]);
    expect(machines.some((machine) => machine.hasSnapshot)).toBe(true);
  });

  test.skipIf(LACKS.eatmydata)('lose acknowledged writes if flushes do nothing', async () => {
    expect(await lostInPowerCuts([LIGHT], true)).not.toEqual([]);
  });
});
