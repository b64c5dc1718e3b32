import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Message } from '../../../protocol/rsl/messages.ts';
import type { Replica } from '../../../protocol/rsl/replica.ts';
import { runBatch } from '../../search/campaign/batch.ts';
import type { BehaviourOutcome, Behaviours } from '../../search/campaign/behaviour.ts';
import { mutationsNamed } from '../../search/campaign/mutation.ts';
import type { Schedule, ScheduledEvent } from '../../search/campaign/schedule.ts';
import {
  type AnyCampaignService,
  anyService,
  type TestCase,
} from '../../search/campaign/services.ts';
import type { Change } from '../../simulation/changes.ts';
import { expectShrinks, firstRefused, testSimulation } from '../../testing/simulationSuite.ts';
import { rslProtocolCampaign } from './campaign.ts';
import type { RslConfig } from './configuration.ts';
import { MISTAKES } from './mistakes.ts';

const RSL = anyService(rslProtocolCampaign);
const NOTHING: Schedule = { events: [] };

const isPromised = ({ parameters }: RslConfig): boolean =>
  parameters.maxInteger === Number.MAX_SAFE_INTEGER;

const changed = (config: RslConfig, change: Change<Replica, Message>) =>
  RSL.behaviours(config).changed?.(change as never);

/** Campaigns on a replicated service with another protocol. */
const rslWith = (change: Change<Replica, Message>): AnyCampaignService =>
  anyService({
    ...rslProtocolCampaign,
    behaviours: (config) => changed(config, change) as Behaviours,
  });

const shapesOf = (
  options: Parameters<typeof rslProtocolCampaign.shapes>[0],
  seed: number,
  runs: number,
) => fc.sample(rslProtocolCampaign.shapes(options), { seed, numRuns: runs });

const run = ({ config, plan }: TestCase<RslConfig>, keep = {}): BehaviourOutcome =>
  RSL.behaviours(config).run(plan, keep);

const never = (events: readonly ScheduledEvent[], kind: string): boolean =>
  !events.some((event) => kind in event);

describe('the protocol of a replicated service, simulated', () => {
  testSimulation(rslProtocolCampaign, { runs: 6, steps: 300, promised: 10, isPromised });

  test('lets clients speak in events that can be left out', () => {
    const [shape] = shapesOf({ steps: 300, hosts: 3 }, 3, 1);
    if (shape === undefined) throw new Error('no shape');
    const { schedule = NOTHING } = run(shape, { schedule: true });
    const said = schedule.events.filter((event) => 'from' in event);
    expect(said.some((event) => event.from.startsWith('client'))).toBe(true);
    const silent = schedule.events.filter((event) => !('from' in event));
    const { seen, refusal } = RSL.behaviours(shape.config).replay({ events: silent });
    expect(refusal).toBeUndefined();
    expect(seen.actions).toMatchObject({ receiveRequest: 0, execute: 0 });
  });

  test('stops replicas and starts them again where they are durable, and nowhere else', () => {
    const faults = { restart: 0.5 };
    const restarts = [true, false].map((durable) => {
      const [shape] = shapesOf({ settings: { durable }, steps: 300 }, 5, 1);
      if (shape === undefined) throw new Error('no shape');
      const plan = { ...shape.plan, steps: 300, faults: { ...shape.plan.faults, ...faults } };
      const found = run({ ...shape, plan }, { schedule: true, story: true });
      expect(found.refusal).toBeUndefined();
      expect(found.story.some(({ action }) => action === 'restart')).toBe(durable);
      expect(never(found.schedule?.events ?? [], 'restart')).toBe(!durable);
      return found.faults['a host was started again'];
    });
    expect(restarts[0]).toBeGreaterThan(3);
    expect(restarts[1]).toBe(0);
  });
});

describe('a wrong protocol of a replicated service', () => {
  test('that is busy for ever at one instant is not live', () => {
    const busy = rslWith((protocol) => ({
      ...protocol,
      actions: protocol.actions.map((action) =>
        action.name === 'startEpoch' && action.takes === 'nothing'
          ? { ...action, step: (r: Replica) => ({ state: { ...r }, sends: [] }) }
          : action,
      ),
    }));
    const { failure } = runBatch(busy, { options: { hosts: 3, steps: 20 }, seed: 1, runs: 1 });
    expect(failure?.refusal.boundary).toBe('liveness');
    expect(failure?.refusal.message).toContain('a host always has something to do');
  });

  test('that never executes anything is not live, which takes no chaos to see', () => {
    const idle = rslWith((protocol) => ({
      ...protocol,
      actions: protocol.actions.filter(({ name }) => name !== 'execute'),
    }));
    const { failure } = runBatch(idle, {
      options: { hosts: 1, steps: 50, settings: { maxInteger: Number.MAX_SAFE_INTEGER } },
      seed: 1,
      runs: 3,
    });
    expect(failure?.refusal.boundary).toBe('liveness');
    expect(failure?.schedule?.events).toEqual([]);
    const again = idle.behaviours(failure?.config).replay(failure?.schedule ?? NOTHING);
    expect(again.refusal?.message).toBe(failure?.refusal.message);
  });

  const mistakes = [
    'says that it has voted for nothing',
    'restart: an acceptor forgets its promise',
    'keeps no votes',
  ];

  test.each(mutationsNamed(MISTAKES, mistakes))(
    'that $name is refused, and cut down to what breaks the same law',
    ({ change }) => {
      const options = { hosts: 3, settings: { durable: true } };
      const wrong = firstRefused(
        rslProtocolCampaign,
        options,
        (config) => changed(config, change),
        5,
      );
      expectShrinks(wrong, 70);
    },
  );
});
