/**
 * # The addresses of servers
 *
 * Chooses the addresses at which to dial a server. They come from signed service files, and from the *given* file, with
 * which this program was started. When machines move, operators edit the given files without signing them.
 *
 * If a signed file has no address in common with the given one, this service may be a copy that runs on other machines.
 * The signed addresses would then lead to the service that was copied. So they are not used until a server *vouches*
 * for the file, by sending it while it uses those addresses itself. No server of a copy does. A server remembers the
 * vouching across restarts, for as long as neither file's addresses change.
 */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { ServerIdentity, ServiceIdentity } from '../../identity/identity.ts';
import { UsageError } from '../../support/usageError.ts';
import type { SocketAddress } from './listenAddresses.ts';

/** Stands for an address that is not known. Names with this ending never resolve. */
const UNKNOWN_HOST = '.unknown.invalid';

/** Who sent a file: a server that uses its addresses, one that does not, or another peer. */
export type FileSender = 'vouching' | 'moved' | 'other';

export class ServerAddresses {
  readonly #given: ServiceIdentity;
  /** The address at which each server was last reached. */
  readonly #lastReached = new Map<EndPoint, SocketAddress>();
  /** The given file, and the files that a server has vouched for. */
  readonly #trusted = new WeakSet<ServiceIdentity>();
  /**
   * True once this program or a server has distrusted a file's addresses. A file that lists none of the given servers
   * cannot be compared, and is then distrusted too.
   */
  #hasSeenMove = false;
  /** As JSON, the addresses of the given file and of the latest signed one that needed and got a server's vouching. */
  vouched: string | undefined;

  constructor(given: ServiceIdentity) {
    this.#given = given;
    this.#trusted.add(given);
  }

  /** Call for the newest file, each time that it arrives. */
  observe(file: ServiceIdentity, sender: FileSender): void {
    if (sender === 'vouching') {
      if (this.isElsewhere(file)) this.vouched = this.#addressesWith(file);
      this.#trusted.add(file);
    }
    this.#hasSeenMove ||= sender === 'moved' || this.isElsewhere(file);
  }

  /** True if the addresses in a file may be those of another copy of the service. */
  isElsewhere(file: ServiceIdentity): boolean {
    if (this.#trusted.has(file)) return false;
    const sharesServer = file.servers.some(({ endPoint }) => listsServer(this.#given, endPoint));
    const differs = sharesServer ? !this.#sharesAddress(file) : this.#hasSeenMove;
    return differs && this.vouched !== this.#addressesWith(file);
  }

  #addressesWith(file: ServiceIdentity): string {
    const addressesIn = ({ servers }: ServiceIdentity) =>
      servers.map(({ host, port }) => `${host}:${port}`);
    return JSON.stringify([this.#given, file].map(addressesIn));
  }

  #sharesAddress({ servers }: ServiceIdentity): boolean {
    return this.#given.servers.some((given) =>
      servers.some((each) => each.endPoint === given.endPoint && isSameAddress(each, given)),
    );
  }

  recordReached({ endPoint, host, port }: ServerIdentity): void {
    this.#lastReached.set(endPoint, { host, port });
  }

  /** A server's addresses, likeliest first: the last one that worked, then those in the files, then `fallback`. */
  candidates(
    server: EndPoint,
    files: readonly ServiceIdentity[],
    fallback: readonly SocketAddress[] = [],
  ): readonly SocketAddress[] {
    const listed = files
      .flatMap((file) => (this.isElsewhere(file) ? [] : file.servers))
      .filter(({ endPoint }) => endPoint === server);
    return uniqueAddresses([this.#lastReached.get(server) ?? [], listed, fallback].flat());
  }

  withLikeliest(server: ServerIdentity, files: readonly ServiceIdentity[]): ServerIdentity {
    const [likeliest] = this.candidates(server.endPoint, files);
    if (likeliest !== undefined && isSameAddress(likeliest, server)) return server;
    return { ...server, host: `server${(server.number ?? 0) + 1}${UNKNOWN_HOST}`, ...likeliest };
  }

  /**
   * Returns guesses for a new server that has never been reached: the addresses of removed servers in the given file.
   * It may have taken one over, and this program may know that address by another name than the signed file does.
   */
  vacated(server: EndPoint, newest: ServiceIdentity): readonly SocketAddress[] {
    if (listsServer(this.#given, server) || this.#lastReached.has(server)) return [];
    const removed = this.#given.servers.filter(({ endPoint }) => !listsServer(newest, endPoint));
    return uniqueAddresses(removed);
  }
}

/** Completes a sentence about a server without a usable address. */
export const UNKNOWN_ADDRESS =
  'its address is unknown, because the servers have moved; use the latest service file, with the new addresses';

/** Throws a {@link UsageError} if a service file with these servers would lack an address. */
export function requireAddresses(servers: Iterable<ServerIdentity>): void {
  for (const { friendlyName, host } of servers) {
    if (host.endsWith(UNKNOWN_HOST))
      throw new UsageError(`A new service file must list ${friendlyName}, but ${UNKNOWN_ADDRESS}`);
  }
}

export const listsServer = ({ servers }: ServiceIdentity, server: EndPoint): boolean =>
  servers.some(({ endPoint }) => endPoint === server);

const isSameAddress = (a: SocketAddress, b: SocketAddress): boolean =>
  a.host === b.host && a.port === b.port;

const uniqueAddresses = (addresses: readonly SocketAddress[]): readonly SocketAddress[] =>
  addresses
    .filter(({ host }) => !host.endsWith(UNKNOWN_HOST))
    .filter(
      (address, index, all) => all.findIndex((each) => isSameAddress(each, address)) === index,
    )
    .map(({ host, port }) => ({ host, port }));
