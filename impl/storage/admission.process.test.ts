import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Ledger } from '../../harness/testing/ledger.ts';
import { makeIdentities, TransportFixture, until } from '../../harness/testing/transports.ts';
import type { PrivateIdentity, ServerIdentity } from '../identity/identity.ts';
import { serve } from '../server/serve.ts';

class Lines extends Writable {
  text = '';

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.text += chunk.toString();
    done();
  }

  saying(text: string): Promise<void> {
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
  for (const place of identities.keys()) await bench.assignFreePort(place);
  servers = bench.service.servers;
});

afterAll(() => {
  rmSync(root, { recursive: true });
});

/** Runs a server whose private key file lies where nothing can be noted. */
function run(place: number, { folder = `data${place}`, count = 3, compatible = false } = {}) {
  const me = identities[place] as PrivateIdentity;
  const [stdout, stderr] = [new Lines(), new Lines()];
  const stopper = new AbortController();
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
      port: servers[place]?.port,
      verbose: false,
      overwrite: false,
      acceptClients: false,
      longestMessage: 1000,
      parameters: {},
      sharedOptions: { compatible },
      data: { folder: join(root, folder), keyFile: join(root, 'missing', 'key') },
      createHost: () => new Ledger(),
    },
    { stdout, stderr, signal: stopper.signal },
  );
  const stop = async () => {
    stopper.abort();
    await ended;
  };
  return { stdout, ended, stop };
}

const BEGINS = 'Enough other servers know';

describe('a server that cannot note beside its private key that it has data', () => {
  test('begins when the others know it, and not with an empty folder later', async () => {
    const first = run(0);
    const second = run(1);
    await first.stdout.saying('It begins once 2 of 2 other servers');
    await second.stdout.saying('[[READY]]');
    const third = run(2);
    await Promise.all([first, second, third].map(({ stdout }) => stdout.saying(BEGINS)));
    await Promise.all([first.stop(), third.stop()]);

    // It has lost its disk.
    await expect(run(0, { folder: 'empty' }).ended).rejects.toThrow(
      'remembers that this server has had other data. Without its latest data it would break',
    );
    const again = run(0);
    await again.stdout.saying('Connected to 1 of 2');
    expect(again.stdout.text).not.toContain('It begins once');
    await Promise.all([again.stop(), second.stop()]);
  });

  test('warns where there is no other server', async () => {
    const alone = run(0, { folder: 'alone', count: 1 });
    await alone.stdout.saying('the server begins anew and does not say so');
    await alone.stop();
  });

  test('is refused where servers do not tell each other about their data', async () => {
    await expect(run(0, { folder: 'original', compatible: true }).ended).rejects.toThrow(
      /could not be recorded beside its private key file .*: put the private key file into a folder/,
    );
  });
});
