import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Ledger } from '../../harness/dev/testing/hosts/ledger.ts';
import {
  makeIdentities,
  TransportFixture,
  until,
} from '../../harness/dev/testing/servers/transports.ts';
import type { PrivateIdentity, ServerIdentity } from '../identity/identity.ts';
import { serve } from '../server/serve.ts';

class CapturedOutput extends Writable {
  text = '';

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.text += chunk.toString();
    done();
  }

  waitFor(text: string): Promise<void> {
    return until(() => this.text.includes(text));
  }
}

let root: string;
let identities: readonly PrivateIdentity[];
let servers: readonly ServerIdentity[];

beforeAll(async () => {
  root = mkdtempSync(join(tmpdir(), 'admission-'));
  identities = await makeIdentities(3);
  const bench = new TransportFixture(identities, false);
  for (const index of identities.keys()) await bench.assignFreePort(index);
  servers = bench.service.servers;
});

afterAll(() => {
  rmSync(root, { recursive: true });
});

/** Runs a server that cannot write a marker next to its private key file. */
function run(index: number, { folder = `data${index}`, count = 3, compatible = false } = {}) {
  const me = identities[index] as PrivateIdentity;
  const [stdout, stderr] = [new CapturedOutput(), new CapturedOutput()];
  const controller = new AbortController();
  const service = {
    friendlyName: 'T',
    serviceType: 'T',
    useSsl: false,
    servers: servers.slice(0, count),
  };
  const ended = serve(
    {
      service,
      me,
      port: servers[index]?.port,
      verbose: false,
      overwrite: false,
      acceptClients: false,
      longestMessage: 1000,
      parameters: {},
      sharedOptions: { compatible },
      data: { folder: join(root, folder), keyFile: join(root, 'missing', 'key') },
      createHost: () => new Ledger(),
    },
    { stdout, stderr, signal: controller.signal },
  );
  const stop = async () => {
    controller.abort();
    await ended;
  };
  return { stdout, ended, stop };
}

const NO_MARKER =
  /could not record beside its private key file .*put the private key file into a folder/;
const ADMITTED = 'Enough other servers know';

describe('a server that cannot write its data marker', () => {
  test('starts once its peers admit it, and is later rejected with an empty folder', async () => {
    const first = run(0);
    const second = run(1);
    await first.stdout.waitFor(`waits for ${servers[2]?.friendlyName} to connect`);
    await second.stdout.waitFor('[[READY]]');
    const third = run(2);
    await Promise.all([first, second, third].map(({ stdout }) => stdout.waitFor(ADMITTED)));
    await Promise.all([first.stop(), third.stop()]);

    // Simulate the loss of its disk.
    await expect(run(0, { folder: 'empty' }).ended).rejects.toThrow(
      'remembers that this server has had other data. Without its latest data it would break',
    );
    const restarted = run(0);
    await restarted.stdout.waitFor('Connected to 1 of 2');
    expect(restarted.stdout.text).not.toContain('waits for');
    await Promise.all([restarted.stop(), second.stop()]);
  });

  test('does not start if there is no other server', async () => {
    await expect(run(0, { folder: 'alone', count: 1 }).ended).rejects.toThrow(NO_MARKER);
  });

  test('does not start if servers do not exchange store ids', async () => {
    await expect(run(0, { folder: 'original', compatible: true }).ended).rejects.toThrow(NO_MARKER);
  });
});
