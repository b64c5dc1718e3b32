import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { CounterService } from '../../../impl/apps/counter.ts';
import { Replica } from '../../../impl/rsl/replica.ts';
import { checkedService } from '../../../refinement/apps/checkedService.ts';
import { counter } from '../../../spec/apps/counter.ts';
import { type Behaviours, behavioursOf, type Outcome } from '../../search/campaign/behaviour.ts';
import type { Schedule } from '../../search/campaign/schedule.ts';
import type { CampaignOptions, Shape } from '../../search/campaign/services.ts';
import { checkArbitraryStates } from '../../simulation/arbitraryStates.ts';
import { clientInBytes, hostsInBytes, STRANGERS_IN_BYTES } from '../../simulation/names.ts';
import { Random } from '../../simulation/random.ts';
import { refusalOf } from '../../testing/refusalOf.ts';
import {
  expectShrinks,
  firstRefused,
  testSimulation,
  withIo,
} from '../../testing/simulationSuite.ts';
import { anyReplicas } from './anyReplica.ts';
import type { RslSettings } from './campaign.ts';
import { rslHostCampaign } from './campaign.ts';
import type { RslConfig } from './configuration.ts';
import { rslHosts } from './hosts.ts';

const NOTHING: Schedule = { events: [] };

const shapesOf = (options: CampaignOptions<RslSettings>, seed: number, runs: number) =>
  fc.sample(rslHostCampaign.shapes(options), { seed, numRuns: runs });

const run = ({ config, plan }: Shape<RslConfig>, keep = {}): Outcome =>
  rslHostCampaign.behaviours(config).run(plan, keep);

describe('running replicas, simulated', () => {
  testSimulation(rslHostCampaign, {
    runs: 8,
    steps: 200,
    promised: 12,
    isPromised: ({ parameters }) => parameters.maxInteger === Number.MAX_SAFE_INTEGER,
  });

  test('are spoken to by clients and strangers under names of bytes, never under their own', () => {
    const others = [
      ...Array.from({ length: 6 }, (_, at) => clientInBytes(at + 1)),
      ...STRANGERS_IN_BYTES,
    ];
    const spoke = new Set<string>();
    for (const { config, plan } of shapesOf(
      { steps: 300, settings: { clients: 6, members: false } },
      3,
      5,
    )) {
      const faults = { ...plan.faults, stranger: 0.3 };
      const { schedule = NOTHING, story } = run(
        // With the client library, clients take steps of their own.
        { config: { ...config, clientLibrary: undefined }, plan: { ...plan, faults } },
        { schedule: true, story: true },
      );
      for (const event of schedule.events) if ('from' in event) spoke.add(event.from);
      const hosts = hostsInBytes(config.replicas);
      for (const { host, action } of story) expect(action === '' ? others : hosts).toContain(host);
    }
    expect(spoke).toEqual(new Set(others));
  });
});

/** Changes a running replica so that it is wrong, or gives another one. */
type Flaw = (replica: Replica) => Replica | undefined;

/** Behaviours of replicas that all have a flaw. */
function flawed(config: RslConfig, flaw: Flaw): Behaviours {
  const service = rslHosts(config);
  return behavioursOf({
    ...service,
    arbitraryStates: () => undefined,
    createHost: (me) => {
      const replica = service.createHost(me);
      return flaw(replica) ?? replica;
    },
  });
}

/** A part of a replica has another method, which may call the right one. */
const replacing =
  <Part extends keyof Replica, Name extends keyof Replica[Part]>(
    part: Part,
    name: Name,
    instead: (right: Replica[Part][Name]) => Replica[Part][Name],
  ): Flaw =>
  (replica) => {
    const whole = replica[part];
    const right = whole[name];
    whole[name] = instead(typeof right === 'function' ? right.bind(whole) : right);
    return undefined;
  };

/** A counter that skips a number. */
class Skipping extends CounterService {
  static override initialize(): CounterService {
    return new Skipping();
  }

  override handleRequest(request: Uint8Array): Uint8Array {
    const reply = super.handleRequest(request);
    return reply[7] === 3 ? super.handleRequest(request) : reply;
  }
}

const FLAWS: readonly (readonly [what: string, boundary: string, law: string, Flaw])[] = [
  [
    'touches what it has sent',
    'B0',
    'a frame is the length of its payload, then the payload',
    withIo((io) => ({
      send: (dst, bytes) => {
        io.send(dst, bytes);
        bytes[bytes.length - 1] = 77;
      },
    })),
  ],
  [
    'sends what is no message',
    'B0',
    'a host sends only valid messages',
    withIo((io) => ({ send: (dst, bytes) => io.send(dst, bytes.subarray(1)) })),
  ],
  [
    'looks at the clock once more',
    'B2',
    'a step receives, then reads the clock at most once, then sends: R* (C|T)? S*',
    withIo((io) => ({ readClock: () => Math.max(io.readClock(), io.readClock()) })),
  ],
  [
    'tells only itself',
    'B1',
    'the host sends the packets that the protocol sends',
    withIo((io) => ({
      send: (dst, bytes) => {
        if (dst !== 'c0') io.send(dst, bytes);
      },
    })),
  ],
  [
    'forgets no votes',
    'B1',
    'the host reaches the state that the protocol reaches',
    replacing('acceptor', 'truncateLog', () => () => {}),
  ],
  [
    'breaks down when it should lead',
    'B1',
    'a step ends without an exception',
    replacing('proposer', 'startPhase1', () => () => {
      throw new Error('too much');
    }),
  ],
  [
    'runs a service that is not the application',
    'B6',
    'the reply is that of the application',
    ({ constants: { me, replicas, parameters } }) =>
      new Replica(me, replicas, parameters, checkedService(Skipping, counter)),
  ],
  [
    'never wakes to execute',
    'liveness',
    'once a quorum lives and the network delivers',
    (replica) => {
      const next = replica.nextDeadline.bind(replica);
      replica.nextDeadline = () =>
        replica.executor.operationsComplete > 2 ? Number.POSITIVE_INFINITY : next();
      return undefined;
    },
  ],
];

describe('a wrong replica', () => {
  const options = { hosts: 3, compatible: false, settings: { application: 'counter' } };

  test.each(FLAWS)('that %s is refused at %s', (_, boundary, law, flaw) => {
    const refused = firstRefused(rslHostCampaign, options, (config) => flawed(config, flaw));
    expect(refused.refusal.boundary).toBe(boundary);
    expect(refused.refusal.clause).toContain(law);
  });

  test('is refused for the same after its behaviour was cut down to what matters', () => {
    const partial = replacing('learner', 'count', (count) => (_, msg) => count(0, msg));
    const wrong = firstRefused(rslHostCampaign, options, (config) => flawed(config, partial));
    expect(wrong.refusal.boundary).toBe('B1');
    expectShrinks(wrong, 25);
  });
});

describe('running replicas in any state', () => {
  const replicated = { service: CounterService, application: counter };

  test('do what the protocol does there, by nearly every action', () => {
    const taken = new Map<string, number>();
    let steps = 0;
    for (let seed = 0; seed < 60; seed++) {
      const states = anyReplicas(replicated, new Random(seed));
      steps += checkArbitraryStates(states, (_, action) => {
        taken.set(action, (taken.get(action) ?? 0) + 1);
      });
    }
    expect(steps).toBeGreaterThan(60 * 40);
    expect(taken.size).toBeGreaterThan(22);
  });

  test('are refused where they do not', () => {
    const adopt = Replica.prototype.step;
    const refuse = () => {
      for (let seed = 0; seed < 300; seed++) {
        checkArbitraryStates(anyReplicas(replicated, new Random(seed)));
      }
    };
    Replica.prototype.step = function step(this: Replica, io, wake) {
      const { maxBallotReflected } = this.executor;
      const action = adopt.call(this, io, wake);
      if (action === 'adoptState') this.executor.maxBallotReflected = maxBallotReflected;
      return action;
    };
    try {
      expect(refusalOf(refuse).difference?.path).toContain('.executor.maxBallotReflected');
    } finally {
      Replica.prototype.step = adopt;
    }
  });
});
