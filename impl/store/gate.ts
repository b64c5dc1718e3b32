/**
 * # The gate of a store
 *
 * The store believes what its log says, so servers see to it that only they can say some things. A client's request for a
 * tick, an upgrade or the rights of a user is replaced by one that means nothing.
 *
 * In a service with users, a client proves in its greeting whose key it has. Each request of a user goes into the log as
 * `as(key, request)`, and the store decides on the rights. So only a server that knows the current users refuses a key.
 */
import { MAX_REQUEST_BYTES } from '../../spec/apps/application.ts';
import { MANAGEMENT, REQUESTS } from '../../spec/apps/storeMessages.ts';
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { StoreStateMachine } from '../apps/store.ts';
import { encodeRequest } from '../apps/storeMessages.ts';
import { proofSigner, verifyProof } from '../identity/proof.ts';
import type { Gate } from '../network/gate.ts';
import type { Hello } from '../network/hello.ts';
import type { Transport } from '../network/transport.ts';
import { HEADER_BYTES } from '../rsl/client/messages.ts';
import { CASE_OFFSET, marshal, parse, READ_CASE } from '../rsl/messages.ts';
import { readPoll } from './polls.ts';
import type { Watchers } from './watchers.ts';

/** A user is known by its key. In a service without users, every other client is `anonymous`. */
type Role = 'server' | 'administrator' | 'anonymous' | { readonly user: EndPoint };

/** Which role a request needs, by its number. */
const RESERVED = new Map<number | undefined, Role>([
  [REQUESTS.as.number, 'server'],
  ...Object.values(MANAGEMENT).map(({ number, by }) => [number, by] as const),
]);

const NOTHING = new Uint8Array(0);

const NO_KEY = 'this service has users; connect with the private key file of one';
const UNKNOWN_KEY = 'its key is that of no user of this service; an administrator can add one';

export class StoreGate implements Gate {
  readonly #transport: Pick<Transport, 'service' | 'refuse'>;
  readonly #currentStore: () => StoreStateMachine | undefined;
  readonly #watchers: Pick<Watchers, 'add'>;
  readonly #beforeWrite: () => void;
  /** The clients that have proved a key. */
  readonly #roles = new Map<EndPoint, Role>();
  readonly #administrators: ReadonlySet<EndPoint>;
  readonly #hasUsers: boolean;

  /** `currentStore` returns undefined while the users in this server's store may be out of date. */
  constructor(
    transport: Pick<Transport, 'service' | 'refuse'>,
    currentStore: () => StoreStateMachine | undefined,
    watchers: Pick<Watchers, 'add'>,
    beforeWrite: () => void,
  ) {
    this.#transport = transport;
    this.#currentStore = currentStore;
    this.#watchers = watchers;
    this.#beforeWrite = beforeWrite;
    const { administrators = [], clients } = transport.service;
    this.#administrators = new Set(administrators.map(({ endPoint }) => endPoint));
    this.#hasUsers = clients !== undefined;
  }

  /** A client without a proof may stay: the greeting tells it how the server is doing. */
  objectionTo(client: EndPoint, { proof }: Hello): string | undefined {
    if (!this.#hasUsers || proof === undefined || this.#roles.has(client)) return undefined;
    const role = this.#roleOfKey(proofSigner(proof));
    if (role === undefined || !verifyProof(proof, client, this.#transport.service))
      return UNKNOWN_KEY;
    this.#roles.set(client, role);
    return undefined;
  }

  /** A server that does not know the users yet takes any key for that of one. */
  #roleOfKey(key: EndPoint): Role | undefined {
    if (this.#administrators.has(key)) return 'administrator';
    if (this.#transport.service.servers.some(({ endPoint }) => endPoint === key)) return 'server';
    return this.#currentStore()?.users.byKey.has(key) === false ? undefined : { user: key };
  }

  pass(client: EndPoint, messages: readonly Uint8Array[], isInner: boolean): readonly Uint8Array[] {
    const role = isInner ? 'server' : this.#roleOf(client);
    if (role === undefined) {
      this.#transport.refuse(client, NO_KEY);
      return [];
    }
    const passed: Uint8Array[] = [];
    for (const message of messages) {
      const poll = readPoll(message);
      if (poll !== undefined) {
        const user = typeof role === 'object' ? role.user : undefined;
        this.#watchers.add(client, poll.id, poll.message, user);
        continue;
      }
      this.noteRelayed(message);
      passed.push(admitted(message, role));
    }
    return passed;
  }

  #roleOf(client: EndPoint): Role | undefined {
    if (!this.#hasUsers) return 'anonymous';
    return this.#administrators.has(client) ? 'administrator' : this.#roles.get(client);
  }

  noteRelayed(message: Uint8Array): void {
    if (message[CASE_OFFSET] !== READ_CASE) this.#beforeWrite();
  }

  noteGone(client: EndPoint): void {
    this.#roles.delete(client);
  }
}

/** The message that the replica gets for one of a client. Messages that are no requests, it ignores. */
function admitted(message: Uint8Array, role: Role): Uint8Array {
  if (role === 'server') return message;
  if (typeof role === 'object')
    return withRequest(message, (request) => asUser(role.user, request));
  const isSmall =
    message[HEADER_BYTES] === 0
    && message[HEADER_BYTES + 1] === 0
    && message[HEADER_BYTES + 2] === 0;
  const needed = isSmall ? RESERVED.get(message[HEADER_BYTES + 3]) : undefined;
  return needed === undefined || needed === role ? message : withRequest(message, () => NOTHING);
}

function withRequest(
  message: Uint8Array,
  replace: (request: Uint8Array) => Uint8Array,
): Uint8Array {
  const msg = parse(message, false);
  return msg?.type === 'request' ? marshal({ ...msg, request: replace(msg.request) }) : message;
}

/** The request is the last field of `as`, so it need not be read. */
function asUser(user: EndPoint, request: Uint8Array): Uint8Array {
  const head = encodeRequest({ type: 'as', user, request: { type: 'status' } }).subarray(0, -4);
  return head.length + request.length > MAX_REQUEST_BYTES
    ? NOTHING
    : Buffer.concat([head, request]);
}
