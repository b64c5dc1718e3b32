/**
 * # Hosts and parameters
 *
 * The constants of a host: the list of hosts, the initial owner of all keys, the administrators, and the parameters.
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
export interface ShtConfiguration {
  /** The hosts, in order. The first one initially owns all keys. */
  readonly hosts: readonly EndPoint[];
  /** The clients that may move keys; absent if everyone may. */
  readonly administrators?: readonly EndPoint[] | undefined;
  /**
   * Alternative host names in shard commands. IronFleet's client names a host by its public key; all other clients use
   * the hash of that key.
   */
  readonly aliases?: ReadonlyMap<EndPoint, EndPoint> | undefined;
  /**
   * Parameter overrides for hosts that were started with different parameters by mistake. Other hosts cannot see them.
   */
  readonly misconfigured?: ReadonlyMap<EndPoint, Partial<Parameters>> | undefined;
  /**
   * True if hosts save the state that must survive a crash, so that they may restart. Otherwise they must never be
   * restarted.
   */
  readonly durable?: boolean | undefined;
}

/** The constants of a host. */
export interface Constants extends Omit<ShtConfiguration, 'misconfigured' | 'durable'> {
  readonly me: EndPoint;
  readonly parameters: Parameters;
}

/** The parameters with which a host was started. */
export const parametersOf = (
  { misconfigured }: ShtConfiguration,
  parameters: Parameters,
  host: EndPoint,
): Parameters => ({ ...parameters, ...misconfigured?.get(host) });

export const isHost = ({ hosts }: ShtConfiguration, id: EndPoint): boolean => hosts.includes(id);

/** Whether a client may move keys. */
export const isAdministrator = ({ administrators }: ShtConfiguration, id: EndPoint): boolean =>
  administrators === undefined || administrators.includes(id);

/** Resolves a host name in a shard command. */
export const resolveAlias = ({ aliases }: ShtConfiguration, name: EndPoint): EndPoint =>
  aliases?.get(name) ?? name;

/** Validates the hosts and parameters. Returns one message per error. */
export function configurationErrors({ hosts }: ShtConfiguration, parameters: Parameters): string[] {
  const errors: string[] = [];
  if (hosts.length === 0) errors.push('there must be at least one host');
  for (const [index, host] of hosts.entries()) {
    if (hosts.indexOf(host) < index) errors.push(`${host} is listed twice as a host`);
  }
  errors.push(...parameterErrors(PARAMETERS, parameters));
  const { maxPeers } = parameters;
  if (maxPeers < hosts.length) {
    errors.push(`maxPeers must be enough for all ${hosts.length} hosts, not ${maxPeers}`);
  }
  return errors;
}
