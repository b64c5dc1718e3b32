import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { createCerts } from '../../../impl/identity/createCerts.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { add, describeChange, lead, remove, replace } from './rslAdminCommand.ts';

let outputdir: string;
let service: object;

beforeAll(async () => {
  outputdir = mkdtempSync(join(tmpdir(), 'ironfleet-'));
  const settings = ['name=Kv', 'admins=1', 'addr1=h', 'port1=1', `outputdir=${outputdir}`];
  await createCerts(settings, { now: new Date(), print: () => {}, keyBits: 2048 });
  service = JSON.parse(readFileSync(join(outputdir, 'Kv.IronRSLKV.service.txt'), 'utf8'));
});

afterAll(() => rmSync(outputdir, { recursive: true, force: true }));

test.each([
  [{ Administrators: undefined }, remove, ['1'], 'because it has no administrators: create a new'],
  [{ UseSsl: false }, remove, ['1'], 'because it has no TLS'],
  [{ UseSsl: false }, lead, ['1'], 'recognise administrators only over TLS'],
  [{ ServiceType: 'IronSHT' }, remove, ['1'], 'only replicated services have members'],
  [{}, remove, ['1'], 'may change its members (Kv.IronRSLKV.admin1): give the private key'],
  [{}, replace, ['port=1'], 'The server is missing'],
  [{}, add, ['port=1'], 'with addr=HOST and port=N'],
])('an impossible change is rejected with a hint: %j', (overrides, command, args, message) => {
  const path = join(outputdir, 'service.txt');
  writeFileSync(path, JSON.stringify({ ...service, ...overrides }));
  const run = () => command([path, ...args]);
  expect(run).toThrow(UsageError);
  expect(run).toThrow(message);
});

test.each([
  [9, 'leave it on'],
  [10, 'may be switched off permanently'],
])(
  'if the new voters have saved %i of 10 old operations, the advice is "%s"',
  (checkpoint, advice) => {
    const server = { server: { friendlyName: 'server2' }, status: { checkpoint } };
    const cluster = {
      service: { friendlyName: 'Kv', serviceType: 'IronRSLKV' },
      members: { number: 1, voters: [1], from: 10 },
      servers: new Map([[1, server]]),
    };
    expect(describeChange(cluster, cluster, { leaving: 0 })).toContain(advice);
  },
);
