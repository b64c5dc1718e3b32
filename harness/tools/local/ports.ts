/** # Finding free local ports */
import { createServer } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { UsageError } from '../../../impl/support/usageError.ts';

export const HOST = '127.0.0.1';

/** Below the ephemeral port range. */
const LAST_PORT = 32_000;

/** How long to wait for the servers of a killed run to release their ports. */
const RELEASE_TIMEOUT_MS = 5_000;

/** Finds `count` consecutive free ports, searching upwards from `first`. */
export async function freePorts(first: number, count: number): Promise<readonly number[]> {
  for (let start = first; start + count <= LAST_PORT; start++) {
    const ports = portRange(start, count);
    const busyPort = await firstBusyPort(ports);
    if (busyPort === undefined) return ports;
    start = busyPort;
  }
  throw new UsageError(`No ${count} successive ports from ${first} on are free; give --port`);
}

export const portRange = (first: number, count: number): readonly number[] =>
  Array.from({ length: count }, (_, index) => first + index);

/** Throws a {@link UsageError} if a port stays in use. */
export async function requireFree(ports: readonly number[], remedy: string): Promise<void> {
  const deadline = performance.now() + RELEASE_TIMEOUT_MS;
  for (;;) {
    const busyPort = await firstBusyPort(ports);
    if (busyPort === undefined) return;
    if (performance.now() > deadline) {
      throw new UsageError(`Port ${busyPort} is in use by another program; ${remedy}`);
    }
    await pause(100);
  }
}

async function firstBusyPort(ports: readonly number[]): Promise<number | undefined> {
  for (const port of ports) if (!(await isFree(port))) return port;
  return undefined;
}

const isFree = (port: number): Promise<boolean> =>
  new Promise((resolve, reject) => {
    const server = createServer().once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') resolve(false);
      else reject(new UsageError(`Port ${port} cannot be used: ${error.message}`));
    });
    server.listen(port, HOST, () => server.close(() => resolve(true)));
  });
