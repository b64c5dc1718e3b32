/**
 * # What the explorer is given of a system
 *
 * Some instances, each small enough to know all of it. One type for built-in systems and users' own.
 */
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import type {
  GlobalState,
  SystemRefinement,
} from '../../../refinement/framework/systemRefinement.ts';
import { type CampaignSettings, flagOf, type SettingDefinitions } from '../campaign/settings.ts';
import type { LivenessProperty } from './liveness.ts';
import type { Model } from './model.ts';
import type { InstanceOptions } from './systemOptions.ts';
import type { Variant } from './variant.ts';

/** How a system is explored. */
export interface SystemExploration {
  /** Options that this system adds to the command. */
  readonly settings: SettingDefinitions;
  /** What the command's help says of this system: its parts, and examples. */
  readonly help?: string;
  /** What a reader must know of all reports. */
  readonly note?: string;
  /** The names of the deliberate mistakes with which the protocol can be explored. */
  readonly mistakes?: readonly string[];
  /** The instances to explore. Throws a UsageError if there are none with these settings. */
  instances(settings: CampaignSettings): readonly ExploredInstance[];
  /** How many more there would be, where they are too many. */
  leftOut?(settings: CampaignSettings): number;
}

/** One model, and what a reader must know of it. */
export interface ExploredInstance<State = unknown, Label = unknown> {
  /** Such as `agreement: 3 replicas, 1 operation, 2 ballots`. */
  readonly name: string;
  /** What happens in it, and how it begins, in lines. */
  readonly about: readonly string[];
  readonly without: readonly Omission[];
  /** What the system has and its model lacks, each as a noun phrase. The verdict names them. */
  readonly notChecked?: readonly string[] | undefined;
  /** What a program is told of it besides the figures. */
  readonly json: Readonly<Record<string, unknown>>;
  /** How campaigns have the same hosts, if they have them. */
  readonly simulated?: SimulatedInstance<unknown> | undefined;
  model(variant?: Variant): Model<State, Label>;
  /** Whether something is likely to be refused here, so that it is explored before others. */
  readonly isSuspect?: boolean;
  /** What should happen in the end. */
  readonly liveness?: LivenessQuestion<State, Label> | undefined;
  /** Why that is not asked, though it is promised. */
  readonly whyNotLiveness?: string | undefined;
}

export interface SimulatedInstance<State> {
  /** The configuration in a campaign. */
  readonly config: unknown;
  /** The same for behaviours from the initial state with this number, where there are several. */
  configAt?(start: number): unknown;
  readonly hasClients: boolean;
  /** The world's time and what a host's clock reads, where time is a part of hosts' states. */
  readonly timesOf?: ((host: State) => Times) | undefined;
}

/** In milliseconds. */
export interface Times {
  readonly time: number;
  readonly clock: number;
}

/** Actions that an instance leaves out, and why. */
export interface Omission {
  readonly actions: readonly string[];
  readonly because: string;
  /** The hosts that have them all the same. */
  readonly exceptAt?: readonly string[];
}

/** The same system, whose hosts do not have the actions that are left out. */
export function leavingOut<State, Message, Ghost, Spec>(
  refinement: SystemRefinement<State, Message, Ghost, Spec>,
  without: readonly Pick<Omission, 'actions'>[],
): SystemRefinement<State, Message, Ghost, Spec> {
  const { protocol } = refinement;
  const isKept = ({ name }: { readonly name: string }): boolean =>
    !without.some(({ actions }) => actions.includes(name));
  return { ...refinement, protocol: { ...protocol, actions: protocol.actions.filter(isKept) } };
}

export interface LivenessQuestion<State, Label> {
  /** All states are kept for it, so it is not asked of more than these. */
  readonly maxStates: number;
  /** A model in which steps that change nothing are visited one by one, and what is asked of it. */
  ask(
    variant?: Variant,
  ): readonly [model: Model<State, Label>, property: LivenessProperty<State, Label>];
}

/** A system of a few hosts, all of which is explored at once. */
export interface SmallSystem<State, Message, Ghost, Spec>
  extends Pick<
    InstanceOptions<State, Message, Ghost, Spec>,
    'clients' | 'constraint' | 'showSpec' | 'sometimes'
  > {
  readonly refinement: SystemRefinement<State, Message, Ghost, Spec>;
  /** What a reader must know of it, in lines. */
  readonly about?: readonly string[];
  readonly notChecked?: ExploredInstance['notChecked'];
  /** How campaigns have the same hosts, if they have them. */
  readonly simulated?: SimulatedInstance<State>;
  /** What happens again and again, as a question about two states: the later one, and any before. */
  readonly eventually?: Readonly<
    Record<string, (now: GlobalState<State, Ghost>, then: GlobalState<State, Ghost>) => boolean>
  >;
  /** Why that is not asked, though it is promised. */
  readonly whyNotLiveness?: string | undefined;
}

/** Throws a UsageError where a number that was given is out of its range. */
export function requireRanges(
  settings: CampaignSettings,
  ranges: Readonly<Record<string, readonly [least: number, greatest: number]>>,
): void {
  for (const [name, [least, greatest]] of Object.entries(ranges)) {
    const value = settings[name];
    if (typeof value !== 'number' || (least <= value && value <= greatest)) continue;
    throw new UsageError(`${flagOf(name)} must be a whole number from ${least} to ${greatest}`);
  }
}
