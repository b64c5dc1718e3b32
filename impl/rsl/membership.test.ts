import { expect, test } from 'vitest';
import { RunningReplicas } from '../../harness/testing/runningReplicas.ts';
import { CounterService } from '../apps/counter.ts';
import { NO_FLOW_CONTROL } from '../framework/io.ts';
import { marshal, u64 } from '../framework/marshal.ts';
import { ANSWERS, writeOrder } from './configuration.ts';
import { constantsOf } from './constants.ts';
import { Membership } from './membership.ts';
import type { Message } from './messages.ts';
import { COMPATIBLE, DEFAULT, type Parameters } from './parameters.ts';
import { Replica } from './replica.ts';

const ADMINISTRATOR = '99';
const members = { founders: 3, administrators: [ADMINISTRATOR] };
const NO_FILE = new Uint8Array(0);

const request = (seqno: number, asked: Uint8Array = new Uint8Array(8)): Message => ({
  type: 'request',
  seqno,
  request: asked,
});

/** Three replicas, of which an administrator can make others. */
class Cluster extends RunningReplicas {
  #orders = 0;

  constructor(count = 6, parameters: Parameters = DEFAULT) {
    super(count, parameters, CounterService, () => ({ members }));
    this.settle();
  }

  /** Gives an order to everybody, and returns the answer. */
  order(after: number, voters: readonly number[], learners: readonly number[] = []): number {
    const asked = writeOrder({ after, voters, learners, file: NO_FILE });
    return this.ask(ADMINISTRATOR, ++this.#orders, asked);
  }

  /** Asks all replicas, and returns the number in the reply. */
  ask(client: string, seqno: number, asked?: Uint8Array): number {
    for (const id of this.ids) this.send(client, id, request(seqno, asked));
    this.pass(500);
    const reply = this.replies().find(({ msg }) => msg.type === 'reply' && msg.seqno === seqno);
    if (reply?.msg.type !== 'reply' || typeof reply.msg.reply === 'number') return Number.NaN;
    return reply.msg.reply[7] ?? Number.NaN;
  }
}

test('all members are replaced, one after the other, and the service goes on', () => {
  const cluster = new Cluster();
  let [count, number] = [0, 0];
  for (const place of [0, 1, 2]) {
    const before = [place, place + 1, place + 2];
    expect(cluster.ask('01', ++count)).toBe(count);
    expect(cluster.order(number++, before, [place + 3])).toBe(ANSWERS.accepted);
    expect(cluster.ask('01', ++count)).toBe(count);
    const after = [place + 1, place + 2, place + 3];
    expect(cluster.order(number++, after)).toBe(ANSWERS.accepted);
  }
  // The old ones are gone, and nobody misses them.
  const gone = cluster.ids.slice(0, 3);
  cluster.isLost = ({ src, dst }) => gone.includes(src) || gone.includes(dst);
  expect(cluster.ask('01', ++count)).toBe(count);
  const { membership, executor } = cluster.hosts[3];
  expect(membership.last).toMatchObject({ number, voters: [3, 4, 5], learners: [], next: 6 });
  expect(membership.spokenTo).toEqual(cluster.ids.slice(3));
  expect(executor.configurations?.length).toBe(2);
  expect(cluster.hosts[0].membership.isRemoved(0)).toBe(true);
  const { leads, members: last, ...status } = cluster.hosts[4].status();
  expect(last).toEqual({ number, from: last?.from, voters: [3, 4, 5], learners: [], next: 6 });
  const { operationsComplete: operation } = cluster.hosts[4].executor;
  const leader = cluster.hosts.findLastIndex((replica) => replica.status().leads);
  expect([status, leads]).toEqual([
    { place: 4, operation, checkpoint: operation, leader },
    leader === 4,
  ]);
});

test('an order that will not do changes nothing, and its answer says why', () => {
  const cluster = new Cluster();
  expect(cluster.order(1, [0, 1])).toBe(ANSWERS.outdated);
  for (const [voters, learners] of [
    [[], [3]],
    [[0, 1, 1], []],
    [[0, 1, 3], []],
    [[0, 1], [2]],
    [[0, 1, 2], [4]],
  ] as const) {
    expect(cluster.order(0, voters, learners)).toBe(ANSWERS.impossible);
  }
  expect(cluster.hosts[0].membership.last?.number).toBe(0);
  expect(cluster.order(0, [0, 1, 2], [3])).toBe(ANSWERS.accepted);
  expect(cluster.order(0, [0, 1])).toBe(ANSWERS.outdated);
  // Others are asked the same, and it means nothing.
  const order = writeOrder({ after: 1, voters: [0], learners: [], file: NO_FILE });
  cluster.ask('01', 1, order);
  expect(cluster.hosts[0].membership.last?.number).toBe(1);
});

test('a change counts only once the window is behind it', () => {
  const cluster = new Cluster(4);
  cluster.order(0, [0, 1, 2], [3]);
  const { membership, executor } = cluster.hosts[0];
  const from = membership.last?.from ?? 0;
  expect(from).toBe(DEFAULT.maxLogLength);
  // The leader has filled the log up to there, so that it need not wait for clients.
  expect(executor.operationsComplete).toBe(from);
  expect(membership.of(from - 1)?.number).toBe(0);
  expect(membership.of(from)?.number).toBe(1);
  expect(membership.of(membership.horizon)).toBeUndefined();
  // Two orders at once: the second one comes too soon.
  const orders = [2, 3].map((seqno) => {
    const order = { after: seqno - 1, voters: [0, 1, 2], learners: [], file: NO_FILE };
    return request(seqno, writeOrder(order));
  });
  for (const order of orders) cluster.send(ADMINISTRATOR, 'a0', order);
  cluster.pass(100);
  const answers = cluster.replies().map(({ msg }) => msg.type === 'reply' && msg.reply);
  expect(answers).toEqual(
    [ANSWERS.accepted, ANSWERS.tooSoon].map((answer) => marshal(u64, answer)),
  );
});

test('whoever is joining neither speaks nor leads, and hears who was there before', () => {
  const cluster = new Cluster(5);
  cluster.pass(2 * DEFAULT.baselineViewTimeout);
  const { membership, executor, election } = cluster.hosts[3];
  expect([membership.hasJoined, executor.operationsComplete]).toEqual([false, 0]);
  expect(membership.spokenTo).toEqual([]);
  expect([...membership.heard.keys()]).toEqual(cluster.ids.slice(0, 4));
  expect(election.view).toEqual({ seqno: 1, proposer: 0 });
  expect(cluster.count('startPhase1', 3) + cluster.count('askForState', 3)).toBe(0);
  cluster.ask('01', 1);
  cluster.order(0, [0, 1, 2], [3]);
  cluster.pass(DEFAULT.baselineViewTimeout);
  expect([membership.hasJoined, executor.app.serialize()[7]]).toEqual([true, 1]);
});

test('requests for a replica that does not lead are passed on, and answered when they come again', () => {
  const cluster = new Cluster(3);
  cluster.send('01', 'c0', request(1));
  cluster.pass(3 * DEFAULT.baselineViewTimeout);
  cluster.send('01', 'c0', request(1));
  cluster.pass(1);
  const answers = cluster.replies().map(({ src, msg }) => [src, msg.type]);
  expect(answers).toContainEqual(['c0', 'reply']);
  expect(cluster.count('receivePassed')).toBe(1);
  expect(cluster.count('changeView')).toBe(0);
});

test('new replicas are met by the file of their configuration', () => {
  const constants = constantsOf('a0', ['a0', '', 'c0'], DEFAULT);
  const progress = { operationsComplete: 0 };
  const files: number[] = [];
  const flow = {
    ...NO_FLOW_CONTROL,
    meet: (file: Uint8Array) => {
      files.push(...file);
      return file[0] === 7 ? new Map([[4, 'e0']]) : undefined;
    },
  };
  const membership = new Membership(constants, progress, flow, members);
  expect(membership.spokenTo).toEqual(['a0', 'c0']);
  const order = { after: 0, voters: [0, 1, 2], learners: [3, 4], file: Uint8Array.of(7) };
  expect(membership.change(order)).toBe(ANSWERS.accepted);
  membership.noteProgress();
  expect(membership.spokenTo).toEqual(['a0', 'c0', 'e0']);
  expect(membership.heard.get('e0')).toBe(4);
  progress.operationsComplete = DEFAULT.maxLogLength;
  expect(membership.noteProgress()).toBe(true);
  const next = { after: 1, voters: [0], learners: [], file: Uint8Array.of(8) };
  expect(membership.change(next)).toBe(ANSWERS.accepted);
  expect(files).toEqual([7, 7, 8]);
});

test('the members of an original do not change', () => {
  const create = () => new Replica('a0', ['a0'], COMPATIBLE, CounterService, { members });
  expect(create).toThrow('cannot change');
});
