/**
 * # Exclusive lock on a folder
 *
 * A process first creates a listening socket and a lease in the folder, both with a unique name, and only then looks
 * for other holders. So two processes that start concurrently cannot miss each other.
 *
 * The socket accepts connections as long as its process runs. A refused connection means that the process was killed,
 * and another can start immediately. Sockets do not work across machines or on some file systems. There the
 * {@link Lease} shows whether the holder is alive, and detecting a dead one takes until the lease expires.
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
  LEASE_TIMES,
  Lease,
  type LeaseOwner,
  type LeaseTimes,
  parseOwner,
  readLease,
  removeLease,
  waitForExpiry,
} from './lease.ts';

const socketOf = (id: string): string => `lock-${id}`;
const leaseOf = (id: string): string => `lease-${id}`;

export interface FolderLockOptions {
  /** Cancels waiting for the lock. Its reason is then thrown. */
  readonly signal?: AbortSignal | undefined;
  readonly times?: LeaseTimes;
}

export class FolderLock {
  readonly #lease: Lease | undefined;
  readonly #closeSocket: () => void;
  /** Handles a connection to the socket. Liveness probes disconnect immediately. */
  onConnection: (socket: Socket) => void = (socket) => socket.destroy();

  private constructor(lease: Lease | undefined, closeSocket: () => void) {
    this.#lease = lease;
    this.#closeSocket = closeSocket;
  }

  /**
   * Locks the folder for this process. Throws a {@link UsageError} if another process holds the lock. Calls `warn` if
   * it has to wait, or if the lock offers only partial protection.
   */
  static async take(
    folder: string,
    warn: (line: string) => void,
    { signal, times = LEASE_TIMES }: FolderLockOptions = {},
  ): Promise<FolderLock> {
    const id = randomBytes(4).toString('hex');
    const socket = socketOf(id);
    const sockets = new FolderSockets(folder, socket);
    const me = ownerIn(folder);
    let lock: FolderLock | undefined;
    try {
      const serve = (connection: Socket) =>
        lock ? lock.onConnection(connection) : connection.destroy();
      const server = await sockets.listen(socket, serve).catch(() => undefined);
      const lease = createLease(folder, id, { me, times, warn, isOnlyLock: server === undefined });
      lock = new FolderLock(lease, () => {
        server?.close();
        rmSync(join(folder, socket), { force: true });
      });
      // If our own socket does not answer, a refusal from another socket proves nothing.
      const system = (await sockets.probe(socket)) === 'used' ? me.system : undefined;
      const context = { folder, sockets, system, times, signal, warn };
      const others = holderIds(folder).filter((other) => other !== id);
      await Promise.all(others.map((other) => takeOver(other, context)));
      return lock;
    } catch (error) {
      lock?.release();
      throw error;
    } finally {
      sockets.close();
    }
  }

  /** Called soon after another process may have taken over the folder. */
  set onLost(callback: () => void) {
    if (this.#lease !== undefined) this.#lease.onLost = callback;
  }

  /** The lease file, which is rewritten every few seconds. Undefined if it could not be created. */
  get leasePath(): string | undefined {
    return this.#lease?.path;
  }

  /** Throws if the lock may have been lost. Call it before any action that requires the lock. */
  require(): void {
    this.#lease?.require();
  }

  release(): void {
    this.#lease?.release();
    this.#closeSocket();
  }
}

/** Like {@link FolderLock.take}, but returns a function that releases the lock. */
export async function lockFolder(
  folder: string,
  warn: (line: string) => void,
): Promise<() => void> {
  const lock = await FolderLock.take(folder, warn);
  return () => lock.release();
}

/** Connects to the process that holds the lock. Returns `undefined` if none answers on this machine. */
export async function connectToHolder(folder: string): Promise<Socket | undefined> {
  const ids = holderIds(folder);
  const sockets = new FolderSockets(folder, socketOf(ids[0] ?? ''));
  try {
    for (const id of ids) {
      const result = await sockets.connect(socketOf(id));
      if (typeof result !== 'string') return result;
    }
    return undefined;
  } finally {
    sockets.close();
  }
}

/** Checks whether a process holds the lock. Calls `log` if that requires waiting. */
export async function isLocked(
  folder: string,
  log: (line: string) => void = () => {},
): Promise<boolean> {
  const ids = holderIds(folder);
  if (ids.length === 0) return false;
  const sockets = new FolderSockets(folder, socketOf(ids[0] ?? ''));
  const { system } = ownerIn(folder);
  try {
    const context = { folder, sockets, system, times: LEASE_TIMES, warn: log };
    const statuses = await Promise.all(ids.map((id) => checkHolder(id, context)));
    return statuses.some(({ conflict }) => conflict !== undefined);
  } finally {
    sockets.close();
  }
}

/** Returns the ids of all processes that have a socket or lease in the folder. */
const holderIds = (folder: string): readonly string[] => [
  ...new Set(readdirSync(folder).flatMap((name) => /^(?:lock|lease)-(.+)$/.exec(name)?.[1] ?? [])),
];

interface ProbeContext {
  readonly folder: string;
  readonly sockets: FolderSockets;
  /** This system's id, if its sockets are reliable, so that a refused connection implies a dead process. */
  readonly system: string | undefined;
  readonly times: LeaseTimes;
  readonly signal?: AbortSignal | undefined;
  readonly warn: (line: string) => void;
}

interface HolderStatus {
  /** Why the folder cannot be used, if another process uses it. */
  readonly conflict?: string;
  /** The last contents of its lease, if it has one. */
  readonly lease?: string | undefined;
}

/** Finds out whether another process still uses the folder. */
async function checkHolder(id: string, context: ProbeContext): Promise<HolderStatus> {
  const { folder, sockets, system, times, signal, warn } = context;
  const path = join(folder, leaseOf(id));
  const result = await sockets.probe(socketOf(id));
  if (result === 'used') return { conflict: inUseMessage(folder) };
  let lease: string | undefined;
  try {
    lease = readLease(path);
  } catch {
    return { conflict: forbiddenMessage(folder, path) };
  }
  // Earlier releases have no leases.
  if (lease === undefined) {
    return result === 'forbidden'
      ? { conflict: forbiddenMessage(folder, join(folder, socketOf(id))) }
      : {};
  }
  const owner = parseOwner(lease);
  if (result === 'refused' && owner !== undefined && owner.system === system) return { lease };
  const machine = owner?.machine ?? 'another machine';
  warn(
    `Waiting for up to ${times.expiryMs / 1000} s to see whether a process on ${machine} still uses ${folder}`,
  );
  const hasExpired = await waitForExpiry(path, lease, times, signal);
  return hasExpired ? { lease } : { conflict: inUseMessage(folder, ` on ${machine}`) };
}

/** Removes another process's socket and lease. Throws a {@link UsageError} if it is still running. */
async function takeOver(id: string, context: ProbeContext): Promise<void> {
  const { folder } = context;
  const { conflict, lease } = await checkHolder(id, context);
  if (conflict !== undefined) throw new UsageError(conflict);
  const path = join(folder, leaseOf(id));
  let isFree: boolean;
  try {
    isFree = lease === undefined || removeLease(path, lease);
    if (isFree) rmSync(join(folder, socketOf(id)), { force: true });
  } catch (error) {
    throw new UsageError(
      `Could not remove a stale lock file in ${folder}: ${(error as Error).message}; delete `
        + 'that file',
    );
  }
  if (!isFree) throw new UsageError(inUseMessage(folder));
}

const inUseMessage = (folder: string, where = ''): string =>
  `Another process${where} uses the data folder ${folder}; stop it first, or give each server a folder of `
  + 'its own';

const forbiddenMessage = (folder: string, file: string): string =>
  `A process of another user may use the data folder ${folder}; stop it first. If there is none, delete ${file}`;

interface LeaseSettings {
  readonly me: LeaseOwner;
  readonly times: LeaseTimes;
  readonly warn: (line: string) => void;
  /** Whether there is no socket. */
  readonly isOnlyLock: boolean;
}

/** Creates this process's lease. Returns `undefined` on failure, for example on a full disk. */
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
        + `using ${folder}, because it could not be locked (${error instanceof Error ? error.message : error}); `
        + 'make sure that there is none',
    );
    return undefined;
  }
}

const ownerIn = (folder: string): LeaseOwner => ({
  machine: hostname(),
  system: `${systemId()} ${statSync(folder).dev}`,
});

/** Returns a unique id for this boot of the system. Containers share their machine's id. */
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

/** Stops sending once the lock may have been lost, since another process then acts as the host. */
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

  /** Only buffers the packet; `flush` checks the lock. */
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

/** The longest socket path that works on every system. Longer ones are truncated. */
const MAX_SOCKET_PATH_BYTES = 100;

/**
 * The result of connecting to a socket. `refused` means that its process is dead, unless that runs on another system.
 * `forbidden` means that there is no write permission for another user's socket.
 */
export type SocketProbeResult = 'used' | 'refused' | 'forbidden' | 'unknown';

/**
 * Unix sockets in a folder. While its listener runs, a socket is reachable from every process on the same system, even
 * across containers.
 */
export class FolderSockets {
  /** Undefined if the folder's path is too long and no shortcut could be created. */
  readonly #path: string | undefined;
  #removeShortcut = (): void => {};

  /** All sockets in the folder have names that are as long as `name`. */
  constructor(folder: string, name: string) {
    if (Buffer.byteLength(join(folder, name)) <= MAX_SOCKET_PATH_BYTES) {
      this.#path = folder;
      return;
    }
    try {
      const { path, remove } =
        process.platform === 'linux' ? pathViaDescriptor(folder) : linkTo(folder);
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
      // Later errors are failures to accept, which affect only that peer.
      server.on('error', reject);
      server.listen(join(this.#path, name), () => done(server.unref()));
    });
  }

  async probe(name: string): Promise<SocketProbeResult> {
    const result = await this.connect(name);
    if (typeof result === 'string') return result;
    result.destroy();
    return 'used';
  }

  /** Returns a connection to the socket, or the reason for failure. */
  connect(name: string): Promise<Socket | Exclude<SocketProbeResult, 'used'>> {
    return new Promise((done) => {
      if (this.#path === undefined) {
        done('unknown');
        return;
      }
      const socket = connect(join(this.#path, name));
      socket.once('connect', () => done(socket));
      socket.once('error', ({ code }: NodeJS.ErrnoException) =>
        done(PROBE_RESULTS[`${code}`] ?? 'unknown'),
      );
    });
  }

  /** Removes the shortcut, after the last connection attempt. Listeners keep running. */
  close(): void {
    this.#removeShortcut();
  }
}

const PROBE_RESULTS: Readonly<Record<string, 'refused' | 'forbidden'>> = {
  ECONNREFUSED: 'refused',
  EACCES: 'forbidden',
};

interface Shortcut {
  readonly path: string;
  remove(): void;
}

/** Unlike a symbolic link, this needs no writable folder. */
function pathViaDescriptor(folder: string): Shortcut {
  const descriptor = openSync(folder, 'r');
  return { path: `/proc/self/fd/${descriptor}`, remove: () => closeSync(descriptor) };
}

function linkTo(folder: string): Shortcut {
  const parent = mkdtempSync(join(tmpdir(), 'ironfleet-'));
  const path = join(parent, 'data');
  symlinkSync(resolve(folder), path);
  return { path, remove: () => rmSync(parent, { recursive: true }) };
}
