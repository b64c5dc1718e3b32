/** # A client: makes its calls at their times, each in its own way */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Shell } from '../../../programs/world/shell.ts';
import type { Call } from '../scenario.ts';
import {
  CLIENTS,
  DIRECTORY_FILE,
  type Directory,
  KEYS,
  type Operation,
  PREFIX,
  SERVICES,
  serviceFile,
  type Way,
} from '../served.ts';
import type { Coordination } from './coordination.ts';
import type { Connection } from './library.ts';
import {
  ask,
  commandOf,
  NotExecuted,
  pick,
  type Request,
  requireCode,
  type Script,
  told,
  until,
  untilDone,
} from './script.ts';

/** A call is left out if the client was held up for this long after its time, in milliseconds. */
const LATE_MS = 2_000;

/** A key is gone this long after its time, if nothing is wrong; and after the packets that ticks take. */
const [LATEST_MS, PACKETS] = [100, 6];

/** A client reads a key before and after its time, if its time to live is at most this. */
const AWAITED_MS = 1_000;

export async function main(script: Script, shell: Shell): Promise<void> {
  await new Promise((done) => {
    process.once('SIGHUP', done);
    setTimeout(done, script.healsAt);
  });
  const client = new Client(script, shell, CLIENTS[shell.name] ?? 'library');
  process.on('SIGHUP', () => client.readDirectory());
  let pending: Promise<unknown> = Promise.resolve();
  for (const call of script.calls) {
    if (!call.together) await Promise.all([pending, until(call.at)]);
    const isLate = performance.now() > call.at + LATE_MS && call.at < script.healsAt;
    if (!isLate) pending = Promise.all([pending, client.make(call)]);
  }
  await pending;
  await Promise.all(client.background);
  // A library that is closed leaves nothing open, so the script ends by itself.
  client.close();
}

export class Client {
  /** Calls that later ones do not wait for. */
  readonly background: Promise<unknown>[] = [];
  readonly #script: Script;
  readonly #shell: Shell;
  readonly #way: Way;
  #directory = directory();
  #connection: Promise<Connection> | undefined;
  #open: Connection | undefined;
  #coordination: Promise<Coordination> | undefined;
  /** For Redis: the server, if it is not left to chance, and that of the connection. */
  readonly #fixed: string | undefined;
  #server: string | undefined;

  constructor(script: Script, shell: Shell, way: Way, server?: string) {
    [this.#script, this.#shell, this.#way, this.#fixed] = [script, shell, way, server];
  }

  /** A library finds new members by itself. */
  readDirectory(): void {
    const { service } = this.#directory;
    this.#directory = directory();
    if (service !== this.#directory.service) this.close();
  }

  close(): void {
    this.#connection?.then(
      (connection) => connection.close(),
      () => {},
    );
    [this.#connection, this.#open, this.#coordination] = [undefined, undefined, undefined];
  }

  /** A probe shows that the client is served again: it is repeated until it is answered. */
  async make({ op, key = '', id, bytes = 0, at, ttl }: Call): Promise<void> {
    const way = this.#way;
    if (way === 'stranger')
      return (await import('./stranger.ts')).disturb(this.#script.served, this.#directory);
    const [value, began] = [`v${id}`.padEnd(bytes, '.'), performance.now()];
    if (op === 'watch' || op === 'lock' || op === 'tick') {
      const made = async (): Promise<void> => {
        const coordination = await this.#coordinate();
        await (op === 'lock' ? coordination.lock(ttl ?? 0) : coordination[op](value));
      };
      this.background.push(told(this.#shell, [op, ttl && `for ${ttl} ms`], { op }, made));
      return;
    }
    if (op !== 'probe') {
      const isAnswered = await this.request(op as Operation, key, op === 'get' ? '' : value, ttl);
      if (isAnswered && op === 'set' && ttl !== undefined && ttl <= AWAITED_MS)
        this.background.push(this.#readAroundTheEnd(key, value, began + 0.9 * ttl, ttl));
      return;
    }
    const probe = () => (way === 'monitor' ? this.#monitor() : this.#read(KEYS[0] ?? ''));
    const isLast = at >= this.#script.healsAt;
    await told(this.#shell, ['a probe'], { op }, isLast ? () => untilDone(probe) : probe);
  }

  async #readAroundTheEnd(key: string, value: string, early: number, ttl: number): Promise<void> {
    const { slowest, latency } = this.#script;
    const late = performance.now() + slowest * (ttl + LATEST_MS) + PACKETS * latency;
    await until(early);
    await this.request('get', key);
    await until(late);
    await this.request('get', key, value);
  }

  #coordinate(): Promise<Coordination> {
    const { service } = this.#directory;
    this.#coordination ??= this.#connected().then(async ({ store }) => {
      if (store === undefined) throw new TypeError('only a store has watches and locks');
      return new (await import('./coordination.ts')).Coordination(store, this.#shell, service);
    });
    return this.#coordination;
  }

  /** Sets a key with a time to live, and reads until it is gone. */
  async awaitExpiry(key: string): Promise<void> {
    const [value, began, ttl] = [`last at ${performance.now()}`, performance.now(), 100];
    if (!(await this.request('set', key, value, ttl))) throw new Error('no reply');
    await this.#readAroundTheEnd(key, value, began + 0.9 * ttl, ttl);
    while ((await this.#open?.store?.get(key)) !== undefined) await sleep(LATEST_MS);
  }

  /** Reads until it has each value. */
  async readAll(keys: readonly string[]): Promise<void> {
    for (const key of keys) await untilDone(() => this.#read(key));
  }

  async #read(key: string): Promise<void> {
    if (!(await this.request('get', key))) throw new Error('no reply');
  }

  /** Gives whether it was answered. */
  async request(op: Operation, key: string, value = '', ttl?: number): Promise<boolean> {
    const { service, resp } = this.#directory;
    if (this.#way === 'redis' && resp.length === 0) return true;
    if (this.#open?.isLost) this.close();
    if (this.#way === 'redis' && !this.#connection) this.#server = this.#fixed ?? pick(resp);
    const writes = op === 'set' || op === 'create';
    const words = [
      op,
      key,
      writes && value,
      ttl && `for ${ttl} ms`,
      this.#server && `at ${this.#server}`,
    ];
    const request: Request = { op, key, value: writes || op === 'get' ? value : '', ttl, service };
    return told(this.#shell, words, request, async () => {
      const connecting = this.#connected();
      const used = this.#connection;
      return (await connecting).execute(request).catch((error) => {
        if (this.#way === 'redis' && this.#connection === used) this.close();
        throw error;
      });
    });
  }

  async #connected(): Promise<Connection> {
    this.#connection ??= this.#connect();
    const used = this.#connection;
    const connection = await used.catch((error: Error) => {
      if (this.#connection === used) this.close();
      throw new NotExecuted(error.message);
    });
    if (this.#connection === used) this.#open = connection;
    return connection;
  }

  async #connect(): Promise<Connection> {
    const [{ served }, { service }, way] = [this.#script, this.#directory, this.#way];
    if (way === 'shell') return { execute: (request) => this.#command(request), close() {} };
    if (way === 'redis') {
      const { connectRedis } = await import('./redis.ts');
      return connectRedis(this.#server ?? '', SERVICES[service].resp);
    }
    const { connectLibrary } = await import('./library.ts');
    return connectLibrary(served, serviceFile(served, service), way === 'relay');
  }

  async #command({ op, key, value, service }: Request) {
    const { served, cli } = this.#script;
    const [verb, ...rest] =
      op === 'scan' ? ['list', PREFIX] : op === 'get' ? [op, key, '--json'] : [op, key, value];
    const args = [served.shell ?? '', verb ?? '', serviceFile(served, service), ...rest];
    const ended = await this.#shell.run(this.#shell.name, commandOf(cli, args));
    requireCode(ended, NO_VALUE);
    if (op === 'scan') return ended.stdout.map((line) => line.replace(/\t.*/, ''));
    return op === 'get' ? (JSON.parse(ended.stdout.join('')).value ?? undefined) : undefined;
  }

  async #monitor(): Promise<void> {
    const { service, http } = this.#directory;
    const [server, path] = [pick(http), pick(['/livez', '/readyz', '/status', '/metrics']) ?? ''];
    if (server !== undefined) await ask(server, SERVICES[service].http, path);
  }
}

/** The exit code of a `get` that finds no value. */
const NO_VALUE = 4;

const directory = (): Directory => JSON.parse(readFileSync(DIRECTORY_FILE, 'utf8'));
