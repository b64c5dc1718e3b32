import { describe, expect, test } from 'vitest';
import { DELAY, clientFixture as scene } from '../../../harness/dev/testing/rsl/clientFixture.ts';
import {
  FakeReplicas,
  replyMessage,
  replyTo,
} from '../../../harness/dev/testing/rsl/fakeReplicas.ts';
import { VirtualTimers } from '../../../harness/simulator/clients/virtualTimers.ts';
import { RslClient } from './client.ts';

describe('a session', () => {
  test('starts with the first server, and then follows the leader', async () => {
    const { client, replicas, sentNow, submit, timers, warmUp } = scene();
    submit(1);
    expect(sentNow()).toEqual(['0: 0']);
    timers.pass(3 * DELAY);
    expect(client.leader).toBe(0);
    replicas.setLeader(2);
    submit(1);
    timers.pass(1500);
    await warmUp();
    expect(client.leader).toBe(2);
    expect(client.counters.leaderChanges).toBe(1);
    submit(1);
    expect(sentNow()).toEqual(['2: 3']);
  });

  test('resends to all servers immediately and in order when the leader disconnects', async () => {
    const { replicas, sentNow, submit, warmUp } = scene();
    await warmUp();
    submit(3);
    expect(sentNow()).toEqual(['0: 1 2 3']);
    replicas.disconnect(0);
    expect(sentNow()).toEqual(['1: 1 2 3', '2: 1 2 3']);
    submit(1);
    expect(sentNow()).toEqual(['1: 4', '2: 4']);
    replicas.connect(0);
    expect(sentNow()).toEqual(['0: 1 2 3 4']);
  });

  test('sends to all servers if the leader disconnected while the session was idle', async () => {
    const { replicas, sentNow, submit, warmUp } = scene();
    await warmUp();
    replicas.disconnect(0);
    replicas.connect(0);
    submit(1);
    expect(sentNow()).toEqual(['0: 1', '1: 1', '2: 1']);
  });

  describe('without a guess', () => {
    const long = new Uint8Array(100_000);
    const ignore = () => undefined;

    async function searching() {
      const fixture = scene();
      await fixture.warmUp();
      fixture.replicas.disconnect(0);
      return fixture;
    }

    test('sends a long request only to the server that answered an earlier one', async () => {
      const { client, replicas, sentNow, submit, timers } = await searching();
      replicas.setLeader(2);
      submit(1);
      client.submit(long).catch(ignore);
      submit(1);
      expect(sentNow()).toEqual(['1: 1', '2: 1']);
      timers.pass(3 * DELAY);
      expect(sentNow()).toEqual(['2: 2 3']);
    });

    test('tries one server with a long first request, and then all', () => {
      const timers = new VirtualTimers();
      const replicas = new FakeReplicas({ servers: 3, allReply: false, delay: DELAY }, timers, 7);
      const client = RslClient.over(replicas.network, timers, {});
      for (const server of [1, 2]) replicas.connect(server);
      replicas.setLeader(2);
      client.submit(long).catch(ignore);
      expect(replicas.sent.map(({ server }) => server)).toEqual([1]);
      timers.pass(5_000);
      expect(client.counters).toMatchObject({ retries: 1, replies: 1 });
    });

    test('sends a long request to all servers once the earlier ones have ended', async () => {
      const { client, replicas, sentNow, timers } = await searching();
      replicas.setLeader(undefined);
      const controller = new AbortController();
      const { signal } = controller;
      for (const options of [{ signal }, { signal }, { timeout: 10 }, {}])
        client.submit(long, options).catch(ignore);
      expect(sentNow()).toEqual(['1: 1', '2: 1']);
      controller.abort();
      expect(sentNow()).toEqual(['1: 3', '2: 3']);
      timers.pass(10);
      expect(sentNow()).toEqual(['1: 4', '2: 4']);
    });
  });

  test('resends to all servers after the retry time', async () => {
    const { client, replicas, sentNow, submit, timers, warmUp } = scene({ retry: 700 });
    await warmUp();
    replicas.setLeader(undefined);
    submit(2);
    expect(sentNow()).toEqual(['0: 1 2']);
    timers.pass(699);
    expect(sentNow()).toEqual([]);
    timers.pass(1);
    expect(sentNow()).toEqual(['0: 1 2', '1: 1 2', '2: 1 2']);
    expect(client.counters).toMatchObject({ retries: 1, resent: 6 });
  });

  test('resends early if another server replies while the leader is silent', async () => {
    const { request, client, replicas, timers, warmUp } = scene();
    await warmUp();
    replicas.pause(0, true);
    const answers = request(2);
    replicas.inject(1, replyMessage(1, 'by another leader'));
    replicas.setLeader(1);
    expect(await answers[0]).toBe('by another leader');
    timers.pass(200);
    expect(await answers[1]).toBe(replyTo('2'));
    expect(client.counters.retries).toBe(0);
  });

  test('keeps its leader if all replicas reply, whichever is first', async () => {
    const { client, replicas, warmUp } = scene({}, true);
    await warmUp(200);
    expect(client.counters).toMatchObject({ retries: 0, resent: 0, repeatedReplies: 400 });
    expect(new Set(replicas.log.map(({ number }) => number)).size).toBe(200);
    expect(client.leader).toBe(0);
  });

  test.each([1, 2])('finds the new leader %i even if all replicas reply', async (leader) => {
    const { request, client, replicas, sentNow, submit, timers, warmUp } = scene({}, true);
    await warmUp(20);
    replicas.disconnect(0);
    replicas.setLeader(leader);
    const answers = request(1);
    for (let each = 0; each < 20; each++) {
      timers.pass(100);
      answers.push(...request(1));
    }
    timers.pass(1000);
    expect((await Promise.all(answers)).every((answer) => typeof answer === 'string')).toBe(true);
    expect(client.leader).toBe(leader);
    expect(client.counters.retries).toBeLessThanOrEqual(2);
    sentNow();
    submit(1);
    expect(sentNow()).toEqual([`${leader}: 41`]);
  });

  test('sends to a new member, and no longer to a removed one', async () => {
    const { request, client, replicas, sentNow, submit, timers, warmUp } = scene();
    await warmUp();
    replicas.setLeader(undefined);
    const [answer] = request(1);
    replicas.reconfigure([1, 2, 3]);
    expect(sentNow()).toEqual(['0: 1', '1: 1', '2: 1']);
    replicas.connect(3);
    expect(sentNow()).toEqual(['3: 1']);
    replicas.setLeader(3);
    timers.pass(3 * DELAY);
    expect(await answer).toBe(replyTo('1'));
    await warmUp();
    await warmUp();
    sentNow();
    submit(1);
    expect(sentNow()).toEqual(['3: 4']);
    expect([client.leader, client.counters.leaderChanges]).toEqual([3, 1]);
  });

  test('finds the next leader quickly through repeated membership changes', async () => {
    const { request, client, replicas, timers } = scene();
    for (let first = 0; first < 20; first++) {
      replicas.reconfigure([first, first + 1, first + 2]);
      replicas.connect(first + 2);
      replicas.setLeader(first);
      for (let each = 0; each < 3; each++) {
        const [answer] = request(1);
        timers.pass(200);
        expect(await answer).toBe(replyTo(`${3 * first + each}`));
      }
      expect(client.leader).toBe(first);
    }
    expect(client.counters).toMatchObject({ timeouts: 0, leaderChanges: 19 });
  });

  test('backs off after repeated timeouts', () => {
    const { client, replicas, submit, timers } = scene({ retry: 1000 });
    replicas.setLeader(undefined);
    submit(1);
    timers.pass(30_000);
    expect(client.counters.retries).toBeGreaterThanOrEqual(5);
    expect(client.counters.retries).toBeLessThanOrEqual(12);
  });

  test('replaces its connections after a long silence, with back-off', () => {
    const { replicas, sentNow, submit, timers } = scene({ timeout: Number.POSITIVE_INFINITY });
    replicas.setLeader(undefined);
    submit(2);
    timers.pass(4900);
    expect(replicas.renewals).toBe(0);
    timers.pass(5000);
    expect(replicas.renewals).toBe(3);
    expect(sentNow().slice(-3)).toEqual(['0: 0 1', '1: 0 1', '2: 0 1']);
    timers.pass(600_000);
    expect(replicas.renewals).toBeGreaterThanOrEqual(3 * 9);
    expect(replicas.renewals).toBeLessThanOrEqual(3 * 14);
  });

  test('keeps a silent connection while another server replies', async () => {
    const { request, replicas, timers } = scene({ inFlight: 1 });
    replicas.pause(0, true);
    replicas.pause(2, true);
    replicas.setLeader(1);
    for (let each = 0; each < 100; each++) {
      const [answer] = request(1);
      timers.pass(each === 0 ? 2000 : 300);
      await answer;
    }
    expect(replicas.renewals).toBe(0);
  });

  test('does not resend while a long message is in transit, but does when it stalls', async () => {
    const { client, replicas, submit, timers, warmUp } = scene({
      retry: 1000,
      timeout: Number.POSITIVE_INFINITY,
    });
    await warmUp();
    replicas.setLeader(undefined);
    submit(1);
    for (let each = 0; each < 100; each++) {
      replicas.recordProgress(0);
      timers.pass(900);
    }
    expect(client.counters).toMatchObject({ retries: 0, resent: 0 });
    expect(replicas.renewals).toBe(0);
    timers.pass(1000);
    expect(client.counters).toMatchObject({ retries: 1, resent: 3 });
    timers.pass(10_000);
    expect(replicas.renewals).toBeGreaterThan(0);
  });
});
