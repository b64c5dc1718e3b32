/**
 * # Hosts and administrators
 *
 * The static configuration of a host.
 *
 * Follows Impl/SHT/{ConstantsState,Parameters}.i.dfy of IronFleet, and adds administrators and host aliases.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Parameters } from './parameters.ts';

export interface Configuration {
  /** The first host initially owns all keys. */
  readonly hosts: readonly EndPoint[];
  /** The clients that may move keys. If absent, every client may, as in the original. */
  readonly administrators?: readonly EndPoint[] | undefined;
  /** Alternative host names that shard commands may use. */
  readonly aliases?: ReadonlyMap<EndPoint, EndPoint> | undefined;
}

export class Constants {
  readonly me: EndPoint;
  readonly hosts: ReadonlySet<EndPoint>;
  readonly parameters: Parameters;
  readonly #administrators: ReadonlySet<EndPoint> | undefined;
  readonly #aliases: ReadonlyMap<EndPoint, EndPoint> | undefined;

  /** Throws a RangeError if `me` is not one of the hosts. */
  constructor(me: EndPoint, configuration: Configuration, parameters: Parameters) {
    const { hosts, administrators, aliases } = configuration;
    if (!hosts.includes(me)) throw new RangeError(`${me} is not one of the hosts`);
    this.me = me;
    this.hosts = new Set(hosts);
    this.parameters = parameters;
    this.#administrators = administrators && new Set(administrators);
    this.#aliases = aliases;
  }

  isAdministrator(id: EndPoint): boolean {
    return this.#administrators?.has(id) ?? true;
  }

  /** Returns the host that `name` is an alias of, or `name` itself. */
  resolveAlias(name: EndPoint): EndPoint {
    return this.#aliases?.get(name) ?? name;
  }
}
