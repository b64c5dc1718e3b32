/** # A client: makes its calls at their times, each in its own way */
import { readFileSync } from 'node:fs';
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
  // A library that is closed leaves nothing open, so the script ends by itself.
  client.close();
}

export class Client {
  readonly #script: Script;
  readonly #shell: Shell;
  readonly #way: Way;
  #directory = directory();
  #connection: Promise<Connection> | undefined;
  #open: Connection | undefined;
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
    [this.#connection, this.#open] = [undefined, undefined];
  }

  /** A probe shows that the client is served again: it is repeated until it is answered. */
  async make({ op, key = '', id, bytes = 0, at }: Call): Promise<void> {
    const way = this.#way;
    if (way === 'stranger')
      return (await import('./stranger.ts')).disturb(this.#script.served, this.#directory);
    if (op !== 'probe') {
      await this.request(op as Operation, key, `v${id}`.padEnd(bytes, '.'));
      return;
    }
    const probe = () => (way === 'monitor' ? this.#monitor() : this.#read(KEYS[0] ?? ''));
    const isLast = at >= this.#script.healsAt;
    await told(this.#shell, ['a probe'], { op }, isLast ? () => untilDone(probe) : probe);
  }

  /** Reads until it has each value. */
  async readAll(keys: readonly string[]): Promise<void> {
    for (const key of keys) await untilDone(() => this.#read(key));
  }

  async #read(key: string): Promise<void> {
    if (!(await this.request('get', key))) throw new Error('no reply');
  }

  /** Gives whether it was answered. */
  async request(op: Operation, key: string, value = ''): Promise<boolean> {
    const { service, resp } = this.#directory;
    if (this.#way === 'redis' && resp.length === 0) return true;
    if (this.#open?.isLost) this.close();
    if (this.#way === 'redis' && !this.#connection) this.#server = this.#fixed ?? pick(resp);
    const writes = op === 'set' || op === 'create';
    const words = [op, key, writes && value, this.#server && `at ${this.#server}`];
    const request: Request = { op, key, value: writes ? value : '', service };
    return told(this.#shell, words, request, async () => {
      this.#connection ??= this.#connect();
      const used = this.#connection;
      const forget = (): void => {
        if (this.#connection === used) this.close();
      };
      const connection = await used.catch((error: Error) => {
        forget();
        throw new NotExecuted(error.message);
      });
      if (this.#connection === used) this.#open = connection;
      return connection.execute(request).catch((error) => {
        if (this.#way === 'redis') forget();
        throw error;
      });
    });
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
