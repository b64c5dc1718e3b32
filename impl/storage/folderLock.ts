/**
 * # One process for a folder
 *
 * Each process first listens on a socket in the folder and has a lease there, both of a name that only it
 * has, and then looks for others. So of two that start at once neither overlooks the other.
 *
 * The socket answers as long as the process runs. If it refuses, the process was killed, and another can
 * start at once. Sockets do not reach from one machine to another, and some file systems have none: there,
 * the {@link Lease} tells whether the process runs, and to see that it does not takes as long as a lease lasts.
 */
import { execFileSync } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import {
  closeSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { hostname, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { EndPoint } from '../../spec/framework/environment.ts';
import { UsageError } from '../commandLine/usageError.ts';
import { sendChunked } from '../framework/chunkedTransfer.ts';
import type { HostNetwork } from '../framework/hostRunner.ts';
import type { ChunkedMessage, ReceivedPacket } from '../framework/io.ts';
import {
  expires,
  LEASE_TIMES,
  Lease,
  type LeaseOwner,
  type LeaseTimes,
  ownerOf,
  readLease,
  removeLease,
} from './lease.ts';

const socketOf = (id: string): string => `lock-${id}`;
const leaseOf = (id: string): string => `lease-${id}`;

export interface LockOptions {
  /** Aborted when the lock is not wanted any more; its reason is thrown then. */
  readonly signal?: AbortSignal | undefined;
  readonly times?: LeaseTimes;
}

export class FolderLock {
  readonly #lease: Lease | undefined;
  readonly #closeSocket: () => void;
  /** Serves a process that has connected to the socket. Those that only look whether it answers close at once. */
  onConnection: (socket: Socket) => void = (socket) => socket.destroy();

  private constructor(lease: Lease | undefined, closeSocket: () => void) {
    this.#lease = lease;
    this.#closeSocket = closeSocket;
  }

  /**
   * Locks the folder for this process. Throws a {@link UsageError} if another process has locked it. `warn`
   * is told when that takes long, and what the lock cannot prevent.
   */
  static async take(
    folder: string,
    warn: (line: string) => void,
    { signal, times = LEASE_TIMES }: LockOptions = {},
  ): Promise<FolderLock> {
    const id = randomBytes(4).toString('hex');
    const socket = socketOf(id);
    const sockets = new FolderSockets(folder, socket);
    const me = ownerIn(folder);
    let lock: FolderLock | undefined;
    try {
      const serve = (asking: Socket) => (lock ? lock.onConnection(asking) : asking.destroy());
      const server = await sockets.listen(socket, serve).catch(() => undefined);
      const lease = createLease(folder, id, { me, times, warn, isOnlyLock: server === undefined });
      lock = new FolderLock(lease, () => {
        server?.close();
        rmSync(join(folder, socket), { force: true });
      });
      // Where not even the own socket answers, it means nothing that another refuses.
      const system = (await sockets.ask(socket)) === 'used' ? me.system : undefined;
      const search = { folder, sockets, system, times, signal, warn };
      const others = idsIn(folder).filter((other) => other !== id);
      await Promise.all(others.map((other) => takeOver(other, search)));
      return lock;
    } catch (error) {
      lock?.release();
      throw error;
    } finally {
      sockets.close();
    }
  }

  /** Called when another process may have taken the folder, soon after that. */
  set onLost(callback: () => void) {
    if (this.#lease !== undefined) this.#lease.onLost = callback;
  }

  /** To be called before anything is done that only the user of the folder may do. Throws if it is another. */
  require(): void {
    this.#lease?.require();
  }

  release(): void {
    this.#lease?.release();
    this.#closeSocket();
  }
}

/** Locks the folder as {@link FolderLock.take} does; gives what releases it. */
export async function lockFolder(
  folder: string,
  warn: (line: string) => void,
): Promise<() => void> {
  const lock = await FolderLock.take(folder, warn);
  return () => lock.release();
}

/** A connection with the process that has locked the folder; nothing if none answers on this machine. */
export async function connectToUser(folder: string): Promise<Socket | undefined> {
  const ids = idsIn(folder);
  const sockets = new FolderSockets(folder, socketOf(ids[0] ?? ''));
  try {
    for (const id of ids) {
      const answer = await sockets.connect(socketOf(id));
      if (typeof answer !== 'string') return answer;
    }
    return undefined;
  } finally {
    sockets.close();
  }
}

/** Whether a process has locked the folder. `tell` is told if it takes long to find out. */
export async function isLocked(
  folder: string,
  tell: (line: string) => void = () => {},
): Promise<boolean> {
  const ids = idsIn(folder);
  if (ids.length === 0) return false;
  const sockets = new FolderSockets(folder, socketOf(ids[0] ?? ''));
  const { system } = ownerIn(folder);
  try {
    const search = { folder, sockets, system, times: LEASE_TIMES, warn: tell };
    const found = await Promise.all(ids.map((id) => look(id, search)));
    return found.some(({ objection }) => objection !== undefined);
  } finally {
    sockets.close();
  }
}

/** Of all processes that have locked the folder or tried to, and have left something there. */
const idsIn = (folder: string): readonly string[] => [
  ...new Set(readdirSync(folder).flatMap((name) => /^(?:lock|lease)-(.+)$/.exec(name)?.[1] ?? [])),
];

interface Search {
  readonly folder: string;
  readonly sockets: FolderSockets;
  /** The running system, if sockets can be relied on there: one that refuses has no process. */
  readonly system: string | undefined;
  readonly times: LeaseTimes;
  readonly signal?: AbortSignal | undefined;
  readonly warn: (line: string) => void;
}

interface Found {
  /** Why the folder cannot be used, if another process uses it. */
  readonly objection?: string;
  /** What its lease has said last, if it has one. */
  readonly lease?: string | undefined;
}

/** Finds out whether another process still uses the folder. */
async function look(id: string, search: Search): Promise<Found> {
  const { folder, sockets, system, times, signal, warn } = search;
  const path = join(folder, leaseOf(id));
  const answer = await sockets.ask(socketOf(id));
  if (answer === 'used') return { objection: usedBy(folder) };
  let lease: string | undefined;
  try {
    lease = readLease(path);
  } catch {
    return { objection: forbiddenBy(folder, path) };
  }
  // Earlier releases have no leases.
  if (lease === undefined) {
    return answer === 'forbidden'
      ? { objection: forbiddenBy(folder, join(folder, socketOf(id))) }
      : {};
  }
  const owner = ownerOf(lease);
  if (answer === 'refused' && owner !== undefined && owner.system === system) return { lease };
  const machine = owner?.machine ?? 'another machine';
  warn(
    `Waiting for up to ${times.expiryMs / 1000} s to see whether a process on ${machine} still uses ${folder}`,
  );
  const hasExpired = await expires(path, lease, times, signal);
  return hasExpired ? { lease } : { objection: usedBy(folder, ` on ${machine}`) };
}

/** Removes what another process has left in the folder. Throws a {@link UsageError} if it runs. */
async function takeOver(id: string, search: Search): Promise<void> {
  const { folder } = search;
  const { objection, lease } = await look(id, search);
  if (objection !== undefined) throw new UsageError(objection);
  const path = join(folder, leaseOf(id));
  let isFree: boolean;
  try {
    isFree = lease === undefined || removeLease(path, lease);
    if (isFree) rmSync(join(folder, socketOf(id)), { force: true });
  } catch (error) {
    throw new UsageError(
      `Could not remove what a process that has ended left in ${folder}: ${(error as Error).message}; delete `
        + 'that file',
    );
  }
  if (!isFree) throw new UsageError(usedBy(folder));
}

const usedBy = (folder: string, where = ''): string =>
  `Another process${where} uses the data folder ${folder}; stop it first, or give each server a folder of `
  + 'its own';

const forbiddenBy = (folder: string, file: string): string =>
  `A process of another user may use the data folder ${folder}; stop it first. If there is none, delete ${file}`;

interface LeaseSettings {
  readonly me: LeaseOwner;
  readonly times: LeaseTimes;
  readonly warn: (line: string) => void;
  /** Whether there is no socket. */
  readonly isOnlyLock: boolean;
}

/** The lease of this process; nothing if there can be none, as on a full disk. */
function createLease(
  folder: string,
  id: string,
  { me, times, warn, isOnlyLock }: LeaseSettings,
): Lease | undefined {
  const path = join(folder, leaseOf(id));
  try {
    return new Lease(path, me, times);
  } catch (error) {
    rmSync(path, { force: true });
    warn(
      `WARNING - Nothing prevents a ${isOnlyLock ? 'second process' : 'process on another machine'} from `
        + `using ${folder}, for it could not be locked (${error instanceof Error ? error.message : error}); `
        + 'make sure that there is none',
    );
    return undefined;
  }
}

const ownerIn = (folder: string): LeaseOwner => ({
  machine: hostname(),
  system: `${systemId()} ${statSync(folder).dev}`,
});

/** Tells this system, since it was started, from every other. Containers have that of their machine. */
function systemId(): string {
  try {
    return process.platform === 'darwin'
      ? execFileSync('/usr/sbin/sysctl', ['-n', 'kern.bootsessionuuid'], {
          encoding: 'utf8',
        }).trim()
      : readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
  } catch {
    return randomUUID();
  }
}

/** Sends nothing once another process may have taken the folder: that one speaks for the host then. */
export class LockedNetwork implements HostNetwork {
  readonly #network: HostNetwork;
  readonly #lock: Pick<FolderLock, 'require'>;

  constructor(network: HostNetwork, lock: Pick<FolderLock, 'require'>) {
    this.#network = network;
    this.#lock = lock;
  }

  get waiting(): number {
    return this.#network.waiting;
  }

  set onWaiting(callback: () => void) {
    this.#network.onWaiting = callback;
  }

  receive(): ReceivedPacket | undefined {
    return this.#network.receive();
  }

  /** Is sent when it is flushed. */
  send(dst: EndPoint, bytes: Uint8Array): void {
    this.#network.send(dst, bytes);
  }

  sendInPieces(dst: EndPoint, begin: () => ChunkedMessage): void {
    this.#lock.require();
    sendChunked(this.#network, dst, begin);
  }

  flush(): void {
    this.#lock.require();
    this.#network.flush();
  }
}

/** The longest path that a socket can have on every system, in bytes. Longer ones are cut off. */
const MAX_PATH = 100;

/**
 * What came of asking at a socket. One that refuses has no process, unless it is that of another system,
 * where it may have one. Another user's can be asked only with permission to write there.
 */
export type Answer = 'used' | 'refused' | 'forbidden' | 'unknown';

/**
 * Sockets in a folder. A process that listens on a socket in a folder answers there as long as it runs, to all
 * processes of the same system, in whatever container they are.
 */
export class FolderSockets {
  /** Nothing if the folder has a long path, and no short one could be made. */
  readonly #path: string | undefined;
  #removeShortcut = (): void => {};

  /** All sockets in the folder have names that are as long as `name`. */
  constructor(folder: string, name: string) {
    if (Buffer.byteLength(join(folder, name)) <= MAX_PATH) {
      this.#path = folder;
      return;
    }
    try {
      const { path, remove } = process.platform === 'linux' ? openedPath(folder) : linkTo(folder);
      this.#path = path;
      this.#removeShortcut = remove;
    } catch {
      this.#path = undefined;
    }
  }

  /** Listens until the server is closed. Rejects where the file system has no sockets. */
  listen(name: string, onConnection: (socket: Socket) => void): Promise<Server> {
    return new Promise((done, reject) => {
      if (this.#path === undefined) throw new Error('the path is too long for a socket');
      const server = createServer(onConnection);
      server.once('error', reject);
      server.listen(join(this.#path, name), () => done(server.unref()));
    });
  }

  async ask(name: string): Promise<Answer> {
    const answer = await this.connect(name);
    if (typeof answer === 'string') return answer;
    answer.destroy();
    return 'used';
  }

  /** A connection with the process that listens there, or why there is none. */
  connect(name: string): Promise<Socket | Exclude<Answer, 'used'>> {
    return new Promise((done) => {
      if (this.#path === undefined) {
        done('unknown');
        return;
      }
      const socket = connect(join(this.#path, name));
      socket.once('connect', () => done(socket));
      socket.once('error', ({ code }: NodeJS.ErrnoException) =>
        done(ANSWERS[`${code}`] ?? 'unknown'),
      );
    });
  }

  /** To be called when nothing more is asked. What listens goes on. */
  close(): void {
    this.#removeShortcut();
  }
}

const ANSWERS: Readonly<Record<string, 'refused' | 'forbidden'>> = {
  ECONNREFUSED: 'refused',
  EACCES: 'forbidden',
};

interface Shortcut {
  readonly path: string;
  remove(): void;
}

/** Needs no place for a link: there may be none that can be written to. */
function openedPath(folder: string): Shortcut {
  const opened = openSync(folder, 'r');
  return { path: `/proc/self/fd/${opened}`, remove: () => closeSync(opened) };
}

function linkTo(folder: string): Shortcut {
  const parent = mkdtempSync(join(tmpdir(), 'ironfleet-'));
  const path = join(parent, 'data');
  symlinkSync(resolve(folder), path);
  return { path, remove: () => rmSync(parent, { recursive: true }) };
}
