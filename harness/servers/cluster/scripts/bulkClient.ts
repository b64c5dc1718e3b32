/**
 * # The bulk client
 *
 * It fills and drains keys that no other client writes, so it knows their values without a history. It makes many calls
 * at once, as the callers of a shared client do, and cancels some.
 */

import type { SubmitOptions } from '../../../../impl/client/caller.ts';
import { RequestError } from '../../../../impl/client/errors.ts';
import type { Shell } from '../../../programs/world/shell.ts';
import { pauseForAudit } from '../audit/openClients.ts';
import { failIfAny } from '../audit/verdicts.ts';
import { BULK_PREFIX, bulkKeys, SERVICES, serviceFile } from '../deployments.ts';
import { connectLibrary, type KeyRequest, type ScriptConnection } from './library.ts';
import { connectRedis } from './redis.ts';
import { RespClient } from './respClient.ts';
import {
  awaitDeployment,
  connectOptions,
  directory,
  isBug,
  pick,
  randomBelow,
  recordCall,
  retryUntilSuccess,
  type ScriptConfig,
  type ScriptRequest,
  sleepUntil,
} from './script.ts';
import { Suspension } from './suspension.ts';

type Value = string | undefined;

/**
 * How a burst's callers behave. Impatient ones all cancel soon. Of careless ones, a few cancel or make invalid calls.
 */
const CALLERS = ['patient', 'patient', 'careless', 'careless', 'impatient'] as const;
type Callers = (typeof CALLERS)[number];

/** A phase writes its keys in this many bursts. */
const BURSTS = 3;

const PIPED_READS = 40;

/** A caller that cancels does so within this many packet delays. */
const TIMEOUT_PACKETS = 10;

export async function main(script: ScriptConfig, shell: Shell): Promise<void> {
  await awaitDeployment(script);
  const client = new BulkClient(script, shell);
  for (const { op, at } of script.calls) {
    await sleepUntil(at);
    await client.change(op === 'fill' ? 'set' : 'delete');
  }
  if (script.setup.audit) await pauseForAudit();
  await client.readAll();
  if (script.served.type !== 'IronSHT') await client.readThroughPipe();
  client.close();
}

const show = (value: Value): string =>
  value === undefined ? 'no value' : `'${value.slice(0, 16)}' (${value.length} bytes)`;

class BulkClient {
  readonly #script: ScriptConfig;
  readonly #shell: Shell;
  readonly #suspension: Suspension;
  readonly #keys: readonly string[];
  /** For each key, the value of its latest acknowledged write, and those of writes with unknown outcomes. */
  readonly #acknowledged = new Map<string, Value>();
  readonly #unknown = new Map<string, readonly Value[]>();
  #connection: ScriptConnection | undefined;
  #writes = 0;

  constructor(script: ScriptConfig, shell: Shell) {
    this.#script = script;
    this.#shell = shell;
    this.#keys = bulkKeys(script.setup.bulk?.keys ?? 0);
    this.#suspension = new Suspension(shell.name);
    this.#suspension.disconnect = () => this.close();
  }

  close(): void {
    this.#connection?.close();
    this.#connection = undefined;
  }

  /** Sets or deletes most keys. Reads of the same keys come in between. */
  async change(op: 'set' | 'delete'): Promise<void> {
    const keys = this.#keys.filter(() => randomBelow(8) > 0);
    for (let burst = 0; burst < BURSTS; burst++) {
      const requests = keys
        .filter((_, index) => index % BURSTS === burst)
        .flatMap((key) => this.#randomOperations(op).map((each) => this.#request(each, key)));
      await this.#burst(op, requests, pick(CALLERS) ?? 'patient');
    }
  }

  /** The calls on one key in a burst. The hash table gets only one, because it may reorder a client's calls. */
  #randomOperations(op: 'set' | 'delete'): readonly ScriptRequest['op'][] {
    if (randomBelow(6) > 0) return [op];
    if (this.#script.served.type === 'IronSHT') return ['get'];
    return (
      pick([
        ['get', op],
        [op, 'get'],
        ['set', 'get', op],
      ] as const) ?? []
    );
  }

  async readAll(): Promise<void> {
    const reads = this.#keys.map((key) => this.#request('get', key));
    await recordCall(this.#shell, ['be served again'], { op: 'probe' }, () =>
      retryUntilSuccess(async () => {
        if (!(await this.#burst('get', reads, 'patient'))) throw new Error('no reply');
      }),
    );
    const store = this.#connection?.store;
    if (store === undefined) return;
    await recordCall(this.#shell, ['list its keys'], { op: 'bulk' }, async () => {
      const listed = new Map<string, string>();
      for await (const [key, value] of store.list({ prefix: BULK_PREFIX }))
        listed.set(`${key}`, `${value}`);
      for (const key of new Set([...this.#keys, ...listed.keys()]))
        this.#check(key, listed.get(key));
    });
  }

  /**
   * Reads as a shell pipeline would: sends all commands, half-closes the Redis connection, and waits for the replies.
   */
  async readThroughPipe(): Promise<void> {
    const { service, resp } = directory();
    if (resp.length === 0) return;
    const keys = Array.from({ length: PIPED_READS }, () => pick(this.#keys) ?? '');
    const read = async (): Promise<void> => {
      const client = await RespClient.connect(pick(resp) ?? '', SERVICES[service].resp);
      const replies = keys.map(async (key) =>
        this.#apply(this.#request('get', key), await client.send(['GET', key])),
      );
      client.end();
      await Promise.all(replies).finally(() => client.close());
    };
    await recordCall(this.#shell, ['read through a pipe'], { op: 'probe' }, () =>
      retryUntilSuccess(read),
    );
  }

  /** A value repeats the number of its write, so that a part of another value shows. */
  #request(op: ScriptRequest['op'], key: string): KeyRequest {
    const length = op === 'set' ? (pick(this.#script.setup.bulk?.lengths ?? []) ?? 0) : 0;
    return { op, key, value: ''.padEnd(length, `b${++this.#writes}`) };
  }

  /** Returns false if a call has failed, although its caller has not cancelled it. */
  async #burst(verb: string, requests: readonly KeyRequest[], callers: Callers): Promise<boolean> {
    if (this.#connection?.isLost) this.close();
    this.#connection ??= await retryUntilSuccess(() => this.#connect());
    const connection = this.#connection;
    const execute = async (): Promise<void> => {
      const results = await this.#callAll(connection, requests, callers);
      for (const { request, outcome } of results) this.#apply(request, outcome);
      const failed = results.find(({ outcome, cancels }) => outcome instanceof Error && !cancels);
      // Errors are expected if the operator has suspended this client meanwhile, which closes the connection.
      if (failed && connection === this.#connection) throw failed.outcome;
    };
    const timeout = callers === 'impatient' ? this.#maxTimeout : undefined;
    const burst = { op: 'bulk', timeout };
    return recordCall(this.#shell, [verb, `in ${requests.length} calls`], burst, execute);
  }

  /** The `outcome` of a request is its reply or its error. */
  #callAll(connection: ScriptConnection, requests: readonly KeyRequest[], callers: Callers) {
    return Promise.all(
      requests.map(async (request) => {
        // The store rejects this call. That must not affect the others.
        if (callers === 'careless' && randomBelow(8) === 0)
          connection.store?.execute({ type: 'expire', key: request.key, ttl: 0 }).catch(() => {});
        const cancels = callers === 'impatient' || (callers === 'careless' && randomBelow(8) === 0);
        const outcome = await connection
          .execute(request, cancels ? this.#randomDeadline() : {})
          .catch((error: Error) => error);
        return { request, cancels, outcome };
      }),
    );
  }

  #connect(): Promise<ScriptConnection> {
    const { served } = this.#script;
    return this.#suspension.connect(({ service, resp }) =>
      resp.length > 0 && randomBelow(3) === 0
        ? connectRedis(pick(resp) ?? '', SERVICES[service].resp)
        : connectLibrary(served, serviceFile(served, service), {
            ...connectOptions(this.#script, service),
            relay: randomBelow(3) === 0,
          }),
    );
  }

  get #maxTimeout(): number {
    return TIMEOUT_PACKETS * this.#script.latency;
  }

  #randomDeadline(): SubmitOptions {
    const timeout = 1 + randomBelow(this.#maxTimeout);
    return randomBelow(4) > 0 ? { timeout } : { signal: AbortSignal.timeout(timeout) };
  }

  /** Checks a read, or records a write. Pass the outcomes in the order of their calls. */
  #apply({ op, key, value }: KeyRequest, outcome: unknown): void {
    const written = op === 'set' ? value : undefined;
    if (isBug(outcome)) throw outcome;
    if (outcome instanceof Error) {
      const hadNoEffect = outcome instanceof RequestError && outcome.fate !== 'unknown';
      if (op !== 'get' && !hadNoEffect)
        this.#unknown.set(key, [...(this.#unknown.get(key) ?? []), written]);
    } else if (op === 'get') this.#check(key, outcome as Value);
    else {
      // `false` means that a deletion found no value. Checking that as a read exposes one that was executed twice.
      if (outcome === false) this.#check(key, undefined);
      this.#acknowledged.set(key, written);
    }
  }

  #check(key: string, found: Value): void {
    const expected = [this.#acknowledged.get(key), ...(this.#unknown.get(key) ?? [])];
    if (expected.includes(found)) return;
    failIfAny(this.#shell, 'a key with one writer has the value of its latest write', [
      `${key} has ${show(found)}; it should have ${expected.map(show).join(' or ')}.`,
    ]);
  }
}
