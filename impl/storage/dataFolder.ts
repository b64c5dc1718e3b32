/**
 * # The data folder of a server
 *
 * What `data=DIR` means: the server keeps in this folder what it must remember, and starts again by
 * the same command, any number of times. A folder that is not this server's is refused, and so is one
 * without the latest data that the server has had: it would have forgotten what it promised.
 */
import { randomUUID } from 'node:crypto';
import { existsSync, readdirSync, statSync } from 'node:fs';
import type { Socket } from 'node:net';
import { join, resolve } from 'node:path';
import { makeFolder } from '../commandLine/makeFolder.ts';
import { TransientUsageError, UsageError } from '../commandLine/usageError.ts';
import type { DurableHost } from '../framework/durable.ts';
import type { HostNetwork } from '../framework/hostRunner.ts';
import type { Host } from '../framework/io.ts';
import { DataNote } from './dataNote.ts';
import { DurableNetwork, type WriteTrace } from './durableNetwork.ts';
import { DurableStore } from './durableStore.ts';
import { FolderLock, LockedNetwork } from './folderLock.ts';
import { type Manifest, readManifest, type StoreIdentity } from './manifest.ts';
import { type FlushCalls, NodeDisk } from './nodeDisk.ts';
import { PeerStores } from './peerStores.ts';

export interface DataSettings {
  readonly folder: string;
  /** The server's private key file. */
  readonly keyFile: string;
}

export class DataFolder {
  readonly store: DurableStore;
  readonly peers: PeerStores;
  /** Why it could not be noted beside the private key that the server has data, if so. */
  unnoted: string | undefined;
  readonly #path: string;
  readonly #note: DataNote;
  readonly #lock: FolderLock;
  #network: DurableNetwork | undefined;

  private constructor(
    store: DurableStore,
    peers: PeerStores,
    path: string,
    note: DataNote,
    lock: FolderLock,
  ) {
    this.store = store;
    this.peers = peers;
    this.#path = path;
    this.#note = note;
    this.#lock = lock;
  }

  /**
   * Throws a {@link UsageError} that says why the folder cannot be used, and what to do; and the reason of
   * `signal` if that is aborted while another process may still use the folder. `calls` flush in place of the
   * system's.
   */
  static async open(
    { folder, keyFile }: DataSettings,
    identity: StoreIdentity,
    warn: (line: string) => void,
    signal?: AbortSignal,
    calls?: FlushCalls,
  ): Promise<DataFolder> {
    const path = resolve(folder);
    prepare(path);
    const lock = await FolderLock.take(path, warn, { signal });
    try {
      const note = new DataNote(keyFile);
      const disk = new NodeDisk(path, { beforeChange: () => lock.require(), warn, calls });
      const store = DurableStore.open(disk, identity, randomUUID());
      note.requireLatest(store, path);
      const peers = new PeerStores(disk, identity.host, store);
      return new DataFolder(store, peers, path, note, lock);
    } catch (error) {
      lock.release();
      throw error;
    }
  }

  /**
   * Gives the host what it had, and the network that it is to be run on. `print` is told how far it
   * is, if that takes long.
   */
  recover(
    host: Host,
    network: HostNetwork,
    print: (line: string) => void,
    trace?: WriteTrace,
  ): HostNetwork {
    if (!isDurable(host)) throw new TypeError('A server with data needs a durable host');
    const began = performance.now();
    let told = began;
    let count = 0;
    if (this.store.isNew) this.peers.begin();
    this.store.recover(host, (read) => {
      count = read;
      // Nothing else runs meanwhile that could renew it.
      this.#lock.require();
      const now = performance.now();
      if (now - told < PROGRESS_MS) return;
      told = now;
      print(`Reading the data in ${this.#path}: ${read} pieces and batches so far`);
    });
    const seconds = ((performance.now() - began) / 1000).toFixed(1);
    print(
      this.store.isNew
        ? `Keeping data in ${this.#path}, from now on`
        : `Recovered the data in ${this.#path}: ${count} pieces and batches in ${seconds} s`,
    );
    this.#noteDown();
    const durable = new DurableNetwork(
      new LockedNetwork(network, this.#lock),
      host,
      this.store,
      trace,
    );
    // The host takes a turn, and fails at the end of it.
    this.#lock.onLost = () => durable.onWaiting();
    this.#network = durable;
    return durable;
  }

  /** Serves a process on this machine that has connected to this one by way of the folder. */
  set onConnection(serve: (socket: Socket) => void) {
    this.#lock.onConnection = serve;
  }

  /** How much it takes of the disk; nothing if that cannot be told, which does not keep the server from serving. */
  get bytes(): number | undefined {
    try {
      const files = readdirSync(this.#path).map((name) => join(this.#path, name));
      return files.reduce(
        (sum, file) => sum + (statSync(file, { throwIfNoEntry: false })?.size ?? 0),
        0,
      );
    } catch {
      return undefined;
    }
  }

  #noteDown(): void {
    try {
      this.#note.write(this.store, this.#path);
      this.peers.admit();
    } catch (error) {
      this.unnoted = error instanceof Error ? error.message : String(error);
    }
  }

  close(): void {
    this.#network?.close();
    try {
      this.store.close();
    } finally {
      this.#lock.release();
    }
  }
}

/**
 * Throws a {@link TransientUsageError} if the folder cannot be used, or is empty though the server has data: its disk may
 * not be mounted yet. Makes no folder in the place of that disk.
 */
export function requireFolder({ folder, keyFile }: DataSettings): void {
  const path = resolve(folder);
  if (existsSync(path)) prepare(path);
  if (manifestIn(path) === undefined) new DataNote(keyFile).requireSome(path);
  prepare(path);
}

/** The manifest of the store in a folder, if there is one. Throws a {@link UsageError} if it cannot be used. */
export const manifestIn = (folder: string): Manifest | undefined =>
  existsSync(folder) ? readManifest(new NodeDisk(folder)) : undefined;

const isDurable = (host: Host): host is DurableHost => 'recordOf' in host && 'redo' in host;

/** How often progress is told, in milliseconds. */
const PROGRESS_MS = 1000;

/** What only its owner may use. A folder that is there already keeps its permissions. */
const PRIVATE = 0o700;

/** Makes the folder if it is missing. */
function prepare(path: string): void {
  try {
    makeFolder(path, undefined, PRIVATE);
  } catch (error) {
    const { message, cause } = error as Error;
    const text = `Cannot keep data in ${path}: ${message}; give data= a folder that this user may write to`;
    const isFile = (cause as NodeJS.ErrnoException | undefined)?.code === 'ENOTDIR';
    throw isFile ? new UsageError(text) : new TransientUsageError(text);
  }
}
