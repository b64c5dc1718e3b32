/**
 * # The lock, explored
 *
 * An instance of the lock small enough to know all of it: so many hosts, and a last epoch. Retry periods have
 * always passed, so whatever may happen at some time may happen at any time, and the model is finite
 * without being cut.
 */
import { UsageError } from '../../../../impl/commandLine/usageError.ts';
import { accept, type Host, type Message } from '../../../../protocol/lock/host.ts';
import type { SystemRefinement } from '../../../../refinement/framework/systemRefinement.ts';
import { lockSystem } from '../../../../refinement/lock/service.ts';
import type { Packet } from '../../../../spec/framework/environment.ts';
import type { State as Service } from '../../../../spec/lock/service.ts';
import type { SettingDefinitions, SettingsOf } from '../../../search/campaign/settings.ts';
import { requireRanges, type SystemExploration } from '../../../search/explorer/exploration.ts';
import type { LivenessProperty } from '../../../search/explorer/liveness.ts';
import { wholeInstance } from '../../../search/explorer/smallSystem.ts';
import { SystemModel, type SystemOptions } from '../../../search/explorer/systemModel.ts';
import type { SystemState } from '../../../search/explorer/systemState.ts';
import type { Transition } from '../../../search/explorer/transition.ts';
import { type Variant, variantOf } from '../../../search/explorer/variant.ts';
import { withMistakes } from '../../../search/explorer/withMistakes.ts';
import { namesOf } from '../../../simulation/names.ts';
import { NOT_DURABLE } from '../campaign.ts';
import { MAX_HOSTS } from '../hosts.ts';
import { MISTAKES } from '../mistakes.ts';

export interface LockInstance {
  readonly hosts: number;
  /** The last epoch, whose holder keeps the lock. */
  readonly epochs: number;
  /** Whether to behave as the original: grant once and forget. */
  readonly compatible: boolean;
  /** Whether hosts may stop at any time and start again. */
  readonly durable?: boolean;
}

export type LockLaws = SystemRefinement<Host, Message, Service, Service>;
export type LockState = SystemState<Host, Message, Service>;
export type LockTransition = Transition<Host, Message, Service>;

/** All that must be true of an instance. */
export const lockLaws = ({ hosts, epochs, compatible, durable = false }: LockInstance): LockLaws =>
  lockSystem(namesOf(hosts), { maxEpoch: epochs, retryPeriod: 0, compatible, durable });

/** Messages of a stranger to each host, as a host would send them; all should be ignored. */
export const strangers = ({ hosts, epochs }: LockInstance): Packet<Message>[] =>
  namesOf(hosts).flatMap((dst) =>
    [2, epochs].flatMap((epoch) => [
      { src: 'stranger', dst, msg: { type: 'transfer', epoch } } as const,
      { src: 'stranger', dst, msg: { type: 'locked', epoch } } as const,
    ]),
  );

/** The model of an instance. With `laws` of its own it is the model of a changed protocol. */
export const lockModel = (
  instance: LockInstance,
  { laws = lockLaws(instance), ...options }: LockOptions = {},
): SystemModel<Host, Message, Service, Service> =>
  new SystemModel(laws, {
    name: nameOf(instance),
    strangers: strangers(instance),
    showSpec,
    ...options,
  });

const nameOf = ({ hosts, epochs, compatible, durable }: LockInstance): string =>
  `lock, ${hosts} hosts, ${epochs} epochs${compatible ? ', as the original' : ''}${durable ? ', with restarts' : ''}`;

export interface LockOptions extends SystemOptions<Message, Service> {
  readonly laws?: LockLaws;
}

/** How many of the latest holders a reader is shown. */
const SHOWN = 12;

const showSpec = ({ history }: Service): string => {
  const holders = [...history];
  return holders.length <= SHOWN
    ? `history ⟨${holders.join(' ')}⟩`
    : `history ⟨… ${holders.slice(-SHOWN).join(' ')}⟩, ${holders.length} holders`;
};

/** The lock goes around, as long as there is a next epoch. */
export const lockGoesAround = (
  { epochs }: LockInstance,
  model: SystemModel<Host, Message, Service, Service>,
): LivenessProperty<LockState, LockTransition> => ({
  ...model.fairness,
  name: 'every host gets the lock again and again',
  isProgress: (s, { move }, t) => move.action === accept.name && s !== t,
  isGoal: ({ hosts }) => hosts.some(({ value }) => value.held && value.epoch === epochs),
});

const SETTINGS = {
  hosts: { takes: 'count', about: 'how many hosts (default: 3)' },
  epochs: { takes: 'count', about: 'the last epoch; its holder keeps the lock (default: 20)' },
  compatible: { takes: 'nothing', about: 'hosts do only what those of the original IronFleet do' },
  durable: {
    takes: 'nothing',
    about: 'hosts may stop at any time and start again (default, unless --compatible)',
    otherwise: 'hosts never start again',
  },
} as const satisfies SettingDefinitions;

const HELP = `Examples:
  $ ironfleet explore lock --compatible               one lost transfer stops it for ever
  $ ironfleet explore lock --hosts 10 --epochs 1000   a million states
  $ ironfleet explore lock --wrong grants-to-itself   a deliberate mistake`;

const right: SystemExploration = {
  settings: SETTINGS,
  help: HELP,
  instances(settings) {
    requireRanges(settings, { hosts: [1, MAX_HOSTS], epochs: [1, 10_000] });
    const given: SettingsOf<typeof SETTINGS> = settings as never;
    const { hosts = 3, epochs = 20, compatible = false, durable = !compatible } = given;
    if (compatible && durable) throw new UsageError(NOT_DURABLE);
    const instance: LockInstance = { hosts, epochs, compatible, durable };
    const modelOf = (separate: boolean, variant?: Variant) =>
      lockModel(instance, { separate, laws: variantOf(lockLaws(instance), variant) });
    return [
      wholeInstance(nameOf(instance), instance, modelOf, (model) => [
        model,
        lockGoesAround(instance, model),
      ]),
    ];
  },
};

export const exploration = withMistakes(right, MISTAKES);
