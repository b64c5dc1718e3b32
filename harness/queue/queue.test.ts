import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { emptyTally } from '../campaign/batch.ts';
import type { CampaignFailure } from '../campaign/behaviour/failure.ts';
import { BATCH_THREAD, systemLoader } from '../registry/load.ts';
import { NO_FAULTS } from '../simulator/faults/faults.ts';
import { dropOversizedSchedules } from './campaignWorker.ts';
import { digestOf } from './codeDigest.ts';
import { decodeJob, decodeWorkerMessage, encodeMessage, type WorkerMessage } from './messages.ts';
import { addressOf, checkServerInfo, explainPermanentError } from './redisLink.ts';
import { matchSubject, subjectOf } from './subject.ts';

let folder = '';
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'queue-'));
});
afterAll(() => {
  rmSync(folder, { recursive: true });
});

/** Returns the path. */
function createFile(name: string, content: string): string {
  const path = join(folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
  return path;
}

const failure: CampaignFailure = {
  version: 1,
  service: 'lock',
  level: 'impl',
  config: { hosts: 2 },
  foundIn: { hosts: 5 },
  plan: { seed: 1, steps: 10, faults: NO_FAULTS },
  schedule: { events: [{ restart: 'a' }] },
  refusal: { boundary: 'B1', clause: 'an invariant', message: 'refused' },
  length: 1,
};

describe('the digest of a module', () => {
  const main = () => createFile('main.ts', "import { a } from './a.js';\nimport 'dep/part';\n");

  test('depends on its imports, but not on its location', () => {
    createFile('a.ts', "export * from './main.js';");
    createFile('node_modules/dep/package.json', '{"version":"1.0.0"}');
    const first = digestOf(main());
    createFile('copy/main.ts', "import { a } from './a.js';\nimport 'dep/part';\n");
    createFile('copy/a.ts', "export * from './main.js';");
    expect(digestOf(join(folder, 'copy/main.ts'))).toBe(first);

    createFile('node_modules/dep/package.json', '{"version":"1.0.1"}');
    const second = digestOf(main());
    createFile('a.ts', "export * from './main.js'; // changed");
    expect(new Set([first, second, digestOf(main())]).size).toBe(3);
  });

  test('decides which module a worker loads', () => {
    const subject = subjectOf(main(), BATCH_THREAD);
    const copy = createFile('elsewhere/x.ts', 'another');
    const match = (modules: string[]) =>
      matchSubject(subject, { ownProgram: subject.program, modules }, systemLoader);
    expect(match([copy, main()])).toEqual({ system: main() });
    // A path outside the worker's directory is ignored.
    expect(match([copy])).toEqual({ rejection: expect.stringContaining('--module') });
  });

  test('excludes workers with different code, whatever their version', () => {
    const subject = subjectOf('lock', BATCH_THREAD);
    const worker = { ownProgram: subject.program, modules: [] };
    expect(matchSubject(subject, worker, systemLoader)).toEqual({ system: 'lock' });
    const others = [
      { ...subject, program: 'x' },
      { ...subject, program: 'x', version: '9.0.0' },
    ];
    const matches = others.map((other) => matchSubject(other, worker, systemLoader));
    expect(matches).toEqual([
      { rejection: expect.stringContaining('other code or packages') },
      { rejection: expect.stringContaining('version 9.0.0') },
    ]);
    expect(matchSubject({ ...subject, system: 'chess' }, worker, systemLoader)).toEqual({
      rejection: 'it has no system chess',
    });
  });
});

describe('a message', () => {
  const tally = { ...emptyTally(), checked: { B0: 5, B5: Number.NaN } };
  const message: WorkerMessage = { worker: 'w', says: { batch: 1, result: { tally, failure } } };

  test('survives a round trip', () => {
    expect(decodeWorkerMessage(encodeMessage(message))).toEqual(message);
    const order = {
      system: 'lock',
      level: 'impl',
      options: { hosts: undefined },
      seed: -1,
      runs: 5,
    };
    const job = { batch: 0, order } as const;
    expect(decodeJob(encodeMessage(job))).toEqual(job);
  });

  test.each([
    ['empty', ''],
    ['invalid JSON', '{'],
    ['an unknown kind of value', '{"$chess":1}'],
    ['an unknown message', '{"worker":"w","says":{}}'],
    ['a result without a tally', '{"worker":"w","says":{"batch":1,"result":{}}}'],
    [
      'a tally with a non-numeric count',
      encodeMessage(message).replace('"steps":0', '"steps":"0"'),
    ],
    ['a malformed failure', encodeMessage(message).replace('"service":"lock"', '"service":7')],
  ])('is rejected if it is %s', (_, text) => {
    expect(decodeWorkerMessage(text)).toBeUndefined();
    expect(decodeJob(text)).toBeUndefined();
  });

  test('omits an oversized schedule, since the plan reproduces it', () => {
    const result = { tally, failure, others: [] };
    expect(dropOversizedSchedules(result)).toEqual(result);
    const payload = 'x'.repeat(20_000_000);
    const long = { ...failure, schedule: { events: [{ from: 'a', to: 'b', says: payload }] } };
    const { schedule, foundIn, ...rest } = failure;
    expect(dropOversizedSchedules({ tally, failure: long }).failure).toEqual({
      ...rest,
      config: foundIn,
    });
  });
});

describe('the Redis server', () => {
  test('is shown without credentials', () => {
    expect(addressOf('rediss://user:pass@host:1234/2?password=pass')).toBe('rediss://host:1234/2');
    expect(addressOf('redis://host')).toBe('redis://host');
  });

  test.each(['', 'localhost:6379', 'http://localhost', 'redis://', '/tmp/redis.sock'])(
    'cannot be at "%s"',
    (url) => expect(() => addressOf(url)).toThrow('must be a URL such as redis://localhost:6379'),
  );

  test('must not be too old, and should not evict keys', () => {
    const info = (version: string, policy: string) =>
      `# Server\r\nredis_version:${version}\r\nmaxmemory_policy:${policy}\r\n`;
    expect(() => checkServerInfo(info('6.0.16', 'noeviction'))).toThrow('use 6.2 or newer');
    expect(() => checkServerInfo(info('5.9.1', 'noeviction'))).toThrow('version 5.9');
    expect(checkServerInfo(info('6.2.0', 'noeviction'))).toEqual([]);
    expect(checkServerInfo(info('10.0.0', 'allkeys-lru'))).toEqual([
      expect.stringContaining('maxmemory-policy allkeys-lru'),
    ]);
  });

  test.each([
    ['redis_mode:sentinel\nmaster0:name=m,status=ok,address=10.0.0.1:6379,slaves=1', 'a Sentinel'],
    ['redis_mode:standalone\nrole:slave\nmaster_host:10.0.0.1\nmaster_port:6379', 'a replica'],
  ])('must be a primary, whose address the error includes', (info, role) => {
    const expected = new RegExp(`${role}; give the address .*, 10.0.0.1:6379$`);
    expect(() => checkServerInfo(info.replaceAll('\n', '\r\n'))).toThrow(expected);
  });

  test('is retried unless the error is permanent', () => {
    const explain = (message: string, code?: string) =>
      explainPermanentError(Object.assign(new Error(message), { code }), 'redis://host', 'app');
    expect(explain('connect ECONNREFUSED', 'ECONNREFUSED')).toBeUndefined();
    expect(explain('LOADING Redis is loading the dataset in memory')).toBeUndefined();
    const authority = 'self-signed certificate in certificate chain';
    expect(explain(authority, 'SELF_SIGNED_CERT_IN_CHAIN')).toContain('NODE_EXTRA_CA_CERTS=');
    expect(explain('for another host', 'ERR_TLS_CERT_ALTNAME_INVALID')).toContain('another host');
    expect(explain("ERR unknown command 'eval'")).toContain('lacks a command');
  });
});
