/** Follows the manual's steps for Kubernetes with real servers. Files stand for the ConfigMap, the Secret and the volumes. */
import { copyFileSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { CLI, freePorts, ServerProcess } from '../../harness/dev/testing/serverProcess.ts';
import { TestService } from '../../harness/dev/testing/servers/testService.ts';
import { perTestFolder } from '../../harness/dev/testing/testFolder.ts';
import { StoreClient } from '../store/client/storeClient.ts';

const directory = perTestFolder();

const PODS = [0, 1, 2];
const PATIENT = { timeout: 60_000 };

class StatefulSet {
  readonly configMap = join(directory, 'configMap');
  readonly #httpPorts: readonly number[];
  readonly #running = new Map<number, ServerProcess>();

  constructor(service: TestService, httpPorts: readonly number[]) {
    this.#httpPorts = httpPorts;
    copyFileSync(service.serviceFile, this.configMap);
    for (const pod of PODS) {
      copyFileSync(service.privateKeyFile(pod + 1), this.secret(pod));
      // As with a read-only key, the marker cannot be written, even by root.
      mkdirSync(`${this.secret(pod)}.data.ironfleet-new`);
    }
  }

  secret(pod: number): string {
    return join(directory, `kv-${pod}`);
  }

  /** Stops the pod if it runs, and starts it again. */
  async recreate(pod: number, { losesVolume = false } = {}): Promise<ServerProcess> {
    const volume = join(directory, `data-kv-${pod}`);
    await this.#running.get(pod)?.stop();
    if (losesVolume) rmSync(volume, { recursive: true });
    const options = [`data=${volume}`, `http=${this.#httpPorts[pod]}`];
    const server = new ServerProcess([
      CLI,
      'rsl-kv-server',
      this.configMap,
      this.secret(pod),
      ...options,
    ]);
    this.#running.set(pod, server);
    return server;
  }

  async waitUntilReady(): Promise<void> {
    for (const port of this.#httpPorts) {
      const readiness = async () => (await fetch(`http://127.0.0.1:${port}/readyz`)).text();
      await expect.poll(readiness, PATIENT).toBe('ok\n');
    }
  }
}

test('pods that lose their volumes are replaced under their names', { tags: 'deep' }, async () => {
  const service = await TestService.create('IronRSLStore', join(directory, 'certs'), {
    administrators: 1,
  });
  const ports = service.identity.servers.map(({ port }) => port);
  const pods = new StatefulSet(service, await freePorts(PODS.length));
  for (const pod of PODS) await pods.recreate(pod);
  await pods.waitUntilReady();
  const client = await StoreClient.connect(service.serviceFile, PATIENT);
  await client.set('colour', 'blue');

  for (const [pod, number] of [
    [1, 4],
    [0, 5],
  ] as const) {
    const empty = await pods.recreate(pod, { losesVolume: true });
    expect((await empty.ended).stderr).toContain('remembers that this server has had other data');
    const admin = new ServerProcess([
      CLI,
      'rsl-admin',
      'replace',
      service.serviceFile,
      `server${pod + 1}`,
      'addr=127.0.0.1',
      `port=${ports[pod]}`,
      `key=${service.administratorFile(1)}`,
    ]);
    await admin.printed('Start the new server');
    const keyFile = service.privateKeyFile(number);
    copyFileSync(keyFile.replace('.private.', '.service.'), pods.configMap);
    copyFileSync(keyFile, pods.secret(pod));
    await pods.recreate(pod, { losesVolume: true });
    expect(await admin.ended).toMatchObject({ code: 0, stdout: expect.stringContaining('Done') });
    await pods.waitUntilReady();
  }

  // A rollout restarts all pods with the last replacement's service file.
  for (const pod of PODS) {
    await pods.recreate(pod);
    await pods.waitUntilReady();
  }
  expect(await client.get('colour')).toEqual(Buffer.from('blue'));
  client.close();
});
