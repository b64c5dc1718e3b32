import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect as dial } from 'node:net';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { readCredentials } from '../../../impl/identity/identity.ts';
import { ShtAdministrator } from '../../../impl/sht/client/administrator.ts';
import { ShtClient } from '../../../impl/sht/client/client.ts';
import { OriginalClient } from '../../dev/testing/original/originalClient.ts';
import {
  ackBytes,
  getBytes,
  setBytes,
  shardBytes,
  singleBytes,
} from '../../dev/testing/original/originalShtClient.ts';
import { framed, word } from '../../dev/testing/original/originalSockets.ts';
import type { ServerProcess } from '../../dev/testing/serverProcess.ts';
import { sumOfCounter } from '../../dev/testing/serverProcess.ts';
import { ironfleet } from '../../dev/testing/servers/commandLine.ts';
import { TestService } from '../../dev/testing/servers/testService.ts';
import { until } from '../../dev/testing/servers/transports.ts';
import { perTestFolder } from '../../dev/testing/testFolder.ts';

const directory = perTestFolder();
let resources: { close(): unknown }[];

beforeEach(() => {
  resources = [];
});

afterEach(() => {
  for (const resource of resources) resource.close();
});

function closeAfterTest<T extends { close(): unknown }>(resource: T): T {
  resources.push(resource);
  return resource;
}

const residentMiB = ({ pid }: ServerProcess): number => {
  const kilobytes = /^VmRSS:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
  return Number(kilobytes) / 1024;
};

/** The range of all keys, in wire format. */
const FULL_RANGE = Buffer.concat([word(1), word(0), word(1), word(42)]);
const FORGED = Buffer.from('forged');
const HOST = Buffer.alloc(32, 7);

/** Messages that only hosts or administrators may send, and ones that no sender may. */
const FORGERIES: readonly Buffer[] = [
  Buffer.concat([word(5), FULL_RANGE, word(1), word(3), framed(FORGED)]),
  Buffer.concat([word(5), FULL_RANGE, word(0)]),
  Buffer.concat([word(2), word(3), word(0), framed(FORGED)]),
  Buffer.concat([word(3), word(3), framed(HOST)]),
  shardBytes(0n, 100n, HOST),
  Buffer.concat([word(8), word(0)]),
  setBytes(3n, Buffer.alloc(1024 * 1024 + 1)),
];

/** Meaningless messages, and lengths that exceed the data. */
const MALFORMED: readonly Buffer[] = [
  Buffer.alloc(0),
  word(99),
  Buffer.concat([word(0), word(1), word(1n << 62n)]),
  singleBytes((1n << 64n) - 1n, getBytes(3n)),
  singleBytes(0, getBytes(3n)),
  singleBytes(1, Buffer.concat([word(5), FULL_RANGE, word(1n << 61n)])),
  singleBytes(1, Buffer.concat([word(1), word(3), word(0), word(1n << 40n)])),
  singleBytes(1, Buffer.concat([getBytes(3n), word(0)])),
  ackBytes(1_000_000),
  ackBytes((1n << 64n) - 1n),
  Buffer.concat([word(3), word(5), word(5)]),
];

/** Connects without TLS under a fresh name, sends a few gets, and disconnects. */
async function sendAsNewClient(port: number): Promise<void> {
  const socket = dial({ host: '127.0.0.1', port });
  socket.on('error', () => {});
  socket.write(framed(randomBytes(64)));
  for (let seqno = 1; seqno <= 3; seqno++) {
    socket.write(framed(singleBytes(seqno, getBytes(BigInt(seqno)))));
  }
  socket.resume().end();
  await once(socket, 'close');
}

describe.each([
  ['over TLS', true, 'rsa'],
  ['over TLS, with keys of another kind than the strangers', true, 'ed25519'],
  ['without TLS', false, 'rsa'],
])('hosts %s', (_, useSsl, keys) => {
  test('neither lose keys to strangers nor trust them, and keep serving', async () => {
    const service = await TestService.create('IronSHT', directory, {
      count: 2,
      administrators: 1,
      useSsl,
      keys,
    });
    const hosts = await service.startAll((number) => [
      `trace=${service.traceFile(number)}`,
      'peers=100',
    ]);
    const { identity } = service;
    const honest = closeAfterTest(await ShtClient.connect(identity));
    const key = readCredentials(service.administratorFile(1));
    const administrator = closeAfterTest(await ShtAdministrator.connect(identity, { key }));
    const KEYS = [0n, 3n, 150n, (1n << 64n) - 1n];
    const valueAt = (each: bigint): Uint8Array => new Uint8Array(Buffer.from(`value of ${each}`));
    await Promise.all(KEYS.map((each) => honest.set(each, valueAt(each))));
    const expectValuesIntact = async (): Promise<void> => {
      const found = await Promise.all(KEYS.map((each) => honest.get(each)));
      expect(found).toEqual(KEYS.map(valueAt));
    };
    await administrator.arrange([{ range: { low: 100n, high: 200n }, recipient: 1 }]);
    await expectValuesIntact();
    const before = hosts.map(residentMiB);

    const stranger = closeAfterTest(await OriginalClient.connect(identity));
    for (const host of hosts.keys()) {
      for (const [index, content] of FORGERIES.entries()) {
        stranger.send(host, singleBytes(index + 1, content));
      }
      // An answer shows that the host has read the stranger's messages.
      stranger.send(host, singleBytes(FORGERIES.length + 1, getBytes(7n)));
      await until(() =>
        stranger.received.some(({ from, bytes }) => from === host && bytes[7] === 0),
      );
    }
    await expectValuesIntact();

    const malformed = closeAfterTest(await OriginalClient.connect(identity));
    for (let round = 0; round < 50; round++) {
      for (const bytes of MALFORMED) for (const host of hosts.keys()) malformed.send(host, bytes);
      if (round % 10 === 0) await expectValuesIntact();
    }
    const greedy = closeAfterTest(await OriginalClient.connect(identity));
    for (const [host, socket] of greedy.sockets.entries()) {
      greedy.send(host, MALFORMED[0] ?? Buffer.alloc(0)); // Messages before the oversized frame still count.
      socket.write(Buffer.concat([word(64 * 1024 * 1024), Buffer.alloc(8)]));
      await until(() => socket.closed);
    }
    if (!useSsl) {
      const { port = 0 } = identity.servers[0] ?? {};
      for (let round = 0; round < 20; round++) {
        await Promise.all(Array.from({ length: 20 }, () => sendAsNewClient(port)));
        await expectValuesIntact();
      }
    }
    expect((await administrator.survey()).segments.map(({ owner }) => owner)).toEqual([0, 1, 0]);
    await administrator.arrange([{ range: { low: 0n, high: 1n << 64n }, recipient: 1 }]);
    await expectValuesIntact();
    for (const [index, host] of hosts.entries()) {
      expect(residentMiB(host) - (before[index] ?? 0)).toBeLessThan(250);
    }

    const exits = await Promise.all(hosts.map((host) => host.stop()));
    const warning = expect.stringMatching(/^WARNING - A message exceeds the limit of \d+ .*\n$/);
    expect(exits.map(({ code, stderr }) => [code, stderr])).toEqual(hosts.map(() => [0, warning]));
    // Rejected: the shard command and the oversized value. Discarded: the delegations and answers.
    expect(sumOfCounter(exits, 'refuse')).toBe(2 * hosts.length);
    expect(sumOfCounter(exits, 'discard')).toBe(5 * hosts.length);
    expect(sumOfCounter(exits, 'malformed')).toBeGreaterThan(500);
    if (!useSsl) expect(sumOfCounter(exits, 'sendBeginAfter')).toBeGreaterThan(100);
    const { code, stdout } = await ironfleet('check-trace', '--json', ...service.traceFiles);
    expect([code, JSON.parse(stdout).verdict]).toEqual([0, 'legal']);
  });
});
