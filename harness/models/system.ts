/**
 * # Systems
 *
 * The interface between a system of hosts and the harness. Built-in services and user-defined systems both implement
 * it. Campaigns, the explorer, replay, the trace and history checkers, reports and the command line depend only on this
 * type. A system omits the fields that it does not support.
 */

import type { ServiceClass } from '../../impl/apps/service.ts';
import type { CallModel } from '../../refinement/framework/linearizability.ts';
import type { Application } from '../../spec/apps/application.ts';
import type { AnyCampaignService } from '../campaign/services.ts';
import type { SystemExploration } from '../explorer/exploration.ts';
import type { AnyInduction } from '../induction/model.ts';
import type { Level } from '../simulator/simulatedLevel.ts';
import type { StoredService } from '../traces/data/storedService.ts';
import type { TracedService } from '../traces/tracedService.ts';
import type { CompiledSystem } from './compile/compiledSystem.ts';
import type { Scenarios } from './scenarios/scenarios.ts';
import type { ClientWorkload } from './serve/clientsProgram.ts';
import type { ServerDefinition } from './serve/serving.ts';

/**
 * Generates a client's next request. `id` is unique among the requests of that client. `ironfleet campaign` and
 * `ironfleet crash` use the generator that a service's module exports as `request`.
 *
 * @example
 * export const request: RequestGenerator = ({ choose }) => Buffer.from(choose(['tea', 'coffee']));
 */
export type RequestGenerator = (client: {
  readonly id: number;
  choose<const Option>(options: readonly Option[]): Option;
}) => Uint8Array;

/** The class that a module passes to `defineServer`, and what the module exports about it. */
export interface UserClass {
  readonly service: ServiceClass;
  readonly application?: Application | undefined;
  readonly request?: RequestGenerator | undefined;
  /** The names of the caveats that the user accepts. */
  readonly ignore?: readonly string[] | undefined;
}

/**
 * What campaigns, the explorer and the command line can check. {@link defineSystem} and {@link definePrograms} return
 * one, and a module that is passed to a command exports one as its default. See the example of {@link defineSystem}.
 */
export interface System {
  /** The system's name in reports. */
  readonly name: string;
  /** A short summary of the system. */
  readonly about: string;
  /** One campaign for each level. The first is the default. */
  readonly campaigns: readonly AnyCampaignService[];
  /** @internal Built-in systems with other campaigns of the same code, which take turns with this one's programs. */
  readonly companions?: readonly string[];
  /** @internal The arguments of the campaign that runs a built-in system's hosts in whole servers. */
  readonly serverCampaign?: string;
  /** @internal A user's replicated service, whose campaign runs the class without hosts. */
  readonly userClass?: UserClass;
  /** @internal The compiled form of a description. */
  readonly compiled?: CompiledSystem;
  /** @internal Only descriptions have scenarios. */
  readonly scenarios?: Scenarios;
  /** Loads the model for the explorer. */
  readonly exploration?: () => Promise<SystemExploration>;
  /** Whether the hosts have a mode in which they behave like the original IronFleet. */
  readonly hasOriginal?: boolean;
  /** Loads the model for the check that the invariants are inductive. */
  readonly induction?: () => Promise<AnyInduction>;
  /** How to run the hosts as servers, if they have no dedicated command. */
  readonly serving?: ServerDefinition;
  /** How to run clients, if they have no dedicated command. */
  readonly clients?: ClientWorkload | undefined;
  /** How to check the traces of its servers, by service type. */
  readonly traces?: Readonly<Record<string, TracedService>>;
  /** How to describe and compare the durable stores of its servers, by service type. */
  readonly stores?: Readonly<Record<string, StoredService>>;
  /** The models for checking client histories, by the service name in the history file. */
  readonly histories?: Readonly<Record<string, () => CallModel>>;
}

/** Throws a RangeError if campaigns cannot run the system at this level. */
export function campaignAt({ name, campaigns }: System, level?: Level): AnyCampaignService {
  const campaign = campaigns.find((each) => level === undefined || each.level === level);
  if (campaign !== undefined) return campaign;
  if (campaigns.length === 0) throw new RangeError(`${name} has nothing that a campaign can run`);
  const levels = campaigns.map((each) => each.level).join(', ');
  throw new RangeError(`${name} cannot be run at the level "${level}", only at: ${levels}`);
}

/** Resolves names to systems, for code that must not depend on the built-in services. */
export interface SystemLoader {
  isBuiltIn(name: string): boolean;
  /** Throws a UsageError if the name is unknown or the module cannot be loaded. */
  load(nameOrPath: string): Promise<System>;
  /** The entry point of a thread that loads systems in the same way, and runs their batches. */
  readonly batchThread: URL;
}

/** True if the path names a source file rather than a recording. */
export const isProgram = (path: string): boolean => /\.[cm]?[jt]s$/.test(path);

/** True if an argument is a module path rather than the name of a built-in system. */
export const isModule = (name: string): boolean => /[\\/]/.test(name) || isProgram(name);
