/**
 * # The compiled form of a description
 *
 * Every tool reads a description through this one value. It is valid, its roles are merged into one program, each table
 * exists, and each default is filled in. Handlers and properties are still the author's own functions, because the
 * prover reads their source. `describedProtocol.ts` runs them, in one configuration.
 */
import type { SettingValues } from '../../../protocol/framework/described/handlers.ts';
import type { AnySnapshot } from '../../../refinement/framework/viewRefinement.ts';
import type { AnyDescription, RoleCounts } from '../describe/description.ts';
import type { CompiledClients } from './clients.ts';
import type { WireFormat } from './wireFormat.ts';

type Parts<Name extends keyof AnyDescription> = Required<Pick<AnyDescription, Name>>;

/** The initial state and the steps of a host. */
export interface HostProgram
  extends Parts<'initial' | 'actions' | 'timers' | 'on'>,
    Pick<AnyDescription, 'durable'> {
  readonly collects: readonly string[];
}

export interface Faults {
  /** The conditions under which a host may crash, by name. */
  readonly mayCrash: Readonly<
    Record<string, (host: AnySnapshot['hosts'][number], snapshot: AnySnapshot) => boolean>
  >;
  readonly restarts: number | undefined;
  readonly staysDown: NonNullable<AnyDescription['faults']>['staysDown'];
}

/** The parts that hold liveness properties. `clients` implies one more: that they get answers. */
export const LIVENESS_PARTS = ['eventually', 'eventuallyAlways', 'leadsTo'] as const;

export interface CompiledSystem
  extends HostProgram,
    Parts<'name' | 'about' | 'messages' | 'network' | 'strangers'>,
    Parts<'invariants' | 'packetInvariants' | 'pairInvariants' | 'sometimes'>,
    Parts<(typeof LIVENESS_PARTS)[number]>,
    Pick<AnyDescription, 'clocks' | 'initially' | 'ghost' | 'spec' | 'implementation'>,
    Pick<AnyDescription, 'impossible' | 'within' | 'exploreWhile'> {
  /** The numbers of hosts to try, the default first. */
  readonly sizes: readonly [number, ...number[]];
  /** If hosts have roles, the program of each role, and its numbers of hosts. */
  readonly roles?: Readonly<Record<string, HostProgram>>;
  readonly counts?: RoleCounts;
  /** The values of each setting, the default first. */
  readonly settings: Readonly<Record<string, SettingValues>>;
  /** By setting and value, what the value means, if the description explains it. */
  readonly explanations: Readonly<Record<string, Readonly<Record<string, string>> | undefined>>;
  readonly onlyIfAsked: readonly string[];
  readonly clients?: CompiledClients;
  /** The message types that hosts accept from clients or strangers. */
  readonly externalTypes: readonly string[];
  readonly faults: Faults;
  /** True if the description has `packetInvariants`, even an empty table. */
  readonly constrainsPackets: boolean;
  readonly codec: WireFormat;
  /** The message types, timers and actions that the implementation must not omit, and those that it may. */
  readonly exact: readonly string[];
  readonly inexact: readonly string[];
}

/** True for a relation, and for a table with an entry. */
export const hasChecks = (checks: object | undefined): boolean =>
  typeof checks === 'function' || Object.keys(checks ?? {}).length > 0;

export const livenessPartsOf = (system: CompiledSystem) =>
  LIVENESS_PARTS.filter((part) => hasChecks(system[part]));

export const hasLiveness = (system: CompiledSystem): boolean =>
  system.clients !== undefined || livenessPartsOf(system).length > 0;

/** Names the parts about liveness, as a noun phrase for a tool that checks only safety. */
export function formatLiveness(system: CompiledSystem): readonly string[] {
  const parts = [
    ...livenessPartsOf(system),
    ...(system.clients ? ['clients'] : []),
    ...(system.faults.staysDown ? ['faults.staysDown'] : []),
  ];
  return hasLiveness(system) ? [`liveness (\`${parts.join('`, `')}\`)`] : [];
}

/** The names of a program's actions, message handlers and timers. */
export const handlersOf = ({ actions, on, timers }: HostProgram): readonly string[] =>
  [actions, on, timers].flatMap(Object.keys);

/** The message types that a program handles or collects. */
export const receivedTypesOf = ({ on, collects }: HostProgram): readonly string[] => [
  ...Object.keys(on),
  ...collects,
];

/** The actions that have no `after`. */
export const eagerActionsOf = ({ actions }: HostProgram): readonly string[] =>
  Object.keys(actions).filter((name) => typeof actions[name] === 'function');
