import { describe, expect, test } from 'vitest';
import { CounterService } from '../../../impl/apps/counter.ts';
import { DEFAULT } from '../../../impl/rsl/parameters.ts';
import type { Replica } from '../../../impl/rsl/replica.ts';
import { replicaStores } from './stores.ts';

const HOSTS = ['a', 'b', 'c'];
const { compare, describe: contentsOf } = replicaStores(CounterService);

/** Compares the stores of replicas, each prepared by one of the functions. */
const compareAll = (
  setups: readonly ((replica: Replica) => void)[],
  onUnchecked?,
  parameters = {},
) =>
  compare(
    setups.map((setUp, index) => ({
      name: `server${index + 1}`,
      endPoint: HOSTS[index] ?? '',
      hosts: HOSTS,
      parameters: { window: DEFAULT.maxLogLength, ...parameters },
      recover: (host) => setUp(host as Replica),
    })),
    onUnchecked,
  );
const problemsOf = (...setups) => compareAll(setups);

function uncheckedOf(...setups) {
  const lines = [];
  compareAll(setups, (line) => lines.push(line));
  return lines;
}

const vote = (ballot: number, value: number) => (replica: Replica) =>
  replica.acceptor.recordVote(7, { seqno: ballot, proposer: 0 }, {
    bytes: Uint8Array.of(value),
    requests: [],
  } as never);

const execute = (count: number, operations: number) => (replica: Replica) => {
  for (let done = 0; done < count; done++) replica.executor.app.handleRequest(new Uint8Array(8));
  replica.executor.operationsComplete = operations;
};

describe('replicaStores', () => {
  test('accepts consistent votes and states', () => {
    expect(problemsOf(vote(1, 5), vote(1, 5), vote(2, 5))).toEqual([]);
    expect(problemsOf(vote(1, 5), vote(2, 6), vote(2, 6))).toEqual([]);
    expect(problemsOf(execute(3, 3), execute(3, 3), execute(2, 2))).toEqual([]);
  });

  test('reports a ballot with two values', () => {
    expect(problemsOf(vote(1, 5), vote(1, 6))).toEqual([
      'server1 and server2 voted for different values of operation 7 in ballot 1.0',
    ]);
  });

  test('reports a later ballot that contradicts a chosen value', () => {
    expect(problemsOf(vote(1, 5), vote(1, 5), vote(2, 6))).toEqual([
      'a value was chosen for operation 7, and server3 has another',
    ]);
  });

  test('reports different states after the same operations', () => {
    expect(problemsOf(execute(3, 3), execute(2, 2), execute(4, 3))).toEqual([
      'server1 and server3 differ in their state after operation 3',
    ]);
  });

  test('compares replicas that stopped at different operations', () => {
    const replay =
      (...counts) =>
      (replica) => {
        for (const count of counts) {
          execute(count, replica.executor.operationsComplete + 1)(replica);
          replica.noteProgress();
        }
      };
    expect(uncheckedOf(replay(1, 1, 1), replay(1), replay(1))).toEqual([]);
    expect(problemsOf(replay(1, 1, 1), replay(1), replay(1, 1))).toEqual([]);
    expect(problemsOf(replay(1, 1, 1), replay(1), replay(1, 2))).toEqual([
      'server1 and server3 differ in their state after operation 2',
    ]);
  });

  test('names the states that it cannot compare', () => {
    expect(uncheckedOf(execute(3, 3), execute(9, 2))).toEqual([
      'the state of server2 against that of server1: server2 stopped after operation 2, which a snapshot of server1 has replaced',
    ]);
    expect(uncheckedOf(execute(0, 0), execute(2, 2))).toEqual([
      expect.stringContaining('server1 has executed nothing'),
    ]);
  });

  test('compares a restored replica only from its first snapshot on', () => {
    const fromSnapshot = (count) => (replica) => {
      replica.executor.app = CounterService.initialize();
      execute(count, 3)(replica);
    };
    const lines = [];
    const setups = [execute(3, 3), fromSnapshot(8), fromSnapshot(9)];
    expect(compareAll(setups, (line) => lines.push(line), { restored: 'id' })).toEqual([
      'server2 and server3 differ in their state after operation 3',
    ]);
    expect(lines).toEqual([expect.stringMatching(/server1: .* needs its backup/)]);
  });

  test('describes the progress and the promise of a replica', () => {
    const store = { name: 'server1', endPoint: 'a', hosts: HOSTS, parameters: { window: 256 } };
    const setUp = (host: unknown): void => {
      execute(3, 3)(host as Replica);
      vote(2, 5)(host as Replica);
    };
    expect(contentsOf({ ...store, recover: setUp })).toEqual({
      'operations executed': 3,
      'clients remembered': 0,
      'votes since': 1,
      'ballot promised': '2.0',
      'ballot started': '0.0',
    });
  });
});
