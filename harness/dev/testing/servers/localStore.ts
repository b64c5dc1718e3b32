/** A Redis-protocol server over an in-process store, without replicas. The test advances its clock manually. */
import { EventEmitter, once } from 'node:events';
import type { KeyEvent, KeyspaceOwner, StoreFeatures } from '../../../../impl/resp/keyspace.ts';
import { RespServer } from '../../../../impl/resp/respServer.ts';
import { StoreService, type StoreStateMachine } from '../../../../impl/store/machine/store.ts';
import {
  decodeReply,
  encodeRequest,
  type StoreReply,
  type StoreRequest,
  type UserRequest,
} from '../../../../impl/store/machine/storeMessages.ts';
import { encodeManagement, type ManagementRequest } from '../../../../spec/apps/storeMessages.ts';
import { freePorts } from '../serverProcess.ts';

export class LocalStore implements StoreFeatures {
  readonly login: StoreFeatures['login'];
  port = 0;
  #server: RespServer | undefined;
  readonly #store = StoreService.initialize() as StoreStateMachine;
  readonly #executed = new EventEmitter();

  readonly keys: KeyspaceOwner = {
    store: this,
    connect: () => ({
      execute: (request, done, user) =>
        done(
          this.#execute(
            user === undefined ? request : { type: 'as', user, request: request as UserRequest },
          ),
        ),
    }),
    close() {},
  };

  constructor(login?: StoreFeatures['login']) {
    this.login = login;
  }

  /** With `login`, the service has users. */
  static async serve(login?: StoreFeatures['login'], password?: string): Promise<LocalStore> {
    const store = new LocalStore(login);
    [store.port = 0] = await freePorts(1);
    const settings = { address: { host: '127.0.0.1', port: store.port }, password, tls: undefined };
    store.#server = await RespServer.open(settings, store.keys, () => {});
    store.#server.startServing();
    return store;
  }

  get version(): number {
    return this.#store.version;
  }

  get connected(): number {
    return this.#server?.connected ?? 0;
  }

  manage(request: ManagementRequest): void {
    this.#handle(Buffer.from(encodeManagement(request), 'latin1'));
  }

  /** Starts pending timers, then advances the store's clock by `ms`. */
  advance(ms: number): void {
    const { time } = this.#store;
    for (const step of [1, ms]) {
      this.manage({ type: 'tick', from: time.now, to: time.now + step, seen: time.timersSet });
    }
  }

  async *watch(since: number, signal: AbortSignal): AsyncGenerator<KeyEvent> {
    for (let revision = since; ;) {
      if (revision === this.#store.changes.revision)
        await once(this.#executed, 'request', { signal });
      const reply = this.#execute({ type: 'changes', prefix: '', since: revision });
      if (reply.type !== 'changed') throw new Error('The requested changes are no longer retained');
      for (const change of reply.changes)
        yield { ...change, type: change.type === 'setLong' ? 'set' : change.type };
      revision = reply.revision;
    }
  }

  async close(): Promise<void> {
    await this.#server?.close();
  }

  #execute(request: StoreRequest): StoreReply {
    return decodeReply(this.#handle(encodeRequest(request))) as StoreReply;
  }

  #handle(request: Uint8Array): Uint8Array {
    const reply = this.#store.handleRequest(request);
    this.#executed.emit('request');
    return reply;
  }
}
