/** # Health figures of a server */
import { statfsSync } from 'node:fs';
import type { Host } from '../framework/host.ts';
import { blockingCall } from '../storage/blockingCalls.ts';
import type { ServerSettings } from './serverSettings.ts';

/** Values by metric name. */
export type Health = Readonly<Record<string, number>>;

/** Collects a server's resource usage. `folder` has the size of the `data=` folder, if there is one and it is known. */
export function healthOf(
  host: Host | undefined,
  { data, sharedOptions }: Partial<Pick<ServerSettings, 'data' | 'sharedOptions'>> = {},
  folder?: { readonly bytes: number | undefined },
): Health {
  const diskBytes = blockingCall(() => folder?.bytes);
  const diskFreeBytes = data && tryRead(() => freeBytes(data.folder));
  const memoryBytes = tryRead(() => process.memoryUsage.rss());
  const storeBudgetBytes = storeBudgetIn(sharedOptions);
  return {
    uptimeSeconds: Math.floor(process.uptime()),
    ...(memoryBytes !== undefined && { memoryBytes }),
    ...(diskBytes !== undefined && { diskBytes }),
    ...(diskFreeBytes !== undefined && { diskFreeBytes }),
    ...(storeBudgetBytes !== undefined && {
      storeBudgetBytes,
      writesRefused: host?.status?.counters?.['writesRefused'] ?? 0,
    }),
    ...host?.status?.gauges?.(),
  };
}

/** All servers of a service have the same budget, so it is among the options that they share. */
export const storeBudgetIn = ({
  storebytes,
}: ServerSettings['sharedOptions'] = {}): number | undefined =>
  typeof storebytes === 'number' && storebytes < Number.MAX_SAFE_INTEGER ? storebytes : undefined;

/** Returns the free space on a folder's disk. */
function freeBytes(folder: string): number {
  const { bavail, bsize } = blockingCall(() => statfsSync(folder));
  return bavail * bsize;
}

/** Returns `undefined` if the system call fails, for example when the process is out of file descriptors. */
function tryRead(read: () => number): number | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
