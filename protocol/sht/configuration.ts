/**
 * # Hosts and parameters
 *
 * What every host knows from the start: the hosts, which of them begins with all keys, who may move keys, and the
 * parameters. None of it ever changes.
 *
 * ## Departures from IronFleet
 *
 * Follows `Protocol/SHT/{Configuration,Parameters}.i.dfy`, whose limits are those of `COMPATIBLE`. New are all other
 * limits, administrators, and `durable`.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { parameterErrors } from '../../spec/framework/parameter.ts';
import { PARAMETERS, type Parameters } from '../../spec/sht/parameters.ts';

export { COMPATIBLE, DEFAULT, type Parameters } from '../../spec/sht/parameters.ts';

/** The configuration of a service besides its parameters. */
export interface Configuration {
  /** The hosts, in order. The first one owns all keys at the beginning. */
  readonly hosts: readonly EndPoint[];
  /** The clients that may move keys; absent if everyone may. */
  readonly administrators?: readonly EndPoint[] | undefined;
  /**
   * Other names for hosts in orders. IronFleet's client names a host by its public key, and all
   * others by the hash of that key.
   */
  readonly aliases?: ReadonlyMap<EndPoint, EndPoint> | undefined;
  /**
   * Hosts that were started with other parameters by mistake, and what is different. No host knows
   * this of another.
   */
  readonly misconfigured?: ReadonlyMap<EndPoint, Partial<Parameters>> | undefined;
  /**
   * Whether hosts save what must survive a crash, so that they may be started again. Otherwise a
   * host must never be started again after it has stopped.
   */
  readonly durable?: boolean | undefined;
}

/** The constants of a host. */
export interface Constants extends Omit<Configuration, 'misconfigured' | 'durable'> {
  readonly me: EndPoint;
  readonly parameters: Parameters;
}

/** The parameters with which a host was started. */
export const parametersOf = (
  { misconfigured }: Configuration,
  parameters: Parameters,
  host: EndPoint,
): Parameters => ({ ...parameters, ...misconfigured?.get(host) });

export const isHost = ({ hosts }: Configuration, id: EndPoint): boolean => hosts.includes(id);

/** Whether a client may move keys. */
export const isAdministrator = ({ administrators }: Configuration, id: EndPoint): boolean =>
  administrators === undefined || administrators.includes(id);

/** The host that a name in an order means. */
export const hostNamed = ({ aliases }: Configuration, name: EndPoint): EndPoint =>
  aliases?.get(name) ?? name;

/** The reasons why no service can run with these hosts and parameters, each as a sentence. */
export function objections({ hosts }: Configuration, parameters: Parameters): string[] {
  const found: string[] = [];
  if (hosts.length === 0) found.push('there must be at least one host');
  for (const [index, host] of hosts.entries()) {
    if (hosts.indexOf(host) < index) found.push(`${host} is a host twice`);
  }
  found.push(...parameterErrors(PARAMETERS, parameters));
  const { maxPeers } = parameters;
  if (maxPeers < hosts.length) {
    found.push(`maxPeers must leave room for all ${hosts.length} hosts, not ${maxPeers}`);
  }
  return found;
}
