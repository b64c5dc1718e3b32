/**
 * # The protocol of a described system, in one configuration
 *
 * All tools get the steps of hosts, the failure model and the checks of a step from here.
 */

import type { CallObserver } from '../../../impl/framework/runningHost.ts';
import { showCount } from '../../../impl/support/counts.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { forEveryChoice } from '../../../protocol/framework/described/choices.ts';
import {
  type TickOptions,
  timesOf,
  withTicks,
} from '../../../protocol/framework/described/discreteTime.ts';
import {
  type HandlerProtocol,
  handlerProtocol,
} from '../../../protocol/framework/described/handlerProtocol.ts';
import {
  type HandlerHostState,
  type HandlerOptions,
  hostContextOf,
} from '../../../protocol/framework/described/handlerRunner.ts';
import {
  type ClockBounds,
  clockBounds,
  type SettingValue,
} from '../../../protocol/framework/described/handlers.ts';
import { actionOfHandler } from '../../../protocol/framework/described/names.ts';
import {
  type ChannelGuarantees,
  channelsOf,
} from '../../../protocol/framework/described/network.ts';
import {
  type AnySnapshot,
  type Requirements,
  snapshotOf,
  viewRefinement,
} from '../../../refinement/framework/viewRefinement.ts';
import { HostViolation } from '../../../refinement/framework/violation.ts';
import type { AnyMessage } from '../../../spec/framework/support/messages.ts';
import { showView } from './checkedFunctions.ts';
import type { ClientsProgress } from './clients.ts';
import { type CompiledSystem, type HostProgram, handlersOf } from './compiledSystem.ts';
import { withFailureModel } from './failureModel.ts';
import { type InitialChoiceIndices, type InitialChoices, InitialStates } from './initialStates.ts';
import { checkHandlers, withPureFunctions, withWatchedHandlers } from './pureFunctions.ts';
import type { PurityCheck } from './purityCheck.ts';
import { type AnyConfiguration, configurationOf, programOf } from './roles.ts';
import { plantedMistakeIn } from './wrongRule.ts';

/** The client that checks at the end of a behaviour that an implementation needs no retries. */
export const AUDITING_CLIENT = 'client0';

/** The default bound on clock drift, the same as in campaigns. */
export const DEFAULT_DRIFT = 0.2;

export type RefinementOptions = Pick<
  HandlerOptions,
  'timed' | 'samples' | 'ignores' | 'consumes' | 'exactTimers' | 'rests' | 'timeOf' | 'begins'
>;

export interface ProtocolOptions {
  /** If true, clients may have any name. Otherwise they are simulated, and named here. */
  readonly isServed?: boolean;
  readonly initial?: InitialChoices | undefined;
  readonly purity?: PurityCheck;
  /** Is notified of each call of a handler. */
  readonly watch?: CallObserver;
  readonly progress?: ClientsProgress | undefined;
}

export class DescribedProtocol {
  /** The system, with its functions wrapped in the checks at run time. */
  readonly system: CompiledSystem;
  /** The system as it was given. */
  readonly original: CompiledSystem;
  readonly configuration: AnyConfiguration;
  /** The network's guarantees, or `undefined` if it is lossy. */
  readonly channels: ChannelGuarantees | undefined;
  /** The bounds on the error of clocks, if hosts read them. */
  readonly clocks: ClockBounds | undefined;
  readonly initialStates: InitialStates;
  /** The choices that hosts make in `initial`. If undefined, they take the first options. */
  readonly initialIndices: InitialChoiceIndices | undefined;
  /** Client names. The last client joins once the network has healed. */
  readonly clients: readonly string[];
  /** The requests that clients have made in a scenario. */
  readonly progress: ClientsProgress;
  readonly purity: PurityCheck | undefined;
  /** The clients, and the one that audits an implementation. */
  readonly allClients: readonly string[];
  /** The handlers that have had too many combinations of choices to try them all. */
  readonly sampled = new Set<string>();
  /** The senders other than hosts whose messages are accepted, or `true` for all. */
  protected readonly senders: NonNullable<HandlerOptions['senders']>;

  /** Throws a RangeError if the hosts or the initial choices are invalid for this system. */
  constructor(
    original: CompiledSystem,
    namesOrSize: readonly string[] | number,
    settings: Readonly<Record<string, SettingValue>>,
    { isServed = false, initial, purity, watch, progress = {} }: ProtocolOptions = {},
  ) {
    const system = withPureFunctions(
      watch ? withWatchedHandlers(original, watch) : original,
      purity,
    );
    const { clients, network } = system;
    const configuration = configurationOf(system, namesOrSize, settings);
    this.original = original;
    this.system = system;
    this.purity = purity;
    this.progress = progress;
    this.configuration = configuration;
    this.channels = channelsOf(typeof network === 'function' ? network(configuration) : network);
    this.clocks = clockBounds(system, configuration);
    this.initialStates = new InitialStates(system, configuration);
    this.initialIndices = initial && this.initialStates.indicesOf(initial);
    this.clients = Array.from(
      { length: clients ? clients.count + 1 : 0 },
      (_, index) => `client${index + 1}`,
    );
    this.allClients =
      clients && system.implementation ? [...this.clients, AUDITING_CLIENT] : this.clients;
    const isOpen = system.strangers || (isServed && clients !== undefined);
    this.senders = isOpen || this.allClients;
  }

  /** The clients that make requests before the network heals. */
  get firstClients(): readonly string[] {
    return this.clients.slice(0, -1);
  }

  /** Returns the refinement from the protocol to the system's specification. */
  refinement(options: RefinementOptions) {
    return this.refinementOf(this.handlers(options));
  }

  /** Returns the steps of the hosts, without the failure model. */
  handlers(options: RefinementOptions, ticks?: TickOptions): HandlerProtocol {
    const mistake = plantedMistakeIn(this.system, this.configuration, (configuration) => {
      const handlers = this.#handlersIn(configuration, options, ticks);
      const correct = withFailureModel(handlers, this.system, configuration);
      return ticks ? withTicks(correct, ticks) : correct;
    });
    return { ...this.#handlersIn(this.configuration, options, ticks), ...(mistake && { mistake }) };
  }

  #handlersIn(
    configuration: AnyConfiguration,
    options: RefinementOptions,
    ticks: TickOptions | undefined,
  ): HandlerProtocol {
    return handlerProtocol(this.system.name, this.system, configuration, {
      begins: this.initialIndices,
      consumes: this.channels !== undefined,
      ...(ticks && { hasTicks: true, timeOf: (host) => timesOf(host, ticks.length).time }),
      ...(this.purity && { onRun: checkHandlers(this.purity) }),
      ...options,
      onSample: (handler) => this.sampled.add(handler),
      senders: this.senders,
      accepts: this.system.externalTypes,
      tooMany: options.ignores ? this.#throwTooManyToCompare : this.#throwTooMany,
    });
  }

  refinementOf(handlers: HandlerProtocol, ticks?: TickOptions) {
    const mayRestart = (me: string): boolean => this.programOf(me).durable !== undefined;
    const protocol = withFailureModel(
      this.system.roles ? { ...handlers, mayRestart } : handlers,
      this.system,
      this.configuration,
    );
    return viewRefinement(
      ticks ? withTicks(protocol, ticks) : protocol,
      this.system as Requirements,
      this.configuration,
      ticks?.length,
    );
  }

  /** Returns the actions of all handlers that `impossible` does not list. */
  requiredActions(): readonly string[] {
    const excused = this.system.impossible?.(this.configuration) ?? [];
    return handlersOf(this.system)
      .filter((name) => !excused.includes(name) && !excused.includes(actionOfHandler(name)))
      .map(actionOfHandler);
  }

  /** The requests that a client can make with this `id`. */
  requestsWith(id: number): readonly AnyMessage[] {
    const { clients } = this.system;
    return clients
      ? forEveryChoice((choose) => clients.request({ id, choose }), this.#throwTooMany)
      : [];
  }

  programOf(me: string): HostProgram {
    return programOf(this.system, hostContextOf(this.configuration, me));
  }

  snapshot(states: readonly HandlerHostState[], time = 0, history?: unknown): AnySnapshot {
    const hosts = states.map(({ me, state }) => ({ name: me, state }));
    return snapshotOf(this.configuration, hosts, time, history);
  }

  /** Without a specification, there is no view to show. */
  showView(view: unknown, maxLength?: number): string {
    return this.system.spec ? showView(this.system.spec, view, maxLength) : '';
  }

  readonly #formatTooMany = (combinations: number): string =>
    `${this.system.name} has ${showCount(combinations)} combinations of choices in one step, and all of them would be `
    + 'tried: pass fewer options to `choose`, for example through a setting';

  readonly #throwTooMany = (combinations: number): never => {
    throw new UsageError(this.#formatTooMany(combinations));
  };

  /** An implementation's choices are unknown, so its step must be compared with every combination. */
  readonly #throwTooManyToCompare = (combinations: number): never => {
    const location = { host: 'a host', step: 0, action: 'is compared with the description' };
    throw new HostViolation(location, { failed: this.#formatTooMany(combinations) });
  };
}
