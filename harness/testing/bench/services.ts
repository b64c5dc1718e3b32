/**
 * # Servers and clients as users run them
 *
 * Starts the servers of a store and its load program, and parses throughput and latency from the program's summary.
 */
import { join } from 'node:path';
import { CLI, ServerProcess } from '../serverProcess.ts';
import { type ServiceType, TestService } from '../servers/testService.ts';
import { newFolder } from './machine.ts';
import { pinPrefix, serverProcessor } from './processors.ts';

export interface ServiceSettings extends NonNullable<Parameters<typeof TestService.create>[2]> {
  /** The number of servers to start now. Defaults to all. */
  readonly started?: number;
  readonly isDurable?: boolean;
  /** Whether each server is pinned to a processor. */
  readonly isPinned?: boolean;
  /** Returns extra options for a server. Servers are numbered from 1. */
  readonly optionsOf?: (number: number, service: TestService) => readonly string[];
}

/** Starts a service, by default three servers without TLS, and waits until they are ready. */
export async function startService(type: ServiceType, settings: ServiceSettings = {}) {
  const service = await TestService.create(type, newFolder(), { useSsl: false, ...settings });
  const { started = service.count, isDurable, isPinned, optionsOf = () => [] } = settings;
  const { serviceFile } = service;
  const dataOf = (number: number): string => join(service.directory, `data${number}`);
  const start = async (number: number, file = serviceFile): Promise<ServerProcess> => {
    const data = isDurable ? [`data=${dataOf(number)}`] : [];
    const server = service.start(number, [...data, ...optionsOf(number, service)], {
      prefix: isPinned ? pinPrefix(serverProcessor(number - 1)) : [],
      serviceFile: file,
    });
    await server.printed('[[READY]]');
    return server;
  };
  const servers = await Promise.all(
    Array.from({ length: started }, (_, index) => start(index + 1)),
  );
  const pids = servers.map(({ pid }) => pid);
  const program = type === 'IronSHT' ? 'sht-client' : 'rsl-kv-client';
  return {
    service,
    servers,
    dataOf,
    start,
    /** The target to pass to `startLoad`. */
    target: { type: type === 'IronSHT' ? 'sht' : 'kv', serviceFile, pids } as const,
    /** Starts the load program with these options; `duration=0` runs until it is stopped. */
    clients: (...options: readonly string[]): ServerProcess =>
      new ServerProcess([CLI, program, serviceFile, 'quiet=true', ...options]),
    stop: (signal?: 'SIGKILL') => Promise.all(servers.map((server) => server.stop(signal))),
  };
}

/** Waits for the load program to exit. Returns its requests per second and a one-line summary. */
export async function readLoadSummary(
  clients: ServerProcess,
): Promise<{ readonly rate: number; readonly text: string }> {
  const { code, stdout, stderr } = await clients.ended;
  if (code !== 0) throw new Error(`the clients exited with ${code}: ${stderr}${stdout}`);
  const [, rate = ''] = /answered +[\d,]+, ([\d,]+) a second/.exec(stdout) ?? [];
  const [, p99] = /\bp99 ([^,]+)/.exec(stdout) ?? [];
  const [, silence] = /longest silence +(.+?) without/.exec(stdout) ?? [];
  const text = `${rate} requests a second, p99 ${p99}, longest silence ${silence}`;
  return { rate: Number(rate.replaceAll(',', '')), text };
}
