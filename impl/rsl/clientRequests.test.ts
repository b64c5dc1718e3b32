import { expect, test } from 'vitest';
import { RunningReplicas } from '../../harness/dev/testing/rsl/runningReplicas.ts';
import { CounterService } from '../apps/counter.ts';
import { type Message, marshal } from './messages.ts';
import { COMPATIBLE, DEFAULT, type Parameters } from './parameters.ts';

const request = (seqno: number): Message => ({
  type: 'request',
  seqno,
  request: new Uint8Array(8),
});

/** Executes request `latest`, then returns the action that the replica takes for each of `seqnos`. */
function actionsFor(
  parameters: Parameters,
  latest: number,
  ...seqnos: readonly number[]
): string[] {
  const cluster = new RunningReplicas(1, parameters, CounterService);
  cluster.settle();
  cluster.send('01', 'a0', request(latest));
  cluster.advance(20);
  return seqnos.map((seqno) => {
    cluster.send('01', 'a0', request(seqno));
    return cluster.step(0);
  });
}

test('compatible mode answers from the cache only if a request is less than ten behind', () => {
  const receive = 'receiveRequest';
  const answer = 'answerFromCache';
  expect(actionsFor(COMPATIBLE, 30, 20, 21, 30, 31)).toEqual([receive, answer, answer, receive]);
  expect(actionsFor(COMPATIBLE, 10, 0, 1)).toEqual([receive, answer]);
  expect(actionsFor(COMPATIBLE, 9, 0, 1)).toEqual([answer, answer]);
});

test('a pending request does not pin a large receive buffer', () => {
  const cluster = new RunningReplicas(1, DEFAULT, CounterService);
  const pinnedBytes = (padding: number): number => {
    const msg = marshal(request(padding));
    const chunk = new Uint8Array(padding + msg.length);
    chunk.set(msg, padding);
    cluster.send('01', 'a0', chunk.subarray(padding));
    expect(cluster.step(0)).toBe('receiveRequest');
    const [...all] = cluster.hosts[0].election.receivedThisEpoch;
    const last = all.at(-1)?.request;
    expect(last).toEqual(new Uint8Array(8));
    return last?.buffer === chunk.buffer ? chunk.length : 0;
  };
  expect([pinnedBytes(100), pinnedBytes(64 * 1024)]).toEqual([132, 0]);
});

test('a flooding client is paused, and resumed once its requests are executed', () => {
  const calls: string[] = [];
  const flow = {
    hold: (src: string) => calls.push(`hold ${src}`),
    release: (src: string) => calls.push(`release ${src}`),
  };
  const cluster = new RunningReplicas(3, DEFAULT, CounterService, () => ({ flow }));
  cluster.settle();
  for (let seqno = 1; seqno <= 256; seqno++) cluster.send('01', 'a0', request(seqno));
  for (let packet = 0; packet < 256; packet++) cluster.step(0);
  expect(calls).toEqual(['hold 01']);
  expect(cluster.hosts[0].counters.clientsHeld).toBe(1);
  cluster.settle();
  expect(calls).toEqual(['hold 01', 'release 01']);
});

test('another replica is never paused', () => {
  const calls: string[] = [];
  const flow = { hold: (src: string) => calls.push(src), release() {} };
  const cluster = new RunningReplicas(3, DEFAULT, CounterService, () => ({ flow }));
  for (let seqno = 1; seqno <= 300; seqno++) cluster.send('b0', 'c0', request(seqno));
  for (let packet = 0; packet < 300; packet++) cluster.step(2);
  expect(cluster.hosts[2].election.receivedThisEpoch.length).toBe(300);
  expect(calls).toEqual([]);
});

test('the observer is notified of requests and replies', () => {
  const events: string[] = [];
  const observer = {
    requestReceived: (client: string, seqno: number) => events.push(`? ${client} ${seqno}`),
    replySent: (client: string, seqno: number) => events.push(`! ${client} ${seqno}`),
    cachedReplySent: (client: string, seqno: number) => events.push(`!! ${client} ${seqno}`),
  };
  const cluster = new RunningReplicas(1, DEFAULT, CounterService, () => ({ observer }));
  cluster.settle();
  for (const seqno of [4, 4, 3]) {
    cluster.send('01', 'a0', request(seqno));
    cluster.settle();
  }
  expect(events).toEqual(['? 01 4', '! 01 4', '? 01 4', '!! 01 4', '? 01 3', '!! 01 4']);
  expect(cluster.hosts[0].counters.answeredFromCache).toBe(2);
});
