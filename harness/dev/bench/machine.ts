/** # The machine's description, installed programs and temporary folders */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { availableParallelism, cpus, release, tmpdir, totalmem, type } from 'node:os';
import { join } from 'node:path';
import { plural } from '../../../impl/support/counts.ts';

export const describeMachine = (): string =>
  [
    `${plural(availableParallelism(), 'core')} (${cpus()[0]?.model ?? 'unknown processor'})`,
    `${Math.round(totalmem() / 2 ** 30)} GiB of memory`,
    `${type()} ${release().split('.', 2).join('.')}`,
    `Node ${process.versions.node}`,
  ].join(', ');

export const isInstalled = (program: string): boolean =>
  spawnSync(program, ['--version']).error === undefined;

/** A RAM-backed file system. */
export const IN_MEMORY = '/dev/shm';

const prefixOf = (pid: number): string => `ironfleet-bench-${pid}-`;

/** An empty folder, which is deleted when the benchmark ends. */
export const newFolder = (parent?: typeof IN_MEMORY): string =>
  mkdtempSync(join(parent ?? tmpdir(), prefixOf(process.pid)));

/** Deletes the folders that a process has made. Retries, because a server that is being killed may still write. */
export function deleteFoldersOf(pid: number): void {
  for (const parent of [tmpdir(), IN_MEMORY]) {
    for (const name of readdirSync(parent).filter((each) => each.startsWith(prefixOf(pid)))) {
      rmSync(join(parent, name), { recursive: true, force: true, maxRetries: 5 });
    }
  }
}

const BLOCK_BYTES = 512;

/** Returns the bytes allocated to a folder's files, some of which may be deleted concurrently. */
export const diskUsage = (folder: string): number =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .map((name) => statSync(join(folder, name), { throwIfNoEntry: false })?.blocks ?? 0)
    .reduce((sum, blocks) => sum + BLOCK_BYTES * blocks, 0);
