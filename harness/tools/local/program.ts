/**
 * # The program behind `ironfleet local`
 */
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { stopSignal } from '../../../impl/server/stopSignals.ts';
import { lockFolder } from '../../../impl/storage/folderLock.ts';
import { makeFolder } from '../../../impl/storage/makeFolder.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { clearFolder, type FolderOptions, hideFromGit, openFolder } from './folder.ts';
import { requireFree } from './ports.ts';
import { EventReport, eventJson } from './report.ts';
import { LocalRun } from './run.ts';
import { findService } from './services.ts';

export interface LocalOptions extends FolderOptions {
  readonly data?: string;
  readonly fresh?: boolean;
  readonly json?: boolean;
}

/** Runs a service until a signal arrives, and returns the exit code. Throws a {@link UsageError} if it cannot start. */
export async function runLocal(nameOrPath: string, options: LocalOptions): Promise<0 | 1 | 2> {
  const signal = stopSignal();
  // Shut the servers down cleanly even if the reader of the output has gone.
  process.stdout.on('error', () => {});
  const print = (line: string): void => void process.stdout.write(`${line}\n`);
  const service = await findService(nameOrPath);
  const { data: path = `ironfleet-${service.name}`, json = false } = options;
  try {
    makeFolder(path);
    hideFromGit(path);
  } catch (error) {
    const reason = (error as Error).message;
    throw new UsageError(`Could not use folder ${path}: ${reason}; give another with --data`);
  }
  const release = await lockFolder(path, (line) => process.stderr.write(`${line}\n`));
  try {
    if (options.fresh) clearFolder(path);
    if (!json) print(`Starting ${service.name} in ${path}`);
    const folder = await openFolder(path, service, options);
    const ports = folder.servers.map(({ port }) => port);
    await requireFree(ports, 'stop that program, or give --fresh and another --port');
    const report = new EventReport(service, folder, print);
    const run = new LocalRun(service, folder, (event) =>
      json ? print(eventJson(event, service, folder)) : report.printEvent(event),
    );
    return await run.run(signal, inputLines());
  } finally {
    process.stdin.destroy(); // An open stdin would keep the process alive.
    release();
  }
}

async function* inputLines(): AsyncGenerator<string> {
  if (!isInBackground()) yield* createInterface({ input: process.stdin });
}

/** True if this is a background job of a shell, which would be suspended if it read from the terminal. */
function isInBackground(): boolean {
  if (!process.stdin.isTTY) return false;
  try {
    const [, fields = ''] = readFileSync('/proc/self/stat', 'utf8').split(') ');
    const [, , group, , , foreground] = fields.split(' ');
    return group !== foreground;
  } catch {
    return false; // Not every system has /proc.
  }
}
