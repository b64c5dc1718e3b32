/** # The users of a store, for its administrators */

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
import { Knob } from '../framework/probes.ts';
import type { RslClient, SubmitOptions } from '../rsl/client/client.ts';
import { STORE_MERGER } from './client/mergedRequests.ts';

export type Access = Right['type'];

/** A user of a store. See the example of {@link StoreUsers}. */
export interface StoreUser {
  /** The name that identifies the user in commands and in logins of Redis clients. */
  readonly name: string;
  /** The hash of its public key. */
  readonly key: EndPoint;
  /** Whether Redis clients can log in as this user. */
  readonly hasPassword: boolean;
  /** The user's access for each prefix. The longest prefix of a key decides. */
  readonly rights: readonly { readonly prefix: Buffer; readonly access: Access }[];
}

const REJECTIONS: Partial<Record<ManagementReply['type'], string>> = {
  notFound: 'There is no such user',
  taken: 'A user has this name or this key already',
  full: `A store has at most ${USER_LIMITS.users} users, with ${USER_LIMITS.rights} rights each`,
  invalid: `Only an administrator of a service with users can do this, with names and prefixes of at most ${USER_LIMITS.bytes} bytes`,
};

/** Management messages hold bytes as strings, with one character for each byte. */
const latin1 = (text: Text): string => Buffer.from(text).toString('latin1');

/**
 * Manages the users of a store and their rights. If the store rejects a request, the method throws a
 * {@link RequestRefusedError} with the reason. There are at most 500 users, with 50 rights each and prefixes of 256
 * bytes.
 *
 * `spec/apps/storeUsers.ts` defines the meaning of rights.
 *
 * @example
 * const store = await StoreClient.connect('Shop.IronRSLStore.service.txt', {
 *   key: 'Shop.IronRSLStore.admin1.private.txt',
 * });
 * const users = new StoreUsers(store.client);
 * await users.grant('monitor', 'orders/', 'read');
 * for (const { name, rights } of await users.list()) console.log(name, rights);
 * store.close();
 */
export class StoreUsers {
  readonly #merging = { merger: STORE_MERGER };
  readonly #client: RslClient;
  readonly #options: SubmitOptions | undefined;

  /** Wraps a client that is connected with an administrator's key. `options` apply to every request. */
  constructor(client: RslClient, options?: SubmitOptions) {
    this.#client = client;
    this.#options = options;
  }

  /** Returns all users with their rights. */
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
    await this.#submit({ type: 'addUser', user });
  }

  /** Removes a user. All its later requests are rejected, even over existing connections. */
  async remove(name: string): Promise<void> {
    await this.#submit({ type: 'removeUser', name: latin1(name) });
  }

  /**
   * Grants a right, replacing any that the user has for the same prefix. A `*` in the prefix is literal. `access` is
   * `read`, `write` (which includes `read`) or `none`.
   */
  async grant(name: string, prefix: Text, access: Access): Promise<void> {
    await this.#submit({
      type: 'grant',
      name: latin1(name),
      rights: [{ type: access, prefix: latin1(prefix) }],
    });
  }

  /** Revokes the right for exactly this prefix. Returns true if there was one. */
  async revoke(name: string, prefix: Text): Promise<boolean> {
    const reply = await this.#submit({
      type: 'revoke',
      name: latin1(name),
      prefix: latin1(prefix),
    });
    return reply.type === 'deleted';
  }

  /** Sets or removes the password for Redis clients. Only its hash is sent. */
  async setPassword(name: string, password: Text | undefined): Promise<void> {
    const hash =
      password === undefined ? '' : await hashOf(password, randomBytes(16).toString('hex'));
    await this.#submit({ type: 'setPassword', name: latin1(name), password: hash });
  }

  /** Returns the user's key if the name and password match. A failed login takes just as long. */
  async login(name: Text, password: Text): Promise<EndPoint | undefined> {
    const [user] = name.length > 0 ? await this.#find(name) : [];
    const expected = Buffer.from(user?.password ?? '');
    // A client may read the password with the byte-order mark of its file, which `users password` leaves out.
    const entered = latin1(password);
    for (const candidate of new Set([entered, entered.replace(/^\xef\xbb\xbf/, '')])) {
      const salt = user?.password.split(':')[1] ?? '';
      const hash = await hashOf(Buffer.from(candidate, 'latin1'), salt);
      const actual = Buffer.from(hash);
      if (expected.length === actual.length && timingSafeEqual(expected, actual)) return user?.key;
    }
    return undefined;
  }

  /** Returns the user with this name, if any. The empty name returns all users, so `login` must not pass it. */
  async #find(name: Text): Promise<readonly User[]> {
    const reply = await this.#submit({ type: 'users', name: latin1(name) });
    return reply.type === 'users' ? reply.users : [];
  }

  async #submit(request: ManagementRequest): Promise<ManagementReply> {
    const bytes = Buffer.from(encodeManagement(request), 'latin1');
    const reply = decodeManagementReply(
      latin1(await this.#client.submit(bytes, { ...this.#options, merging: this.#merging })),
    );
    const rejection = REJECTIONS[reply?.type ?? 'invalid'];
    if (reply !== undefined && rejection === undefined) return reply;
    throw new RequestRefusedError(`${rejection}: nothing was changed`);
  }
}

/** Node's default. */
export const SCRYPT_COST = new Knob(16_384, { name: 'scryptCost', scope: 'cost', small: [2] });

/** Returns the stored form of a password: `scrypt:SALT:HASH`. */
const hashOf = (password: Text, salt: string): Promise<string> =>
  new Promise((resolve, reject) =>
    scrypt(password, salt, 32, { N: SCRYPT_COST.value, r: 8, p: 1 }, (error, hash) =>
      error ? reject(error) : resolve(`scrypt:${salt}:${hash.toString('hex')}`),
    ),
  );
