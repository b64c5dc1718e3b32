/**
 * # The keys of clients
 *
 * A client proves in its hello that it acts for a key: that of a user, an administrator or a server. An administrator
 * may also connect with its own key. In most services, each of these keys may send any request.
 */
import type { EndPoint } from '../../../spec/framework/environment.ts';
import { GAUGES } from '../../framework/probes.ts';
import type { ServiceIdentity } from '../../identity/identity.ts';
import { proofSigner, verifyProof } from '../../identity/proof.ts';
import type { Hello } from '../wire/hello.ts';
import type { Gate } from './gate.ts';

/** Whose key a client has proved. For a user, `user` is the end point of that key. */
export type KeyRole = 'server' | 'administrator' | { readonly user: EndPoint };

const UNKNOWN_KEY = 'its key is that of no user of this service';
const NO_MEMBER = 'its server is not a member of this service';

const lists = (owners: readonly { readonly endPoint: EndPoint }[] | undefined, key: EndPoint) =>
  owners?.some(({ endPoint }) => endPoint === key) === true;

export class KeyGate implements Gate {
  readonly #servers: { readonly service: ServiceIdentity };
  /**
   * The role of each client that has proved a key. It outlasts the removal of a server while the client is connected.
   */
  readonly #roles = new Map<EndPoint, KeyRole>();

  constructor(servers: { readonly service: ServiceIdentity }) {
    this.#servers = servers;
    GAUGES.emit(() => ({
      'roles of clients': [...this.#roles.values()].filter((role) => role !== 'server').length,
    }));
  }

  rejectionOf(client: EndPoint, { proof, isServerClient }: Hello): string | undefined {
    if (!proof || this.#roles.has(client)) return undefined;
    const role = this.#roleOfKey(proofSigner(proof));
    // A server's own client (for `resp=`) needs a member's key. If that of a removed server were admitted as a user,
    // the replies would mislead its Redis clients.
    if (isServerClient && role !== 'server') return NO_MEMBER;
    if (role === undefined || !verifyProof(proof, client, this.#servers.service))
      return UNKNOWN_KEY;
    this.#roles.set(client, role);
    return undefined;
  }

  hasKey(client: EndPoint): boolean {
    return this.roleOf(client) !== undefined;
  }

  pass(
    _client: EndPoint,
    messages: readonly Uint8Array[],
    _isInProcess: boolean,
  ): readonly Uint8Array[] {
    return messages;
  }

  noteRelayed(_message: Uint8Array): void {}

  noteGone(client: EndPoint): void {
    this.#roles.delete(client);
  }

  protected isUserKey(key: EndPoint): boolean {
    return lists(this.#servers.service.clients, key);
  }

  protected roleOf(client: EndPoint): KeyRole | undefined {
    const { administrators, servers } = this.#servers.service;
    const role = lists(administrators, client) ? 'administrator' : this.#roles.get(client);
    // A new server's client may have been admitted as a user, before this server learned that the key is a member's.
    return typeof role === 'object' && lists(servers, role.user) ? 'server' : role;
  }

  #roleOfKey(key: EndPoint): KeyRole | undefined {
    const { administrators, servers } = this.#servers.service;
    if (lists(administrators, key)) return 'administrator';
    if (lists(servers, key)) return 'server';
    return this.isUserKey(key) ? { user: key } : undefined;
  }
}
