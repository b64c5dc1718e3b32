/** # The machines of both kinds of scenario. A script is named by its path from `scripts`, without an extension. */
import * as servers from '../servers/deployments.ts';
import type { ServerScenario } from '../servers/scenario.ts';
import type { KeysScript } from '../servers/scripts/keys.ts';
import type { ScriptConfig } from '../servers/scripts/script.ts';
import { limitOptions, localOptions } from '../servers/serverOptions.ts';
import { SESSION_CLIENTS } from '../servers/sessions/history.ts';
import { ADMIN, CLIENTS, keyFile, SERVERS, serviceFile } from './deployment.ts';
import type { CoordinationScenario } from './scenario.ts';

export interface Machine {
  readonly name: string;
  readonly script: string;
  /** The argument of the script's `main`, and its command line. */
  readonly config?: object;
  readonly args?: readonly string[];
}

interface Deployment {
  /** Creates the files with which all machines start. */
  readonly keys: Machine;
  readonly machines: readonly Machine[];
}

const SHARED = '../../servers/scripts';

export function lockDeployment(scenario: CoordinationScenario): Deployment {
  const { hasUsers, hasData, limits } = scenario.coordination;
  const options = [...limitOptions(limits), ...(hasData ? ['data=data'] : [])];
  const clients = CLIENTS.filter((name) => scenario.calls.some(({ client }) => client === name));
  return {
    keys: { name: 'keys', script: 'keys' },
    machines: [
      ...SERVERS.map((name) => ({
        name,
        script: 'server',
        args: [serviceFile(hasUsers), keyFile(name), ...options],
      })),
      ...[...clients, ADMIN].map((name) => ({ name, script: 'client', config: scenario })),
    ],
  };
}

export function sessionDeployment({ setup, calls, healsAt, latency }: ServerScenario): Deployment {
  const served = servers.DEPLOYMENTS.store;
  const options = [...limitOptions(setup.limits), ...localOptions(setup, 'Main', ['resp'])];
  const callsOf = (name: string) => calls.filter(({ client }) => client === name);
  const clients = SESSION_CLIENTS.filter((name) => callsOf(name).length > 0);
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
  const keys: KeysScript = {
    served,
    setup: { servers: setup.servers, tls: setup.tls },
    hasUsers: setup.sessions?.login === 'users',
  };
  return {
    keys: { name: 'keys', script: `${SHARED}/keys`, config: keys },
    machines: [
      ...servers.serverNames(setup.servers).map((name) => ({
        name,
        script: 'server',
        args: [
          servers.serviceFile(served, 'Main'),
          servers.keyFile(served, 'Main', name),
          ...options,
        ],
      })),
      { name: servers.OPERATOR, script: 'operator', config: configOf(servers.OPERATOR) },
      ...clients.map((name) => ({
        name,
        script: `${SHARED}/sessionClient`,
        config: configOf(name),
      })),
    ],
  };
}
