/**
 * # The real folder and processes of a database server
 *
 * A thread keeps them from one behaviour to the next. The supervisor, in `databases/lockstep/supervisor.c`, starts and
 * kills the server, and cleans up when this thread's end of its FIFO is closed.
 */
import fs from 'node:fs';
import { join } from 'node:path';
import type { DatabaseConfig } from '../../worldMessages.ts';
import { builtIn, internalBinding } from '../core/seams.ts';
import { DatabaseFolder } from './databaseFolder.ts';
import { openReader } from './records.ts';

export interface RealSocket {
  readonly fd: number;
  close(): void;
}

/**
 * Node's real `Pipe`, captured before it is replaced. It connects synchronously, and its descriptor is non-blocking.
 */
const { Pipe, PipeConnectWrap } = internalBinding<{
  Pipe: new (type: 0) => RealSocket & { connect(request: object, path: string): number };
  PipeConnectWrap: new () => object;
}>('pipe_wrap');

/** In the order of `enum cause`. */
const CAUSES = [undefined, 'computes', 'blocks'] as const;

export interface ServerExitStatus {
  /** As in a shell: 128 and more for a signal. */
  readonly code: number;
  /** Why the supervisor has killed the server, if it has. */
  readonly cause: (typeof CAUSES)[number];
}

/** Log output beyond this size in one step is dropped. */
const logBuffer = Buffer.alloc(65_536);

export class ServerHost {
  readonly folder: string;
  readonly data: DatabaseFolder;
  readonly #fds: Readonly<Record<'folder' | 'log' | 'commands' | 'replies', number>>;

  constructor(config: DatabaseConfig, args: readonly string[]) {
    // A static import would load `node:net` before its bindings are replaced.
    const { execFileSync, spawn } =
      builtIn<typeof import('node:child_process')>('node:child_process');
    const { file, library, owner, snapshot, temporary } = config;
    const folder = fs.realpathSync(fs.mkdtempSync(join(temporary, 'ironfleet-server-')));
    const commands = join(folder, 'commands');
    const replies = join(folder, 'replies');
    if (owner) fs.chownSync(folder, owner.uid, owner.gid);
    this.folder = folder;
    this.data = new DatabaseFolder(join(folder, 'data'), snapshot, owner);
    execFileSync('mkfifo', ['-m', '600', commands, replies], { env: config.env, stdio: 'pipe' });
    this.#fds = {
      folder: fs.openSync(folder, 'r'),
      log: fs.openSync(join(folder, 'log'), 'a+'),
      commands: fs.openSync(commands, 'r+'),
      replies: openReader(replies),
    };
    const childFds = [fs.openSync(commands, 'r'), fs.openSync(replies, 'w')];
    const account = `${owner?.uid ?? -1} ${owner?.gid ?? -1}`;
    spawn(file, args, {
      cwd: this.data.path,
      env: {
        LC_ALL: 'C',
        TZ: 'UTC',
        ...config.env,
        LD_PRELOAD: library,
        IRONFLEET_ACCOUNT: account,
      },
      stdio: ['ignore', this.#fds.log, this.#fds.log, ...childFds],
      detached: true,
    })
      .on('error', () => {})
      .unref();
    for (const fd of childFds) fs.closeSync(fd);
    this.#readReply();
  }

  #readReply(): readonly number[] {
    const values = new Int32Array(2);
    if (fs.readSync(this.#fds.replies, values) > 0) return [...values];
    throw new Error(`its supervisor has exited, or cannot be loaded into it\n${this.takeLog()}`);
  }

  #sendCommand(pid: number): readonly number[] {
    fs.writeSync(this.#fds.commands, Int32Array.of(pid));
    return this.#readReply();
  }

  /** Starts the server, which then waits for its first turn. */
  start(pid: number): void {
    fs.ftruncateSync(this.#fds.log);
    const [error] = this.#sendCommand(pid);
    if (error) throw new Error(`no process can be started (errno ${error})`);
  }

  /** Returns when all of the server's processes are gone. */
  stop(): ServerExitStatus {
    const [status = 0, cause = 0] = this.#sendCommand(0);
    return { code: status & 127 ? 128 + (status & 127) : status >> 8, cause: CAUSES[cause] };
  }

  /** Connects through /proc, because the folder's path may be too long for a socket address. */
  connect(name: 'listener' | 'outgoing'): RealSocket {
    const socket = new Pipe(0);
    const request = Object.assign(new PipeConnectWrap(), { oncomplete() {} });
    socket.connect(request, `/proc/self/fd/${this.#fds.folder}/${name}`);
    return socket;
  }

  /** Returns what the server has logged since the last call. */
  takeLog(): string {
    const length = fs.readSync(this.#fds.log, logBuffer, 0, logBuffer.length, 0);
    if (length === 0) return '';
    fs.ftruncateSync(this.#fds.log);
    return logBuffer.toString('utf8', 0, length).replaceAll(this.folder, '');
  }

  close(): void {
    for (const fd of Object.values(this.#fds)) fs.closeSync(fd);
  }
}

/** By machine name. A test suite may run many descriptions, so the hosts of earlier ones are closed. */
const hosts = new Map<string, { readonly key: string; readonly host: ServerHost }>();

export function hostOf(name: string, config: DatabaseConfig, args: readonly string[]): ServerHost {
  const key = JSON.stringify([config.file, config.snapshot, args]);
  const cached = hosts.get(name);
  if (cached?.key === key) return cached.host;
  cached?.host.close();
  hosts.delete(name);
  const host = new ServerHost(config, args);
  hosts.set(name, { key, host });
  return host;
}

export function closeHostsExcept(names: readonly string[]): void {
  for (const [name, { host }] of hosts)
    if (!names.includes(name) && hosts.delete(name)) host.close();
}
