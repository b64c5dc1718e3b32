import { expect, test } from 'vitest';
import {
  ballot,
  COMPATIBLE,
  PARAMETERS,
  REPLICAS,
} from '../../harness/dev/testing/rsl/rslReplicas.ts';
import { stepsOf } from '../../protocol/framework/steps.ts';
import type { MembershipOptions, Parameters } from '../../protocol/rsl/configuration.ts';
import { encodeCommand } from '../../protocol/rsl/membership.ts';
import type { Message } from '../../protocol/rsl/messages.ts';
import { type Replica, restartReplica } from '../../protocol/rsl/replica.ts';
import { rsl } from '../../protocol/rsl/rsl.ts';
import { counter, INCREMENT } from '../../spec/apps/counter.ts';
import type { Packet } from '../../spec/framework/environment.ts';
import { eventsOf, type SurvivalEvent, survival } from './survival.ts';

const [SURVIVES, TRUNCATED, RESTORED] = Object.keys(survival);
const ORDINARY = [
  'startPhase1',
  'startPhase2',
  'proposeBatch',
  'fillGap',
  'decide',
  'execute',
  'truncateLog',
];

/** The replicas a, b and c of a counter, run by the protocol's actions. The leader is a. */
class Cluster {
  readonly states: Record<string, Replica>;
  isLost = (_: Packet<Message>): boolean => false;
  readonly #setting;
  readonly #protocol;
  readonly #events: SurvivalEvent[] = [];
  readonly #network: Packet<Message>[] = [];
  #seqno = 0;
  #now = 0;

  constructor(parameters: Parameters = PARAMETERS, members?: MembershipOptions) {
    this.#setting = { replicas: REPLICAS, parameters, members };
    this.#protocol = rsl(counter, REPLICAS, parameters, members);
    this.states = Object.fromEntries(REPLICAS.map((me) => [me, this.#protocol.init(me)]));
    this.settle();
  }

  get violated(): readonly string[] {
    const now = { setting: this.#setting, events: this.#events };
    return Object.keys(survival).filter((name) => !survival[name](now, Object.values(this.states)));
  }

  /** The replicas that have a vote for an operation, or a state that reflects it. */
  holdersOf(operation: number): readonly string[] {
    return REPLICAS.filter((me) => {
      const { acceptor, executor } = this.states[me];
      return acceptor.votes.has(operation) || executor.operationsComplete > operation;
    });
  }

  /** Takes one of these actions, or one that receives the packet. */
  take(me: string, names: readonly string[], packet?: Packet<Message>): boolean {
    const before = this.states[me];
    for (const action of this.#protocol.actions.filter(
      ({ name }) => packet || names.includes(name),
    )) {
      const [step] = stepsOf(action, before, { packet, now: this.#now });
      if (step === undefined) continue;
      this.states[me] = step.state;
      this.#events.push(...eventsOf({ action: action.name, before, packet, step }, this.#setting));
      this.#network.push(
        ...step.sends.filter((each) => each.dst in this.states && !this.isLost(each)),
      );
      return true;
    }
    return false;
  }

  settle(): void {
    do for (const packet of this.#network.splice(0)) this.take(packet.dst, [], packet);
    while (REPLICAS.some((me) => this.take(me, ORDINARY)) || this.#network.length > 0);
  }

  deliver(src: string, dst: string, msg: Message): void {
    this.#network.push({ src, dst, msg });
    this.settle();
  }

  request(request = INCREMENT): void {
    this.deliver('client', 'a', { type: 'request', seqno: ++this.#seqno, request });
  }

  checkpoint(...replicas: readonly string[]): void {
    this.#now += PARAMETERS.heartbeatPeriod;
    for (const me of replicas) {
      this.take(me, ['takeCheckpoint']);
      this.take(me, ['sendHeartbeat']);
    }
    this.settle();
  }

  change<Role extends 'acceptor' | 'executor'>(
    me: string,
    role: Role,
    fields: Partial<Replica[Role]>,
  ): void {
    this.states[me] = { ...this.states[me], [role]: { ...this.states[me][role], ...fields } };
  }

  cutPower(): void {
    for (const me of REPLICAS) this.states[me] = restartReplica(this.states[me]);
  }
}

function afterPowerCut(...checkpointed: readonly string[]): Cluster {
  const cluster = new Cluster();
  cluster.request();
  cluster.checkpoint(...checkpointed);
  cluster.cutPower();
  expect(cluster.violated).toEqual([]);
  return cluster;
}

test('the votes of a minority do not suffice', () => {
  const cluster = afterPowerCut();
  cluster.change('a', 'acceptor', { votes: new Map() });
  expect(cluster.violated).toEqual([]);
  cluster.change('b', 'acceptor', { votes: new Map() });
  expect(cluster.violated).toEqual([SURVIVES]);
});

test.each([
  [0, []],
  [1, [SURVIVES]],
  [2, [SURVIVES]],
])('a vote for another batch must be lower: ballot %i', (seqno, violated) => {
  const cluster = afterPowerCut();
  cluster.change('c', 'acceptor', {
    votes: new Map([[0, { ballot: ballot(seqno, 0), batch: [] }]]),
  });
  expect(cluster.violated).toEqual(violated);
});

test('the checkpoint of a minority does not suffice', () => {
  const cluster = afterPowerCut('a');
  for (const dst of REPLICAS) cluster.deliver(dst, dst, { type: 'truncate', operation: 1 });
  expect(cluster.violated).toEqual([SURVIVES, TRUNCATED]);
});

test('a checkpoint must have the right state', () => {
  const cluster = afterPowerCut('a', 'b');
  expect(cluster.holdersOf(0)).toEqual(['a', 'b']);
  cluster.change('a', 'executor', { app: counter.initial });
  expect(cluster.violated).toEqual([RESTORED]);
});

/** The only voter a has made b and c voters in operation 4. That is in force from operation 8 on, which is next. */
function afterGrowing(): Cluster {
  const cluster = new Cluster(PARAMETERS, { founders: 1, administrators: ['client'] });
  cluster.request(encodeCommand({ after: 0, voters: [0], learners: [1, 2], file: '' }));
  for (const src of ['b', 'c'])
    cluster.deliver(src, 'a', { type: 'appStateRequest', ballot: ballot(1, 0), operation: 1 });
  cluster.checkpoint('a');
  const request = encodeCommand({ after: 1, voters: [0, 1, 2], learners: [], file: '' });
  cluster.request(request);
  expect(cluster.states.b.executor).toMatchObject({
    operationsComplete: 8,
    configurations: [{}, { from: 8 }],
  });
  return cluster;
}

test('the old voters may keep an operation that a quorum of the new ones lacks', () => {
  const cluster = afterGrowing();
  cluster.cutPower();
  expect(cluster.holdersOf(0)).toEqual(['a']);
  expect(cluster.violated).toEqual([]);
});

test('the new voters may keep an operation that all its own voters lack', () => {
  const cluster = afterGrowing();
  cluster.checkpoint('b', 'c');
  cluster.cutPower();
  expect(cluster.holdersOf(7)).toEqual(['b', 'c']);
  expect(cluster.violated).toEqual([]);
});

test('a compatible replica with a smaller window drops a vote that is still needed', () => {
  const holdersWith = (maxLogLength: number): readonly string[] => {
    const parameters = { ...COMPATIBLE, maxBatchSize: 1 };
    const cluster = new Cluster(parameters);
    cluster.states.b = rsl(counter, REPLICAS, { ...parameters, maxLogLength }).init('b');
    cluster.isLost = ({ dst, msg }) => dst === 'c' || (dst === 'b' && msg.type === '2b');
    cluster.request();
    cluster.request();
    expect(cluster.states.a.executor.operationsComplete).toBe(2);
    return cluster.holdersOf(0);
  };
  expect(holdersWith(COMPATIBLE.maxLogLength)).toEqual(['a', 'b']);
  expect(holdersWith(1)).toEqual(['a']);
});
