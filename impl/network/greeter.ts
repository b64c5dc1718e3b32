/**
 * # What a server tells others, and what it makes of what they tell
 *
 * All servers of a service must run with the same parameters. One that runs with others is refused,
 * and one that does not say is served, as the original's programs are; people are told of both.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { REQUESTS_VERSION } from '../apps/service.ts';
import { RateLimitedLog } from '../commandLine/rateLimitedLog.ts';
import type { HostStatus } from '../framework/io.ts';
import { describe, type ServerIdentity } from '../identity/identity.ts';
import type { PeerStores, StoreIds } from '../storage/peerStores.ts';
import { difference, encodeHello, type Hello, isReadable, type NamedParameters } from './hello.ts';
import type { KnownService } from './knownService.ts';
import type { Peer } from './peer.ts';
import type { TransportLimits } from './transportLimits.ts';

/** What a server tells of its host. */
export interface ToldHost {
  /** For administrators. */
  status?(): HostStatus | undefined;
  /** For everyone: how much there is of what. */
  health?(): Readonly<Record<string, number>>;
}

/** The versions of requests of a server that serves together with those of earlier releases. */
export interface Versions {
  /** The latest that it knows. */
  readonly known: number;
  /** It refuses servers that do not know this one, and they refuse it. */
  readonly required: number;
}

/** For how long clients are told the same of its health, in milliseconds. */
const HEALTH_MS = 100;

/** After how long the same is said again of the same server, in milliseconds. */
const REPEAT_MS = 60_000;

export class Greeter {
  host: ToldHost = {};
  versions: Versions | undefined;
  starts: readonly string[] | undefined;
  /** The greeting for other servers, and that for clients, in frames: the same until there is news. */
  #toServers: readonly Uint8Array[] = [];
  #toClients: readonly Uint8Array[] = [];
  #healthAt = Number.NEGATIVE_INFINITY;
  /** Whether to greet servers first; if not, only those that greet are answered. */
  readonly isFirst: boolean;
  readonly #parameters: NamedParameters;
  readonly #log: RateLimitedLog;
  readonly #limits: TransportLimits;
  readonly #known: KnownService;
  #stores: PeerStores | undefined;
  /** What other servers told of stores before this one had opened its own: they do not say it again. */
  readonly #toldEarly = new Map<EndPoint, StoreIds>();
  /** What was said last of each server that is refused, and when. */
  readonly #said = new Map<EndPoint, { readonly line: string; readonly at: number }>();
  /** Servers that have sent messages and no greeting, each with the timer to say so. */
  readonly #omissions = new Map<EndPoint, NodeJS.Timeout>();

  /** With `compatible=true` among the parameters it sends the original's bytes unless it is greeted. */
  constructor(
    parameters: NamedParameters,
    limits: TransportLimits,
    known: KnownService,
    warn: (line: string) => void,
  ) {
    this.isFirst = parameters['compatible'] !== true;
    this.#parameters = parameters;
    this.#limits = limits;
    this.#known = known;
    this.#log = new RateLimitedLog(warn);
    this.renew();
  }

  /** From now on other servers are told which store this one has, and which it knows of theirs. */
  set stores(stores: PeerStores) {
    this.#stores = stores;
    for (const [server, told] of this.#toldEarly) stores.hear(server, told);
    this.#toldEarly.clear();
    this.renew();
  }

  /** The service has changed, or what is known of its stores: greetings tell the latest. */
  renew(): void {
    const known = Object.entries(this.#stores?.told ?? {}).filter(([server]) =>
      this.#known.servers.has(server),
    );
    const stores = this.#stores && { stores: Object.fromEntries(known) };
    const takes = { takesPieces: true, takesLong: true, takesChosen: true, takesQuestions: true };
    this.#toServers = this.#encode({ ...takes, ...stores }, this.#limits.payloadBytes);
    this.#renewForClients();
  }

  #renewForClients(): void {
    this.#healthAt = performance.now();
    this.#toClients = this.#encode({ health: this.host.health?.(), starts: this.starts });
  }

  /** The greeting for a peer, in frames. For administrators it is made anew each time. */
  greetingFor({ endPoint, server }: Pick<Peer, 'endPoint' | 'server'>): readonly Uint8Array[] {
    if (server !== undefined) return this.#toServers;
    const status = this.#known.isAdministrator(endPoint) ? this.host.status?.() : undefined;
    if (status !== undefined) {
      return this.#encode({
        status: { ...status },
        health: this.host.health?.(),
        starts: this.starts,
      });
    }
    if (performance.now() - this.#healthAt > HEALTH_MS) this.#renewForClients();
    return this.#toClients;
  }

  /** What every peer is told. */
  get terms(): Hello {
    const { clientPayloadBytes } = this.#limits;
    const { known, required = 1 } = this.versions ?? {};
    return {
      parameters: { ...this.#parameters, ...(required > 1 && { [REQUESTS_VERSION]: required }) },
      knowsRequests: known,
      longestRequest: clientPayloadBytes,
      takesReads: this.isFirst,
      takesAsks: this.isFirst,
      takesRelayed: this.isFirst,
      takesNews: true,
    };
  }

  /** Leaves out what would make the greeting too long. */
  #encode(more: Hello, longest?: number): readonly Uint8Array[] {
    const greeting = { ...this.terms, ...more };
    const members = this.#known.file;
    for (const all of [{ ...greeting, members }, greeting]) {
      const frames = encodeHello(all, longest);
      if (isReadable(frames)) return frames;
    }
    return encodeHello({ ...greeting, stores: undefined }, longest);
  }

  /** Tells people something that they should know. */
  warn(line: string): void {
    this.#log.line(line);
  }

  close(): void {
    for (const timer of this.#omissions.values()) clearTimeout(timer);
  }

  /** Why a server that greets like this is refused, if it is. */
  objectionTo(server: ServerIdentity, greeting: Hello): string | undefined {
    clearTimeout(this.#omissions.get(server.endPoint));
    this.#omissions.delete(server.endPoint);
    const outdated = this.#objectionToVersion(greeting);
    const different = outdated ?? difference(this.#parameters, this.#withoutVersion(greeting));
    const objection = different ?? this.#objectionToStore(server, greeting);
    if (objection === undefined) return undefined;
    const advice =
      different === undefined
        ? 'if its data is lost, leave it stopped'
        : outdated === undefined
          ? 'all servers of a service must be given the same'
          : 'upgrade the earlier one';
    const line = `Refused ${describe(server)}: it ${objection}; ${advice}`;
    const now = performance.now();
    const last = this.#said.get(server.endPoint);
    if (last?.line !== line || now - last.at >= REPEAT_MS) {
      this.#said.set(server.endPoint, { line, at: now });
      this.#log.line(line);
    }
    return objection;
  }

  #objectionToVersion({ knowsRequests = 1, parameters }: Hello): string | undefined {
    if (this.versions === undefined) return undefined;
    const { known, required } = this.versions;
    if (knowsRequests < required)
      return 'is of a release that lacks requests which this service uses';
    const isLater = Number(parameters?.[REQUESTS_VERSION] ?? 1) > known;
    return isLater ? 'uses requests that the release of this server lacks' : undefined;
  }

  #withoutVersion(greeting: Hello): Hello {
    if (this.versions === undefined || greeting.parameters === undefined) return greeting;
    const { [REQUESTS_VERSION]: _, ...parameters } = greeting.parameters;
    return { ...greeting, parameters };
  }

  /** What the greeting says of stores is written down before anything else is taken from the server. */
  #objectionToStore({ endPoint }: ServerIdentity, { stores }: Hello): string | undefined {
    if (stores === undefined) return undefined;
    if (this.#stores === undefined) {
      this.#toldEarly.set(endPoint, stores);
      return undefined;
    }
    const { told } = this.#stores;
    const objection = this.#stores.hear(endPoint, stores);
    if (told !== this.#stores.told) this.renew();
    return objection;
  }

  /**
   * A server has sent a message before any greeting. It has a moment: those with `compatible=true`
   * greet when they are greeted.
   */
  noteOmission(server: ServerIdentity): void {
    if (!this.isFirst || this.#omissions.has(server.endPoint)) return;
    const say = () =>
      this.#log.line(
        `${describe(server)} speaks only the original's protocol and may not understand this `
          + 'server; start this server with compatible=true if that one is a program of the '
          + 'original, and else update that one',
      );
    this.#omissions.set(server.endPoint, setTimeout(say, this.#limits.greetingMs));
  }
}
