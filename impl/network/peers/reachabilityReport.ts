/**
 * # Reporting how many other servers are reachable
 *
 * A listening server may still be unable to serve, because it needs other servers. So it logs how many it is connected
 * to, at startup and on each change. It also logs membership changes.
 */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { Host } from '../../framework/host.ts';
import { systemTimers, type Timers } from '../../framework/timers.ts';
import { type ServiceIdentity, serversByIndex } from '../../identity/identity.ts';
import { plural } from '../../support/counts.ts';

/** How long to wait for further changes before a line is printed, in milliseconds. */
const DEBOUNCE_MS = 500;

/** A transport's view of the other servers. */
export interface Reachability {
  /** The service with its current members. */
  readonly service: ServiceIdentity;
  /** The other servers with which messages can be exchanged. */
  readonly reached: ReadonlySet<EndPoint>;
  /** Called when any of this may have changed. */
  onReachChanged: () => void;
}

export interface ReachabilityOptions {
  readonly me: EndPoint;
  /** The initial service, which the operator already knows. */
  readonly service: ServiceIdentity;
  /** The number of servers needed to serve, if any. Used unless the host reports its voters. */
  readonly quorum?: number | undefined;
  readonly host?: Pick<Host, 'status'> | undefined;
}

export class ReachabilityReport {
  readonly #reachability: Reachability;
  readonly #options: ReachabilityOptions;
  readonly #print: (line: string) => void;
  readonly #timers: Timers;
  #lastServersLine: string;
  #lastCountLine: string | undefined;
  /** Cancels the scheduled report, if any. */
  #cancel: (() => void) | undefined;

  /** Begins to report. */
  constructor(
    reachability: Reachability,
    options: ReachabilityOptions,
    print: (line: string) => void,
    timers: Timers = systemTimers,
  ) {
    this.#timers = timers;
    this.#reachability = reachability;
    this.#options = options;
    this.#print = print;
    this.#lastServersLine = describeServers(options.service, options.me);
    reachability.onReachChanged = () => this.#scheduleReport();
    this.#scheduleReport();
  }

  close(): void {
    this.#reachability.onReachChanged = () => {};
    this.#cancel?.();
  }

  #scheduleReport(): void {
    this.#cancel ??= this.#timers.after(DEBOUNCE_MS, () => {
      this.#cancel = undefined;
      this.#report();
    });
  }

  #report(): void {
    const servers = describeServers(this.#reachability.service, this.#options.me);
    if (servers !== this.#lastServersLine) this.#print(servers);
    this.#lastServersLine = servers;
    const count = countReachable(this.#reachability, this.#options);
    const reached = count && formatReachable(count);
    if (reached !== undefined && reached !== this.#lastCountLine) this.#print(reached);
    this.#lastCountLine = reached;
  }
}

const isServer = ({ servers }: ServiceIdentity, me: EndPoint): boolean =>
  servers.some(({ endPoint }) => endPoint === me);

function describeServers(service: ServiceIdentity, me: EndPoint): string {
  const names = service.servers.map(({ friendlyName }) => friendlyName).join(', ');
  return isServer(service, me)
    ? `The servers of the service are now ${names}`
    : `This server was removed from the service, whose servers are now ${names}; leave it running `
        + "until the administrator's tool reports that it may be switched off";
}

/** The number of other servers, and how many of them are reachable. */
export interface ReachableCount {
  readonly others: number;
  readonly reached: number;
  /** How many must be reachable to serve. `undefined` if unknown or not applicable. */
  readonly needed: number | undefined;
}

/** Counts only the voters, if the host reports them. Returns `undefined` if there are no other servers. */
export function countReachable(
  reachability: Reachability,
  { me, quorum, host }: Omit<ReachabilityOptions, 'service'>,
): ReachableCount | undefined {
  const { service } = reachability;
  const isRemoved = !isServer(service, me);
  const voters = isRemoved ? undefined : host?.status?.report?.().members?.voters;
  const servers = serversByIndex(service);
  const counted = voters?.map((index) => servers.get(index)) ?? service.servers;
  const others = counted.filter((server) => server?.endPoint !== me);
  if (others.length === 0) return undefined;
  const connected = reachability.reached;
  const reached = others.filter((server) => server && connected.has(server.endPoint)).length;
  const majority = voters && Math.floor(voters.length / 2) + 1;
  // A server that has just joined does not know the quorum size yet.
  const quorumSize = majority ?? (service.change === undefined ? quorum : undefined);
  const isKnown = quorumSize !== undefined && !isRemoved;
  const needed = isKnown ? quorumSize - (others.length < counted.length ? 1 : 0) : undefined;
  return { others: others.length, reached, needed };
}

/** The names of the other servers that the transport or the host does not reach. */
export const unreachableServers = (
  { service, reached }: Pick<Reachability, 'service' | 'reached'>,
  me: EndPoint,
  host: Pick<Host, 'status'> | undefined,
): readonly string[] =>
  service.servers
    .filter(
      ({ endPoint }) =>
        endPoint !== me
        && (!reached.has(endPoint) || host?.status?.unreachable?.includes(endPoint)),
    )
    .map(({ friendlyName }) => friendlyName);

export function formatReachable({ others, reached, needed }: ReachableCount): string {
  const line = `Connected to ${reached} of ${plural(others, 'other server')}`;
  if (needed === undefined) return line;
  return reached >= needed
    ? `${line}, enough to serve`
    : `${line}, too few to serve: at least ${needed} must be reached`;
}
