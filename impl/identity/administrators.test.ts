import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { UsageError } from '../support/usageError.ts';
import { createCerts } from './createCerts.ts';
import { readServiceIdentity } from './identity.ts';
import { serviceFileText } from './identityText.ts';

let directory: string;
let path: string;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'administrators-'));
  path = join(directory, 'S.IronSHT.service.txt');
  await createCerts(
    ['name=S', 'type=IronSHT', `outputdir=${directory}`, 'addr1=localhost', 'port1=1', 'admins=2'],
    { now: new Date(), print: () => undefined, keyBits: 2048 },
  );
});

afterAll(() => rmSync(directory, { recursive: true }));

const read = (text: string): ReturnType<typeof readServiceIdentity> => {
  const file = join(directory, 'changed.txt');
  writeFileSync(file, text);
  return readServiceIdentity(file);
};

describe('the administrators in a service file', () => {
  test('round-trip through the file', () => {
    const service = readServiceIdentity(path);
    expect(service.administrators?.map(({ friendlyName }) => friendlyName)).toEqual([
      'S.IronSHT.admin1',
      'S.IronSHT.admin2',
    ]);
    expect(serviceFileText(service)).toBe(readFileSync(path, 'utf8'));
  });

  test('may be an empty list, which differs from having no list', () => {
    const { administrators: _, ...service } = readServiceIdentity(path);
    expect('administrators' in read(serviceFileText(service))).toBe(false);
    const withEmptyList = { ...service, administrators: [] };
    expect(read(serviceFileText(withEmptyList))).toEqual(withEmptyList);
  });

  test('do not affect the rest of the file', () => {
    const service = readServiceIdentity(path);
    const { administrators: _, ...without } = service;
    const text = serviceFileText(without);
    expect(serviceFileText(service).startsWith(text.slice(0, -1))).toBe(true);
    expect(text.endsWith(',"UseSsl":true}')).toBe(true);
  });

  test.each<[string, (administrator: { PublicKey: string }) => unknown, string]>([
    ['that are not an array', () => 'all', 'Administrators must be an array'],
    ['with a null element', () => [null], 'Administrators[0] must be an object'],
    ['without a key', () => [{ FriendlyName: 'a' }], 'Administrators[0].PublicKey must be base64'],
    ['without a name', ({ PublicKey }) => [{ PublicKey }], 'FriendlyName must be a string'],
    [
      'with an invalid key',
      () => [{ FriendlyName: 'a', PublicKey: 'AAAA' }],
      'Administrators[0].PublicKey must be an RSA public key',
    ],
    [
      'with a duplicate key',
      ({ PublicKey }) => [
        { FriendlyName: 'a', PublicKey },
        { FriendlyName: 'b', PublicKey },
      ],
      'Administrators must not contain the same key twice',
    ],
  ])('%s are rejected', (_, change, message) => {
    const json = JSON.parse(readFileSync(path, 'utf8'));
    const text = JSON.stringify({ ...json, Administrators: change(json.Administrators[0]) });
    expect(() => read(text)).toThrow(UsageError);
    expect(() => read(text)).toThrow(message);
  });
});
