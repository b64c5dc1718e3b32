/**
 * # Users of the store
 *
 * Implements `spec/apps/storeUsers.ts`, and shares no code with it, so that campaigns can compare the two.
 */
import {
  type ManagementReply,
  type Right,
  USER_LIMITS,
  type User,
} from '../../../spec/apps/storeMessages.ts';
import type { UserManagement } from '../../../spec/apps/storeUsers.ts';
import type { ByteString } from '../../apps/fields.ts';
import type { IncomingMessage } from '../../apps/messages.ts';
import type { REQUESTS } from './storeMessages.ts';

type UserRequest = Exclude<IncomingMessage<typeof REQUESTS>, { readonly type: 'as' }>;

export class StoreUsers {
  /** The service whose initial users have been added. */
  enrolled: ByteString = '';
  readonly #byKey = new Map<ByteString, User>();
  readonly #byName = new Map<ByteString, User>();

  get byKey(): ReadonlyMap<ByteString, User> {
    return this.#byKey;
  }

  /** The users, sorted by name. Later requests do not change the result. */
  list(): readonly User[] {
    return [...this.#byName.keys()].sort().flatMap((name) => this.#byName.get(name) ?? []);
  }

  isAllowed(userKey: ByteString, request: UserRequest): boolean {
    const user = this.#byKey.get(userKey);
    return user !== undefined && permits(user.rights, request);
  }

  mayWriteAll(userKey: ByteString): boolean {
    const rights = this.#byKey.get(userKey)?.rights ?? [];
    return (
      rights.some(({ prefix }) => prefix === '') && rights.every(({ type }) => type === 'write')
    );
  }

  manage(request: UserManagement): ManagementReply {
    if (request.type === 'addUser') return this.#add(request.user);
    if (request.type === 'enrol') return this.#enrol(request.service, request.users);
    const user = this.#byName.get(request.name);
    if (request.type === 'users')
      return { type: 'users', users: user ? [user] : request.name === '' ? this.list() : [] };
    if (user === undefined) return { type: 'notFound' };
    switch (request.type) {
      case 'removeUser':
        this.#remove(user);
        return { type: 'deleted' };
      case 'setPassword':
        return this.#put({ ...user, password: request.password });
      case 'grant':
        return this.#put({ ...user, rights: user.rights.concat(request.rights) });
      case 'revoke': {
        const index = user.rights.findIndex(({ prefix }) => prefix === request.prefix);
        if (index < 0) return { type: 'notDeleted' };
        this.#put({ ...user, rights: user.rights.toSpliced(index, 1) });
        return { type: 'deleted' };
      }
    }
  }

  #enrol(service: ByteString, users: readonly User[]): ManagementReply {
    if (service === this.enrolled) return { type: 'taken' };
    this.enrolled = service;
    for (const user of users) {
      const namesake = this.#byName.get(user.name);
      const replaced = namesake ?? this.#byKey.get(user.key);
      if (replaced !== undefined) this.#remove(replaced);
      this.#add(namesake ? { ...namesake, key: user.key } : user);
    }
    return { type: 'stored' };
  }

  #add(user: User): ManagementReply {
    if (this.#byName.size >= USER_LIMITS.users) return { type: 'full' };
    if (this.#byName.has(user.name) || this.#byKey.has(user.key)) return { type: 'taken' };
    return this.#put(user);
  }

  #remove({ name, key }: User): void {
    this.#byName.delete(name);
    this.#byKey.delete(key);
  }

  /** Validates and stores a user. A right replaces an earlier one with the same prefix. */
  #put(user: User): ManagementReply {
    const { name, key, password } = user;
    let maxLength = Math.max(name.length, key.length, password.length);
    const rights = new Map<ByteString, Right>();
    for (const right of user.rights) {
      rights.set(right.prefix, right);
      maxLength = Math.max(maxLength, right.prefix.length);
    }
    if (name === '' || maxLength > USER_LIMITS.bytes) return { type: 'invalid' };
    if (rights.size > USER_LIMITS.rights) return { type: 'full' };
    const stored = { ...user, rights: [...rights.values()] };
    this.#byName.set(name, stored);
    this.#byKey.set(key, stored);
    return { type: 'stored' };
  }
}

function permits(rights: readonly Right[], request: UserRequest): boolean {
  switch (request.type) {
    case 'each':
      return false; // Only its parts are authorised.
    case 'status':
      return true;
    case 'get':
    case 'length':
    case 'ttl':
    case 'turn':
    case 'read':
    case 'revisionOf':
      return isReadable(rightFor(rights, request.key));
    case 'range':
    case 'readRange':
      return holdsInRange(isReadable, rights, request.from, request.to || END);
    case 'changes':
    case 'commits':
      if (request.type === 'commits' && request.isKey)
        return isReadable(rightFor(rights, request.prefix));
      return holdsInRange(isReadable, rights, request.prefix, endOfPrefix(request.prefix));
    case 'deletePrefix':
      return holdsInRange(isWritable, rights, request.prefix, endOfPrefix(request.prefix));
    case 'batch':
      return permitsAll(rights, request.watched, request.requests);
    case 'transaction':
      return permitsAll(rights, request.conditions, request.operations.concat(request.otherwise));
    default:
      return isWritable(rightFor(rights, request.key));
  }
}

const permitsAll = (
  rights: readonly Right[],
  conditions: readonly { readonly key: ByteString }[],
  requests: readonly UserRequest[],
): boolean =>
  conditions.every(({ key }) => isReadable(rightFor(rights, key)))
  && requests.every((request) => permits(rights, request));

/** The right with the longest prefix of `key`. */
function rightFor(rights: readonly Right[], key: ByteString): Right | undefined {
  let longest: Right | undefined;
  for (const right of rights) {
    const isLonger = longest === undefined || right.prefix.length > longest.prefix.length;
    if (isLonger && key.startsWith(right.prefix)) longest = right;
  }
  return longest;
}

const isReadable = (right: Right | undefined): right is Right =>
  right !== undefined && right.type !== 'none';

const isWritable = (right: Right | undefined): right is Right => right?.type === 'write';

/** Walks through the range. One right applies until its prefix ends or another prefix begins. */
function holdsInRange(
  isGranted: typeof isReadable,
  rights: readonly Right[],
  from: ByteString,
  to: string,
): boolean {
  let key = from;
  do {
    const right = rightFor(rights, key);
    if (!isGranted(right)) return false;
    let next = endOfPrefix(right.prefix);
    for (const { prefix } of rights) if (key < prefix && prefix < next) next = prefix;
    key = next;
  } while (key < to);
  return true;
}

/** Sorts after all byte strings. */
const END = '\u0100';

/** The first key after those that begin with `prefix`. */
export function endOfPrefix(prefix: ByteString): string {
  for (let index = prefix.length - 1; index >= 0; index--) {
    const byte = prefix.charCodeAt(index);
    if (byte < 0xff) return prefix.slice(0, index) + String.fromCharCode(byte + 1);
  }
  return END;
}
