import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import { onFrames } from '../../harness/testing/originalSockets.ts';
import {
  Bench,
  gone,
  makeIdentities,
  nextPacket,
  sendText,
  textOf,
  until,
} from '../../harness/testing/transports.ts';
import { endPointOf, type PrivateIdentity } from '../identity/identity.ts';
import { encodeFrame } from './frame.ts';
import { encodeHello, GreetingReader, type NamedParameters } from './hello.ts';
import type { Transport } from './transport.ts';
import { DEFAULT_LIMITS } from './transportLimits.ts';

let identities: PrivateIdentity[];
let bench: Bench;

beforeAll(async () => {
  identities = await makeIdentities(2);
});

afterEach(async () => {
  await bench.close();
});

const endPoint = (index: number): string => identities[index]?.endPoint ?? '';

/** Starts a server that goes by these parameters; `warnings` gets what it tells people. */
const start = (index: number, parameters: NamedParameters, warnings: string[] = []) =>
  bench.start(index, {
    terms: { parameters, warn: (line) => warnings.push(line) },
    limits: { greetingMs: 300 },
  });

/** What a server receives, as text; each packet once it has come. */
async function hears(server: Transport, text: string): Promise<void> {
  expect(textOf(await nextPacket(server))).toBe(text);
}

const MINE = { compatible: false, window: 256 };

describe.each([
  ['over TLS', true],
  ['without TLS', false],
])('servers %s', (_, useSsl) => {
  test('with the same parameters connect at their start and hear messages only', async () => {
    bench = new Bench(identities, useSsl);
    const warnings: string[] = [];
    const [one, two] = [await start(0, MINE, warnings), await start(1, MINE, warnings)];
    await until(() => one.reached.size === 1 && two.reached.size === 1);
    sendText(one, endPoint(1), 'to two');
    sendText(two, endPoint(0), 'to one');
    await hears(two, 'to two');
    await hears(one, 'to one');
    expect(warnings).toEqual([]);
    expect([one.counters.framesIn, one.counters.framesOut]).toEqual([1, 1]);
  });

  test.each([
    ['with other parameters', { compatible: false, window: 7 }, 'window=7', 'window=256'],
    [
      'of which one runs in the way of the original',
      { compatible: true, window: 7 },
      'compatible=true',
      'compatible=false',
    ],
  ])('%s refuse each other, and nothing is lost unnoticed', async (_, other, theirs, mine) => {
    bench = new Bench(identities, useSsl);
    const warnings: [string[], string[]] = [[], []];
    const [one, two] = [await start(0, MINE, warnings[0]), await start(1, other, warnings[1])];
    await until(() => warnings.every(({ length }) => length === 1));
    expect(warnings[0][0]).toContain(`it runs with ${theirs}, and this server with ${mine};`);
    expect(warnings[1][0]).toContain(`it runs with ${mine}, and this server with ${theirs};`);
    expect(one.refusal(endPoint(1))).toBe(`runs with ${theirs}, and this server with ${mine}`);
    expect([one.reached.size, two.reached.size]).toEqual([0, 0]);
    sendText(one, endPoint(1), 'to two');
    sendText(two, endPoint(0), 'to one');
    for (const { counters } of [one, two]) {
      await until(() => counters.droppedRefused + counters.droppedAfterRetries === 1);
      expect(counters.framesIn).toBe(0);
    }
    expect(warnings.flat()).toHaveLength(2);
  });
});

describe('a server', () => {
  test('that was refused is served once it comes back with the right parameters', async () => {
    bench = new Bench(identities, true);
    const one = await start(0, MINE);
    const wrong = await start(1, { ...MINE, window: 7 });
    await until(() => one.refusal(endPoint(1)) !== undefined);
    await wrong.close();
    const right = await start(1, MINE);
    await until(() => one.reached.size === 1 && right.reached.size === 1);
    expect(one.refusal(endPoint(1))).toBe(undefined);
    sendText(one, endPoint(1), 'welcome');
    await hears(right, 'welcome');
  });

  test('that was refused is served when it comes back as a program that does not greet', async () => {
    bench = new Bench(identities, true);
    const one = await start(0, MINE);
    const wrong = await start(1, { ...MINE, window: 7 });
    await until(() => one.refusal(endPoint(1)) !== undefined);
    await wrong.close();
    const original = await bench.start(1);
    sendText(original, endPoint(0), 'a message');
    await hears(one, 'a message');
    sendText(one, endPoint(1), 'welcome');
    await hears(original, 'welcome');
  });

  test('that was refused is served when it comes back and is silent', async () => {
    bench = new Bench(identities, true);
    const limits = { greetingMs: 300, redialRefusedMs: 10 };
    const one = await bench.start(0, { limits, terms: { parameters: MINE, warn: () => {} } });
    const wrong = await start(1, { ...MINE, window: 7 });
    await until(() => one.refusal(endPoint(1)) !== undefined);
    await wrong.close();
    const original = await bench.start(1);
    await until(() => one.refusal(endPoint(1)) === undefined);
    sendText(one, endPoint(1), 'welcome');
    await hears(original, 'welcome');
  });

  test('that does not greet is served, and people are told once', async () => {
    bench = new Bench(identities, true);
    const warnings: string[] = [];
    const original = await bench.start(1);
    const one = await start(0, MINE, warnings);
    sendText(original, endPoint(0), 'a message');
    await hears(one, 'a message');
    await until(() => warnings.length === 1);
    expect(warnings[0]).toContain("speaks only the original's protocol");
    expect(warnings[0]).toContain('start this server with compatible=true');
    sendText(original, endPoint(0), 'another');
    await hears(one, 'another');
    sendText(one, endPoint(1), 'an answer');
    await hears(original, 'an answer');
    expect(warnings).toHaveLength(1);
  });

  test('with compatible=true sends the bytes of the original', async () => {
    bench = new Bench(identities, false);
    const bytes: Buffer[] = [];
    await bench.listen(1, (socket) => socket.on('data', (chunk: Buffer) => bytes.push(chunk)));
    const one = await start(0, { compatible: true });
    sendText(one, endPoint(1), 'a message');
    const key = encodeFrame(identities[0]?.publicKey ?? new Uint8Array(0));
    const expected = Buffer.concat([key, encodeFrame(Buffer.from('a message'))]);
    await until(() => Buffer.concat(bytes).length >= expected.length);
    expect(Buffer.concat(bytes)).toEqual(expected);
  });
});

describe('a client', () => {
  /** A bare connection of somebody who greets, and the greetings that come back. */
  async function greet(server: Transport, name: string) {
    const socket = await bench.dialAs(Buffer.from(name), server);
    const reader = new GreetingReader();
    const greetings: unknown[] = [];
    onFrames(socket, (frames) => {
      for (const frame of frames) greetings.push(reader.read(frame));
    });
    for (const frame of encodeHello({})) socket.write(encodeFrame(frame));
    return { socket, greetings };
  }

  test('that greets is told the parameters and the longest request', async () => {
    bench = new Bench(identities, false);
    const server = await start(0, MINE);
    const { greetings } = await greet(server, 'one');
    await until(() => greetings.length === 1);
    const longestRequest = DEFAULT_LIMITS.clientPayloadBytes;
    expect(greetings).toEqual([expect.objectContaining({ parameters: MINE, longestRequest })]);
  });

  test('for which there is no room is told so if it greets, and else only closed', async () => {
    bench = new Bench(identities, false);
    const limits = { clients: 1, refusals: 2, greetingMs: 300 };
    const server = await bench.start(0, { limits, terms: { parameters: MINE, warn: () => {} } });
    await greet(server, 'one');
    await until(() => server.counters.connectionsOpened === 1);
    const { socket, greetings } = await greet(server, 'two');
    await gone(socket);
    expect(greetings).toEqual([
      expect.objectContaining({ refusal: 'the limit of 1 clients is reached' }),
    ]);
    const silent = await bench.dialAs(Buffer.from('three'), server);
    const rude = await bench.dialAs(Buffer.from('four'), server);
    rude.write(encodeFrame(Buffer.from('a message')));
    await gone(rude);
    expect(silent.closed).toBe(false);
    await gone(silent);
    expect(server.counters.refused.tooManyClients).toBe(3);
  });

  test('that the host refuses is told why, if it would understand', async () => {
    bench = new Bench(identities, false);
    const server = await start(0, MINE);
    const { socket, greetings } = await greet(server, 'one');
    await until(() => greetings.length === 1);
    const silent = await bench.dialAs(Buffer.from('two'), server);
    await until(() => server.counters.connectionsOpened === 2);
    for (const name of ['one', 'two', 'nobody']) {
      server.refuse(endPointOf(Buffer.from(name)), 'the table is closed');
    }
    await gone(socket);
    expect(greetings[1]).toMatchObject({ refusal: 'the table is closed' });
    expect(silent.closed).toBe(false);
  });

  test('that greets again and again is closed', async () => {
    bench = new Bench(identities, false);
    const server = await start(0, MINE);
    const { socket } = await greet(server, 'one');
    for (let count = 0; count < 32; count++) {
      for (const frame of encodeHello({})) socket.write(encodeFrame(frame));
    }
    await gone(socket);
    expect(bench.log.join()).toContain('it greets too often');
  });
});
