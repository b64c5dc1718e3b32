import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { CounterService } from '../../../impl/apps/counter.ts';
import { counter } from '../../../spec/apps/counter.ts';
import { type BehaviourOutcome, behavioursOf } from '../../search/campaign/behaviour.ts';
import type { Schedule } from '../../search/campaign/schedule.ts';
import type { CampaignOptions, TestCase } from '../../search/campaign/services.ts';
import { checkArbitraryStates } from '../../simulation/arbitraryStates.ts';
import { clientInBytes, hostsInBytes, STRANGERS_IN_BYTES } from '../../simulation/names.ts';
import { Random } from '../../simulation/random.ts';
import { expectShrinks, firstRefused, testSimulation } from '../../testing/simulationSuite.ts';
import { arbitraryReplicas } from './arbitraryReplicas.ts';
import type { RslSettings } from './campaign.ts';
import { rslHostCampaign } from './campaign.ts';
import type { RslConfig } from './configuration.ts';
import { rslHosts } from './hosts.ts';

const NOTHING: Schedule = { events: [] };

const shapesOf = (options: CampaignOptions<RslSettings>, seed: number, runs: number) =>
  fc.sample(rslHostCampaign.shapes(options), { seed, numRuns: runs });

const run = ({ config, plan }: TestCase<RslConfig>, keep = {}): BehaviourOutcome =>
  rslHostCampaign.behaviours(config).run(plan, keep);

describe('running replicas, simulated', () => {
  testSimulation(rslHostCampaign, {
    runs: 4,
    steps: 200,
    promised: 6,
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

test('a wrong replica is refused for the same after its behaviour was cut down to what matters', () => {
  const options = { hosts: 3, compatible: false, settings: { application: 'counter' } };
  const wrong = firstRefused(rslHostCampaign, options, (config) => {
    const service = rslHosts(config);
    const createHost = (me: string) => {
      const replica = service.createHost(me);
      const count = replica.learner.count.bind(replica.learner);
      // It takes every vote for one of the first replica.
      replica.learner.count = (_, msg) => count(0, msg);
      return replica;
    };
    return behavioursOf({ ...service, arbitraryStates: () => undefined, createHost });
  });
  expect(wrong.refusal.boundary).toBe('B1');
  expectShrinks(wrong, 25);
});

describe('running replicas in any state', () => {
  const replicated = { service: CounterService, application: counter };

  test('do what the protocol does there, by nearly every action', () => {
    const taken = new Map<string, number>();
    let steps = 0;
    for (let seed = 0; seed < 25; seed++) {
      const states = arbitraryReplicas(replicated, new Random(seed));
      steps += checkArbitraryStates(states, (_, action) => {
        taken.set(action, (taken.get(action) ?? 0) + 1);
      });
    }
    expect(steps).toBeGreaterThan(25 * 40);
    expect(taken.size).toBeGreaterThan(22);
  });
});
