import { expect, test } from 'vitest';
import { RunningReplicas } from '../../harness/dev/testing/rsl/runningReplicas.ts';
import { CounterService } from '../apps/counter.ts';
import { NO_FLOW_CONTROL } from '../framework/io.ts';
import { marshal, u64 } from '../framework/marshal.ts';
import { COMMAND_RESULTS, encodeCommand } from './configuration.ts';
import { constantsOf } from './constants.ts';
import { Membership } from './membership.ts';
import { type Message, parse } from './messages.ts';
import { COMPATIBLE, DEFAULT, type Parameters } from './parameters.ts';
import { nextProposal } from './proposer.ts';
import { Replica } from './replica.ts';

const ADMINISTRATOR = '99';
const members = { founders: 3, administrators: [ADMINISTRATOR] };
const NO_FILE = new Uint8Array(0);

const request = (seqno: number, payload: Uint8Array = new Uint8Array(8)): Message => ({
  type: 'request',
  seqno,
  request: payload,
});

/** Three founders, and spare replicas that an administrator can add. */
class Cluster extends RunningReplicas {
  #commandCount = 0;

  constructor(count = 6, parameters: Parameters = DEFAULT) {
    super(count, parameters, CounterService, () => ({ members }));
    this.settle();
  }

  /** Sends a membership command to all replicas, and returns its result. */
  reconfigure(after: number, voters: readonly number[], learners: readonly number[] = []): number {
    const payload = encodeCommand({ after, voters, learners, file: NO_FILE });
    return this.submit(ADMINISTRATOR, ++this.#commandCount, payload);
  }

  /** Sends a request to all replicas, and returns the number in the reply. */
  submit(client: string, seqno: number, payload?: Uint8Array): number {
    for (const id of this.ids) this.send(client, id, request(seqno, payload));
    this.advance(500);
    const reply = this.replies().find(({ msg }) => msg.type === 'reply' && msg.seqno === seqno);
    if (reply?.msg.type !== 'reply' || typeof reply.msg.reply === 'number') return Number.NaN;
    return reply.msg.reply[7] ?? Number.NaN;
  }
}

test('the service stays available while all members are replaced one by one', () => {
  const cluster = new Cluster();
  let [count, number] = [0, 0];
  for (const index of [0, 1, 2]) {
    const before = [index, index + 1, index + 2];
    expect(cluster.submit('01', ++count)).toBe(count);
    expect(cluster.reconfigure(number++, before, [index + 3])).toBe(COMMAND_RESULTS.accepted);
    expect(cluster.submit('01', ++count)).toBe(count);
    const after = [index + 1, index + 2, index + 3];
    expect(cluster.reconfigure(number++, after)).toBe(COMMAND_RESULTS.accepted);
  }
  // The service no longer needs the founders.
  const removed = cluster.ids.slice(0, 3);
  cluster.isLost = ({ src, dst }) => removed.includes(src) || removed.includes(dst);
  expect(cluster.submit('01', ++count)).toBe(count);
  const { membership, executor } = cluster.hosts[3];
  expect(membership.last).toMatchObject({ number, voters: [3, 4, 5], learners: [], next: 6 });
  expect(membership.recipients).toEqual(cluster.ids.slice(3));
  expect(executor.configurations?.length).toBe(2);
  expect(cluster.hosts[0].membership.isRemoved(0)).toBe(true);
  const { leads, members: last, ...status } = cluster.hosts[4].status.report();
  expect(last).toEqual({ number, from: last?.from, voters: [3, 4, 5], learners: [], next: 6 });
  const { operationsComplete: operation } = cluster.hosts[4].executor;
  const leader = cluster.hosts.findLastIndex((replica) => replica.status.report().leads);
  expect([status, leads]).toEqual([
    { place: 4, operation, checkpoint: operation, leader },
    leader === 4,
  ]);
});

test('a rejected command changes nothing, and its result has the reason', () => {
  const cluster = new Cluster();
  expect(cluster.reconfigure(1, [0, 1])).toBe(COMMAND_RESULTS.outdated);
  for (const [voters, learners] of [
    [[], [3]],
    [[0, 1, 1], []],
    [[0, 1, 3], []],
    [[0, 1], [2]],
    [[0, 1, 2], [4]],
  ] as const) {
    expect(cluster.reconfigure(0, voters, learners)).toBe(COMMAND_RESULTS.impossible);
  }
  expect(cluster.hosts[0].membership.last?.number).toBe(0);
  expect(cluster.reconfigure(0, [0, 1, 2], [3])).toBe(COMMAND_RESULTS.accepted);
  expect(cluster.reconfigure(0, [0, 1])).toBe(COMMAND_RESULTS.outdated);
  // A command from a client that is not an administrator has no effect.
  const command = encodeCommand({ after: 1, voters: [0], learners: [], file: NO_FILE });
  cluster.submit('01', 1, command);
  expect(cluster.hosts[0].membership.last?.number).toBe(1);
});

test('a change takes effect one window after it is executed', () => {
  const cluster = new Cluster(4);
  cluster.reconfigure(0, [0, 1, 2], [3]);
  const { membership, executor } = cluster.hosts[0];
  const from = membership.last?.from ?? 0;
  expect(from).toBe(DEFAULT.maxLogLength);
  // The leader has filled the log up to there, so that it need not wait for clients.
  expect(executor.operationsComplete).toBe(from);
  expect(membership.configurationAt(from - 1)?.number).toBe(0);
  expect(membership.configurationAt(from)?.number).toBe(1);
  expect(membership.configurationAt(membership.horizon)).toBeUndefined();
  // Of two concurrent commands, the second is too soon.
  const commands = [2, 3].map((seqno) => {
    const command = { after: seqno - 1, voters: [0, 1, 2], learners: [], file: NO_FILE };
    return request(seqno, encodeCommand(command));
  });
  for (const command of commands) cluster.send(ADMINISTRATOR, 'a0', command);
  cluster.advance(100);
  const answers = cluster.replies().map(({ msg }) => msg.type === 'reply' && msg.reply);
  expect(answers).toEqual(
    [COMMAND_RESULTS.accepted, COMMAND_RESULTS.tooSoon].map((answer) => marshal(u64, answer)),
  );
});

test('a leader proposes to new members only with the promises of their quorum', () => {
  const cluster = new Cluster(3);
  const [leader] = cluster.hosts;
  // Only the leader and the replica that will be removed have promised.
  leader.proposer.promisers.clear();
  for (const index of [0, 1]) leader.proposer.promisers.add(index);
  cluster.reconfigure(0, [0, 2]);
  expect(cluster.count('leadAnew', 0)).toBe(1);
  expect(cluster.submit('01', 1)).toBe(1);
  leader.proposer.requestQueue.push({ client: '01', seqno: 2, request: new Uint8Array(8) });
  expect(nextProposal(leader)).toBeDefined();
  leader.proposer.promisers.delete(2);
  expect(nextProposal(leader)).toBeUndefined();
});

test('a leader keeps its ballot until the last operation of the old members is executed', () => {
  const cluster = new Cluster(3);
  const [leader] = cluster.hosts;
  const lastOld = DEFAULT.maxLogLength - 1;
  cluster.isLost = ({ bytes }) => {
    const msg = parse(bytes, false);
    return (msg?.type === 'accepted' || msg?.type === '2b') && msg.operation === lastOld;
  };
  cluster.reconfigure(0, [0, 2]);
  expect([leader.executor.operationsComplete, cluster.count('leadAnew')]).toEqual([lastOld, 0]);
  cluster.isLost = () => false;
  cluster.advance(DEFAULT.baselineViewTimeout);
  expect([cluster.submit('01', 1), cluster.count('leadAnew')]).toEqual([1, 1]);
});

test('a joining replica neither broadcasts nor leads, and listens to earlier replicas', () => {
  const cluster = new Cluster(5);
  cluster.advance(2 * DEFAULT.baselineViewTimeout);
  const { membership, executor, election } = cluster.hosts[3];
  expect([membership.hasJoined, executor.operationsComplete]).toEqual([false, 0]);
  expect(membership.recipients).toEqual([]);
  expect([...membership.sources.keys()]).toEqual(cluster.ids.slice(0, 4));
  expect(election.view).toEqual({ seqno: 1, proposer: 0 });
  expect(cluster.count('startPhase1', 3) + cluster.count('requestSnapshot', 3)).toBe(0);
  cluster.submit('01', 1);
  cluster.reconfigure(0, [0, 1, 2], [3]);
  cluster.advance(DEFAULT.baselineViewTimeout);
  expect([membership.hasJoined, executor.app.serialize()[7]]).toEqual([true, 1]);
});

test('a follower forwards a request, and answers its retry', () => {
  const cluster = new Cluster(3);
  cluster.send('01', 'c0', request(1));
  cluster.advance(3 * DEFAULT.baselineViewTimeout);
  cluster.send('01', 'c0', request(1));
  cluster.advance(1);
  const answers = cluster.replies().map(({ src, msg }) => [src, msg.type]);
  expect(answers).toContainEqual(['c0', 'reply']);
  expect(cluster.count('receivePassed')).toBe(1);
  expect(cluster.count('changeView')).toBe(0);
});

test('new replicas are discovered from the service file of their configuration', () => {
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
  expect(membership.recipients).toEqual(['a0', 'c0']);
  const command = { after: 0, voters: [0, 1, 2], learners: [3, 4], file: Uint8Array.of(7) };
  expect(membership.applyCommand(command)).toBe(COMMAND_RESULTS.accepted);
  membership.refresh();
  expect(membership.recipients).toEqual(['a0', 'c0', 'e0']);
  expect(membership.sources.get('e0')).toBe(4);
  progress.operationsComplete = DEFAULT.maxLogLength;
  expect(membership.refresh()).toBe(true);
  const next = { after: 1, voters: [0], learners: [], file: Uint8Array.of(8) };
  expect(membership.applyCommand(next)).toBe(COMMAND_RESULTS.accepted);
  expect(files).toEqual([7, 7, 8]);
});

test('compatible mode does not allow membership changes', () => {
  const create = () => new Replica('a0', ['a0'], COMPATIBLE, CounterService, { members });
  expect(create).toThrow('cannot change');
});

test('the members leave the view of a replica that never joined, without a request', () => {
  const cluster = new Cluster();
  const view = { seqno: 1, proposer: members.founders };
  cluster.send('a0', 'b0', { type: 'heartbeat', view, suspicious: false, checkpoint: 0 });
  cluster.advance(2 * DEFAULT.baselineViewTimeout);
  const leaders = cluster.hosts.filter((replica) => replica.status.report().leads);
  expect(leaders.map(({ election }) => election.view.seqno)).toEqual([2]);
});

test('a replica that lags does not suspect a leader that it does not know', () => {
  const cluster = new Cluster();
  const view = { seqno: 1, proposer: members.founders };
  cluster.send('a0', 'b0', { type: 'heartbeat', view, suspicious: false, checkpoint: 9 });
  cluster.settle();
  expect([cluster.count('suspectEarly', 1), cluster.count('suspectEarly', 2)]).toEqual([0, 1]);
});

test('a removed replica suspects no leader', () => {
  const cluster = new Cluster(3);
  // Votes on slow batches go to all replicas, so the removed one executes its last operation.
  cluster.hosts[0].policy.isSlow = () => true;
  cluster.reconfigure(0, [0, 1]);
  cluster.advance(10 * DEFAULT.baselineViewTimeout);
  expect(cluster.hosts[2].membership.isRemoved(2)).toBe(true);
  expect(cluster.count('suspectEarly', 2)).toBe(0);
});
