import { expect, test } from 'vitest';
import type { ServerHealth } from '../../../impl/client/health.ts';
import type { ServiceIdentity } from '../../../impl/identity/identity.ts';
import { describeStatus, statusJson } from './statusCommand.ts';

const servers = ['a', 'b', 'c'].map((friendlyName, index) => ({
  friendlyName,
  endPoint: friendlyName,
  publicKey: new Uint8Array(0),
  host: '10.0.0.1',
  port: index + 1,
}));
const service: ServiceIdentity = {
  friendlyName: 'MyKV',
  serviceType: 'IronRSLKV',
  servers,
  useSsl: true,
};
const health = { leads: 1, operation: 12_345, memoryBytes: 92 * 2 ** 20, uptimeSeconds: 93_784 };
const [a, b, c] = servers as [
  ServiceIdentity['servers'][0],
  (typeof servers)[0],
  (typeof servers)[0],
];
const statuses: readonly ServerHealth[] = [
  { server: a, connectionError: undefined, hello: { version: '0.2.0', health } },
  { server: b, connectionError: undefined, hello: undefined },
  {
    server: c,
    connectionError: 'connect ECONNREFUSED\u001b[31m',
    hello: { version: '0.2.0', health },
  },
];

test('the table shows the status of each server, and which is unreachable', () => {
  expect(describeStatus(service, statuses, '0.2.0')).toBe(
    [
      'MyKV (IronRSLKV): 2 of 3 servers answer',
      '  server  release  leads  operation  memory  up for',
      '  a       0.2.0    yes    12,345     92 MiB  1 d 2 h',
      '  b       unknown',
      '  c                                                   not reached: connect ECONNREFUSED\\u001b[31m',
    ].join('\n'),
  );
});

test('it shows how full a store is, and how many writes it has rejected', () => {
  const full = { storeBytes: 95 * 2 ** 20, storeBudgetBytes: 100 * 2 ** 20, writesRefused: 0 };
  const linesFor = (rejectedCounts: readonly number[]) =>
    describeStatus(
      service,
      rejectedCounts.map((writesRefused) => ({
        server: a,
        connectionError: undefined,
        hello: { version: '0.2.0', health: { ...full, writesRefused } },
      })),
      '0.2.0',
    ).split('\n');
  expect(linesFor([0])).toEqual([
    expect.any(String),
    '  server  release  store',
    '  a       0.2.0    95 MiB of 100 MiB',
  ]);
  expect(linesFor([0, 7])).toEqual([
    expect.any(String),
    '  server  release  store              rejected writes',
    '  a       0.2.0    95 MiB of 100 MiB',
    '  a       0.2.0    95 MiB of 100 MiB  7',
  ]);
});

test('it names a stalled disk, but not one that works', () => {
  const servers = [0, 65].map((diskStallSeconds) => ({
    server: a,
    connectionError: undefined,
    hello: { version: '0.2.0', health: { diskStallSeconds }, unreachable: ['b'] },
  }));
  expect(describeStatus(service, servers, '0.2.0').split('\n').slice(2)).toEqual([
    '  a       0.2.0    cannot reach b',
    '  a       0.2.0    disk stalled for 1 min 5 s; cannot reach b',
  ]);
});

test('the JSON output has all metrics', () => {
  expect(JSON.parse(statusJson(service, statuses))).toEqual({
    service: 'MyKV',
    type: 'IronRSLKV',
    servers: [
      { name: 'a', address: '10.0.0.1:1', release: '0.2.0', ...health },
      { name: 'b', address: '10.0.0.1:2' },
      { name: 'c', address: '10.0.0.1:3', error: 'connect ECONNREFUSED\u001b[31m' },
    ],
  });
});

test('it shows why a server was refused, as its peers report it', () => {
  const refusing = [{ server: a, hello: { refused: { c: 'is an older copy' } } }, statuses[2]];
  expect(describeStatus(service, refusing).split('\n').slice(-2)).toEqual([
    'a has refused c: it is an older copy',
    expect.stringContaining('must stay stopped'),
  ]);
  expect(JSON.parse(statusJson(service, refusing)).servers[1].refusals).toEqual([
    { by: 'a', reason: 'is an older copy' },
  ]);
});
