/**
 * # The failure model of a description
 *
 * `faults` restricts which hosts may crash in a state, and how often. Every checker asks the protocol's `failureModel`
 * before it lets a host crash. Each host counts its own restarts, outside the `state` that the description sees.
 *
 * `faults.staysDown` is the *tolerance*: which hosts may die for good. That matters only to liveness, since a safety check
 * cannot tell a dead host from a slow one.
 */

import assert from 'node:assert';
import { plural } from '../../../impl/support/counts.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import type { Protocol } from '../../../protocol/framework/action.ts';
import { HandlerError } from '../../../protocol/framework/described/handlerArguments.ts';
import type { HandlerHostState } from '../../../protocol/framework/described/handlerRunner.ts';
import { entryOf } from '../../../protocol/framework/described/names.ts';
import {
  type AnySnapshot,
  snapshotOf,
  type ViewGhost,
} from '../../../refinement/framework/viewRefinement.ts';
import type { AnyMessage } from '../../../spec/framework/support/messages.ts';
import { describeNonBoolean } from '../../../spec/framework/verdict.ts';
import { chosenFaults } from '../../campaign/generation/faultSetting.ts';
import type { CampaignOptions, CampaignSettings } from '../../campaign/generation/settings.ts';
import type { DownCount } from '../describe/description.ts';
import { callUserFunction } from './checkedFunctions.ts';
import { type CompiledSystem, hasChecks, hasLiveness } from './compiledSystem.ts';
import { type AnyConfiguration, configurationOf, programOf } from './roles.ts';

export const restrictsCrashes = ({ faults }: CompiledSystem): boolean =>
  hasChecks(faults.mayCrash) || faults.restarts !== undefined;

/** The sentence with which a verdict repeats the restrictions on crashes, if the description has any. */
export function formatFailureModel(system: CompiledSystem): string | undefined {
  if (!restrictsCrashes(system)) return undefined;
  const { restarts } = system.faults;
  const conditions = Object.keys(system.faults.mayCrash);
  const parts = [
    ...(conditions.length > 0 ? [`a host crashes only if ${conditions.join(', and ')}`] : []),
    ...(restarts === undefined ? [] : [`a behaviour has at most ${plural(restarts, 'restart')}`]),
  ];
  return `Failure model: ${parts.join('; ')}.`;
}

/** The sets of hosts that may stay down in one configuration. Hosts are named by their indices. */
export interface DownSets {
  /** No allowed set is larger. One host always stays up. */
  readonly max: number;
  /** False if the description does not state its tolerance, so that a minority is assumed. */
  readonly isStated: boolean;
  /** `snapshot` is the state in which the last of them dies. */
  allows(down: readonly number[], snapshot: () => AnySnapshot): boolean;
}

const countOf = (count: DownCount, hosts: number): number =>
  count === 'minority' ? Math.ceil(hosts / 2) - 1 : Math.min(count, hosts);

export function downSetsOf(
  system: CompiledSystem,
  { hosts, roles = {} }: AnyConfiguration,
): DownSets {
  const isStated = system.faults.staysDown !== undefined;
  const { staysDown = 'minority' } = system.faults;
  const upTo = (count: number, holds: DownSets['allows'] = () => true): DownSets => {
    const max = Math.min(count, hosts.length - 1);
    return {
      max,
      isStated,
      allows: (down, snapshot) =>
        down.length === 0 || (down.length <= max && holds(down, snapshot)),
    };
  };
  if (typeof staysDown === 'function') {
    return upTo(hosts.length, (down, takeSnapshot) => {
      const snapshot = takeSnapshot();
      const dead = snapshot.hosts.filter((_, index) => down.includes(index));
      return callUserFunction('`faults.staysDown`', () =>
        requireBoolean(staysDown(dead, snapshot as never)),
      );
    });
  }
  if (typeof staysDown !== 'object') return upTo(countOf(staysDown, hosts.length));
  const limits = Object.entries(roles).map(([role, names]) => ({
    names,
    max: countOf(entryOf(staysDown, role) ?? 0, names.length),
  }));
  return upTo(
    limits.reduce((sum, { max }) => sum + max, 0),
    (down) =>
      limits.every(
        ({ names, max }) =>
          down.filter((index) => names.includes(hosts[index] ?? '')).length <= max,
      ),
  );
}

/** True if the description does not state its tolerance, and a campaign with these options can leave a minority down. */
export const assumesMinority = (system: CompiledSystem, { hosts }: CampaignOptions): boolean =>
  hasLiveness(system)
  && system.faults.staysDown === undefined
  && (hosts === undefined ? system.sizes : [hosts]).some((size) => countOf('minority', size) > 0);

const formatCount = (count: DownCount, noun: string): string =>
  count === 'minority' ? `a minority of the ${noun}s` : `up to ${plural(count, noun)}`;

/** The sentence with which a verdict repeats the tolerance, if the description states it and has liveness properties. */
export function formatTolerance(system: CompiledSystem): string | undefined {
  const { staysDown } = system.faults;
  if (staysDown === undefined || !hasLiveness(system)) return undefined;
  if (typeof staysDown === 'function')
    return 'Liveness assumes that hosts stay down only as `faults.staysDown` allows.';
  const counts = Object.entries(typeof staysDown === 'object' ? staysDown : { host: staysDown });
  const parts = counts.flatMap(([noun, count]) => (count === 0 ? [] : formatCount(count, noun)));
  return parts.length === 0
    ? 'Liveness assumes that no host stays down.'
    : `Liveness assumes that ${parts.join(' and ')} may stay down.`;
}

/** The failure model, as far as it can be applied to real servers, whose states are unknown. */
export interface CrashRules {
  /** Whether the role of the server with this index has `durable`. */
  mayRestart(server: number, servers: number): boolean;
  /** The maximum number of restarts of all servers together. */
  readonly maxRestarts: number | undefined;
  /** The names of the conditions under which a host may crash. */
  readonly conditions: readonly string[];
  /** Whether the servers with these indices may stay down. False unless the description states so, by numbers. */
  mayStayDown(down: readonly number[], servers: number): boolean;
}

export const crashRulesOf = (system: CompiledSystem): CrashRules => ({
  mayRestart(server, servers) {
    const configuration = configurationOf(system, servers, {});
    const me = configuration.hosts[server] ?? '';
    return programOf(system, { ...configuration, me }).durable !== undefined;
  },
  mayStayDown(down, servers) {
    const { staysDown } = system.faults;
    if (staysDown === undefined || typeof staysDown === 'function') return false;
    const { allows } = downSetsOf(system, configurationOf(system, servers, {}));
    return allows(down, () => assert.fail('only a condition reads the state'));
  },
  maxRestarts: system.faults.restarts,
  conditions: Object.keys(system.faults.mayCrash),
});

/** Returns the protocol with the description's failure model, if it has one. */
export function withFailureModel<P extends Protocol<HandlerHostState, AnyMessage>>(
  protocol: P,
  system: CompiledSystem,
  configuration: AnyConfiguration,
): P {
  const { restart } = protocol;
  if (!restrictsCrashes(system) || restart === undefined) return protocol;
  const { restarts: maxRestarts } = system.faults;
  const conditions = Object.values(system.faults.mayCrash);
  const allows = (host: number, states: readonly HandlerHostState[], ghost?: unknown): boolean => {
    const count = states.reduce((sum, { restarts = 0 }) => sum + restarts, 0);
    if (maxRestarts !== undefined && count >= maxRestarts) return false;
    const snapshot = (ghost as ViewGhost | undefined)?.snapshot ?? snapshotWith(states);
    return callUserFunction('`faults.mayCrash`', () =>
      conditions.every((holds) => requireBoolean(holds(snapshot.hosts[host] as never, snapshot))),
    );
  };
  const snapshotWith = (states: readonly HandlerHostState[]): AnySnapshot =>
    snapshotOf(
      configuration,
      states.map(({ me, state }) => ({ name: me, state })),
      0,
    );
  return {
    ...protocol,
    failureModel: { allows, maxRestarts },
    ...(maxRestarts !== undefined && {
      restart: (host: HandlerHostState) => ({
        ...restart(host),
        restarts: (host.restarts ?? 0) + 1,
      }),
    }),
  };
}

function requireBoolean(result: unknown): boolean {
  if (typeof result === 'boolean') return result;
  throw new HandlerError(`it ${describeNonBoolean(result)}`);
}

/** The faults that the explorer's hosts and network always have. The deep search can leave out those of packets. */
const PACKET_FAULTS = ['loss', 'duplication'];
const TIMING_FAULTS = ['delay', 'pause'];

/**
 * Applies a campaign's `--faults` to the description that it explores. Also returns the other settings, and the
 * omitted faults that the model must leave out. Throws a UsageError if it cannot.
 */
export function restrictedByFaults(
  system: CompiledSystem,
  settings: CampaignSettings,
  isSampled: boolean,
): readonly [CompiledSystem, CampaignSettings, omitted: readonly string[]] {
  if ('faults' in system.settings) return [system, settings, []];
  const { faults: _, ...others } = settings;
  const kinds = chosenFaults({ settings });
  if (kinds === undefined) return [system, others, []];
  const inherent = [...PACKET_FAULTS, ...TIMING_FAULTS, ...(system.clocks ? ['drift'] : [])];
  const omitted = inherent.filter((kind) => !kinds.includes(kind));
  if (omitted.some((kind) => !isSampled || !PACKET_FAULTS.includes(kind)))
    throw new UsageError(`--faults omits ${omitted.join(', ')}, which the explorer always has`);
  return [
    kinds.includes('crash') ? system : { ...system, faults: { ...system.faults, restarts: 0 } },
    others,
    omitted,
  ];
}
