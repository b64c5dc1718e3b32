import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { emptyTally } from '../search/campaign/batch.ts';
import type { CampaignFailure } from '../search/campaign/failure.ts';
import { NO_FAULTS } from '../simulation/faults.ts';
import { withoutExcess } from './campaignWorker.ts';
import { digestOf } from './contents.ts';
import { type FromWorker, readFromWorker, readJob, write } from './messages.ts';
import { addressOf, problemsWith, refusalOf } from './redisLink.ts';
import { matchFor, subjectOf } from './subject.ts';

let folder = '';
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'queue-'));
});
afterAll(() => {
  rmSync(folder, { recursive: true });
});

/** Gives the path. */
function file(name: string, content: string): string {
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
  refusal: { boundary: 'B1', clause: 'a law', message: 'refused' },
  length: 1,
};

describe('the digest of a module', () => {
  const main = () => file('main.ts', "import { a } from './a.js';\nimport 'dep/part';\n");

  test('changes with what it imports, and not with where it is', () => {
    file('a.ts', "export * from './main.js';");
    file('node_modules/dep/package.json', '{"version":"1.0.0"}');
    const first = digestOf(main());
    file('copy/main.ts', "import { a } from './a.js';\nimport 'dep/part';\n");
    file('copy/a.ts', "export * from './main.js';");
    expect(digestOf(join(folder, 'copy/main.ts'))).toBe(first);

    file('node_modules/dep/package.json', '{"version":"1.0.1"}');
    const second = digestOf(main());
    file('a.ts', "export * from './main.js'; // changed");
    expect(new Set([first, second, digestOf(main())]).size).toBe(3);
  });

  test('decides which module a worker loads', () => {
    const subject = subjectOf(main());
    const copy = file('elsewhere/x.ts', 'another');
    const match = (modules: string[]) =>
      matchFor(subject, { ownProgram: subject.program, modules });
    expect(match([copy, main()])).toEqual({ system: main() });
    // A path that is not below the folder of the worker is not looked at.
    expect(match([copy])).toEqual({ objection: expect.stringContaining('--module') });
  });

  test('keeps workers with other code away, whatever their version is', () => {
    const subject = subjectOf('lock');
    const known = { ownProgram: subject.program, modules: [] };
    expect(matchFor(subject, known)).toEqual({ system: 'lock' });
    const others = [
      { ...subject, program: 'x' },
      { ...subject, program: 'x', version: '9.0.0' },
    ];
    const objections = others.map((other) => matchFor(other, known));
    expect(objections).toEqual([
      { objection: expect.stringContaining('other code or packages') },
      { objection: expect.stringContaining('version 9.0.0') },
    ]);
    expect(matchFor({ ...subject, system: 'chess' }, known)).toEqual({
      objection: 'it has no system chess',
    });
  });
});

describe('a message', () => {
  const tally = { ...emptyTally(), checked: { B0: 5, B5: Number.NaN } };
  const message: FromWorker = { worker: 'w', says: { batch: 1, result: { tally, failure } } };

  test('is read as it was written', () => {
    expect(readFromWorker(write(message))).toEqual(message);
    const order = {
      system: 'lock',
      level: 'impl',
      options: { hosts: undefined },
      seed: -1,
      runs: 5,
    };
    const job = { batch: 0, order } as const;
    expect(readJob(write(job))).toEqual(job);
  });

  test.each([
    ['nothing', ''],
    ['no JSON', '{'],
    ['an unknown kind of value', '{"$chess":1}'],
    ['another message', '{"worker":"w","says":{}}'],
    ['a result without a tally', '{"worker":"w","says":{"batch":1,"result":{}}}'],
    ['a tally that is not of numbers', write(message).replace('"steps":0', '"steps":"0"')],
    ['a failure of another kind', write(message).replace('"service":"lock"', '"service":7')],
  ])('is not read if it is %s', (_, text) => {
    expect(readFromWorker(text)).toBeUndefined();
    expect(readJob(text)).toBeUndefined();
  });

  test('leaves out a schedule that is too long, for the plan leads to the same', () => {
    const result = { tally, failure, others: [] };
    expect(withoutExcess(result)).toEqual(result);
    const says = 'x'.repeat(20_000_000);
    const long = { ...failure, schedule: { events: [{ from: 'a', to: 'b', says }] } };
    const { schedule, foundIn, ...rest } = failure;
    expect(withoutExcess({ tally, failure: long }).failure).toEqual({ ...rest, config: foundIn });
  });
});

describe('the Redis that a user gives', () => {
  test('is shown without what is secret', () => {
    expect(addressOf('rediss://user:pass@host:1234/2?password=pass')).toBe('rediss://host:1234/2');
    expect(addressOf('redis://host')).toBe('redis://host');
  });

  test.each(['', 'localhost:6379', 'http://localhost', 'redis://', '/tmp/redis.sock'])(
    'cannot be at "%s"',
    (url) => expect(() => addressOf(url)).toThrow('must be a URL such as redis://localhost:6379'),
  );

  test('must not be too old, and should not delete what it holds', () => {
    const info = (version: string, policy: string) =>
      `# Server\r\nredis_version:${version}\r\nmaxmemory_policy:${policy}\r\n`;
    expect(() => problemsWith(info('6.0.16', 'noeviction'))).toThrow('take 6.2 or newer');
    expect(() => problemsWith(info('5.9.1', 'noeviction'))).toThrow('version 5.9');
    expect(problemsWith(info('6.2.0', 'noeviction'))).toEqual([]);
    expect(problemsWith(info('10.0.0', 'allkeys-lru'))).toEqual([
      expect.stringContaining('maxmemory-policy allkeys-lru'),
    ]);
  });

  test.each([
    ['redis_mode:sentinel\nmaster0:name=m,status=ok,address=10.0.0.1:6379,slaves=1', 'a Sentinel'],
    ['redis_mode:standalone\nrole:slave\nmaster_host:10.0.0.1\nmaster_port:6379', 'a replica'],
  ])('is told where another one knows it', (info, what) => {
    const told = new RegExp(`${what}; give the address .*, 10.0.0.1:6379$`);
    expect(() => problemsWith(info.replaceAll('\n', '\r\n'))).toThrow(told);
  });

  test('is waited for, unless only its user can help', () => {
    const refusal = (message: string, code?: string) =>
      refusalOf(Object.assign(new Error(message), { code }), 'redis://host', 'app');
    expect(refusal('connect ECONNREFUSED', 'ECONNREFUSED')).toBeUndefined();
    expect(refusal('LOADING Redis is loading the dataset in memory')).toBeUndefined();
    const authority = 'self-signed certificate in certificate chain';
    expect(refusal(authority, 'SELF_SIGNED_CERT_IN_CHAIN')).toContain('NODE_EXTRA_CA_CERTS=');
    expect(refusal('for another host', 'ERR_TLS_CERT_ALTNAME_INVALID')).toContain('another host');
    expect(refusal("ERR unknown command 'eval'")).toContain('lacks a command');
  });
});
