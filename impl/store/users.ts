/**
 * # The users of a store, for its administrators
 *
 *     const store = await StoreClient.connect(service, { key: 'My.IronRSLStore.admin1.private.txt' });
 *     await new StoreUsers(store.client).grant('shop', 'orders/', 'write');
 *
 * What rights mean is said in `spec/apps/storeUsers.ts`.
 */
import { randomBytes, scrypt, timingSafeEqual } from 'node:crypto';
import {
  decodeManagementReply,
  encodeManagement,
  type ManagementReply,
  type ManagementRequest,
  type Right,
  USER_LIMITS,
  type User,
} from '../../spec/apps/storeMessages.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Text } from '../apps/messages.ts';
import { RequestRefusedError } from '../client/errors.ts';
import type { RslClient, SubmitOptions } from '../rsl/client/client.ts';

export type Access = Right['type'];

export interface StoreUser {
  readonly name: string;
  /** The hash of its public key. */
  readonly key: EndPoint;
  /** Whether Redis clients can log in as this user. */
  readonly hasPassword: boolean;
  readonly rights: readonly { readonly prefix: Buffer; readonly access: Access }[];
}

const REFUSALS: Partial<Record<ManagementReply['type'], string>> = {
  notFound: 'There is no such user',
  taken: 'A user has this name or this key already',
  full: `A store has at most ${USER_LIMITS.users} users, with ${USER_LIMITS.rights} rights each`,
  invalid: `Only an administrator of a service with users can do this, with names and prefixes of at most ${USER_LIMITS.bytes} bytes`,
};

const latin1 = (text: Text): string => Buffer.from(text).toString('latin1');

/** Each method throws a {@link RequestRefusedError} that says why nothing was changed. */
export class StoreUsers {
  readonly #client: RslClient;
  readonly #options: SubmitOptions | undefined;

  constructor(client: RslClient, options?: SubmitOptions) {
    this.#client = client;
    this.#options = options;
  }

  async list(): Promise<readonly StoreUser[]> {
    return (await this.#find('')).map(({ name, key, password, rights }) => ({
      name: Buffer.from(name, 'latin1').toString(),
      key,
      hasPassword: password !== '',
      rights: rights.map(({ type, prefix }) => ({
        prefix: Buffer.from(prefix, 'latin1'),
        access: type,
      })),
    }));
  }

  /** Adds a user without rights. `key` is the `endPoint` of its credentials. */
  async add(name: string, key: EndPoint): Promise<void> {
    const user = { type: 'user', name: latin1(name), key, password: '', rights: [] } as const;
    await this.#ask({ type: 'addUser', user });
  }

  /** All later requests of the user are refused, also over connections that it has. */
  async remove(name: string): Promise<void> {
    await this.#ask({ type: 'removeUser', name: latin1(name) });
  }

  /** The right replaces one that the user has for the same prefix. A prefix is no pattern: a `*` in it is literal. */
  async grant(name: string, prefix: Text, access: Access): Promise<void> {
    await this.#ask({
      type: 'grant',
      name: latin1(name),
      rights: [{ type: access, prefix: latin1(prefix) }],
    });
  }

  /** Takes away the right for exactly this prefix; says whether there was one. */
  async revoke(name: string, prefix: Text): Promise<boolean> {
    const reply = await this.#ask({ type: 'revoke', name: latin1(name), prefix: latin1(prefix) });
    return reply.type === 'deleted';
  }

  /** Sets the password for Redis clients, or takes it away. Only its hash is sent. */
  async setPassword(name: string, password: Text | undefined): Promise<void> {
    const hash =
      password === undefined ? '' : await hashOf(password, randomBytes(16).toString('hex'));
    await this.#ask({ type: 'setPassword', name: latin1(name), password: hash });
  }

  /** The key of the user with this name and this password, if there is one. It takes as long if not. */
  async login(name: Text, password: Text): Promise<EndPoint | undefined> {
    const [user] = name.length > 0 ? await this.#find(name) : [];
    const expected = Buffer.from(user?.password ?? '');
    // A client may read the password with the byte-order mark of its file, which `users password` leaves out.
    const given = latin1(password);
    for (const each of new Set([given, given.replace(/^\xef\xbb\xbf/, '')])) {
      const hash = await hashOf(Buffer.from(each, 'latin1'), user?.password.split(':')[1] ?? '');
      const actual = Buffer.from(hash);
      if (expected.length === actual.length && timingSafeEqual(expected, actual)) return user?.key;
    }
    return undefined;
  }

  async #find(name: Text): Promise<readonly User[]> {
    const reply = await this.#ask({ type: 'users', name: latin1(name) });
    return reply.type === 'users' ? reply.users : [];
  }

  async #ask(request: ManagementRequest): Promise<ManagementReply> {
    const bytes = Buffer.from(encodeManagement(request), 'latin1');
    const reply = decodeManagementReply(latin1(await this.#client.submit(bytes, this.#options)));
    const refusal = REFUSALS[reply?.type ?? 'invalid'];
    if (reply !== undefined && refusal === undefined) return reply;
    throw new RequestRefusedError(`${refusal}: nothing was changed`);
  }
}

/** With the costs that are Node's defaults. */
const hashOf = (password: Text, salt: string): Promise<string> =>
  new Promise((resolve, reject) =>
    scrypt(password, salt, 32, { N: 16_384, r: 8, p: 1 }, (error, hash) =>
      error ? reject(error) : resolve(`scrypt:${salt}:${hash.toString('hex')}`),
    ),
  );
