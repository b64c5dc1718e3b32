/**
 * # How many of the other servers are reached
 *
 * A server that listens cannot always serve: what it does for clients may need others. So it says
 * with how many of them it is connected, and again when that has changed. It also says so when the
 * servers of the service themselves have changed.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { plural } from '../commandLine/counts.ts';
import type { Host } from '../framework/io.ts';
import { systemTimers, type Timers } from '../framework/timers.ts';
import { type ServiceIdentity, serversByIndex } from '../identity/identity.ts';

/** How long to wait for further changes before a line is printed, in milliseconds. */
const SETTLE_MS = 500;

/** What a transport tells of the other servers. */
export interface Reach {
  /** The service with its present servers. */
  readonly service: ServiceIdentity;
  /** The other servers with which messages can be exchanged. */
  readonly reached: ReadonlySet<EndPoint>;
  /** Called when any of this may have changed. */
  onReachChanged: () => void;
}

export interface ReachOptions {
  readonly me: EndPoint;
  /** The service as people know it already. */
  readonly service: ServiceIdentity;
  /** How many servers must be connected to serve, if it depends on that and the host does not say. */
  readonly quorum?: number | undefined;
  readonly host?: Pick<Host, 'status'> | undefined;
}

export class ReachReport {
  readonly #reach: Reach;
  readonly #options: ReachOptions;
  readonly #print: (line: string) => void;
  readonly #timers: Timers;
  /** What was said last of the servers, and of how many are reached. */
  #servers: string;
  #reached: string | undefined;
  /** Cancels the lines that are to be printed next, if there are some. */
  #cancel: (() => void) | undefined;

  /** Begins to report. */
  constructor(
    reach: Reach,
    options: ReachOptions,
    print: (line: string) => void,
    timers: Timers = systemTimers,
  ) {
    this.#timers = timers;
    this.#reach = reach;
    this.#options = options;
    this.#print = print;
    this.#servers = describeServers(options.service, options.me);
    reach.onReachChanged = () => this.#changed();
    this.#changed();
  }

  close(): void {
    this.#reach.onReachChanged = () => {};
    this.#cancel?.();
  }

  #changed(): void {
    this.#cancel ??= this.#timers.after(SETTLE_MS, () => {
      this.#cancel = undefined;
      this.#report();
    });
  }

  #report(): void {
    const servers = describeServers(this.#reach.service, this.#options.me);
    if (servers !== this.#servers) this.#print(servers);
    this.#servers = servers;
    const found = reachedBy(this.#reach, this.#options);
    const reached = found && describeReach(found);
    if (reached !== undefined && reached !== this.#reached) this.#print(reached);
    this.#reached = reached;
  }
}

const isServer = ({ servers }: ServiceIdentity, me: EndPoint): boolean =>
  servers.some(({ endPoint }) => endPoint === me);

function describeServers(service: ServiceIdentity, me: EndPoint): string {
  const names = service.servers.map(({ friendlyName }) => friendlyName).join(', ');
  return isServer(service, me)
    ? `The servers of the service are now ${names}`
    : `This server was removed from the service, whose servers are now ${names}; leave it running `
        + "until the administrator's tool says that it may be switched off";
}

/** How many of the other servers that count are reached. */
export interface Reached {
  readonly others: number;
  readonly reached: number;
  /** How many must be, to serve; nothing if it does not depend on that, or is not known. */
  readonly needed: number | undefined;
}

/** Nothing if there are no others. Where only some servers vote, those are counted. */
export function reachedBy(
  reach: Reach,
  { me, quorum, host }: Omit<ReachOptions, 'service'>,
): Reached | undefined {
  const { service } = reach;
  const isRemoved = !isServer(service, me);
  const voters = isRemoved ? undefined : host?.status?.().members?.voters;
  const places = serversByIndex(service);
  const counted = voters?.map((place) => places.get(place)) ?? service.servers;
  const others = counted.filter((server) => server?.endPoint !== me);
  if (others.length === 0) return undefined;
  const connected = reach.reached;
  const reached = others.filter((server) => server && connected.has(server.endPoint)).length;
  const majority = voters && Math.floor(voters.length / 2) + 1;
  // A server that is new to a changed service cannot tell yet.
  const all = majority ?? (service.change === undefined ? quorum : undefined);
  const isKnown = all !== undefined && !isRemoved;
  const needed = isKnown ? all - (others.length < counted.length ? 1 : 0) : undefined;
  return { others: others.length, reached, needed };
}

export function describeReach({ others, reached, needed }: Reached): string {
  const line = `Connected to ${reached} of ${plural(others, 'other server')}`;
  if (needed === undefined) return line;
  return reached >= needed
    ? `${line}, enough to serve`
    : `${line}, too few to serve: at least ${needed} must be reached`;
}
