/**
 * # The real folder and processes of a database server
 *
 * A thread keeps them from one behaviour to the next. The supervisor, in `databases/lockstep/supervisor.c`, starts and
 * kills the server, and cleans up when this thread's end of its FIFO is closed.
 */
import fs from 'node:fs';
import { join } from 'node:path';
import type { DatabaseOrder } from '../messages.ts';
import { builtIn, internalBinding } from '../seams.ts';
import { DataFolder } from './dataFolder.ts';
import { openReader } from './records.ts';

export interface RealSocket {
  readonly fd: number;
  close(): void;
}

/** Node's own, taken before it is replaced. It connects at once, and its descriptor does not block. */
const { Pipe, PipeConnectWrap } = internalBinding<{
  Pipe: new (type: 0) => RealSocket & { connect(request: object, path: string): number };
  PipeConnectWrap: new () => object;
}>('pipe_wrap');

/** In the order of `enum cause`. */
const CAUSES = [undefined, 'computes', 'blocks'] as const;

export interface Ending {
  /** As in a shell: 128 and more for a signal. */
  readonly code: number;
  /** Why the supervisor has killed the server, if it has. */
  readonly cause: (typeof CAUSES)[number];
}

/** More of what a server logs in one step is dropped. */
const logged = Buffer.alloc(65_536);

export class ServerHost {
  readonly folder: string;
  readonly data: DataFolder;
  readonly #fds: Readonly<Record<'folder' | 'log' | 'commands' | 'replies', number>>;

  constructor(order: DatabaseOrder, args: readonly string[]) {
    // Not imported: it would load `node:net` before the bindings of that are replaced.
    const { execFileSync, spawn } =
      builtIn<typeof import('node:child_process')>('node:child_process');
    const { file, library, owner, snapshot, temporary } = order;
    const folder = fs.realpathSync(fs.mkdtempSync(join(temporary, 'ironfleet-server-')));
    const [commands, replies] = [join(folder, 'commands'), join(folder, 'replies')];
    if (owner) fs.chownSync(folder, owner.uid, owner.gid);
    this.folder = folder;
    this.data = new DataFolder(join(folder, 'data'), snapshot, owner);
    execFileSync('mkfifo', ['-m', '600', commands, replies], { env: order.env, stdio: 'pipe' });
    this.#fds = {
      folder: fs.openSync(folder, 'r'),
      log: fs.openSync(join(folder, 'log'), 'a+'),
      commands: fs.openSync(commands, 'r+'),
      replies: openReader(replies),
    };
    const ends = [fs.openSync(commands, 'r'), fs.openSync(replies, 'w')];
    const account = `${owner?.uid ?? -1} ${owner?.gid ?? -1}`;
    spawn(file, args, {
      cwd: this.data.path,
      env: {
        LC_ALL: 'C',
        TZ: 'UTC',
        ...order.env,
        LD_PRELOAD: library,
        IRONFLEET_ACCOUNT: account,
      },
      stdio: ['ignore', this.#fds.log, this.#fds.log, ...ends],
      detached: true,
    })
      .on('error', () => {})
      .unref();
    for (const fd of ends) fs.closeSync(fd);
    this.#reply();
  }

  #reply(): readonly number[] {
    const values = new Int32Array(2);
    if (fs.readSync(this.#fds.replies, values) > 0) return [...values];
    throw new Error(`its supervisor has ended, or cannot be loaded into it\n${this.takeLog()}`);
  }

  #command(pid: number): readonly number[] {
    fs.writeSync(this.#fds.commands, Int32Array.of(pid));
    return this.#reply();
  }

  /** The server then waits for its first turn. */
  start(pid: number): void {
    fs.ftruncateSync(this.#fds.log);
    const [error] = this.#command(pid);
    if (error) throw new Error(`no process can be started (errno ${error})`);
  }

  /** Returns when all of the server's processes are gone. */
  stop(): Ending {
    const [status = 0, cause = 0] = this.#command(0);
    return { code: status & 127 ? 128 + (status & 127) : status >> 8, cause: CAUSES[cause] };
  }

  /** The folder's own path may be too long for an address. */
  connect(name: 'listener' | 'outgoing'): RealSocket {
    const socket = new Pipe(0);
    const request = Object.assign(new PipeConnectWrap(), { oncomplete() {} });
    socket.connect(request, `/proc/self/fd/${this.#fds.folder}/${name}`);
    return socket;
  }

  /** Returns what the server has logged since the last call. */
  takeLog(): string {
    const length = fs.readSync(this.#fds.log, logged, 0, logged.length, 0);
    if (length === 0) return '';
    fs.ftruncateSync(this.#fds.log);
    return logged.toString('utf8', 0, length).replaceAll(this.folder, '');
  }

  close(): void {
    for (const fd of Object.values(this.#fds)) fs.closeSync(fd);
  }
}

/** By machine. A test suite may have many descriptions, so those of earlier ones are closed. */
const hosts = new Map<string, { readonly key: string; readonly host: ServerHost }>();

export function hostOf(name: string, order: DatabaseOrder, args: readonly string[]): ServerHost {
  const key = JSON.stringify([order.file, order.snapshot, args]);
  const known = hosts.get(name);
  if (known?.key === key) return known.host;
  known?.host.close();
  hosts.delete(name);
  const host = new ServerHost(order, args);
  hosts.set(name, { key, host });
  return host;
}

export function closeHostsExcept(names: readonly string[]): void {
  for (const [name, { host }] of hosts)
    if (!names.includes(name) && hosts.delete(name)) host.close();
}
