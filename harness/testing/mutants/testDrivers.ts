/**
 * # Where mutants are hunted
 *
 * In behaviours of their service, which is what campaigns try; unless a mutant says that it shows
 * sooner elsewhere: in single steps from arbitrary states, of which a campaign takes some as well,
 * or where an application is asked by itself, as a test does.
 */
import fc from 'fast-check';
import { type Protocol, unchanged } from '../../../protocol/framework/action.ts';
import { type HostRefinement, HostStepChecker } from '../../../refinement/framework/hostStep.ts';
import { BoundaryViolation } from '../../../refinement/framework/violation.ts';
import { type BehaviourOutcome, emptyOutcome } from '../../search/campaign/behaviour.ts';
import type { AnyCampaignService, CampaignService } from '../../search/campaign/services.ts';
import { NO_FAULTS } from '../../simulation/faults.ts';
import type { AnyProtocolChange } from '../../simulation/protocolChanges.ts';
import { Random } from '../../simulation/random.ts';
import { malformedBytes } from '../../simulation/strangers.ts';
import { campaignAt, type System } from '../../system/system.ts';
import type { Mutant, SystemMutants, TestDriver } from './mutant.ts';

/** What reading takes of hosts that run. */
interface Listening {
  readonly refinement: Pick<
    HostRefinement<unknown, unknown, unknown>,
    'read' | 'readAsImpl' | 'invalid'
  >;
  lie?(random: Random, heard: readonly Uint8Array[]): Uint8Array;
}

/** Something that is done for each seed, and gives how many steps it checked. */
export const each = (act: (seed: number) => number): ReturnType<TestDriver['behaviours']> => ({
  never: [],
  run: ({ seed }) => outcomeOf(() => act(seed)),
  replay: () => outcomeOf(() => 0),
});

/** The same, where all seeds are of one configuration. */
export const once = (act: (seed: number) => number): TestDriver => ({
  shapes: () =>
    fc
      .noShrink(fc.integer())
      .map((seed) => ({ config: undefined, plan: { seed, steps: 0, faults: NO_FAULTS } })),
  behaviours: () => each(act),
});

/** What a host is in which only its reading is checked: it ignores all that it receives. */
const LISTENER: Protocol<undefined, unknown> = {
  name: 'listener',
  hosts: ['a'],
  actions: [
    { name: 'ignore', takes: 'packet', readsClock: false, guard: () => undefined, step: unchanged },
  ],
  init: () => undefined,
  describe: String,
};

/** How many messages are read at a time. */
const MESSAGES = 200;

/** What strangers say to the hosts of a service, which read it (B0) and do no more. */
export const messagesAlone = <Config>(
  { shapes }: Pick<CampaignService<Config>, 'shapes'>,
  hosts: (config: Config) => Listening,
): TestDriver => ({
  shapes,
  behaviours: (config) => {
    const { refinement, lie } = hosts(config as Config);
    const reading = { ...refinement, protocol: LISTENER, compare: () => undefined };
    return each((seed) => {
      const checker = new HostStepChecker<undefined, undefined, unknown>(reading);
      const random = new Random(seed);
      const heard: Uint8Array[] = [];
      for (let step = 0; step < MESSAGES; step++) {
        const bytes = lie?.(random, heard) ?? malformedBytes(random, heard);
        heard.push(bytes);
        const place = { host: 'a', step, action: 'ignore' };
        checker.check(place, 'a', undefined, [{ type: 'receive', src: 'b', bytes }], undefined);
      }
      return MESSAGES;
    });
  },
});

/** The same service with a changed protocol. */
export const withChange = (
  service: AnyCampaignService,
  change: AnyProtocolChange | undefined,
): AnyCampaignService =>
  change === undefined
    ? service
    : {
        ...service,
        behaviours: (config) => {
          const { changed } = service.behaviours(config);
          if (changed === undefined) throw new RangeError('only a protocol can be changed');
          return changed(change);
        },
      };

function outcomeOf(act: () => number): BehaviourOutcome {
  let steps = 0;
  let refusal: BoundaryViolation | undefined;
  try {
    steps = act();
  } catch (error) {
    if (!(error instanceof BoundaryViolation)) throw error;
    refusal = error;
  }
  const empty = emptyOutcome();
  // It is as short as it can be.
  return {
    ...empty,
    seen: { ...empty.seen, steps },
    anyStateSteps: steps,
    refusal,
    anyState: true,
  };
}

/** Throws a RangeError if mutants of this system are not hunted there. */
export function testDriverOf(
  { level, driver, change }: Pick<Mutant, 'level' | 'driver' | 'change'>,
  system: System,
  own: SystemMutants | undefined,
): TestDriver {
  if (driver === undefined) return withChange(campaignAt(system, level), change);
  const found = own?.testDrivers?.[driver];
  if (found !== undefined) return found;
  throw new RangeError(`no mutant of ${system.name} is hunted in ${driver}`);
}
