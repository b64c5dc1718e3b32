import { describe, expect, test } from 'vitest';
import { MemoryStorage } from '../../harness/dev/testing/hosts/memoryStorage.ts';
import { RunningReplicas } from '../../harness/dev/testing/rsl/runningReplicas.ts';
import { CounterService } from '../apps/counter.ts';
import { NO_FLOW_CONTROL } from '../framework/io.ts';
import { EMPTY_BATCH } from './batch.ts';
import { encodeCommand } from './configuration.ts';
import { type Message, marshal } from './messages.ts';
import { DEFAULT } from './parameters.ts';
import { Replica } from './replica.ts';

const ADMINISTRATOR = '99';
const CLIENT = '01';
const members = { founders: 3, administrators: [ADMINISTRATOR] };
const file = new Uint8Array(0);
const INCREMENT = new Uint8Array(8);
const RETURNING = 2;

/** Both other founders are replaced: the voters and the learners of each change. */
const CHANGES = [
  [[0, 1, 2], [3]],
  [[1, 2, 3], []],
  [[1, 2, 3], [4]],
  [[2, 3, 4], []],
] as const;

function runOnly(cluster: RunningReplicas, indices: readonly number[], ms: number): void {
  const stopped = cluster.ids.filter((_, index) => !indices.includes(index));
  cluster.isLost = ({ dst }) => stopped.includes(dst);
  cluster.advance(ms, indices);
}

function submit(cluster: RunningReplicas, client: string, seqno: number, request: Uint8Array) {
  for (const id of cluster.ids) cluster.send(client, id, { type: 'request', seqno, request });
}

test.each([
  { missed: 4, action: 'adoptState', leads: false },
  { missed: 4, action: 'adoptState', leads: true },
  { missed: 1, action: 'receiveDecisions', leads: true },
])(
  'a member that has missed $missed changes serves with the newest one; it leads: $leads',
  ({ missed, action, leads }) => {
    const parameters = { ...DEFAULT, maxLogLength: 4 };
    const cluster = new RunningReplicas(5, parameters, CounterService, () => ({ members }));
    for (const [after, [voters, learners]] of CHANGES.entries()) {
      const running = after < CHANGES.length - missed ? [0, 1, 2, 3, 4] : [0, 1, 3, 4];
      runOnly(cluster, running, 1);
      submit(cluster, ADMINISTRATOR, after + 1, encodeCommand({ after, voters, learners, file }));
      runOnly(cluster, running, 4_000);
    }
    const returning = cluster.hosts[RETURNING];
    expect(cluster.hosts[4].membership.last.number - returning.membership.last.number).toBe(missed);
    if (leads) returning.election.enterView({ seqno: 99, proposer: RETURNING }, cluster.now);
    runOnly(cluster, [RETURNING, 4], 4_000);
    expect(cluster.count(action, RETURNING)).toBe(1);
    expect(returning.membership.newcomers.size).toBe(0);
    submit(cluster, CLIENT, 1, INCREMENT);
    runOnly(cluster, [RETURNING, 4], 50);
    expect(cluster.replies().map(({ client }) => client)).toContain(CLIENT);
  },
);

describe('a replica that has missed changes', () => {
  const REMOVED = 'a0';
  const MEMBER = 'b0';
  const NEWCOMER = 'd0';
  const STRANGER = 'e0';
  const ballot = { seqno: 9, proposer: 3 };
  const known = { number: 1, from: 0, voters: [1, 2], learners: [], next: 3, file };
  const vote = { ballot, operation: 0, batch: EMPTY_BATCH };
  const supply: Message = {
    type: 'appStateSupply',
    ballot,
    operation: 9,
    app: INCREMENT,
    replyCache: [],
    configurations: [known],
  };

  function deliver(src: string, msg: Message) {
    const signed = new Map([
      [REMOVED, 0],
      [NEWCOMER, 3],
    ]);
    const flow = { ...NO_FLOW_CONTROL, laterMemberIndex: (server: string) => signed.get(server) };
    const options = { members, flow, storage: new MemoryStorage() };
    const replica = new Replica('c0', [REMOVED, MEMBER, 'c0'], DEFAULT, CounterService, options);
    replica.membership.adopt([known]);
    replica.noteProgress();
    // An earlier heartbeat must not extend the sender's rights.
    replica.membership.admitForCatchUp(src);
    const packet = { src, bytes: marshal(msg) };
    const isLogged = replica.recordOf(packet) !== undefined;
    const action = replica.step({ receive: () => packet, readClock: () => 0, send() {} }, 'packet');
    return { isLogged, isAccepted: action !== 'ignore' };
  }

  const SENDERS = [REMOVED, MEMBER, NEWCOMER, STRANGER];

  test.each<[Message, string[]]>([
    [{ type: 'heartbeat', view: ballot, suspicious: false, checkpoint: 9 }, [MEMBER, NEWCOMER]],
    [{ type: 'decisions', decisions: [vote] }, [MEMBER, NEWCOMER]],
    [supply, [MEMBER, NEWCOMER]],
    [{ type: '2a', ...vote }, [REMOVED, MEMBER]],
    [{ type: '2b', ...vote }, [MEMBER]],
    [{ type: 'appStateRequest', ballot, operation: 0 }, [MEMBER]],
    [
      { type: 'passedRequest', request: { client: CLIENT, seqno: 1, request: INCREMENT } },
      [MEMBER],
    ],
  ])('accepts $0.type only from $1', (msg, senders) => {
    expect(SENDERS.filter((src) => deliver(src, msg).isAccepted)).toEqual(senders);
  });

  test('logs no snapshot that it refuses, because recovery would adopt it', () => {
    expect(SENDERS.filter((src) => deliver(src, supply).isLogged)).toEqual([MEMBER, NEWCOMER]);
  });
});
