/**
 * # The durable stores of a described system
 *
 * All hosts may crash and restart at the same time. Every invariant must therefore hold for the hosts that are
 * recovered from the stores of all servers, unless it reads ghost state, which no store has.
 */

import { NO_STORAGE } from '../../../impl/framework/durable.ts';
import { NO_FLOW_CONTROL } from '../../../impl/framework/io.ts';
import type { HostAdapter, RunningHost } from '../../../impl/framework/runningHost.ts';
import {
  type AnySnapshot,
  checkOne,
  snapshotOf,
} from '../../../refinement/framework/viewRefinement.ts';
import { show } from '../../../spec/framework/difference.ts';
import { deepFreeze } from '../../../spec/framework/support/deepFreeze.ts';
import type { StoredHost, StoredService } from '../../traces/data/storedService.ts';
import type { CompiledSystem } from '../compile/compiledSystem.ts';
import { withPureFunctions } from '../compile/pureFunctions.ts';
import { configurationOf } from '../compile/roles.ts';
import { serverInstance } from './serving.ts';

export const storesOf = (system: CompiledSystem): StoredService => ({
  describe(store) {
    const { state } = recoverHost(system, store);
    return Object.fromEntries(
      serverInstance(system, store.hosts, store.parameters)
        .durableFieldsOf(store.endPoint)
        .map((name) => {
          const value = state[name];
          return [name, typeof value === 'number' ? value : show(value)];
        }),
    );
  },
  compare(stores, onUnchecked) {
    const [{ hosts, parameters: settings } = { hosts: [], parameters: {} }] = stores;
    if (stores.length < hosts.length) return undefined;
    if (system.implementation?.toModel) {
      onUnchecked?.('`toModel` needs the earlier states of a host, which are not stored');
      return [];
    }
    for (const sentence of Object.keys(system.spec?.invariants ?? {}))
      onUnchecked?.(`this reads the view, which is not stored: ${sentence}`);
    const states = new Map(
      stores.map((store) => [store.endPoint, recoverHost(system, store).state]),
    );
    const recoveredHosts = hosts.map((name) => ({
      name,
      state: deepFreeze(states.get(name) ?? {}),
    }));
    const snapshot = snapshotOf(configurationOf(system, hosts, settings), recoveredHosts, 0);
    return Object.entries(withPureFunctions(system).invariants).flatMap(([sentence, holds]) => {
      const unstored = unstoredPartIn(system, sentence, snapshot);
      if (unstored === undefined)
        return checkOne(sentence, holds, snapshot) ? [`this does not hold: ${sentence}`] : [];
      onUnchecked?.(`this reads ${unstored}, which is not stored: ${sentence}`);
      return [];
    });
  },
});

/** What an invariant reads that no host stores, if anything. */
function unstoredPartIn(
  { ghost, clocks, invariants }: CompiledSystem,
  sentence: string,
  snapshot: AnySnapshot,
): string | undefined {
  const holds = invariants[sentence];
  if (holds === undefined || !(ghost || clocks)) return undefined;
  let part: string | undefined;
  const observed = {
    ...structuredClone(snapshot),
    get ghost(): undefined {
      part = 'ghost state';
      return undefined;
    },
    get time(): number {
      if (clocks) part = 'the time';
      return snapshot.time;
    },
  };
  checkOne(sentence, holds, observed);
  return part;
}

/** Creates a host and recovers its state from a durable store. */
export function recoverHost(
  system: CompiledSystem,
  { endPoint, hosts, parameters, recover }: StoredHost,
): HostAdapter<RunningHost> {
  const service = serverInstance(system, hosts, parameters).hosts();
  const host = service.createDurable?.(endPoint, NO_FLOW_CONTROL, NO_STORAGE);
  if (host === undefined) throw new TypeError(`${system.name} has no \`durable\` fields`);
  recover(host);
  return host;
}
