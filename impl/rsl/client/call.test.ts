import { getEventListeners } from 'node:events';
import { describe, expect, test } from 'vitest';
import { FakeReplicas, replyTo } from '../../../harness/dev/testing/rsl/fakeReplicas.ts';
import { VirtualTimers } from '../../../harness/simulator/clients/virtualTimers.ts';
import { RequestAbortedError, type RequestError } from '../../client/errors.ts';
import { LinkedList } from '../../client/linkedList.ts';
import { RslCall } from './call.ts';
import { RslClient } from './client.ts';

const DELAY = 10;

function setUp() {
  const timers = new VirtualTimers();
  const replicas = new FakeReplicas({ servers: 3, allReply: false, delay: DELAY }, timers, 7);
  const client = RslClient.over(replicas.network, timers, { inFlight: 20 });
  const stop = new AbortController();
  const listeners = (): number => getEventListeners(stop.signal, 'abort').length;
  const submit = (count: number): Promise<string | RequestError>[] =>
    Array.from({ length: count }, (_, index) =>
      client.submit(Buffer.from(`${index}`), { signal: stop.signal }).then(
        (reply) => Buffer.from(reply).toString(),
        (error: RequestError) => error,
      ),
    );
  return { timers, replicas, client, stop, listeners, submit };
}

test.for([
  [900, true],
  [500, false],
])('a reply of %d bytes in a buffer of 1,000 keeps that buffer: %s', async ([length, keeps]) => {
  const received = new Uint8Array(1_000).fill(7, 24).subarray(24, 24 + length);
  const { promise, resolve } = Promise.withResolvers<Uint8Array>();
  new RslCall({ open: new LinkedList() }, { resolve }).replied(received);
  const reply = await promise;
  expect(reply).toEqual(received);
  expect(reply.buffer === received.buffer).toBe(keeps);
});

describe('an abort signal', () => {
  test('can be shared by many requests, some of them answered', async () => {
    const { timers, replicas, client, stop, listeners, submit } = setUp();
    replicas.connect(0);
    const answers = submit(30);
    expect(listeners()).toBe(1);
    timers.pass(2 * DELAY - 1);
    const { replies } = client.counters;
    expect(replies).toBeGreaterThan(0);
    expect(replies).toBeLessThan(30);
    stop.abort();
    const outcomes = await Promise.all(answers);
    expect(outcomes.slice(0, replies)).toEqual(
      Array.from({ length: replies }, (_, index) => replyTo(`${index}`)),
    );
    for (const outcome of outcomes.slice(replies)) {
      expect(outcome).toBeInstanceOf(RequestAbortedError);
    }
    expect([client.inFlight, client.waiting, listeners()]).toEqual([0, 0, 0]);
  });

  test('has no listener left once all its requests are settled', async () => {
    const { timers, replicas, listeners, submit } = setUp();
    replicas.connect(0);
    const answers = submit(3);
    timers.pass(1000);
    await Promise.all(answers);
    expect(listeners()).toBe(0);
  });
});
