import { describe, expect, test } from 'vitest';
import {
  HOST_NAMES,
  type RunningShtOptions,
} from '../../../harness/dev/testing/sht/runningShtHosts.ts';
import { CLIENT_ID, shtClientFixture } from '../../../harness/dev/testing/sht/shtClientFixture.ts';
import type { Message } from '../messages.ts';
import { COMPATIBLE } from '../parameters.ts';
import { ShtClient, type ShtClientOptions } from './client.ts';
import { ShtHosts, sendShardCommand } from './hosts.ts';
import { shardCommand } from './messages.ts';

type Fault = 'down' | 'silent';

const KINDS: readonly (readonly [string, RunningShtOptions])[] = [
  ['support batches', {}],
  ['are in compatible mode', { parameters: COMPATIBLE }],
];

const SETTINGS = { inFlight: 9, inFlightBytes: 1000, retry: 100 };

const carriesSet = (message: Message): boolean =>
  message.type === 'ask'
    ? message.requests.some(({ type }) => type === 'set')
    : message.type === 'single' && message.content.type === 'set';

/** The client's calls time out after 3 seconds, so a call that succeeds was answered within that time. */
function setUp(running: RunningShtOptions, options: ShtClientOptions = {}) {
  const fixture = shtClientFixture({ timeout: 3000, ...options }, running);
  const { hosts } = fixture;
  const connections = hosts.connectionsOf(CLIENT_ID);
  const stop = (host: number, fault: Fault): void => {
    hosts.pause(host, true);
    if (fault === 'down') connections.disconnect(host);
  };
  const resume = (host: number): void => {
    hosts.pause(host, false);
    connections.connect(host);
  };
  /** The values of all sets that took effect, in order. */
  const written = () =>
    [...hosts.effects].flatMap(({ request }) => (request.type === 'set' ? [request.value] : []));
  return { ...fixture, connections, stop, resume, written };
}

describe.each(KINDS)('with hosts that %s', (_, running) => {
  describe.each<Fault>(['down', 'silent'])('and another host that is %s', (fault) => {
    test('a new client sets, gets and deletes without the first host', async () => {
      const { get, set, move, stop, written } = setUp(running);
      move(100n, 200n, 0, 1);
      move(200n, 300n, 0, 2);
      stop(0, fault);
      expect([await set(150, 'b'), await get(150)]).toEqual([undefined, 'b']);
      expect([await set(250, 'c'), await get(250)]).toEqual([undefined, 'c']);
      expect([await set(150, undefined), await get(150)]).toEqual([undefined, undefined]);
      expect(written()).toEqual(['b', 'c', undefined]);
    });

    test('a get does not need the former owner, and ignores its late answer', async () => {
      const { timers, client, get, set, move, stop, resume } = setUp(running);
      await set(150, 'old');
      move(100n, 200n, 0, 1);
      stop(0, fault);
      expect(await get(150)).toBe('old');
      resume(0);
      timers.pass(3000);
      expect(client.counters).toMatchObject({ reroutes: 1, redirects: 0, strays: 0 });
      expect(await get(1)).toBeUndefined();
    });

    test('a redirect may lead through it', async () => {
      const { get, set, move, stop } = setUp(running);
      await set(150, 'read');
      move(100n, 200n, 0, 1);
      move(100n, 200n, 1, 2);
      stop(1, fault);
      expect([await set(151, 'written'), await get(151)]).toEqual([undefined, 'written']);
      expect(await get(150)).toBe('read');
    });

    test('a write reaches a range that has moved back, and takes effect once', async () => {
      const { timers, get, set, move, stop, resume, written } = setUp(running);
      move(100n, 200n, 0, 1);
      await set(150, 'first');
      move(100n, 200n, 1, 0);
      stop(1, fault);
      expect([await set(150, 'second'), await set(150, 'third')]).toEqual([undefined, undefined]);
      move(100n, 200n, 0, 1);
      resume(1);
      timers.pass(10_000);
      expect(await get(150)).toBe('third');
      expect(written()).toEqual(['first', 'second', 'third']);
    });

    test('its keys time out unsent, and do not block other keys', async () => {
      const { timers, client, settled, set, move, stop, resume, written } = setUp(running);
      move(100n, 200n, 0, 1);
      stop(0, fault);
      const blocked = Array.from({ length: 20 }, (_, key) =>
        client.set(key, Buffer.from('never')).catch((error: unknown) => error),
      );
      expect(await set(150, 'served')).toBeUndefined();
      expect(client.unsettled).toBe(20);
      expect(await settled(Promise.all(blocked))).toContainEqual(
        expect.objectContaining({
          name: 'RequestTimeoutError',
          fate: 'never sent',
          message: expect.stringContaining('waiting for host a0, the last known owner of key 7'),
        }),
      );
      resume(0);
      timers.pass(10_000);
      expect(written()).toEqual(['served']);
    });

    test('its keys give way when the queue is full', async () => {
      const { timers, client, get, set, move, stop } = setUp(running, { maxRequests: 2 });
      move(100n, 200n, 0, 1);
      await set(150, 'served');
      timers.pass(1000);
      stop(0, fault);
      const [evicted] = [1, 2].map((key) =>
        client.set(key, undefined).catch((error: unknown) => error),
      );
      timers.pass(1000);
      expect(await get(3)).toMatchObject({ name: 'QueueFullError' });
      expect(await get(150)).toBe('served');
      expect(await evicted).toMatchObject({ name: 'QueueFullError', fate: 'never sent' });
    });

    test('held calls for one key keep their order when their owner returns', async () => {
      const { timers, client, settled, stop, resume, written } = setUp(running);
      stop(0, fault);
      const sets = ['1', '2', '3'].map((value) => client.set(1, Buffer.from(value)));
      timers.pass(1000);
      const read = client.get(1);
      resume(0);
      expect(`${Buffer.from((await settled(read)) as Uint8Array)}`).toBe('3');
      await Promise.all(sets);
      expect(written()).toEqual(['1', '2', '3']);
    });
  });

  test('a write whose answer is missing is not sent to the next owner', async () => {
    const { timers, client, settled, connections, set, move, written } = setUp(running, {
      timeout: 60_000,
    });
    await set(150, 'first');
    const second = client.set(150, Buffer.from('second'));
    while (written().length < 2) timers.pass(1);
    connections.disconnect(0);
    move(100n, 200n, 0, 1);
    expect(await set(150, 'third')).toBeUndefined();
    connections.connect(0);
    await settled(second);
    expect(written()).toEqual(['first', 'second', 'third']);
  });

  test('a first host that rejects the client does not stop it', async () => {
    const { connections, get, set, move } = setUp(running);
    move(100n, 200n, 0, 1);
    connections.deliverHello(0, { refusal: 'it is full' });
    expect([await set(150, 'b'), await get(150)]).toEqual([undefined, 'b']);
    expect(await get(1)).toMatchObject({ name: 'ClientRefusedError', fate: 'never sent' });
  });

  test('a write fails if its owner is not in the service file', async () => {
    const { timers, hosts, settled, move } = setUp(running);
    const client = ShtClient.over(HOST_NAMES.slice(0, 2), hosts.network('02'), timers);
    move(100n, 200n, 0, 2);
    expect(await settled(client.set(150, undefined))).toMatchObject({ name: 'UnknownOwnerError' });
  });

  test('while all hosts answer, only the owner is contacted, and only the first write waits', async () => {
    const { timers, hosts, client, get, set } = setUp({ ...running, delay: 0 });
    await get(1);
    expect(hosts.seqnosSent).toHaveLength(1);
    timers.pass(1000);
    await set(1, 'first');
    expect(hosts.seqnosSent).toHaveLength(3);
    // A write that waited for a probe would be sent only after an answer.
    for (let round = 0; round < 100; round++) {
      hosts.pause(0, true);
      const write = client.set(round, Buffer.from('next'));
      timers.pass(0);
      expect(hosts.sent.at(-1)?.message).toSatisfy(carriesSet);
      hosts.pause(0, false);
      timers.pass(20);
      await write;
    }
    // Besides the writes, at most 8 status requests a second.
    expect(hosts.seqnosSent.length).toBeLessThanOrEqual(3 + 100 + 16);
    expect(hosts.hosts.map(({ peers }) => peers.has(CLIENT_ID))).toEqual([true, false, false]);
  });
});

test('a client that keeps writing learns of a move before the former owner stops', async () => {
  const { timers, hosts, set, stop } = setUp({});
  const administrator = new ShtHosts(HOST_NAMES, hosts.network('a2'), timers, SETTINGS);
  await set(150, 'first');
  void sendShardCommand(administrator, 0, shardCommand({ low: 100n, high: 200n }, 'b0'), 1000);
  for (const end = timers.now() + 500; timers.now() < end;) await set(1, 'busy');
  stop(0, 'silent');
  expect(await set(150, 'second')).toBeUndefined();
});

test('a status request does not block the acknowledgement that opens the window for it', async () => {
  const { set, written } = setUp({ parameters: { maxUnacked: 1 } });
  for (let round = 0; round < 30; round++) expect(await set(1, `${round}`)).toBeUndefined();
  expect(written()).toHaveLength(30);
});

test('a client finds an owner beyond the first page of a status', async () => {
  const { get, set, move, stop } = setUp({ parameters: { maxOrders: 1000 } });
  for (let low = 0n; low < 140n; low++) move(10n * low, 10n * low + 5n, 0, 1);
  stop(0, 'down');
  expect([await set(1392, 'far'), await get(1392)]).toEqual([undefined, 'far']);
});
