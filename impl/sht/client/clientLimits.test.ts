import { describe, expect, test } from 'vitest';
import { CLIENT_ID, shtClientFixture } from '../../../harness/dev/testing/sht/shtClientFixture.ts';
import type { RequestError } from '../../client/errors.ts';

describe('a client under load or faults', () => {
  test('limits the requests in flight per host, and the total number of requests', async () => {
    const { timers, hosts, client, settled } = shtClientFixture({ inFlight: 3, maxRequests: 5 });
    hosts.pause(0, true);
    const pending = Array.from({ length: 5 }, (_, key) => client.get(key));
    expect(await settled(client.get(9))).toMatchObject({
      name: 'QueueFullError',
      fate: 'never sent',
    });
    timers.pass(100);
    expect(hosts.seqnosSent).toEqual([1, 2, 3]);
    hosts.pause(0, false);
    for (const each of pending) expect(await settled(each)).toBeUndefined();
  });

  test('times out without leaving a gap in the sequence numbers', async () => {
    const { timers, hosts, client, settled, get, set } = shtClientFixture({
      inFlight: 1,
      timeout: 500,
    });
    await set(1, 'confirms the owner');
    hosts.pause(0, true);
    const errors = [settled(client.set(1, Buffer.from('x'))), settled(client.get(1))];
    expect((await Promise.all(errors)).map((each) => (each as RequestError).fate)).toEqual([
      'unknown',
      'never sent',
    ]);
    hosts.pause(0, false);
    timers.pass(1000);
    // It took effect after all.
    expect(await get(1)).toBe('x');
    expect(client.counters.timeouts).toBe(2);
  });

  test('counts queued bytes correctly when an answer arrives after the timeout', async () => {
    const { timers, hosts, client, settled } = shtClientFixture({
      timeout: 500,
      maxRequestBytes: 35,
    });
    for (let round = 0; round < 3; round++) {
      hosts.pause(0, true);
      const late = settled(client.get(1));
      expect(await late).toMatchObject({ name: 'RequestTimeoutError' });
      hosts.pause(0, false);
      timers.pass(2000);
      const both = [client.get(1), client.get(2)];
      await expect(client.get(3)).rejects.toMatchObject({ name: 'QueueFullError' });
      for (const each of both) expect(await settled(each)).toBeUndefined();
    }
  });

  test('fails requests on abort and on close', async () => {
    const { hosts, client, settled } = shtClientFixture({ inFlight: 1 });
    hosts.pause(0, true);
    const stop = new AbortController();
    const [sent, waiting, closed] = [
      settled(client.get(1, { signal: stop.signal })),
      settled(client.get(2, { signal: stop.signal })),
      settled(client.get(3)),
    ];
    stop.abort('enough');
    expect(await sent).toMatchObject({ name: 'AbortError', fate: 'unknown', cause: 'enough' });
    expect(await waiting).toMatchObject({ name: 'AbortError', fate: 'never sent' });
    client.close();
    expect(await closed).toMatchObject({ name: 'ClientClosedError', fate: 'never sent' });
    await expect(client.get(1)).rejects.toMatchObject({ name: 'ClientClosedError' });
  });

  test('resends unanswered requests as soon as it reconnects', async () => {
    const { timers, hosts, client, settled } = shtClientFixture({ retry: 1_000_000 });
    const sets = Array.from({ length: 20 }, (_, key) => client.set(key, Buffer.from(`${key}`)));
    timers.pass(5); // Some requests have arrived, but no answers.
    hosts.connectionsOf(CLIENT_ID).disconnect(0);
    timers.pass(50);
    hosts.connectionsOf(CLIENT_ID).connect(0);
    for (const each of sets) expect(await settled(each)).toBeUndefined();
    expect(hosts.effects.length).toBe(20);
    expect(client.counters).toMatchObject({ retries: 0, connectionsLost: 1 });
    expect(client.counters.resent).toBeGreaterThan(0);
  });

  test('retries promptly when answers are missing', async () => {
    const { timers, hosts, client, settled, set } = shtClientFixture(
      {},
      { parameters: { maxResent: 2 } },
    );
    await set(1, 'confirms the owner');
    const sets = Array.from({ length: 9 }, (_, key) => client.set(key, Buffer.from(`${key}`)));
    timers.pass(11);
    hosts.connectionsOf(CLIENT_ID).disconnect(0);
    hosts.connectionsOf(CLIENT_ID).connect(0);
    const more = client.get(1);
    const before = timers.now();
    for (const each of sets) await settled(each);
    await settled(more);
    expect(timers.now() - before).toBeLessThan(500);
    expect(client.counters.gaps).toBeGreaterThan(0);
  });

  test('treats an unparsable answer as lost', async () => {
    const { hosts, client, settled } = shtClientFixture();
    hosts.pause(0, true);
    const pending = settled(client.get(1));
    const words = [0, 1, 0, 8, 99]; // A rejection with a reason that this release does not know.
    hosts
      .connectionsOf(CLIENT_ID)
      .inject(0, Buffer.concat(words.map((word) => Buffer.from([0, 0, 0, 0, 0, 0, 0, word]))));
    expect(await pending).toMatchObject({ name: 'AnswerLostError', fate: 'unknown' });
  });

  test('acknowledges answers, so that hosts can drop them', async () => {
    const { timers, hosts, client, get } = shtClientFixture();
    for (let key = 0; key < 200; key++) await get(key);
    expect(hosts.hosts[0]?.peers.get(CLIENT_ID)?.unacked.length).toBeLessThanOrEqual(64);
    timers.pass(200);
    expect(hosts.hosts[0]?.peers.get(CLIENT_ID)?.unacked.length).toBe(0);
    const acks = hosts.sent.filter(({ message }) => message?.type === 'ack').length;
    expect(acks).toBeLessThan(30);
    await get(1);
    client.close();
    timers.pass(20);
    expect(hosts.hosts[0]?.peers.get(CLIENT_ID)?.unacked.length).toBe(0);
  });

  test('gets large values without ever waiting for a retry', async () => {
    const { client, settled } = shtClientFixture(
      { inFlight: 128 },
      { parameters: { maxUnackedBytes: 8_000_000 } },
    );
    await settled(client.set(1, Buffer.alloc(1_000_000)));
    const all = Array.from({ length: 40 }, () => client.get(1));
    for (const each of all) expect(await settled(each)).toHaveLength(1_000_000);
    expect(client.counters).toMatchObject({ retries: 0, resent: 0 });
  });

  test('does not retry until the transfer of a long message stalls', () => {
    const { timers, hosts, client, settled } = shtClientFixture({
      retry: 1000,
      timeout: 1_000_000,
    });
    hosts.pause(0, true);
    void settled(client.set(1, Buffer.from('x')));
    for (let round = 0; round < 100; round++) {
      hosts.connectionsOf(CLIENT_ID).recordProgress(0);
      timers.pass(900);
    }
    expect(client.counters).toMatchObject({ retries: 0, resent: 0 });
    expect(hosts.connectionsOf(CLIENT_ID).renewals).toBe(0);
    timers.pass(1000);
    expect(client.counters).toMatchObject({ retries: 1, resent: 1 });
    timers.pass(20_000);
    expect(hosts.connectionsOf(CLIENT_ID).renewals).toBeGreaterThan(0);
  });
});
