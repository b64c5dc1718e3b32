/**
 * # The script of a lock client
 *
 * It uses the store's locks, watches, caches and keys, and reports each call for `../locks/properties.ts`. A call starts at its
 * scheduled time, even if earlier ones are pending. Only the *granter*, which changes the others' rights, waits.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { LockLostError, type StoreLock } from '../../../../impl/store/client/lock.ts';
import { StoreClient } from '../../../../impl/store/client/storeClient.ts';
import type { StoreChange, WatchOptions } from '../../../../impl/store/client/storeWatch.ts';
import { StoreUsers } from '../../../../impl/store/users.ts';
import { lockCallOf, showLockRequest } from '../../../../refinement/rsl/histories/storeLocks.ts';
import {
  decodeReply,
  decodeRequest,
  encodeManagement,
  encodeRequest,
} from '../../../../spec/apps/storeMessages.ts';
import type { HistoryWriter } from '../../../histories/writer.ts';
import type { Shell } from '../../../programs/world/shell.ts';
import { RecordedStore } from '../../../services/rsl/recordedStore.ts';
import { type DeployedServiceName, RECOVERY_MS, serviceFile } from '../deployments.ts';
import {
  DUE_TTL,
  FORGOTTEN,
  GRANTER,
  guardedKey,
  KEYS,
  type LockAction,
  SETS,
} from '../locks/calls.ts';
import { promptMs } from '../locks/timeline.ts';
import { useCache } from './cacheUser.ts';
import { CallReporter } from './callReporter.ts';
import {
  awaitDeployment,
  connectOptions,
  retryUntilSuccess,
  type ScriptConfig,
  sleepUntil,
} from './script.ts';
import { Suspension } from './suspension.ts';

type PlannedCall = LockAction & { readonly id: number };

const STARTED_FILE = 'started';
const RETRY_MS = 250;
const HOLDER_CHECK_MS = 50;
/** A client that is further behind shifts its schedule, so that its calls keep their distances. */
const MAX_LATENESS_MS = 1_500;
/** A client reads a key before and after a time to live of at most this. */
const MAX_AWAITED_TTL_MS = 600;
/** No jump of a wall clock reaches a deadline this far ahead. */
const DISTANT_MS = 3_600_000;

/** Privileged requests, which servers must reject. A `forge` call sends one. */
const FORGED: Readonly<Record<string, string>> = {
  tick: encodeManagement({ type: 'tick', from: 0, to: 60_000, seen: 0 }),
  users: encodeManagement({ type: 'users', name: '' }),
  as: encodeRequest({ type: 'as', user: 'another', request: { type: 'status' } }),
};

const latin1 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');

export async function main(script: ScriptConfig, shell: Shell): Promise<void> {
  const suspension = new Suspension(shell.name);
  // A client that was killed stays dead.
  if (existsSync(STARTED_FILE)) return;
  writeFileSync(STARTED_FILE, '');
  await awaitDeployment(script);
  const reporter = new CallReporter(shell, script.setup.earlier !== undefined);
  let client: Client | undefined;
  const connect = (): Promise<Client> =>
    retryUntilSuccess(() =>
      suspension.connect(({ service }) => Client.connect(script, shell, reporter, service)),
    );
  suspension.disconnect = () => {
    client?.close();
    client = undefined;
  };
  const started: Promise<unknown>[] = [];
  /** How much later than scheduled the calls begin, because the client had to wait for its connection. */
  let delay = 0;
  for (const { at, id, library } of script.calls) {
    client ??= await connect();
    if (at + delay > performance.now()) await sleepUntil(at + delay);
    // The operator may have suspended this client meanwhile, which disconnects it.
    client ??= await connect();
    if (performance.now() > at + delay + MAX_LATENESS_MS) delay = performance.now() - at;
    if (library) started.push(client.perform({ ...library, id }));
    if (shell.name === GRANTER) await started.at(-1);
  }
  await Promise.all(started);
  if (script.setup.audit) {
    await sleepUntil(script.healsAt);
    await client?.requireService();
  }
  // A lock call that gave up is still cleaning up.
  await sleep(promptMs(script));
  client?.close();
}

class Client {
  readonly #unrecorded: StoreClient;
  readonly #store: RecordedStore;
  readonly #script: ScriptConfig;
  readonly #reporter: CallReporter;

  static async connect(
    script: ScriptConfig,
    shell: Shell,
    reporter: CallReporter,
    service: DeployedServiceName,
  ): Promise<Client> {
    const { name } = shell;
    const store = await StoreClient.connect(serviceFile(script.served, service), {
      ...connectOptions(script, service, name === GRANTER ? 'admin1' : name),
      retry: RETRY_MS,
      relay: script.setup.relayed?.includes(name) === true,
    });
    return new Client(store, script, reporter, name, service);
  }

  private constructor(
    store: StoreClient,
    script: ScriptConfig,
    reporter: CallReporter,
    name: string,
    service: DeployedServiceName,
  ) {
    this.#unrecorded = store;
    this.#script = script;
    this.#reporter = reporter;
    const record: HistoryWriter['record'] = async (_, bytes, submit) => {
      const value = latin1(bytes);
      const request = decodeRequest(value);
      const lock = request && lockCallOf(request);
      const call = {
        op: 'message',
        key: lock ? showLockRequest(lock) : `${request?.type}`,
        value,
        service,
      } as const;
      const reply = await this.#reporter.record<string>(call, () => submit(bytes).then(latin1));
      return Buffer.from(reply, 'latin1');
    };
    this.#store = new RecordedStore(store, { record }, name);
  }

  close(): void {
    this.#unrecorded.close();
  }

  /** A client that is still open after the last fault must be served again. */
  async requireService(): Promise<void> {
    const deadline = performance.now() + RECOVERY_MS;
    for (;;) {
      const outcome = await this.perform({ op: 'get', key: KEYS[0] ?? '', id: 0 });
      if (!(outcome instanceof Error) || this.#store.client.closed.aborted) return;
      this.#reporter.require(
        performance.now() < deadline,
        'a client is served again after the last fault',
        `${outcome}`,
      );
      await sleep(RETRY_MS);
    }
  }

  async perform(call: PlannedCall): Promise<unknown> {
    const { op, key, id, ttl, timeout, bytes = 0 } = call;
    const signal = timeout === undefined ? undefined : AbortSignal.timeout(timeout);
    if (op === 'lock' || op === 'tryLock') return this.#lock(call, signal);
    if (op === 'watch') return this.#watch(call, signal);
    if (op === 'cache') {
      const use = {
        store: this.#store,
        reporter: this.#reporter,
        healsAt: this.#script.healsAt,
        signal,
      };
      return this.#reporter.attempt(call, () => useCache(call, use), signal);
    }
    const value = SETS.some((each) => each === op) ? `v${id}`.padEnd(bytes, '.') : undefined;
    const startedAt = performance.now();
    const execute = () => this.#execute(call, value ?? '', signal);
    const reply = await this.#reporter.attempt({ ...call, value }, execute, signal);
    if (op === 'expireAt' && ttl === DUE_TTL) await this.perform({ op: 'get', key, id });
    if (op !== 'set' || ttl === undefined || ttl > MAX_AWAITED_TTL_MS) return reply;
    const beforeExpiry = startedAt + 0.9 * ttl;
    const afterExpiry = performance.now() + 1.1 * (ttl + promptMs(this.#script));
    for (const at of [beforeExpiry, afterExpiry]) {
      await sleepUntil(at);
      await this.perform({ op: 'get', key, id });
    }
    return reply;
  }

  async #execute(call: PlannedCall, value: string, signal?: AbortSignal): Promise<unknown> {
    const { op, key, ttl, user = '', access } = call;
    const store = this.#store;
    const options = { signal, ttl };
    switch (op) {
      case 'get':
      case 'holder':
        return (await store[op](key, options))?.toString();
      case 'delete':
      case 'deletePrefix':
      case 'persist':
      case 'ttl':
        return store[op](key, options);
      case 'set':
        return store.set(key, value, options);
      case 'create':
        return store.compareAndSet(key, undefined, value, options);
      case 'swap':
        return store.compareAndSet(key, await this.#revisionOf(call, signal), value, options);
      case 'expireAt':
        return store.execute(
          {
            type: op,
            key,
            ttl: ttl ?? 1,
            deadline: Date.now() + (ttl === DUE_TTL ? 0 : DISTANT_MS),
          },
          options,
        );
      case 'expire':
        return store.expire(key, ttl ?? 1, options);
      case 'move':
      case 'pair': {
        const other =
          op === 'move'
            ? ({ type: 'delete', key: `${key}0` } as const)
            : ({ type: 'set', key: `${key}~`, value } as const);
        const operations = [other, { type: 'set', key, value }] as const;
        return (await store.transaction({ operations }, options)).holds;
      }
      case 'list': {
        const keys: string[] = [];
        for await (const [each] of store.list({ prefix: key }, options)) keys.push(`${each}`);
        const isWithin = keys.every((each) => each.startsWith(key));
        this.#reporter.require(
          isWithin,
          'a listing has only keys with its prefix',
          `${key}: ${keys}`,
        );
        return keys;
      }
      case 'grant': {
        const users = new StoreUsers(this.#unrecorded.client);
        return access ? users.grant(user, key, access) : users.revoke(user, key);
      }
      default:
        return this.#forge(key);
    }
  }

  /** Half of the calls read the value too. */
  async #revisionOf({ key, id }: PlannedCall, signal?: AbortSignal) {
    if (id % 2 === 0) return this.#store.read(key, { signal });
    const revision = await this.#store.execute({ type: 'revisionOf', key }, { signal });
    return revision === undefined ? undefined : { revision };
  }

  async #forge(name: string): Promise<void> {
    const request = Buffer.from(FORGED[name] ?? '', 'latin1');
    const reply = await this.#unrecorded.client.submit(request, { merging: {} });
    this.#reporter.require(
      decodeReply(latin1(reply))?.type === 'invalid',
      "the gate rejects a client's privileged request",
      `The store executed "${name}".`,
    );
  }

  async #lock(call: PlannedCall, signal?: AbortSignal): Promise<void> {
    const { op, key, id, ttl, holdMs = 0 } = call;
    const value = `v${id}`;
    let acquired: StoreLock | undefined;
    const acquire = async () => {
      acquired = await this.#store[op === 'lock' ? op : 'tryLock'](key, { ttl, value, signal });
      return acquired?.token;
    };
    await this.#reporter.attempt({ ...call, value }, acquire, signal);
    const lock = acquired;
    if (lock === undefined) return;
    const until = performance.now() + holdMs;
    const lost = lock.signal;
    const isHeld = () => this.#reporter.record({ op: 'isHeld', key, id }, () => lock.isHeld);
    let writes = 0;
    let writing: Promise<unknown> | undefined;
    const write = async (): Promise<void> => {
      const fence = { op: 'fence', key, id, value: `${value}-${++writes}` } as const;
      await this.#reporter.attempt(fence, () =>
        this.#store.set(guardedKey(key), fence.value, { lock }),
      );
      writing = undefined;
    };
    while ((await isHeld()) && performance.now() < until) {
      await sleep(Math.min(holdMs, HOLDER_CHECK_MS));
      // The holder may have been paused since its check.
      if (call.isFencing) writing ??= write();
    }
    // Releasing a lost lock must not affect its next holder.
    await this.#reporter.attempt({ op: 'release', key, id }, () =>
      call.isFencing ? lock[Symbol.asyncDispose]() : lock.release(),
    );
    this.#reporter.require(
      lost.reason instanceof LockLostError,
      'the signal of a released lock is aborted',
    );
    await writing;
  }

  /** Watches until `signal` aborts or, without one, until it has seen a write that it makes after the last fault. */
  async #watch(call: PlannedCall, signal?: AbortSignal): Promise<void> {
    const { key: watched, id, holdMs, isKey } = call;
    const { healsAt } = this.#script;
    const lastKey = isKey ? watched : `${watched}end${id}`;
    const stop = new AbortController();
    const options = { [isKey ? 'key' : 'prefix']: watched, signal: signal ?? stop.signal };
    let lastWrite: Promise<void> | undefined;
    let hasSentLastWrite = false;
    const writeLast = async (): Promise<void> => {
      await sleepUntil(healsAt);
      hasSentLastWrite = true;
      const failure = await this.perform({ op: 'set', key: lastKey, id });
      if (failure !== undefined) stop.abort();
    };
    const watch = async (): Promise<void> => {
      const since = await this.#store.revision({ signal });
      // A watch that starts after the last write might never see it.
      if (hasSentLastWrite) return;
      if (signal === undefined) lastWrite ??= writeLast();
      for await (const { type, key, value } of this.#changes(call, { ...options, since })) {
        await this.#reporter.record(
          { op: 'see', key: `${key}`, value: value?.toString(), id },
          () => type,
        );
        if (`${value}` === `v${id}`) return;
        if (holdMs) await sleep(holdMs);
      }
      this.#reporter.require(
        options.signal.aborted || this.#store.client.closed.aborted,
        'a watch goes on until it is stopped',
      );
    };
    // Starts the watch again whenever it has fallen behind the changes that the store keeps.
    while ((await this.#reporter.attempt(call, watch, signal)) === FORGOTTEN);
    await lastWrite;
  }

  async *#changes(call: PlannedCall, options: WatchOptions): AsyncGenerator<StoreChange> {
    const { key, id, isKey, isWhole } = call;
    if (!isWhole) return yield* this.#store.watch(options);
    for await (const { revision, changes } of this.#store.watchTransactions(options)) {
      const commit = { revision, changes: changes.map((change) => change.revision) };
      await this.#reporter.record({ op: 'commit', key, id, isKey, commit }, () => {});
      yield* changes;
    }
  }
}
