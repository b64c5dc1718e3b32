import { cpSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import type { DurableHost } from '../../../impl/framework/durable.ts';
import { DurableStore } from '../../../impl/storage/durableStore.ts';
import { readManifest, type StoreIdentity } from '../../../impl/storage/manifest.ts';
import { NodeDisk } from '../../../impl/storage/nodeDisk.ts';
import { openManifest, recoverHost } from '../../../impl/storage/recovery.ts';
import { verifyData } from '../../commands/data/verify.ts';
import { builtInSystems } from '../../system/registry.ts';
import election from '../election.ts';
import { filesOf, KINDS, plain, SERVERS, STORED, type Stored } from './services.ts';

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'stored-'));
});

afterEach(() => {
  rmSync(folder, { recursive: true });
});

const remembered = (stored: Stored, server: number): unknown =>
  JSON.parse(readFileSync(filesOf(stored.directory, server).remembered, 'utf8'));

/** What a host remembers to which the store of a server is given. */
function valuesOf(stored: Stored, server: number, recover: (host: DurableHost) => void): unknown {
  const { recover: hostOf, remembered: valuesIn } = KINDS[stored.name] as (typeof KINDS)['lock'];
  const { host: endPoint, hosts = [], ...others } = identityOf(stored, server);
  return plain(valuesIn(hostOf({ ...others, name: '', endPoint, hosts, recover })));
}

function identityOf(stored: Stored, server: number): StoreIdentity {
  const manifest = readManifest(new NodeDisk(filesOf(stored.directory, server).data));
  if (manifest === undefined) throw new Error('there is no data');
  const { service, host, name, hosts, members, parameters } = manifest;
  const optional = { ...(name && { name }), ...(hosts && { hosts }), ...(members && { members }) };
  return { service, host, parameters, ...optional };
}

/** What a server remembers that is started with the data in a folder, and stopped. */
const restarted = (stored: Stored, server: number, path: string): unknown =>
  valuesOf(stored, server, (host) => {
    const store = DurableStore.open(new NodeDisk(path), identityOf(stored, server), 'new');
    store.recover(host);
    store.close();
  });

/** The same without writing anything, which takes a tenth of the time. */
const read = (stored: Stored, server: number, path: string): unknown =>
  valuesOf(stored, server, (host) => {
    const disk = new NodeDisk(path);
    const manifest = openManifest(disk);
    if (manifest === undefined) throw new Error('a store with logs is not taken for a new one');
    recoverHost(disk, manifest, host);
    host.restarted();
  });

/** What happens to files while no server runs. `at` is anywhere in a file, from 0 to 1. */
const DAMAGES = {
  'is cut off': (path, at) => {
    const bytes = readFileSync(path);
    writeFileSync(path, bytes.subarray(0, Math.floor(at * bytes.length)));
  },
  'has a flipped bit': (path, at) => {
    const bytes = readFileSync(path);
    const bit = Math.floor(at * 8 * bytes.length);
    bytes[bit >> 3] = (bytes[bit >> 3] ?? 0) ^ (1 << (bit & 7));
    writeFileSync(path, bytes);
  },
  'is deleted': (path) => rmSync(path),
  'is that of another server': (path, _, other) => cpSync(other, path),
} satisfies Record<string, (path: string, at: number, other: string) => void>;

describe.each(STORED)('what servers of $name wrote in $format', (stored) => {
  test.each(SERVERS)(
    'has all that server %i remembered, record by record and as a whole state',
    (server) => {
      const path = join(folder, 'data');
      cpSync(filesOf(stored.directory, server).data, path, { recursive: true });
      const expected = remembered(stored, server);
      expect(restarted(stored, server, path)).toEqual(expected);
      // It has been written by this release now.
      expect(restarted(stored, server, path)).toEqual(expected);
    },
  );

  test('is allowed by the specification', async () => {
    const folders = SERVERS.map((server) => filesOf(stored.directory, server).data);
    const { problems, isCompared } = await verifyData(
      [...(await builtInSystems()), election],
      folders,
    );
    expect({ problems, isCompared }).toEqual({ problems: [], isCompared: true });
  });

  test.each(Object.entries(DAMAGES))('is refused or whole if a file %s', (_, damage) => {
    const outcomes = { refused: 0, whole: 0 };
    const path = join(folder, 'data');
    const cases = fc.tuple(
      fc.constantFrom(...SERVERS),
      fc.nat(),
      fc.double({ min: 0, max: 1, maxExcluded: true, noNaN: true }),
    );
    fc.assert(
      fc.property(cases, ([server, file, at]) => {
        rmSync(path, { recursive: true, force: true });
        cpSync(filesOf(stored.directory, server).data, path, { recursive: true });
        const names = new NodeDisk(path).list();
        const damaged = names[file % names.length] ?? '';
        const other = filesOf(stored.directory, (server % SERVERS.length) + 1).data;
        if (!new NodeDisk(other).list().includes(damaged)) return;
        damage(join(path, damaged), at, join(other, damaged));
        try {
          expect(read(stored, server, path)).toEqual(remembered(stored, server));
          outcomes.whole++;
        } catch (error) {
          if (!(error instanceof UsageError)) throw error;
          outcomes.refused++;
        }
      }),
      { numRuns: 20 },
    );
    expect(outcomes.refused).toBeGreaterThan(0);
  });

  test('is refused to another server', () => {
    const path = join(folder, 'data');
    cpSync(filesOf(stored.directory, 1).data, path, { recursive: true });
    expect(() => restarted(stored, 2, path)).toThrow(
      /The store belongs to .*server1, not of .*server2/,
    );
    renameSync(join(path, 'manifest'), join(path, 'other'));
    expect(() => restarted(stored, 1, path)).toThrow('its manifest is missing');
  });
});
