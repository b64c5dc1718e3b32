/**
 * # Real servers whose links can be cut or delayed
 *
 * Each server gets a service file in which the addresses of the others lead through proxies. Clients use the original
 * file, and reach every server directly.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { serviceFileText } from '../../../../impl/identity/identityText.ts';
import { FaultyProxy, type LinkConditions } from './faultyProxy.ts';
import type { TestService } from './testService.ts';

/** The conditions of all links between servers, which are named by their indices. Both directions share them. */
export class ServerLinkTable {
  isCut: (one: number, other: number) => boolean = () => false;
  delayMs = 0;

  between(one: number, other: number): LinkConditions {
    return {
      isCut: () => this.isCut(one, other) || this.isCut(other, one),
      delayMs: () => this.delayMs,
    };
  }
}

/** Opens the proxies. Returns the service file to start each server with, by index. */
export async function wire(service: TestService, links = new ServerLinkTable()) {
  const { identity } = service;
  const proxies: FaultyProxy[] = [];
  const serviceFiles: string[] = [];
  for (const index of identity.servers.keys()) {
    const servers = [];
    for (const [other, server] of identity.servers.entries()) {
      const proxy =
        other === index
          ? undefined
          : await FaultyProxy.open(server, () => links.between(index, other));
      if (proxy !== undefined) proxies.push(proxy);
      servers.push({ ...server, port: proxy?.port ?? server.port });
    }
    const file = join(service.directory, `wired${index + 1}.service.txt`);
    writeFileSync(file, serviceFileText({ ...identity, servers }));
    serviceFiles.push(file);
  }
  const close = (): void => {
    for (const proxy of proxies) proxy.close();
  };
  return { links, serviceFiles, close };
}
