import { describe, expect, test } from 'vitest';
import { clientFixture as scene } from '../../../harness/testing/clientFixture.ts';
import { replyMessage, replyTo } from '../../../harness/testing/fakeReplicas.ts';
import {
  ClientClosedError,
  FateUnknownError,
  ReplyUnavailableError,
  RequestAbortedError,
  type RequestError,
  RequestTimeoutError,
  RequestTooLongError,
  ServersOutdatedError,
} from '../../client/errors.ts';

const u64 = (value: number): Uint8Array => {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt(value));
  return bytes;
};

describe('a request', () => {
  test('waits for its turn while as many as may be are in flight', async () => {
    const { request: ask, client, sentNow, timers } = scene({ inFlight: 2 });
    const answers = ask(5);
    expect(sentNow()).toEqual(['0: 0 1']);
    expect([client.inFlight, client.waiting]).toEqual([2, 3]);
    timers.pass(1000);
    expect(await Promise.all(answers)).toEqual(['0', '1', '2', '3', '4'].map(replyTo));
    expect([client.inFlight, client.waiting]).toEqual([0, 0]);
  });

  test('waits while the connection has no room, and goes out in its order', () => {
    const { replicas, sentNow, submit } = scene();
    replicas.setFull(0, true);
    submit(4);
    expect(sentNow()).toEqual(['0: 0']);
    replicas.setFull(0, false);
    expect(sentNow()).toEqual(['0: 1 2 3']);
  });

  test('that is new is not sent while a server is connected that does not know it', async () => {
    const { request: ask, replicas, sentNow, timers, warmUp } = scene();
    const upgrade = (server: number) =>
      replicas.deliverHello(server, { parameters: { requestsversion: 2 } });
    const isNew = { requestsVersion: 2 };
    await warmUp();
    for (const server of [0, 1]) upgrade(server);
    const [early] = await Promise.all(ask(1, isNew));
    expect(early).toBeInstanceOf(ServersOutdatedError);
    expect(early).toMatchObject({ fate: 'never sent', servers: [replicas.names[2]] });
    expect(sentNow()).toEqual([]);

    upgrade(2);
    const [answered] = ask(1, isNew);
    timers.pass(100);
    expect(typeof (await answered)).toBe('string');

    replicas.setLeader(undefined);
    const [interrupted, old] = [...ask(1, isNew), ...ask(1)];
    sentNow();
    replicas.disconnect(1);
    replicas.deliverHello(1, {});
    replicas.connect(1);
    expect(await interrupted).toMatchObject({ name: 'ServersOutdatedError', fate: 'unknown' });
    replicas.disconnect(0);
    replicas.setLeader(1);
    timers.pass(5000);
    expect(await old).toBe(replyTo('4'));
    expect(replicas.log.map(({ request }) => request)).not.toContain('3');
  });

  test('fails when a later one was answered, after a moment in which its reply may come', async () => {
    const { request: ask, client, replicas, timers, warmUp } = scene();
    await warmUp();
    replicas.setLeader(undefined);
    const [early, lost, late] = ask(3);
    replicas.inject(0, replyMessage(3, 'third'));
    replicas.inject(1, replyMessage(1, 'first'));
    expect([await early, await late]).toEqual(['first', 'third']);
    timers.pass(99);
    expect(client.inFlight).toBe(1);
    timers.pass(1);
    const error = await lost;
    expect(error).toBeInstanceOf(FateUnknownError);
    expect((error as RequestError).fate).toBe('unknown');
    expect(client.counters.overtaken).toBe(1);
  });

  test.each([
    [128 * 1024 * 1024 + 1, 'only 134217728 can be sent'],
    [5, 'servers no longer keep it'],
  ])(
    'fails when only the length of its reply is told, %i, and the next one works',
    async (length, why) => {
      const { request: ask, client, replicas, warmUp } = scene();
      await warmUp();
      replicas.setLeader(undefined);
      const [lost, next] = ask(2);
      replicas.inject(0, Buffer.concat([12, 1, length].map(u64)));
      replicas.inject(0, replyMessage(2, 'next'));
      const error = (await lost) as ReplyUnavailableError;
      expect(error).toBeInstanceOf(ReplyUnavailableError);
      expect(error.message).toBe(
        `The request was executed, but its reply of ${length} bytes is lost: ${why}`,
      );
      expect([error.fate, error.length]).toEqual(['unknown', length]);
      expect(await next).toBe('next');
      expect(client.counters.malformedReplies).toBe(0);
    },
  );

  test('fails when its time is up, and says whom it asked and who is away', async () => {
    const { request: ask, replicas, timers } = scene({ timeout: 900, retry: 500, inFlight: 1 });
    replicas.setLeader(undefined);
    replicas.disconnect(2);
    const [sent, waiting] = ask(2);
    timers.pass(900);
    const errors = (await Promise.all([sent, waiting])) as RequestTimeoutError[];
    for (const error of errors) expect(error).toBeInstanceOf(RequestTimeoutError);
    expect(errors.map(({ message }) => message)).toEqual([
      'No reply within 900 ms from server 0, server 1 (no connection with server 2: it is down): '
        + 'it may have been executed, or may be later',
      'No reply within 900 ms because no server could be contacted (no connection with server 2: it is '
        + 'down): it was not sent, and will not be executed',
    ]);
    expect(errors.map(({ fate }) => fate)).toEqual(['unknown', 'never sent']);
  });

  test('that is aborted is not sent any more, and its number is not used again', async () => {
    const { request: ask, replicas, sentNow, submit, warmUp } = scene({ inFlight: 2 });
    await warmUp();
    const stop = new AbortController();
    const [sent, , waiting] = ask(3, { signal: stop.signal });
    stop.abort('enough');
    const errors = (await Promise.all([sent, waiting])) as RequestAbortedError[];
    expect(errors.map(({ name, fate, cause }) => [name, fate, cause])).toEqual([
      ['AbortError', 'unknown', 'enough'],
      ['AbortError', 'never sent', 'enough'],
    ]);
    submit(1);
    replicas.disconnect(0);
    expect(sentNow()).toEqual(['0: 1 2 3', '1: 3', '2: 3']);
    const [refused] = ask(1, { signal: stop.signal });
    expect(await refused).toBeInstanceOf(RequestAbortedError);
  });

  test('fails when the client is closed, and so does every later one', async () => {
    const { request: ask, client, timers } = scene({ inFlight: 1 });
    const answers = ask(2);
    client.close();
    client.close();
    const errors = (await Promise.all([...answers, ...ask(1)])) as ClientClosedError[];
    for (const error of errors) expect(error).toBeInstanceOf(ClientClosedError);
    expect(errors.map(({ fate }) => fate)).toEqual(['unknown', 'never sent', 'never sent']);
    timers.pass(100_000);
    expect(client.inFlight).toBe(0);
  });

  test('fails at once when no server accepts the client, unless it was sent', async () => {
    const { request: ask, replicas } = scene({ inFlight: 1, timeout: 1000 });
    const [sent, waiting] = ask(2);
    replicas.rejectClient('it is full');
    const refused = {
      name: 'ClientRefusedError',
      fate: 'never sent',
      servers: ['server 0: it is full', 'server 1: it is full', 'server 2: it is full'],
    };
    expect(await waiting).toMatchObject(refused);
    expect(await ask(1)[0]).toMatchObject(refused);
    expect(await Promise.race([sent, 'still waiting'])).toBe('still waiting');
  });

  test('longer than any server accepts is refused', async () => {
    const { client } = scene();
    const longest = 128 * 1024 * 1024;
    await expect(client.submit(new Uint8Array(longest + 1))).rejects.toThrow(RequestTooLongError);
  });

  test('is not changed by what its caller does to the bytes', async () => {
    const { client, timers } = scene();
    const bytes = Buffer.from('as it was');
    const answer = client.submit(bytes);
    bytes.fill(0);
    timers.pass(100);
    expect(Buffer.from(await answer).toString()).toBe(replyTo('as it was'));
  });
});

test('a reply to what was not sent yet is none', () => {
  const { client, replicas, submit } = scene();
  replicas.setFull(0, true);
  submit(2);
  replicas.inject(0, replyMessage(1, 'x'));
  expect(client.counters).toMatchObject({ malformedReplies: 1, replies: 0 });
});

test('what is no reply is counted, and nothing else comes of it', async () => {
  const { request: ask, client, replicas, timers } = scene();
  const [answer] = ask(1);
  const proper = replyMessage(0, 'x');
  const wrong = [
    new Uint8Array(0),
    proper.subarray(0, 24),
    proper.subarray(1),
    Buffer.concat([proper, Buffer.of(0)]),
    replyMessage(1, 'of a number that was not given yet'),
    Buffer.concat([Buffer.alloc(8), proper.subarray(8)]),
    Buffer.alloc(24, 0xff),
  ];
  for (const message of wrong) replicas.inject(0, message);
  expect(client.counters).toMatchObject({ malformedReplies: wrong.length, replies: 0 });
  timers.pass(100);
  expect(await answer).toBe(replyTo('0'));
});
