/**
 * # The latest known service file
 *
 * Starts with the service file that the program was given, and adopts each newer one with a valid signature; see
 * `impl/identity/signedService.ts`.
 *
 * A replicated host also decides its membership in its log. Each decided *configuration* comes with a signed file, and
 * is *in force* once it has taken effect. The servers are those of the newest file, and those that the host's
 * configurations still list: the host may need them to learn of their removal. For their addresses, and for *vouching*,
 * see `serverAddresses.ts`.
 */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import {
  type ServerIdentity,
  type ServiceIdentity,
  serversByIndex,
} from '../../identity/identity.ts';
import { isNewer, readSigned, type SignedService } from '../../identity/signedService.ts';
import type { SocketAddress } from './listenAddresses.ts';
import { type FileSender, listsServer, ServerAddresses } from './serverAddresses.ts';

export class KnownService {
  /** The current servers, except any whose address a newer server has taken over. Changes mutate this same map. */
  readonly servers: ReadonlyMap<EndPoint, ServerIdentity>;
  /** Called when the newest file, the use of its addresses, or the servers have changed. */
  onChanged: () => void = () => {};
  readonly #servers = new Map<EndPoint, ServerIdentity>();
  /** The file that the program was started with. */
  readonly #initial: ServiceIdentity;
  #newest: ServiceIdentity;
  /** The newest file, with the likeliest address of each server. */
  #service: ServiceIdentity;
  readonly #addresses: ServerAddresses;
  /** The text of the newest signed file, if one was received. */
  #file: string | undefined;
  /** The files of the host's configuration that is in force, and of the next one. */
  #inForce: ServiceIdentity | undefined;
  #next: ServiceIdentity | undefined;
  /** The servers that the newest file has removed, and the host's log has not. */
  readonly #leaving = new Set<EndPoint>();

  constructor(service: ServiceIdentity) {
    this.#initial = service;
    this.#newest = service;
    this.#service = service;
    this.#addresses = new ServerAddresses(service);
    this.servers = this.#servers;
    this.#rebuildServers();
  }

  /** The newest service file, with each server at its likeliest address. */
  get service(): ServiceIdentity {
    return this.#service;
  }

  /** True if the addresses in the newest file may be those of another copy of the service. */
  get hasMoved(): boolean {
    return this.#addresses.isElsewhere(this.#newest);
  }

  /** See {@link ServerAddresses.vouched}. */
  get vouchedAddresses(): string | undefined {
    return this.#addresses.vouched;
  }

  /** Restores the {@link vouchedAddresses} that were stored before a restart, unless there are newer ones. */
  restoreVouchedAddresses(stored: string | undefined): void {
    this.#update(() => {
      this.#addresses.vouched ??= stored;
    });
  }

  /** The files that have addresses, likeliest first. The signed file precedes the initial one if it is newer. */
  get #files(): readonly ServiceIdentity[] {
    const files = [this.#initial, this.#newest];
    if (isNewer(this.#newest, this.#initial)) files.reverse();
    return [files, this.#next ?? [], this.#inForce ?? []].flat();
  }

  /** Returns a server's candidate addresses, likeliest first. */
  addressesOf(server: ServerIdentity): readonly SocketAddress[] {
    return this.#addresses.candidates(server.endPoint, this.#files, [server]);
  }

  /** See {@link ServerAddresses.vacated}. */
  vacatedAddressesFor({ endPoint }: ServerIdentity): readonly SocketAddress[] {
    return this.#addresses.vacated(endPoint, this.#newest);
  }

  /** Records that a server was reached at this address. */
  recordAddress(server: ServerIdentity): void {
    this.#addresses.recordReached(server);
    this.#service = this.#withBestAddresses();
  }

  /** True if a server is in the initial file but no longer a member. */
  hasRemoved(server: EndPoint): boolean {
    return !this.#servers.has(server) && listsServer(this.#initial, server);
  }

  /** True for a server that only the host's log still lists. */
  isLeaving(server: EndPoint): boolean {
    return this.#leaving.has(server);
  }

  /**
   * Returns the index of a server from which a host may catch up although its latest configuration does not list it.
   *
   * An administrator signs file n + 1 before the service decides it, but only after configuration n is decided. So only
   * a file that is two ahead proves that the host has missed a change. This rule excludes no voter, because a new
   * server needs two changes to become one. Only the newest file counts: it omits the servers that have been removed
   * since.
   */
  laterMemberIndex(server: EndPoint, configuration: number): number | undefined {
    const { change } = this.#newest;
    if (change === undefined || change.number < configuration + 2) return undefined;
    const [index] = [...endPointsByIndex(this.#newest)].find(([, id]) => id === server) ?? [];
    return index === change.joining ? undefined : index;
  }

  /** True if a peer may send administrative commands. Always false without TLS, where identities can be forged. */
  isAdministrator(peer: EndPoint): boolean {
    const { administrators = [], useSsl } = this.#service;
    return useSsl && administrators.some(({ endPoint }) => endPoint === peer);
  }

  /**
   * The newest signed file, for forwarding to peers, or `undefined` if none was received. The initial file is not
   * forwarded, because its servers may never have become members.
   */
  get file(): string | undefined {
    return this.#file;
  }

  /** The same file, unless it could lead a client to another copy of the service. */
  get fileForClients(): string | undefined {
    return this.hasMoved ? undefined : this.#file;
  }

  /** Handles a file from a peer. Returns the reason if it cannot be trusted. */
  receiveFile(file: string, sender: FileSender = 'vouching'): string | undefined {
    if (file === this.#file && !this.hasMoved) return undefined;
    const signed =
      file === this.#file ? { text: file, service: this.#newest } : readSigned(file, this.#service);
    if ('problem' in signed) return signed.problem;
    this.#update(() => {
      this.#adopt(signed, false);
      if (signed.text === this.#file) this.#addresses.observe(this.#newest, sender);
    });
    return undefined;
  }

  /**
   * Applies the file of a decided configuration. If it is not in force yet, only adds its new servers. Returns its
   * servers by index, or the reason if it cannot be trusted. The first configuration has an empty file.
   */
  applyConfiguration(
    file: Uint8Array,
    isInForce: boolean,
  ): ReadonlyMap<number, EndPoint> | { readonly problem: string } {
    if (file.length === 0) {
      const { change, servers } = this.#initial;
      const founders = change?.founders ?? servers.length;
      const first = [...serversByIndex(this.#initial)].filter(([index]) => index < founders);
      const numbered = first.map(([number, server]) => ({ ...server, number }));
      this.#update(() => {
        if (isInForce) this.#inForce = { ...this.#initial, servers: numbered };
      });
      return new Map(first.map(([index, { endPoint }]) => [index, endPoint]));
    }
    const signed = readSigned(file, this.#service);
    if ('problem' in signed) return signed;
    this.#update(() => {
      if (!isInForce) {
        this.#next = signed.service;
        return;
      }
      if (this.#next !== undefined && !isNewer(this.#next, signed.service)) this.#next = undefined;
      this.#inForce = signed.service;
      this.#adopt(signed, true);
    });
    return endPointsByIndex(signed.service);
  }

  /** Adopts a newer file. Between two files with the same number, the decided one wins. */
  #adopt({ text, service }: SignedService, isDecided: boolean): void {
    if (isNewer(this.#newest, service)) return;
    const winsTie = this.#file === undefined || (isDecided && text !== this.#file);
    if (!winsTie && !isNewer(service, this.#newest)) return;
    this.#file = text;
    this.#newest = service;
  }

  /** Makes a change, and calls `onChanged` if it affects the file or the servers. */
  #update(change: () => void): void {
    const summary = () => `${this.#file} ${this.hasMoved} ${[...this.#servers.keys()].sort()}`;
    const before = summary();
    change();
    this.#addresses.observe(this.#newest, 'other');
    this.#service = this.#withBestAddresses();
    this.#rebuildServers();
    if (summary() !== before) this.onChanged();
  }

  /** The newest file, with the likeliest addresses. */
  #withBestAddresses(): ServiceIdentity {
    const servers = this.#newest.servers.map((server) => this.#withBestAddress(server));
    return { ...this.#newest, servers };
  }

  #withBestAddress(server: ServerIdentity): ServerIdentity {
    return this.#addresses.withLikeliest(server, this.#files);
  }

  #rebuildServers(): void {
    const haveMembersChanged = this.#newest.change !== undefined;
    const inOrder = (file: ServiceIdentity) =>
      [...serversByIndex(file)].sort(([a], [b]) => a - b).map(([, server]) => server);
    const unlisted = (file: ServiceIdentity | undefined) =>
      file ? inOrder(file).filter(({ endPoint }) => !listsServer(this.#newest, endPoint)) : [];
    const isNextNewer = this.#next !== undefined && isNewer(this.#next, this.#newest);
    const leaving = [...unlisted(this.#inForce), ...(isNextNewer ? [] : unlisted(this.#next))];
    const latest = new Map<string, ServerIdentity>();
    for (const server of [...leaving, ...inOrder(this.#newest)]) {
      // A new server often gets the address of the lost one that it replaces. Keyed by address, the later one wins.
      latest.set(haveMembersChanged ? `${server.host}:${server.port}` : server.endPoint, server);
    }
    this.#servers.clear();
    for (const server of [...latest.values(), ...(isNextNewer ? unlisted(this.#next) : [])])
      this.#servers.set(server.endPoint, this.#withBestAddress(server));
    this.#leaving.clear();
    for (const { endPoint } of leaving) this.#leaving.add(endPoint);
  }
}

const endPointsByIndex = (service: ServiceIdentity): ReadonlyMap<number, EndPoint> =>
  new Map([...serversByIndex(service)].map(([index, { endPoint }]) => [index, endPoint]));
