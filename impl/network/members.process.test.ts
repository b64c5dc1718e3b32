import { afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import {
  Bench,
  makeIdentities,
  nextPacket,
  sendText,
  textOf,
  until,
} from '../../harness/testing/transports.ts';
import { fingerprint, type PrivateIdentity, type ServiceIdentity } from '../identity/identity.ts';
import { signService } from '../identity/signService.ts';
import { encodeFrame } from './frame.ts';
import { handshakeOf } from './handshake.ts';
import { encodeHello, GreetingReader, type Hello, isGreeting } from './hello.ts';
import type { Opened } from './opening.ts';
import type { Transport } from './transport.ts';
import { DEFAULT_LIMITS } from './transportLimits.ts';

/** Three servers, the administrator, and a client. */
let identities: readonly PrivateIdentity[];
let bench: Bench;
let first: ServiceIdentity;
const warnings: string[] = [];

beforeAll(async () => {
  identities = await makeIdentities(5);
});

/** The service begins with the first two servers. */
beforeEach(async () => {
  warnings.length = 0;
  bench = new Bench(identities, true);
  for (const index of [0, 1, 2]) await bench.vacate(index);
  const { servers } = bench.service;
  first = { ...bench.service, servers: servers.slice(0, 2), administrators: servers.slice(3, 4) };
});

afterEach(() => bench.close());

const identity = (index: number): PrivateIdentity => identities[index] as PrivateIdentity;
const endPoint = (index: number): string => identity(index).endPoint;

const start = (index: number, service = first): Promise<Transport> =>
  bench.start(index, {
    service,
    limits: { silenceMs: 100 },
    terms: { parameters: { compatible: false }, warn: (line) => warnings.push(line) },
  });

/** The signed service file of a configuration with these servers. */
function fileOf(number: number, places: readonly number[], of = bench.service) {
  const change = { number, first: fingerprint(first), founders: 2 };
  const all = of.servers.map((server, place) => ({ ...server, number: place }));
  const servers = all.filter((_, place) => places.includes(place));
  return signService({ ...first, servers, change }, first, identity(3));
}

const meet = (server: Transport, { text }: { readonly text: string }) =>
  server.meet(Buffer.from(text), true);

/** A bare connection with the first server, and the greetings that come back. */
async function greet(me: PrivateIdentity, greeting: Hello) {
  const [server] = first.servers;
  if (server === undefined) throw new Error('there is no server');
  const { socket, reader } = await new Promise<Opened>((opened, failed) => {
    handshakeOf(first, me, DEFAULT_LIMITS).dial(server, { opened, failed });
  });
  const greetings: (Hello | undefined)[] = [];
  const texts = new GreetingReader();
  const read = (): void => {
    for (let frame = reader.next(); frame; frame = reader.next()) {
      if (isGreeting(frame)) greetings.push(texts.read(frame));
    }
  };
  socket.on('error', () => {}); // The server closes it at the end of the test.
  socket.on('data', (chunk: Uint8Array) => {
    reader.feed(chunk);
    read();
  });
  read();
  const say = (what: Hello) => encodeHello(what).map((one) => socket.write(encodeFrame(one)));
  say(greeting);
  return { socket, greetings, say };
}

describe('servers', () => {
  test('learn of a new one from each other, and connect with it', async () => {
    const [one, two] = [await start(0), await start(1)];
    await until(() => one.reached.size === 1 && two.reached.size === 1);
    const file = fileOf(1, [0, 1, 2]);
    const three = await start(2, file.service);
    // It is a client of the others until they know better.
    await until(() => three.reached.size === 2);
    expect(one.reached.size).toBe(1);
    expect(meet(one, file)).toEqual(new Map([0, 1, 2].map((place) => [place, endPoint(place)])));
    await until(() => one.reached.size === 2 && two.reached.size === 2 && three.reached.size === 2);
    expect(two.service).toEqual(file.service);
    sendText(two, endPoint(2), 'welcome');
    expect(textOf(await nextPacket(three))).toBe('welcome');
    sendText(three, endPoint(0), 'thanks');
    expect(textOf(await nextPacket(one))).toBe('thanks');
    expect(warnings).toEqual([]);
  });

  test('hear one that was removed, and dial it no more', async () => {
    const [one, two] = [await start(0), await start(1)];
    await until(() => one.reached.size === 1 && two.reached.size === 1);
    meet(one, fileOf(1, [0]));
    expect(one.reached.size).toBe(0);
    await until(() => two.service.change !== undefined);
    sendText(two, endPoint(0), 'farewell');
    expect(textOf(await nextPacket(one))).toBe('farewell');
    sendText(one, endPoint(1), 'thanks');
    expect(textOf(await nextPacket(two))).toBe('thanks');
    // It gets no answers from now on, which is no reason to connect again.
    const { connectionsOpened } = two.counters;
    for (let count = 0; count < 10; count++) {
      sendText(two, endPoint(0), 'is anybody there');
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

  test('that were away for several changes find those that are there now', async () => {
    const [one, three] = [await start(0), await start(2, fileOf(1, [0, 1, 2]).service)];
    meet(one, fileOf(1, [0, 1, 2]));
    meet(one, fileOf(2, [0, 1, 2]));
    const latest = fileOf(3, [1, 2]);
    meet(one, latest);
    await until(() => three.service.change?.number === 3);
    await one.close();
    const two = await start(1);
    await until(() => two.reached.size === 1 && three.reached.size === 1);
    expect(two.service).toEqual(latest.service);
  });

  test.each(['signed', 'given'])(
    'are found if only the file that was %s is right',
    async (right) => {
      const dead = bench.service.servers[2]?.port ?? 0; // Nobody listens there.
      const moved = (service: ServiceIdentity): ServiceIdentity => ({
        ...service,
        servers: service.servers.map((server, index) =>
          index === 1 ? { ...server, port: dead } : server,
        ),
      });
      const one = await start(0, right === 'given' ? first : moved(first));
      meet(one, fileOf(1, [0, 1], right === 'signed' ? bench.service : moved(bench.service)));
      const two = await bench.start(1); // It dials nobody by itself.
      await until(() => one.counters.connectionsOpened === 1);
      sendText(one, endPoint(1), 'found');
      expect(textOf(await nextPacket(two))).toBe('found');
      expect(one.service.servers[1]?.port).toBe(two.port);
    },
  );

  test('go by the newest file, and of two with one number by that in the log', async () => {
    const one = await start(0);
    const [older, newer, other] = [fileOf(1, [0]), fileOf(2, [0, 2]), fileOf(2, [0, 1])];
    meet(one, newer);
    expect(meet(one, older)).toEqual(new Map([[0, endPoint(0)]]));
    expect(one.service).toEqual(newer.service);
    meet(one, other);
    expect(one.service).toEqual(other.service);
    expect(one.meet(new Uint8Array(0), true)).toEqual(
      new Map([0, 1].map((at) => [at, endPoint(at)])),
    );
    expect(one.meet(Buffer.from('{}'), true)).toBe(undefined);
    expect(warnings.join()).toContain('is not signed');
  });
});

describe('somebody who has greeted', () => {
  test('is told the newest file, and again when there is a newer one', async () => {
    const one = await start(0);
    const { greetings } = await greet(identity(4), {});
    await until(() => greetings.length === 1);
    expect(greetings[0]?.members).toBe(undefined);
    const files = [1, 2, 3].map((number) => fileOf(number, [0, 1]).text);
    for (const text of files) meet(one, { text });
    await until(() => greetings.at(-1)?.members === files[2]);
    expect(greetings).toHaveLength(2);
  });

  test('is told nothing more if it is a server of a release that would not understand', async () => {
    const one = await start(0);
    const [old, later] = [
      await greet(identity(1), { parameters: { compatible: false } }),
      await greet(identity(1), { parameters: { compatible: false }, takesNews: true }),
    ];
    await until(() => old.greetings.length === 1 && later.greetings.length === 1);
    meet(one, fileOf(1, [0, 1]));
    await until(() => later.greetings.length === 2);
    expect(old.greetings).toHaveLength(1);
  });

  test('is not believed if the file is forged', async () => {
    const one = await start(0);
    const { say } = await greet(identity(4), {});
    say({ members: fileOf(1, [0, 2]).text.replace('"Test"', '"Tests"') });
    const forged = /Ignored a service file from .*: it is not as .* has signed it/;
    await until(() => bench.log.some((line) => forged.test(line)));
    expect(one.service).toEqual(first);
    say({ members: fileOf(1, [0, 2]).text });
    await until(() => one.service !== first);
  });

  test('is let in as an administrator, however many clients there are', async () => {
    const limits = { clients: 1 };
    const terms = { parameters: { compatible: false }, warn: () => {} };
    await bench.start(0, { service: first, limits, terms });
    const refusals = [];
    for (const index of [4, 2, 3]) {
      const { greetings } = await greet(identity(index), {});
      await until(() => greetings.length === 1);
      refusals.push(greetings[0]?.refusal);
    }
    expect(refusals).toEqual([undefined, 'the limit of 1 clients is reached', undefined]);
  });

  test('is told the status of the host if it is an administrator, as often as it asks', async () => {
    const one = await start(0);
    let asked = 0;
    one.host = { status: () => ({ members: { voters: [asked++] } }) };
    const client = await greet(identity(4), {});
    const administrator = await greet(identity(3), {});
    await until(() => administrator.greetings.length === 1 && client.greetings.length === 1);
    administrator.say({});
    await until(() => administrator.greetings.length === 2);
    expect(administrator.greetings.map((greeting) => greeting?.status)).toEqual([
      { members: { voters: [0] } },
      { members: { voters: [1] } },
    ]);
    expect(client.greetings[0]).not.toHaveProperty('status');
  });
});
