import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { perTestFolder } from '../../../harness/dev/testing/testFolder.ts';
import { createCerts } from '../../identity/createCerts.ts';
import { endPointOf, type ServiceIdentity } from '../../identity/identity.ts';
import { ShtHost } from '../../sht/host.ts';
import { DEFAULT } from '../../sht/parameters.ts';
import { runStepsSync } from '../../storage/disk.ts';
import { writeManifest } from '../../storage/manifest.ts';
import { NodeDisk } from '../../storage/nodeDisk.ts';
import { configurationOf, runShtServer } from './server.ts';

const keys = [Uint8Array.of(1, 2, 3), Uint8Array.of(4, 5, 6)];
const [first, second] = keys.map(endPointOf) as [string, string];
const service: ServiceIdentity = {
  friendlyName: 'Test',
  serviceType: 'IronSHT',
  servers: keys.map((publicKey, index) => ({
    friendlyName: `Test${index}`,
    publicKey,
    host: '127.0.0.1',
    port: 4_000 + index,
    endPoint: endPointOf(publicKey),
  })),
  useSsl: false,
};

test('the hosts are the servers in order, and the first initially owns all keys', () => {
  const configuration = configurationOf(service);
  expect(configuration.hosts).toEqual([first, second]);
  const [a, b] = [first, second].map((me) => new ShtHost(me, configuration, DEFAULT));
  expect([a?.isMine(5n), b?.isMine(5n)]).toEqual([true, false]);
  expect(() => new ShtHost('ab', configuration, DEFAULT)).toThrow('ab is not one of the hosts');
});

test('a host can be named by its public key, as the original’s client does', () => {
  const { constants } = new ShtHost(first, configurationOf(service), DEFAULT);
  expect(constants.resolveAlias('040506')).toBe(second);
  expect(constants.resolveAlias(second)).toBe(second);
  expect(constants.resolveAlias('0405')).toBe('0405');
});

test('administrators come from the service file; without a list, every client is one', () => {
  const isAdministrator = (id: string, identity: ServiceIdentity): boolean =>
    new ShtHost(first, configurationOf(identity), DEFAULT).constants.isAdministrator(id);
  expect(isAdministrator('01', service)).toBe(true);
  const administrators = [{ friendlyName: 'A', publicKey: Uint8Array.of(9), endPoint: 'ad' }];
  expect(isAdministrator('01', { ...service, administrators })).toBe(false);
  expect(isAdministrator('ad', { ...service, administrators })).toBe(true);
  expect(isAdministrator('ad', { ...service, administrators: [] })).toBe(false);
});

describe('the budget on a machine with little memory', () => {
  const root = perTestFolder();
  const data = join(root, 'data');
  afterEach(() => void vi.restoreAllMocks());

  /** Returns the warnings of a start. It ends before the server listens, because the service has another type. */
  async function warnings(): Promise<string> {
    vi.spyOn(process, 'constrainedMemory').mockReturnValue(256 * 2 ** 20);
    const args = ['name=My', 'type=Other', 'addr1=127.0.0.1', 'port1=4001', `outputdir=${root}`];
    await createCerts(args, { now: new Date(), print() {} });
    const files = {
      serviceFile: join(root, 'My.Other.service.txt'),
      privateKeyFile: join(root, 'My.Other.server1.private.txt'),
    };
    const write = vi.fn();
    const surroundings = {
      stdout: { write() {} },
      stderr: { write },
      signal: new AbortController().signal,
    };
    const run = runShtServer({ ...files, options: [`data=${data}`] }, surroundings);
    await expect(run).rejects.toThrow('IronSHT');
    return write.mock.calls.join('');
  }

  test('is lowered for a new store', async () => {
    expect(await warnings()).toContain('The store gets storebytes=');
  });

  test('stays that of an existing store', async () => {
    const manifest = { format: 1, parameters: { storebytes: 2 ** 40 } };
    mkdirSync(data);
    runStepsSync(writeManifest(new NodeDisk(data), manifest));
    expect(await warnings()).toContain(`The store was made with storebytes=${2 ** 40}`);
  });
});
