import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { DEFAULT } from '../../../impl/sht/parameters.ts';
import { sht } from '../../../protocol/sht/sht.ts';
import type { BehaviourOutcome } from '../../search/campaign/behaviour.ts';
import type { CampaignOptions, TestCase } from '../../search/campaign/services.ts';
import { checkArbitraryStates } from '../../simulation/arbitraryStates.ts';
import { Random } from '../../simulation/random.ts';
import { testSimulation } from '../../testing/simulationSuite.ts';
import { anyHosts } from './anyHost.ts';
import type { ShtSettings } from './campaign.ts';
import { shtHostCampaign } from './campaign.ts';
import { isEndless, namesInBytes, type ShtConfig } from './configuration.ts';

const PROCESSING = 'get set redirect shard adopt decline tellStatus refuse discard'.split(' ');

const shapesOf = (options: CampaignOptions<ShtSettings>, seed: number, runs: number) =>
  fc.sample(shtHostCampaign.shapes(options), { seed, numRuns: runs });

const run = ({ config, plan }: TestCase<ShtConfig>, keep = {}): BehaviourOutcome =>
  shtHostCampaign.behaviours(config).run(plan, keep);

describe('running hosts, simulated', () => {
  testSimulation(shtHostCampaign, {
    runs: 4,
    steps: 200,
    livenessRuns: 6,
    expectsProgress: isEndless,
  });

  test('are spoken to by clients and strangers under names of bytes, never under their own', () => {
    const places: Record<string, number> = {};
    for (const { config, plan } of shapesOf({ steps: 300, hosts: 3 }, 3, 8)) {
      const { hosts, client, administrator, strangers, newcomer } = namesInBytes(config);
      const clients = Array.from({ length: config.clients + 1 }, (_, at) => client(at + 1));
      const others = [...clients, administrator, ...strangers, newcomer];
      const faults = { ...plan.faults, stranger: 0.3 };
      // With the client library, clients take steps of their own.
      const simulated = { ...config, clientLibrary: undefined };
      const { story } = run({ config: simulated, plan: { ...plan, faults } }, { story: true });
      for (const { host, action } of story) {
        expect(action === '' ? others : hosts).toContain(host);
        places[host] = (places[host] ?? 0) + 1;
      }
    }
    expect(Object.keys(places)).toEqual(
      expect.arrayContaining(['a0', 'b0', 'c0', '01', 'ad', 'bad1', 'bae1', '91']),
    );
  });

  test('process what waits before they take another packet, which is not lost', () => {
    let processed = 0;
    for (const shape of shapesOf({ steps: 400, hosts: 3 }, 6, 10)) {
      const { actions } = run(shape).seen;
      const sum = PROCESSING.reduce((all, name) => all + (actions[name] ?? 0), 0);
      // At the end each host may have something that waits.
      expect(actions['accept']).toBeGreaterThanOrEqual(sum);
      expect(actions['accept']).toBeLessThanOrEqual(sum + 3);
      processed += sum;
    }
    expect(processed).toBeGreaterThan(200);
  });

  test('hold clients that ask again for long values, and hear them later', () => {
    const settings = { valueBytes: DEFAULT.maxValueBytes, clients: 4 };
    const shapes = shapesOf({ compatible: false, settings }, 8, 12);
    const outcomes = shapes.map((shape) => run(shape));
    expect(outcomes.map(({ refusal }) => refusal)).toEqual(shapes.map(() => undefined));
    const waited = outcomes.map(({ faults }) => faults['a packet waited, as its sender was held']);
    expect(Math.max(...waited)).toBeGreaterThan(0);
  });
});

test('running hosts in any state do what the protocol does there, by every action', () => {
  const taken = new Set<string>();
  for (const { config, plan } of shapesOf({}, 7, 600)) {
    const states = anyHosts(config, new Random(plan.seed));
    expect(checkArbitraryStates(states, (_, action) => taken.add(action))).toBe(24);
  }
  const { actions } = sht({ hosts: ['a0'] }, DEFAULT);
  expect(taken).toEqual(new Set(['idle', ...actions.map(({ name }) => name)]));
});
