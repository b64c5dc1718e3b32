import { describe, expect, test } from 'vitest';
import {
  CLIENT_ID,
  shtClientFixture as setUp,
} from '../../../harness/dev/testing/sht/shtClientFixture.ts';
import type { RequestError } from '../../client/errors.ts';

const MIB = 1024 * 1024;
const TOO_LONG = Buffer.alloc(3 * MIB);

describe('a value that is too long', () => {
  test('is not sent if the host has announced its limit', async () => {
    const { hosts, client, get, set } = setUp();
    hosts.connectionsOf(CLIENT_ID).deliverHello(0, { parameters: { valuebytes: 10 } });
    await expect(client.set(1, Buffer.alloc(11))).rejects.toMatchObject({
      name: 'RefusedError',
      fate: 'never sent',
      reason: 'the value is too long',
      message: expect.stringContaining('it has 11 bytes and the limit is 10'),
    });
    expect(hosts.sent).toEqual([]);
    expect(await set(1, '0123456789')).toBeUndefined();
    expect(await get(1)).toBe('0123456789');
  });

  test('is abandoned if the host keeps hanging up, and later requests succeed', async () => {
    const { hosts, client, get, set, settled } = setUp({}, { maxMessageBytes: 2 * MIB });
    const before = set(1, 'x');
    const long = settled(client.set(2, TOO_LONG));
    const after = get(1);
    expect(await long).toMatchObject({ name: 'CutOffError', fate: 'unknown' });
    expect([await before, await after, await get(2)]).toEqual([undefined, 'x', undefined]);
    expect(client.counters).toMatchObject({ strays: 0, malformed: 0, timeouts: 0 });
    expect([...hosts.effects].map(({ request }) => request.type)).toEqual([
      'set',
      'get',
      'get',
      'get',
    ]);
  });

  test('is resent after any number of disconnects if it is under 1 MiB', async () => {
    const { hosts, client, settled, timers } = setUp({ retry: 1_000_000 });
    const answer = settled(client.set(2, Buffer.alloc(MIB - 100)));
    for (let round = 0; round < 20; round++) {
      hosts.connectionsOf(CLIENT_ID).disconnect(0);
      hosts.connectionsOf(CLIENT_ID).connect(0);
    }
    timers.pass(100);
    expect(await answer).toBeUndefined();
  });
});

describe('when a host rejects the client', () => {
  test('unsent requests fail immediately, and other hosts are unaffected', async () => {
    const { hosts, client, get, settled, move } = setUp({ inFlight: 1 });
    move(100n, 200n, 0, 1);
    expect(await get(100)).toBeUndefined();
    hosts.pause(0, true);
    const [sent, waiting] = [settled(client.get(1)), settled(client.get(2))];
    hosts.connectionsOf(CLIENT_ID).deliverHello(0, { refusal: 'it is full' });
    const rejected = {
      name: 'ClientRefusedError',
      fate: 'never sent',
      message: expect.stringContaining('host a0: it is full'),
    };
    expect(await waiting).toMatchObject(rejected);
    expect(await settled(client.get(3))).toMatchObject(rejected);
    expect(await get(100)).toBeUndefined();
    hosts.pause(0, false);
    hosts.connectionsOf(CLIENT_ID).deliverHello(0, {});
    hosts.connectionsOf(CLIENT_ID).connect(0);
    expect(await sent).toBeUndefined();
    expect(await get(3)).toBeUndefined();
  });

  test('the first request fails as not executed', async () => {
    const { timers, hosts, client, get, set } = setUp();
    const first = client.get(1).catch((error: RequestError) => error);
    timers.pass(0);
    expect(hosts.sent.at(-1)?.message).toMatchObject({ type: 'ask', seqno: 1 });
    hosts.connectionsOf(CLIENT_ID).deliverHello(0, { refusal: 'it is full' });
    expect(await first).toMatchObject({ name: 'ClientRefusedError', fate: 'not executed' });
    hosts.connectionsOf(CLIENT_ID).deliverHello(0, {});
    hosts.connectionsOf(CLIENT_ID).connect(0);
    expect([await get(1), await set(2, 'y'), await get(2)]).toEqual([undefined, undefined, 'y']);
    expect(client.counters).toMatchObject({ resent: 0, retries: 0 });
  });

  test('on a later connection, a request that was already sent may still succeed', async () => {
    const { hosts, timers, settled, set, get, client } = setUp();
    const first = settled(client.set(1, Buffer.from('x')));
    while (hosts.effects.length === 0) timers.pass(1);
    // The host's answer is lost.
    hosts.connectionsOf(CLIENT_ID).disconnect(0);
    hosts.connectionsOf(CLIENT_ID).deliverHello(0, { refusal: 'there are too many clients' });
    hosts.connectionsOf(CLIENT_ID).deliverHello(0, {});
    hosts.connectionsOf(CLIENT_ID).connect(0);
    expect(await first).toBeUndefined();
    expect([await set(1, 'y'), await get(1)]).toEqual([undefined, 'y']);
  });
});
