import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import { onFrames } from '../../../harness/dev/testing/original/originalSockets.ts';
import {
  makeIdentities,
  nextPacket,
  sendText,
  TransportFixture,
  textOf,
  until,
  untilClosed,
} from '../../../harness/dev/testing/servers/transports.ts';
import { SimulatedDisk } from '../../../harness/simulator/hosts/simulatedDisk.ts';
import { endPointOf, type PrivateIdentity } from '../../identity/identity.ts';
import { PeerStores } from '../../storage/peerStores.ts';
import type { Transport } from '../transport.ts';
import { DEFAULT_LIMITS } from '../transportLimits.ts';
import { encodeFrame } from '../wire/frame.ts';
import { encodeHello, HelloReader, type NamedParameters } from '../wire/hello.ts';

let identities: PrivateIdentity[];
let bench: TransportFixture;

beforeAll(async () => {
  identities = await makeIdentities(2);
});

afterEach(async () => {
  await bench.close();
});

const endPoint = (index: number): string => identities[index]?.endPoint ?? '';

/** Starts a server with these parameters, and collects its warnings. */
const start = (index: number, parameters: NamedParameters, warnings: string[] = []) =>
  bench.start(index, {
    terms: { parameters, warn: (line) => warnings.push(line) },
    limits: { helloTimeoutMs: 300 },
  });

/** Waits for the server's next packet and checks its text. */
async function expectReceived(server: Transport, text: string): Promise<void> {
  expect(textOf(await nextPacket(server))).toBe(text);
}

const PARAMETERS = { compatible: false, window: 256 };

describe.each([
  ['over TLS', true],
  ['without TLS', false],
])('servers %s', (_, useSsl) => {
  test('with the same parameters connect at startup and deliver only messages to the host', async () => {
    bench = new TransportFixture(identities, useSsl);
    const warnings: string[] = [];
    const [one, two] = [await start(0, PARAMETERS, warnings), await start(1, PARAMETERS, warnings)];
    await until(() => one.servers.reached.size === 1 && two.servers.reached.size === 1);
    sendText(one, endPoint(1), 'to two');
    sendText(two, endPoint(0), 'to one');
    await expectReceived(two, 'to two');
    await expectReceived(one, 'to one');
    expect(warnings).toEqual([]);
    expect([one.counters.framesIn, one.counters.framesOut]).toEqual([1, 1]);
  });

  test.each([
    ['with different parameters', { compatible: false, window: 7 }, 'window=7', 'window=256'],
    [
      'of which one runs in compatible mode',
      { compatible: true, window: 7 },
      'compatible=true',
      'compatible=false',
    ],
  ])('%s reject each other and count the dropped messages', async (_, other, theirs, mine) => {
    bench = new TransportFixture(identities, useSsl);
    const warnings: [string[], string[]] = [[], []];
    const [one, two] = [
      await start(0, PARAMETERS, warnings[0]),
      await start(1, other, warnings[1]),
    ];
    await until(() => warnings.every(({ length }) => length === 1));
    expect(warnings[0][0]).toContain(`it runs with ${theirs}, and this server with ${mine};`);
    expect(warnings[1][0]).toContain(`it runs with ${mine}, and this server with ${theirs};`);
    expect(one.flow.rejectionOf(endPoint(1))).toBe(
      `runs with ${theirs}, and this server with ${mine}`,
    );
    expect([one.servers.reached.size, two.servers.reached.size]).toEqual([0, 0]);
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
  test('that was rejected is accepted after a restart with the right parameters', async () => {
    bench = new TransportFixture(identities, true);
    const one = await start(0, PARAMETERS);
    const wrong = await start(1, { ...PARAMETERS, window: 7 });
    await until(() => one.flow.rejectionOf(endPoint(1)) !== undefined);
    await wrong.close();
    const right = await start(1, PARAMETERS);
    await until(() => one.servers.reached.size === 1 && right.servers.reached.size === 1);
    expect(one.flow.rejectionOf(endPoint(1))).toBe(undefined);
    sendText(one, endPoint(1), 'welcome');
    await expectReceived(right, 'welcome');
  });

  test('that was rejected is accepted after a restart as a program without hellos', async () => {
    bench = new TransportFixture(identities, true);
    const one = await start(0, PARAMETERS);
    const wrong = await start(1, { ...PARAMETERS, window: 7 });
    await until(() => one.flow.rejectionOf(endPoint(1)) !== undefined);
    await wrong.close();
    const original = await bench.start(1);
    sendText(original, endPoint(0), 'a message');
    await expectReceived(one, 'a message');
    sendText(one, endPoint(1), 'welcome');
    await expectReceived(original, 'welcome');
  });

  test('that was rejected is accepted if it restarts and sends nothing', async () => {
    bench = new TransportFixture(identities, true);
    const limits = { helloTimeoutMs: 300, redialRefusedMs: 10 };
    const one = await bench.start(0, { limits, terms: { parameters: PARAMETERS, warn: () => {} } });
    const wrong = await start(1, { ...PARAMETERS, window: 7 });
    await until(() => one.flow.rejectionOf(endPoint(1)) !== undefined);
    await wrong.close();
    const original = await bench.start(1);
    await until(() => one.flow.rejectionOf(endPoint(1)) === undefined);
    sendText(one, endPoint(1), 'welcome');
    await expectReceived(original, 'welcome');
  });

  test('that sends no hello is accepted, with one warning', async () => {
    bench = new TransportFixture(identities, true);
    const warnings: string[] = [];
    const original = await bench.start(1);
    const one = await start(0, PARAMETERS, warnings);
    sendText(original, endPoint(0), 'a message');
    await expectReceived(one, 'a message');
    await until(() => warnings.length === 1);
    expect(warnings[0]).toContain("speaks only the original's protocol");
    expect(warnings[0]).toContain('start this server with compatible=true');
    sendText(original, endPoint(0), 'another');
    await expectReceived(one, 'another');
    sendText(one, endPoint(1), 'an answer');
    await expectReceived(original, 'an answer');
    expect(warnings).toHaveLength(1);
  });

  test('with compatible=true sends the bytes of the original', async () => {
    bench = new TransportFixture(identities, false);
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
  /** Opens a raw connection, sends a hello, and collects the server's hellos. */
  async function connectWithHello(server: Transport, name: string, hello = {}) {
    const socket = await bench.dialAs(Buffer.from(name), server);
    const reader = new HelloReader();
    const hellos: unknown[] = [];
    onFrames(socket, (frames) => {
      for (const frame of frames) hellos.push(reader.read(frame));
    });
    for (const frame of encodeHello(hello)) socket.write(encodeFrame(frame));
    return { socket, hellos };
  }

  test('that sends a hello receives the parameters and the maximum request length', async () => {
    bench = new TransportFixture(identities, false);
    const server = await start(0, PARAMETERS);
    const { hellos } = await connectWithHello(server, 'one');
    await until(() => hellos.length === 1);
    const longestRequest = DEFAULT_LIMITS.clientPayloadBytes;
    expect(hellos).toEqual([expect.objectContaining({ parameters: PARAMETERS, longestRequest })]);
  });

  test('over the client limit is disconnected, with the reason if it sends a hello', async () => {
    bench = new TransportFixture(identities, false);
    const limits = { clients: 1, rejectedClients: 2, helloTimeoutMs: 300 };
    const server = await bench.start(0, {
      limits,
      terms: { parameters: PARAMETERS, warn: () => {} },
    });
    await connectWithHello(server, 'one');
    await until(() => server.counters.connectionsOpened === 1);
    const { socket, hellos } = await connectWithHello(server, 'two');
    await untilClosed(socket);
    expect(hellos).toEqual([
      expect.objectContaining({ refusal: 'the limit of 1 clients is reached (maxclients=)' }),
    ]);
    const silent = await bench.dialAs(Buffer.from('three'), server);
    const withoutHello = await bench.dialAs(Buffer.from('four'), server);
    withoutHello.write(encodeFrame(Buffer.from('a message')));
    await untilClosed(withoutHello);
    expect(silent.closed).toBe(false);
    await untilClosed(silent);
    expect(server.counters.refused.tooManyClients).toBe(3);
  });

  test('of another server does not count against the limit, up to a bound', async () => {
    bench = new TransportFixture(identities, false);
    const server = await bench.start(0, {
      limits: { clients: 1, rejectedClients: 200, helloTimeoutMs: 60_000 },
      terms: { parameters: PARAMETERS, warn: () => {} },
    });
    async function isAdmitted(name: string, isServerClient: boolean): Promise<boolean> {
      const { hellos } = await connectWithHello(server, name, { isServerClient });
      await until(() => hellos.length > 0);
      return hellos[0].refusal === undefined;
    }
    expect(await isAdmitted('early', true)).toBe(true);
    expect([await isAdmitted('one', false), await isAdmitted('two', false)]).toEqual([true, false]);
    for (let count = 2; count <= 66; count++) {
      const attempts = [await isAdmitted(`${count}`, true), await isAdmitted(`${count}`, true)];
      expect(attempts).toEqual([false, count <= 64]);
    }
  });

  test('that the host rejects receives the reason, if it supports hellos', async () => {
    bench = new TransportFixture(identities, false);
    const server = await start(0, PARAMETERS);
    const { socket, hellos } = await connectWithHello(server, 'one');
    await until(() => hellos.length === 1);
    const silent = await bench.dialAs(Buffer.from('two'), server);
    await until(() => server.counters.connectionsOpened === 2);
    for (const name of ['one', 'two', 'unknown']) {
      server.flow.reject(endPointOf(Buffer.from(name)), 'the table is closed');
    }
    await untilClosed(socket);
    expect(hellos[1]).toMatchObject({ refusal: 'the table is closed' });
    expect(silent.closed).toBe(false);
  });

  test.each([
    ['a long message', { clientPayloadBytes: 500 }, encodeFrame(Buffer.alloc(501))],
    [
      'more than the server may buffer',
      { heldBytes: 500 },
      encodeFrame(Buffer.alloc(9000)).subarray(0, 900),
    ],
  ])('that sends %s receives the limit, which the server logs too', async (_, limits, bytes) => {
    bench = new TransportFixture(identities, false);
    const warnings: string[] = [];
    const onLimit = (text: string) => warnings.push(text);
    const server = await bench.start(0, {
      limits,
      onLimit,
      terms: { parameters: PARAMETERS, warn: onLimit },
    });
    const { socket, hellos } = await connectWithHello(server, 'one');
    await until(() => hellos.length === 1);
    socket.write(bytes);
    await untilClosed(socket);
    expect(hellos[1]).toMatchObject({
      parameters: PARAMETERS,
      closeReason: expect.stringMatching(/limit .. 500/),
    });
    expect(warnings).toEqual([expect.stringContaining('the limit of 500 bytes')]);
  });

  test('that sends too many hellos is disconnected', async () => {
    bench = new TransportFixture(identities, false);
    const server = await start(0, PARAMETERS);
    const { socket } = await connectWithHello(server, 'one');
    for (let count = 0; count < 32; count++) {
      for (const frame of encodeHello({})) socket.write(encodeFrame(frame));
    }
    await untilClosed(socket);
    await until(() => bench.log.join().includes('it sends too many hellos'));
  });
});

test('a new store is admitted although the hello that confirms it is behind a full inbox', async () => {
  bench = new TransportFixture(identities, false);
  const options = {
    terms: { parameters: PARAMETERS, warn() {} },
    limits: { inboxBytes: 100, silenceMs: 500 },
  };
  const newcomer = await bench.start(0, options);
  await until(() => bench.log.length > 0); // Its own attempt fails, so there is one connection.
  const peer = await bench.start(1, options);
  const storesOf = (index) =>
    new PeerStores(new SimulatedDisk(), endPoint(index), { id: `${index}`, isNew: index === 0 });
  peer.announce.data({ stores: storesOf(1) });
  await until(() => peer.servers.reached.size === 1 && newcomer.servers.reached.size === 1);
  sendText(peer, endPoint(0), 'x'.repeat(200));
  await until(() => newcomer.waiting > 0);
  const stores = storesOf(0);
  stores.onPeerReport = () => stores.admitBy([endPoint(1)]);
  newcomer.announce.data({ stores: stores });
  await expect.poll(() => stores.isAdmitted).toBe(true);
});
