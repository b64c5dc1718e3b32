import {
  afterEach,
  beforeAll,
  beforeEach,
  describe,
  expect,
  onTestFinished,
  test,
  vi,
} from 'vitest';
import {
  makeIdentities,
  nextPacket,
  sendText,
  TransportFixture,
  textOf,
  until,
} from '../../harness/dev/testing/servers/transports.ts';
import { fingerprint, type PrivateIdentity, type ServiceIdentity } from '../identity/identity.ts';
import { signService } from '../identity/signService.ts';
import type { KnownStarts } from '../storage/peerStarts.ts';
import { PeerStores } from '../storage/peerStores.ts';
import { createHandshake } from './connection/handshake.ts';
import type { IdentifiedSocket } from './connection/pendingConnection.ts';
import type { Transport } from './transport.ts';
import { DEFAULT_LIMITS } from './transportLimits.ts';
import { encodeFrame } from './wire/frame.ts';
import { encodeHello, type Hello, HelloReader, isHello } from './wire/hello.ts';
import { encodeRelayed } from './wire/relayFrames.ts';

/** Three servers, the administrator, and a client. */
let identities: readonly PrivateIdentity[];
let bench: TransportFixture;
let initial: ServiceIdentity;
const warnings: string[] = [];

afterEach(() => bench.close());

const identity = (index: number): PrivateIdentity => identities[index] as PrivateIdentity;
const endPoint = (index: number): string => identity(index).endPoint;

const start = (index: number, service = initial): Promise<Transport> =>
  bench.start(index, {
    service,
    limits: { silenceMs: 100 },
    terms: { parameters: { compatible: false }, warn: (line) => warnings.push(line) },
  });

/** The signed service file of a configuration with these servers. */
function fileOf(
  number: number,
  indices: readonly number[],
  base = bench.service,
  joining?: number,
) {
  const change = { number, first: fingerprint(initial), founders: 2, joining };
  const all = base.servers.map((server, index) => ({ ...server, number: index }));
  const servers = all.filter((_, index) => indices.includes(index));
  return signService({ ...initial, servers, change }, initial, identity(3));
}

const applyFile = (server: Transport, { text }: { readonly text: string }) =>
  server.flow.meet(Buffer.from(text), true);

/** For the first server. */
const announceStarts = (server: Transport, knownStarts: KnownStarts): void =>
  server.announce.data({ stores: PeerStores.inMemory(endPoint(0)), knownStarts });

/** Opens a raw connection to the first server, sends a hello, and collects the server's hellos. */
async function connectWithHello(me: PrivateIdentity, hello: Hello) {
  const [server] = initial.servers;
  if (server === undefined) throw new Error('there is no server');
  const { socket, reader } = await new Promise<IdentifiedSocket>((opened, failed) => {
    createHandshake(initial, me, DEFAULT_LIMITS).dial(server, { opened, failed });
  });
  const hellos: (Hello | undefined)[] = [];
  const helloReader = new HelloReader();
  const read = (): void => {
    for (let frame = reader.next(); frame; frame = reader.next()) {
      if (isHello(frame)) hellos.push(helloReader.read(frame));
    }
  };
  socket.on('error', () => {}); // The server closes it at the end of the test.
  socket.on('data', (chunk: Uint8Array) => {
    reader.feed(chunk);
    read();
  });
  read();
  const sendHello = (content: Hello) =>
    encodeHello(content).map((one) => socket.write(encodeFrame(one)));
  sendHello(hello);
  return { socket, hellos, sendHello };
}

describe.each([
  ['rsa', 'ed25519'],
  ['ed25519', 'rsa'],
])('with %s keys, and a client with %s', (kind, otherKind) => {
  beforeAll(async () => {
    identities = [
      ...(await makeIdentities(4, kind)),
      ...(await makeIdentities(5, otherKind)).slice(4),
    ];
  });

  /** The service begins with the first two servers. */
  beforeEach(async () => {
    warnings.length = 0;
    bench = new TransportFixture(identities, true);
    for (const index of [0, 1, 2]) await bench.assignFreePort(index);
    const { servers } = bench.service;
    initial = {
      ...bench.service,
      servers: servers.slice(0, 2),
      administrators: servers.slice(3, 4),
    };
  });

  test('a client whose queue is full learns of a change of members once it has drained', async () => {
    const [one, two] = [await start(0), await start(1)];
    const { hellos } = await connectWithHello(identity(4), { takesNews: true });
    await until(() => hellos.length > 0 && two.servers.reached.size === 1);
    while (one.hasCapacityFor(endPoint(4))) one.send(endPoint(4), new Uint8Array(1_000));
    const file = fileOf(1, [0, 1, 2]);
    applyFile(one, file);
    await until(() => two.servers.service.change !== undefined);
    expect(hellos.at(-1)?.members).toBeUndefined();
    one.flush();
    await until(() => hellos.at(-1)?.members === file.text);
  });

  test('an in-process client learns of a change of members, even of an earlier one', async () => {
    const [one, file, receivedMembers] = [await start(0), fileOf(1, [0, 1, 2]), vi.fn()];
    one.clients.join('early', { receivedMembers });
    applyFile(one, file);
    one.clients.join('late', { receivedMembers });
    await Promise.resolve();
    expect(receivedMembers.mock.calls).toEqual([[file.text], [file.text]]);
  });

  describe('a server that has missed changes', () => {
    test('trusts a new member that reaches it, even at its limit of clients', async () => {
      const terms = { parameters: { compatible: false }, warn() {} };
      const one = await bench.start(0, {
        service: initial,
        terms,
        clientLimit: () => ({ clients: 0 }),
      });
      const file = fileOf(2, [0, 2]);
      const three = await start(2, file.service);
      applyFile(three, file);
      await until(() => one.servers.reached.has(endPoint(2)));
      expect(one.flow.laterMemberIndex(endPoint(2), 0)).toBe(2);
      expect(one.flow.laterMemberIndex(endPoint(4), 0)).toBeUndefined();
    });

    const forged = () => ({
      text: fileOf(2, [0, 2]).text.replace('"Founders"', '"Other":1,"Founders"'),
    });

    test.each([
      ['whose change may not be decided', () => [fileOf(1, [0, 1, 2])]],
      ['that was only prepared to join', () => [fileOf(3, [0, 1, 2], bench.service, 2)]],
      ['that a newer file omits', () => [fileOf(2, [0, 2]), fileOf(3, [0]), fileOf(2, [0, 2])]],
      ['whose file has a wrong signature', () => [forged()]],
    ])('does not trust a server %s', async (_, files) => {
      const one = await start(0);
      for (const { text } of files()) {
        const { hellos } = await connectWithHello(identity(4), { members: text });
        await until(() => hellos.length > 0);
      }
      expect(one.flow.laterMemberIndex(endPoint(2), 0)).toBeUndefined();
    });
  });

  describe('servers', () => {
    test('learn of a new one from each other, and connect with it', async () => {
      const [one, two] = [await start(0), await start(1)];
      await until(() => one.servers.reached.size === 1 && two.servers.reached.size === 1);
      const file = fileOf(1, [0, 1, 2]);
      const three = await start(2, file.service);
      // The others treat it as a client until they get the new file.
      await until(() => three.servers.reached.size === 2);
      expect(one.servers.reached.size).toBe(1);
      expect(applyFile(one, file)).toEqual(
        new Map([0, 1, 2].map((index) => [index, endPoint(index)])),
      );
      await until(
        () =>
          one.servers.reached.size === 2
          && two.servers.reached.size === 2
          && three.servers.reached.size === 2,
      );
      expect(two.servers.service).toEqual(file.service);
      sendText(two, endPoint(2), 'welcome');
      expect(textOf(await nextPacket(three))).toBe('welcome');
      sendText(three, endPoint(0), 'thanks');
      expect(textOf(await nextPacket(one))).toBe('thanks');
      expect(warnings).toEqual([]);
    });

    test('stay connected to a removed server, but no longer dial it', async () => {
      const [one, two] = [await start(0), await start(1)];
      await until(() => one.servers.reached.size === 1 && two.servers.reached.size === 1);
      applyFile(one, fileOf(1, [0]));
      expect(one.servers.reached.size).toBe(0);
      await until(() => two.servers.service.change !== undefined);
      sendText(two, endPoint(0), 'farewell');
      expect(textOf(await nextPacket(one))).toBe('farewell');
      sendText(one, endPoint(1), 'thanks');
      expect(textOf(await nextPacket(two))).toBe('thanks');
      // The removed server gets no more replies, and must not redial because of that.
      const { connectionsOpened } = two.counters;
      for (let count = 0; count < 10; count++) {
        sendText(two, endPoint(0), 'ping');
        await nextPacket(one);
        await new Promise((resolve) => setTimeout(resolve, 30));
      }
      expect(two.counters.connectionsOpened).toBe(connectionsOpened);
      await two.close();
      const { dialsFailed } = one.counters;
      sendText(one, endPoint(1), 'are you there');
      await until(() => one.counters.droppedUnroutable === 1);
      expect(one.counters.dialsFailed).toBe(dialsFailed);
    });

    test('that missed several changes find the current members', async () => {
      const [one, three] = [await start(0), await start(2, fileOf(1, [0, 1, 2]).service)];
      applyFile(one, fileOf(1, [0, 1, 2]));
      applyFile(one, fileOf(2, [0, 1, 2]));
      const latest = fileOf(3, [1, 2]);
      applyFile(one, latest);
      await until(() => three.servers.service.change?.number === 3);
      await one.close();
      const two = await start(1);
      await until(() => two.servers.reached.size === 1 && three.servers.reached.size === 1);
      expect(two.servers.service).toEqual(latest.service);
    });

    test.each(['signed', 'given'])(
      'are reached if only the %s file has the right address',
      async (right) => {
        const closedPort = bench.service.servers[2]?.port ?? 0; // No process listens there.
        const moved = (service: ServiceIdentity): ServiceIdentity => ({
          ...service,
          servers: service.servers.map((server, index) =>
            index === 1 ? { ...server, port: closedPort } : server,
          ),
        });
        const one = await start(0, right === 'given' ? initial : moved(initial));
        applyFile(
          one,
          fileOf(1, [0, 1], right === 'signed' ? bench.service : moved(bench.service)),
        );
        const two = await bench.start(1); // It never dials.
        await until(() => one.counters.connectionsOpened === 1);
        sendText(one, endPoint(1), 'found');
        expect(textOf(await nextPacket(two))).toBe('found');
        expect(one.servers.service.servers[1]?.port).toBe(two.port);
      },
    );

    test('use the newest file, and the decided one if two have the same number', async () => {
      const one = await start(0);
      const [older, newer, other] = [fileOf(1, [0]), fileOf(2, [0, 2]), fileOf(2, [0, 1])];
      applyFile(one, newer);
      expect(applyFile(one, older)).toEqual(new Map([[0, endPoint(0)]]));
      expect(one.servers.service).toEqual(newer.service);
      applyFile(one, other);
      expect(one.servers.service).toEqual(other.service);
      expect(one.flow.meet(new Uint8Array(0), true)).toEqual(
        new Map([0, 1].map((index) => [index, endPoint(index)])),
      );
      expect(one.flow.meet(Buffer.from('{}'), true)).toBe(undefined);
      expect(warnings.join()).toContain('is not signed');
    });
  });

  describe('a server that only the own log still lists', () => {
    /** The second server has executed its removal. The first has only received the file. */
    async function startBehind() {
      const one = await start(0);
      one.flow.meet(new Uint8Array(0), true);
      one.attach({
        traffic: { carriesRequest: (bytes) => Buffer.from(bytes).includes('request') },
      });
      const file = fileOf(2, [0]);
      await connectWithHello(identity(4), { members: file.text });
      await until(() => one.servers.service.change !== undefined);
      const two = await start(1);
      await until(() => one.servers.reached.size === 1 && two.servers.reached.size === 1);
      return { one, two, file };
    }

    test('is a peer until the log removes it', async () => {
      const { one, file } = await startBehind();
      expect(one.servers.others).toEqual([]);
      applyFile(one, file);
      expect(one.servers.reached.size).toBe(0);
    });

    test('submits only requests once it has returned as a client', async () => {
      const { one, two, file } = await startBehind();
      await two.close();
      await until(() => one.servers.reached.size === 0);
      applyFile(one, file);
      const removed = await connectWithHello(identity(1), {});
      for (const text of ['proposal', 'request'])
        removed.socket.write(encodeFrame(Buffer.from(text)));
      expect(textOf(await nextPacket(one))).toBe('request');
    });

    test('takes part in the protocol, but submits no requests', async () => {
      const { one, two } = await startBehind();
      const onComparison = vi.fn();
      one.servers.onComparison = onComparison;
      two.servers.sendComparison(Buffer.from('checksum'));
      const relayed = { client: endPoint(4), bytes: Buffer.from('relayed'), isReply: false };
      two.send(endPoint(0), encodeRelayed([relayed]));
      for (const text of ['a request', 'a vote']) sendText(two, endPoint(0), text);
      expect(textOf(await nextPacket(one))).toBe('a vote');
      expect([one.waiting, onComparison.mock.calls]).toEqual([0, []]);
    });
  });

  test('a second process with the key of a server does not evict the first, however often it connects', async () => {
    const terms = { parameters: { compatible: false }, warn() {} };
    const one = await bench.start(0, { service: initial, terms });
    const two = await bench.start(1, { service: initial, terms });
    await until(() => one.servers.reached.size === 1 && two.servers.reached.size === 1);
    const { connectionsClosed } = two.counters;
    const hello = { parameters: { compatible: false }, process: 'clone', isOpening: true };
    for (let count = 0; count < 2 * DEFAULT_LIMITS.connectionsPerPeer; count++) {
      const { socket, hellos } = await connectWithHello(identity(1), hello);
      socket.write(encodeFrame(Buffer.from('from the clone')));
      await until(() => hellos.length > 0);
      // After a round trip with the original, the clone's frames have been read.
      sendText(two, endPoint(0), 'from the original');
      expect(textOf(await nextPacket(one))).toBe('from the original');
    }
    expect(two.counters.connectionsClosed).toBe(connectionsClosed);
  });

  test('a message is dropped if it arrives with the hello that shows reverted data', async () => {
    const one = await start(0);
    const history = (start) => ({ starts: [start], lastLog: 1 });
    const peers = { historyOf: () => history('seen'), recordVouched() {} };
    announceStarts(one, { own: history('own'), peers });
    const hello = { parameters: { compatible: false }, process: 'reverted' };
    const { socket, hellos } = await connectWithHello(identity(1), { ...hello, isOpening: true });
    await until(() => one.servers.reached.size === 1);
    const frames = [Buffer.from('a vote'), ...encodeHello({ ...hello, ...history('forked') })];
    socket.write(Buffer.concat(frames.map((frame) => encodeFrame(frame))));
    await until(() => hellos.some(({ isOutdated }) => isOutdated));
    expect(one.waiting).toBe(0);
  });

  test('a server that is refused as a client logs the reason', async () => {
    const terms = { parameters: { compatible: false }, warn() {} };
    await bench.start(0, { service: initial, terms, clientLimit: () => ({ clients: 0 }) });
    await start(2, fileOf(1, [0, 2]).service);
    await until(() => warnings.length > 0);
    expect(warnings[0]).toMatch(
      /takes this server for a client, and refuses it \(the limit of 0 clients/,
    );
  });

  describe('a signed file with other addresses for all servers', () => {
    /** The first server knows all others by other names than the signed file, which adds a third. */
    async function startRenamed(host = 'localhost') {
      const servers = initial.servers.map((server) => ({ ...server, host }));
      const file = fileOf(1, [0, 1, 2]);
      const one = await bench.start(0, {
        service: { ...initial, servers },
        terms: { parameters: { compatible: false }, warn: (line) => warnings.push(line) },
      });
      applyFile(one, file);
      return { one, file };
    }

    test('is not used for dialling, and only administrators get it', async () => {
      const three = await bench.start(2); // It never dials.
      const { one, file } = await startRenamed();
      await until(() => bench.log.some((line) => line.includes('its address is unknown')));
      expect(three.counters.connectionsOpened).toBe(0);
      expect(one.servers.service.servers.map(({ host }) => host)).not.toContain('127.0.0.1');
      expect(warnings).toEqual([expect.stringContaining('uses only the given ones')]);
      one.announce.host({ status: () => ({}) });
      const receivedMembers = vi.fn();
      one.clients.join('local', { receivedMembers });
      // A client cannot vouch for it.
      const client = await connectWithHello(identity(4), { members: file.text });
      const administrator = await connectWithHello(identity(3), {});
      await until(() => client.hellos.length > 0 && administrator.hellos.length > 0);
      expect([client.hellos[0]?.members, receivedMembers.mock.calls]).toEqual([undefined, []]);
      expect(administrator.hellos[0]).toMatchObject({ members: file.text, hasMoved: true });
    });

    test('is used once a server that has those addresses connects', async () => {
      const { one, file } = await startRenamed();
      const { hellos } = await connectWithHello(identity(4), {});
      await start(2, file.service);
      await until(() => hellos.at(-1)?.members === file.text);
      expect(one.servers.service.servers[2]).toEqual(file.service.servers[2]);
    });

    test.each([
      ['is still used after a restart', 'localhost', true],
      ['is not used by a copy of that server with other addresses', 'LOCALHOST', false],
    ])('%s', async (_, host, isUsed) => {
      const peers = { historyOf() {}, record() {}, recordVouched: vi.fn() };
      const own = { starts: [], lastLog: 0 };
      const { one, file } = await startRenamed();
      announceStarts(one, { own, peers });
      const three = await start(2, file.service);
      await until(() => peers.recordVouched.mock.lastCall?.[0] !== undefined);
      await Promise.all([one.close(), three.close()]);
      const { one: again } = await startRenamed(host);
      announceStarts(again, {
        own,
        peers: { ...peers, vouched: peers.recordVouched.mock.lastCall[0] },
      });
      expect(again.servers.service.servers[2].host === file.service.servers[2].host).toBe(isUsed);
    });
  });

  describe('a peer that has sent a hello', () => {
    test('receives the newest file, and later updates', async () => {
      const one = await start(0);
      const { hellos } = await connectWithHello(identity(4), {});
      await until(() => hellos.length === 1);
      expect(hellos[0]?.members).toBe(undefined);
      const files = [1, 2, 3].map((number) => fileOf(number, [0, 1]).text);
      for (const text of files) applyFile(one, { text });
      await until(() => hellos.at(-1)?.members === files[2]);
      expect(hellos).toHaveLength(2);
    });

    test('receives no updates if it is a server that does not support them', async () => {
      const one = await start(0);
      const [old, later] = [
        await connectWithHello(identity(1), { parameters: { compatible: false } }),
        await connectWithHello(identity(1), { parameters: { compatible: false }, takesNews: true }),
      ];
      await until(() => old.hellos.length === 1 && later.hellos.length === 1);
      applyFile(one, fileOf(1, [0, 1]));
      await until(() => later.hellos.length === 2);
      expect(old.hellos).toHaveLength(1);
    });

    test('is ignored if its service file is forged', async () => {
      const one = await start(0);
      const { sendHello } = await connectWithHello(identity(4), {});
      sendHello({ members: fileOf(1, [0, 2]).text.replace('"Test"', '"Tests"') });
      const forged = /Ignored a service file from .*: it does not match the signature of /;
      await until(() => bench.log.some((line) => forged.test(line)));
      expect(one.servers.service).toEqual(initial);
      sendHello({ members: fileOf(1, [0, 2]).text });
      await until(() => one.servers.service !== initial);
    });

    test('is exempt from the client limit if it is an administrator', async () => {
      const limits = { clients: 1 };
      const terms = { parameters: { compatible: false }, warn: () => {} };
      await bench.start(0, { service: initial, limits, terms });
      const rejections = [];
      for (const index of [4, 2, 3]) {
        const { hellos } = await connectWithHello(identity(index), {});
        await until(() => hellos.length === 1);
        rejections.push(hellos[0]?.refusal);
      }
      expect(rejections).toEqual([
        undefined,
        'the limit of 1 clients is reached (maxclients=)',
        undefined,
      ]);
    });

    test('receives the health as soon as the server has a host', async () => {
      // A stopped clock keeps the hello for clients in its cache. It stops after any pause between handshakes.
      const clock = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 100);
      onTestFinished(() => clock.mockRestore());
      const one = await start(0);
      one.announce.host({ health: () => ({ leads: 1 }) });
      const { hellos } = await connectWithHello(identity(4), {});
      await until(() => hellos.length === 1);
      expect(hellos[0]?.health).toEqual({ leads: 1 });
    });

    test('receives the host status for each hello if it is an administrator', async () => {
      const one = await start(0);
      let statusCalls = 0;
      one.announce.host({ status: () => ({ members: { voters: [statusCalls++] } }) });
      const client = await connectWithHello(identity(4), {});
      const administrator = await connectWithHello(identity(3), {});
      await until(() => administrator.hellos.length === 1 && client.hellos.length === 1);
      administrator.sendHello({});
      await until(() => administrator.hellos.length === 2);
      expect(administrator.hellos.map((hello) => hello?.status)).toEqual([
        { members: { voters: [0] } },
        { members: { voters: [1] } },
      ]);
      expect(client.hellos[0]).not.toHaveProperty('status');
    });
  });

  test("a client's capacity shrinks if more clients are allowed", async () => {
    const limits = { clients: 10 * DEFAULT_LIMITS.clients };
    const terms = { parameters: { compatible: false }, warn: () => {} };
    const one = await bench.start(0, { service: initial, limits, terms });
    const { hellos } = await connectWithHello(identity(4), { takesNews: true });
    await until(() => hellos.length > 0);
    expect(one.hasCapacityFor(endPoint(4))).toBe(true);
    for (let sent = 0; sent < DEFAULT_LIMITS.clientOutboxBytes / 8; sent += 1_000)
      one.send(endPoint(4), new Uint8Array(1_000));
    expect(one.hasCapacityFor(endPoint(4))).toBe(false);
  });
});
