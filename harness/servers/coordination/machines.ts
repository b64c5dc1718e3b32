/** # The machines of a scenario. A script is named by its path from `scripts`, without an extension. */
import { allowOption } from '../cluster/access.ts';
import { CLIENT_SCRIPTS } from '../cluster/campaign.ts';
import {
  CLIENTS,
  DEPLOYMENTS,
  keyFile,
  OPERATOR,
  serverNames,
  serviceFile,
} from '../cluster/deployments.ts';
import type { ServerScenario } from '../cluster/scenario.ts';
import type { KeysScript } from '../cluster/scripts/keys.ts';
import type { ScriptConfig } from '../cluster/scripts/script.ts';
import { limitOptions, localOptions } from '../cluster/serverOptions.ts';

export interface Machine {
  readonly name: string;
  readonly script: string;
  /** The argument of the script's `main`, and its command line. */
  readonly config?: object;
  readonly args?: readonly string[];
}

export const SHARED = '../../cluster/scripts';

const served = DEPLOYMENTS.store;

/** Describes the files with which all machines start. */
export const keysOf = ({
  setup: { servers, tls, keys, sessions },
}: ServerScenario): KeysScript => ({
  served,
  setup: { servers, tls, keys },
  hasUsers: sessions?.login === 'users',
  hasRespTls: false,
});

export function machinesOf({ setup, calls, healsAt, latency }: ServerScenario): readonly Machine[] {
  const hasSessions = calls.some(({ op }) => op === 'session');
  const options = [
    ...limitOptions(setup.limits),
    ...allowOption(setup),
    ...localOptions(setup, 'Main', hasSessions ? ['resp'] : []),
  ];
  const callsOf = (name: string) => calls.filter(({ client }) => client === name);
  const clients = Object.keys(CLIENTS).filter((name) => callsOf(name).length > 0);
  const configOf = (name: string): ScriptConfig => ({
    served,
    setup,
    clients,
    healsAt,
    latency,
    calls: callsOf(name),
    cli: '',
    isTimed: false,
    slowest: 1,
  });
  return [
    ...serverNames(setup.servers).map((name) => ({
      name,
      script: 'server',
      args: [serviceFile(served, 'Main'), keyFile(served, 'Main', name), ...options],
    })),
    { name: OPERATOR, script: 'operator', config: configOf(OPERATOR) },
    ...clients.map((name) => ({
      name,
      script: `${SHARED}/${CLIENT_SCRIPTS[CLIENTS[name] ?? 'locks'] ?? 'client'}`,
      config: configOf(name),
    })),
  ];
}
