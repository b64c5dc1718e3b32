/** # Starting the servers of a service, with test keys */
import { join } from 'node:path';
import type { ServerProcess } from '../testing/serverProcess.ts';
import { type ServiceType, TestService } from '../testing/servers/testService.ts';
import { newFolder } from './machine.ts';

export interface ServiceSettings extends NonNullable<Parameters<typeof TestService.create>[2]> {
  /** The number of servers to start now. Defaults to all. */
  readonly started?: number;
  readonly isDurable?: boolean;
  /** Returns a wrapper command for a server. */
  readonly prefixOf?: (number: number) => readonly string[];
  /** Returns extra options for a server. Servers are numbered from 1. */
  readonly optionsOf?: (number: number, service: TestService) => readonly string[];
}

/** Starts a service, by default three servers without TLS, and waits until they are ready. */
export async function startService(type: ServiceType, settings: ServiceSettings = {}) {
  const service = await TestService.create(type, newFolder(), { useSsl: false, ...settings });
  const { started = service.count, isDurable, optionsOf = () => [] } = settings;
  const { serviceFile } = service;
  const dataOf = (number: number): string => join(service.directory, `data${number}`);
  const start = async (number: number, file = serviceFile): Promise<ServerProcess> => {
    const data = isDurable ? [`data=${dataOf(number)}`] : [];
    const server = service.start(number, [...data, ...optionsOf(number, service)], {
      prefix: settings.prefixOf?.(number) ?? [],
      serviceFile: file,
    });
    await server.printed('[[READY]]');
    return server;
  };
  const servers = await Promise.all(
    Array.from({ length: started }, (_, index) => start(index + 1)),
  );
  const pids = servers.map(({ pid }) => pid);
  return {
    service,
    servers,
    start,
    /** The target to pass to `startLoad`. */
    target: { serviceFile, pids },
    stop: (signal?: 'SIGKILL') => Promise.all(servers.map((server) => server.stop(signal))),
  };
}
