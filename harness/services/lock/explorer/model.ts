/**
 * # The explorer's model of the lock
 *
 * An instance has a fixed number of hosts and a last epoch, so it can be explored exhaustively. The retry period is
 * zero, so no action waits for the clock, and the model is finite without further bounds.
 */
import { UsageError } from '../../../../impl/support/usageError.ts';
import { accept, type Host, type Message } from '../../../../protocol/lock/host.ts';
import type { SystemRefinement } from '../../../../refinement/framework/systemRefinement.ts';
import { lockSystem } from '../../../../refinement/lock/service.ts';
import type { Packet } from '../../../../spec/framework/environment.ts';
import type { State as Service } from '../../../../spec/lock/service.ts';
import type { SettingDefinitions, SettingsOf } from '../../../campaign/generation/settings.ts';
import { requireRanges, type SystemExploration } from '../../../explorer/exploration.ts';
import { SystemModel, type SystemOptions } from '../../../explorer/hosts/systemModel.ts';
import type { SystemState } from '../../../explorer/hosts/systemState.ts';
import type { Transition } from '../../../explorer/hosts/transition.ts';
import type { LivenessProperty } from '../../../explorer/liveness/liveness.ts';
import { fullInstance } from '../../../explorer/smallSystem.ts';
import { type Variant, variantOf } from '../../../explorer/variant.ts';
import { withMutations } from '../../../explorer/withMutations.ts';
import { namesOf } from '../../../simulator/names.ts';
import { COMPATIBLE_NOT_DURABLE } from '../campaign.ts';
import { MAX_HOSTS } from '../hosts.ts';
import { MUTATIONS } from '../mistakes.ts';

export interface LockInstance {
  readonly hosts: number;
  /** The last epoch, whose holder keeps the lock. */
  readonly epochs: number;
  /** Whether to behave as the original: grant once and forget. */
  readonly compatible: boolean;
  /** Whether hosts may crash and restart at any time. */
  readonly durable?: boolean;
}

export type LockInstanceRefinement = SystemRefinement<Host, Message, Service, Service>;
export type LockModelState = SystemState<Host, Message, Service>;
export type LockTransition = Transition<Host, Message, Service>;

/** The protocol of an instance, with its invariants and its specification. */
export const instanceRefinement = ({
  hosts,
  epochs,
  compatible,
  durable = false,
}: LockInstance): LockInstanceRefinement =>
  lockSystem(namesOf(hosts), { maxEpoch: epochs, retryPeriod: 0, compatible, durable });

/** Well-formed messages from a stranger to each host. All should be ignored. */
export const forgedPackets = ({ hosts, epochs }: LockInstance): Packet<Message>[] =>
  namesOf(hosts).flatMap((dst) =>
    [2, epochs].flatMap((epoch) => [
      { src: 'stranger', dst, msg: { type: 'transfer', epoch } } as const,
      { src: 'stranger', dst, msg: { type: 'locked', epoch } } as const,
    ]),
  );

/** Builds the model of an instance. */
export const lockModel = (
  instance: LockInstance,
  { refinement = instanceRefinement(instance), ...options }: LockModelOptions = {},
): SystemModel<Host, Message, Service, Service> =>
  new SystemModel(refinement, {
    name: nameOf(instance),
    strangers: forgedPackets(instance),
    showSpec,
    ...options,
  });

const nameOf = ({ hosts, epochs, compatible, durable }: LockInstance): string =>
  `lock, ${hosts} hosts, ${epochs} epochs${compatible ? ', as the original' : ''}${durable ? ', with restarts' : ''}`;

export interface LockModelOptions extends SystemOptions<Message, Service> {
  /** Replaces the instance's refinement, to explore a mutated protocol. */
  readonly refinement?: LockInstanceRefinement;
}

const MAX_SHOWN_HOLDERS = 12;

const showSpec = ({ history }: Service): string => {
  const holders = [...history];
  return holders.length <= MAX_SHOWN_HOLDERS
    ? `history ⟨${holders.join(' ')}⟩`
    : `history ⟨… ${holders.slice(-MAX_SHOWN_HOLDERS).join(' ')}⟩, ${holders.length} holders`;
};

/** Liveness: the lock keeps circulating until the last epoch. */
export const lockCirculates = (
  { epochs }: LockInstance,
  model: SystemModel<Host, Message, Service, Service>,
): LivenessProperty<LockModelState, LockTransition> => ({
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
    about: 'hosts may crash and restart at any time (default, unless --compatible)',
    otherwise: 'hosts never restart',
  },
} as const satisfies SettingDefinitions;

const HELP = `Examples:
  $ ironfleet explore lock --compatible               one lost transfer stops it for ever
  $ ironfleet explore lock --hosts 10 --epochs 1000 --no-liveness   a million states
  $ ironfleet explore lock --wrong grants-to-itself   a deliberate bug`;

const unmutated: SystemExploration = {
  settings: SETTINGS,
  help: HELP,
  instances(settings) {
    requireRanges(settings, { hosts: [1, MAX_HOSTS], epochs: [1, 10_000] });
    const typedSettings: SettingsOf<typeof SETTINGS> = settings as never;
    const { hosts = 3, epochs = 20, compatible = false, durable = !compatible } = typedSettings;
    if (compatible && durable) throw new UsageError(COMPATIBLE_NOT_DURABLE);
    const instance: LockInstance = { hosts, epochs, compatible, durable };
    const modelOf = (separate: boolean, variant?: Variant) =>
      lockModel(instance, {
        separate,
        refinement: variantOf(instanceRefinement(instance), variant),
      });
    return [
      fullInstance(nameOf(instance), instance, modelOf, (model) => [
        model,
        lockCirculates(instance, model),
      ]),
    ];
  },
};

export const exploration = withMutations(unmutated, MUTATIONS);
