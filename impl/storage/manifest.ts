/**
 * # The manifest of a store
 *
 * One small file says whose store this is and which files belong to it. It is replaced as a whole,
 * after the files that it names are on disk; so a file that is missing is noticed, and files that it
 * does not name are left over from a crash.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import { UsageError } from '../commandLine/usageError.ts';
import { readCheckedFile, replaceCheckedFile } from './checkedFile.ts';
import type { Disk, Steps } from './disk.ts';

/** Whose store it is. A store is opened only by the host that made it. */
export interface StoreIdentity {
  /** The format that its records need; unless given, the first. */
  readonly format?: number;
  /** The service: its type, and what its servers must agree on. */
  readonly service: string;
  readonly host: string;
  /** How people call the host. It may change. */
  readonly name?: string;
  /** All hosts of the service by their places; empty where one had been removed. */
  readonly hosts?: readonly EndPoint[];
  /** How the servers of the service may change; missing where they are fixed. */
  readonly members?: { readonly founders: number; readonly administrators: readonly EndPoint[] };
  /** The protocol parameters that must not change while there is state, by their names. */
  readonly parameters: Readonly<Record<string, string | number | boolean>>;
}

/** A whole state, and the number of the last batch before it. */
export interface SavedState {
  readonly number: number;
  readonly after: number;
}

export interface Manifest extends StoreIdentity {
  readonly format: number;
  /** Tells this store from every other, also from an earlier one of the same host. */
  readonly id: string;
  readonly state?: SavedState | undefined;
  /** The version of the application's requests that the log may have, if that is not 1. */
  readonly requestsVersion?: number;
  /** The ids of the latest starts of the server, oldest first. Earlier releases keep them and add none. */
  readonly starts?: readonly string[];
  /** The numbers of the logs whose records came later, in their order. */
  readonly logs: readonly number[];
}

/**
 * The latest format of files and records. A release that adds one still opens all before; the data of each
 * is kept in harness/testing/stored. An earlier release would lose records that it does not know:
 *
 * - 2: changes of members;
 * - 3: several requests in one message, and proposals that say what is chosen;
 * - 4: a version of requests in the manifest.
 */
export const LATEST_FORMAT = 4;

/** The first format that has {@link Manifest.requestsVersion}. */
export const VERSIONED_FORMAT = 4;

const MANIFEST = 'manifest';

/** The manifest, or nothing if there is none. Throws a {@link UsageError} if it cannot be used. */
export function readManifest(disk: Disk): Manifest | undefined {
  const file = readCheckedFile(disk, MANIFEST);
  if (file === undefined) return undefined;
  if (file === 'damaged') throw damaged(`the checksum of its file ${MANIFEST} is wrong`);
  const manifest: Manifest = JSON.parse(file.content);
  if (!(manifest.format <= LATEST_FORMAT)) {
    throw new UsageError(
      `The store has format ${manifest.format}, and this release reads 1 to ${LATEST_FORMAT}; `
        + 'start the server with the release that wrote it, or a later one',
    );
  }
  return manifest;
}

/** The parameters with which the store on a disk was made; none if there is none that can be read. */
export function storedParameters(disk: Disk): StoreIdentity['parameters'] {
  try {
    return readManifest(disk)?.parameters ?? {};
  } catch {
    return {}; // Who opens the store is told why.
  }
}

const OWN_FOLDER = 'give each server a folder of its own';

/**
 * Throws a {@link UsageError} that says what differs, if anything does. A parameter that the store does
 * not have is one of a later release.
 */
export function requireSameIdentity(stored: StoreIdentity, wanted: StoreIdentity): void {
  const [theirs, ours] = [stored, wanted].map(({ name, host }) => name ?? host);
  if (stored.service !== wanted.service) {
    throw new UsageError(
      `The store is that of ${theirs} in another service (${stored.service}, not ${wanted.service}); `
        + OWN_FOLDER,
    );
  }
  if (stored.host !== wanted.host) {
    throw new UsageError(`The store is that of ${theirs}, not of ${ours}; ${OWN_FOLDER}`);
  }
  const differing = Object.keys(stored.parameters).find(
    (name) => stored.parameters[name] !== wanted.parameters[name],
  );
  if (differing === undefined) return;
  const [had, given] = [stored, wanted].map(({ parameters }) => {
    const value = parameters[differing];
    return value === undefined ? `without ${differing}` : `with ${differing}=${value}`;
  });
  throw new UsageError(
    `The store was made ${had}, and the server is started ${given}; this cannot be changed while there `
      + 'is state',
  );
}

/** Replaces the manifest. The files that it names must be on disk. */
export const writeManifest = (disk: Disk, manifest: Manifest): Steps =>
  replaceCheckedFile(disk, MANIFEST, manifest);

/** The refusal of a store that has lost something. */
export class DamagedStore extends UsageError {}

export const damaged = (what: string): DamagedStore =>
  new DamagedStore(`The store is damaged: ${what}; ${WAY_OUT}`);

/** What people do about a server that has lost its data. */
export const REPLACEMENT =
  'in a replicated service with administrators, `ironfleet rsl-admin replace` puts a new one in its place';

const WAY_OUT =
  'this server cannot be started again, for it would forget what it promised. The other servers go '
  + 'on without it as long as there are enough of them. Copy the folder back if it was changed while '
  + `the server was stopped; if not, ${REPLACEMENT}`;
