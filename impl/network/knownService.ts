/**
 * # What is known of a service
 *
 * Begins with the service file that a program was given, and takes each newer one that is genuine in its
 * place; see `impl/identity/signedService.ts`.
 *
 * The newest file decides which keys are the servers. Where a server is found is another question: when
 * machines get other addresses, operators edit their files, which are not signed then. So the file that was
 * given counts for that, too.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { type ServerIdentity, type ServiceIdentity, serversByIndex } from '../identity/identity.ts';
import { isNewer, readSigned, type SignedService } from '../identity/signedService.ts';
import type { Address } from './listener.ts';

export class KnownService {
  /**
   * The present servers, but for those whose address a new one has taken over. This map stays the same
   * when they change.
   */
  readonly servers: ReadonlyMap<EndPoint, ServerIdentity>;
  /** Called when another file has taken the place of the last. */
  onChanged: () => void = () => {};
  readonly #servers = new Map<EndPoint, ServerIdentity>();
  /** The file that was given. */
  readonly #first: ServiceIdentity;
  /** The newest file. */
  #newest: ServiceIdentity;
  /** The same, with the likeliest address of each server. */
  #service: ServiceIdentity;
  /** Where servers were reached last. */
  readonly #reached = new Map<EndPoint, Address>();
  #file: string | undefined;

  constructor(service: ServiceIdentity) {
    this.#first = service;
    this.#newest = service;
    this.#service = service;
    this.servers = this.#servers;
    this.#index();
  }

  /** The service by its newest file, with each server at its likeliest address. */
  get service(): ServiceIdentity {
    return this.#service;
  }

  /**
   * Where a server may be, the likeliest address first: where it was reached last, and what the files say.
   * Of these the signed one comes first if it is newer than the one that was given.
   */
  addressesOf(server: ServerIdentity): readonly Address[] {
    const files = isNewer(this.#newest, this.#first)
      ? [this.#newest, this.#first]
      : [this.#first, this.#newest];
    const places = files.flatMap(({ servers }) =>
      servers.filter(({ endPoint }) => endPoint === server.endPoint),
    );
    const all = [this.#reached.get(server.endPoint) ?? [], places, server].flat();
    return [...new Map(all.map(({ host, port }) => [`${host}:${port}`, { host, port }])).values()];
  }

  /** A server was reached at this address. */
  noteReached({ endPoint, host, port }: ServerIdentity): void {
    this.#reached.set(endPoint, { host, port });
    this.#service = this.#located();
  }

  /** Whether a server of the file that was given is none of the service any more. */
  hasRemoved(server: EndPoint): boolean {
    const isThere = this.#servers.has(server);
    return !isThere && this.#first.servers.some(({ endPoint }) => endPoint === server);
  }

  /** Whether a peer may give orders; without TLS anybody could claim to be an administrator. */
  isAdministrator(peer: EndPoint): boolean {
    const { administrators = [], useSsl } = this.#service;
    return useSsl && administrators.some(({ endPoint }) => endPoint === peer);
  }

  /**
   * The newest signed file, which may be told to others; nothing before one was heard. The file that a
   * program was given is not told: its servers may never have become members.
   */
  get file(): string | undefined {
    return this.#file;
  }

  /** Takes a file that a peer has told. Gives the reason if it is not to be believed. */
  hear(file: string): string | undefined {
    if (file === this.#file) return undefined;
    const signed = readSigned(file, this.#service);
    if ('problem' in signed) return signed.problem;
    this.#take(signed, false);
    return undefined;
  }

  /**
   * Takes the file of a configuration that the service has decided on; if that is not in force yet, only
   * its new servers are added. Gives its servers by their places, or the reason if it is not to be
   * believed. The first configuration has an empty file.
   */
  meet(
    file: Uint8Array,
    isInForce: boolean,
  ): ReadonlyMap<number, EndPoint> | { readonly problem: string } {
    if (file.length === 0) {
      const { change, servers } = this.#first;
      const founders = change?.founders ?? servers.length;
      return new Map([...placesOf(this.#first)].filter(([place]) => place < founders));
    }
    const signed = readSigned(file, this.#service);
    if ('problem' in signed) return signed;
    if (isInForce) this.#take(signed, true);
    else this.#expect(signed.service);
    return placesOf(signed.service);
  }

  /** These will be the servers: those that are new are known from now on. */
  #expect(service: ServiceIdentity): void {
    const joining = service.servers.filter(({ endPoint }) => !this.#servers.has(endPoint));
    if (joining.length === 0 || !isNewer(service, this.#service)) return;
    for (const server of joining) this.#servers.set(server.endPoint, server);
    this.onChanged();
  }

  /** Of two files with one number, that counts which the service has decided on. */
  #take({ text, service }: SignedService, isDecided: boolean): void {
    if (isNewer(this.#service, service)) return;
    const replaces = this.#file === undefined || (isDecided && text !== this.#file);
    if (!replaces && !isNewer(service, this.#service)) return;
    this.#file = text;
    this.#newest = service;
    this.#service = this.#located();
    this.#index();
    this.onChanged();
  }

  /** The newest file, with the likeliest addresses. */
  #located(): ServiceIdentity {
    const servers = this.#newest.servers.map((one) => ({ ...one, ...this.addressesOf(one)[0] }));
    return { ...this.#newest, servers };
  }

  #index(): void {
    const isChanged = this.#newest.change !== undefined;
    const latest = new Map<unknown, ServerIdentity>();
    for (const [place, server] of [...serversByIndex(this.#newest)].sort(([a], [b]) => a - b)) {
      // A new server often gets the address of the lost one that it replaces.
      latest.set(isChanged ? `${server.host}:${server.port}` : place, server);
    }
    this.#servers.clear();
    for (const server of latest.values()) this.#servers.set(server.endPoint, server);
  }
}

const placesOf = (service: ServiceIdentity): ReadonlyMap<number, EndPoint> =>
  new Map([...serversByIndex(service)].map(([place, { endPoint }]) => [place, endPoint]));
