/**
 * # The folder of a service on this machine
 *
 * Everything that `ironfleet local` keeps: the service file, keys, and for each server its data and
 * its output. Addresses stand in the files of the keys, so a service keeps its ports.
 */
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { createCerts } from '../../../impl/identity/createCerts.ts';
import {
  readServiceIdentity,
  type ServerIdentity,
  serversByIndex,
} from '../../../impl/identity/identity.ts';
import { freePorts, HOST, successive } from './ports.ts';
import type { LocalService, UserFiles } from './services.ts';

/** What the service is to have, if users say so. */
export interface Wanted {
  readonly servers?: number | undefined;
  /** The port of the first server; the others have the next ones. */
  readonly port?: number | undefined;
  /** Whether all steps are recorded, from the first on. */
  readonly trace?: boolean | undefined;
}

/** One server and its files. */
export interface ServerFiles {
  /** Such as `server1`. */
  readonly name: string;
  readonly port: number;
  readonly privateKey: string;
  readonly data: string;
  /** What it prints. */
  readonly log: string;
  readonly trace: string;
  /** The service file that it is given, where that is not the one of all. */
  readonly service?: string;
}

export interface ServiceFolder extends UserFiles {
  readonly path: string;
  /** One may take the place of another. */
  readonly servers: ServerFiles[];
  /** Whether its servers record their steps, which they do always or never. */
  readonly isTraced: boolean;
}

/** What Node is given to run a server. */
export const argsOf = (
  { program, options, isDurable }: LocalService,
  { service, isTraced }: ServiceFolder,
  { privateKey, data, trace, service: own = service }: ServerFiles,
): readonly string[] => [
  ...program,
  own,
  privateKey,
  ...options,
  'startwait=0', // Who has started the servers is told at once why one cannot start.
  ...(isDurable ? [`data=${data}`] : []),
  ...(isTraced ? [`trace=${trace}`, ...(isDurable ? [] : ['overwrite=true'])] : []),
];

const DEFAULT_SERVERS = 3;

/** Keys of this length are made in a moment, and are long enough for one machine. */
export const KEY_BITS = 2048;

/** Names of what this command makes. */
const OWN = /^(?:Local\.[\w.-]+\.txt(?:\.data)?|server\d+\.(?:data|log|trace))$/;

/** Removes what an earlier service has left in the folder, and nothing else. */
export function clearFolder(path: string): void {
  for (const name of readdirSync(path)) {
    if (OWN.test(name)) rmSync(join(path, name), { recursive: true });
  }
}

/** Keeps private keys out of a user's repository. A folder that has other files, too, is left alone. */
export function hideFromGit(path: string): void {
  if (!readdirSync(path).every((name) => OWN.test(name))) return;
  writeFileSync(
    join(path, '.gitignore'),
    '# Written by ironfleet: there are private keys here.\n*\n',
  );
}

/**
 * The service in the folder; makes it if there is none. Throws a {@link UsageError} where the folder
 * has another service, or one that is not as wanted.
 */
export async function openFolder(
  path: string,
  { serviceType, administrators, port }: LocalService,
  wanted: Wanted,
): Promise<ServiceFolder> {
  const service = join(path, `Local.${serviceType}.service.txt`);
  const isNew = !existsSync(service);
  if (isNew) {
    refuseOther(path);
    const { servers = DEFAULT_SERVERS } = wanted;
    const ports =
      wanted.port === undefined ? await freePorts(port, servers) : successive(wanted.port, servers);
    const settings = [`type=${serviceType}`, `admins=${administrators}`, `outputdir=${path}`];
    await makeKeys([...settings, ...ports.flatMap(addressOf)]);
  }
  const servers = [...serversByIndex(readServiceIdentity(service))].map(([place, server]) =>
    filesOf(path, place, server),
  );
  requireWanted(path, servers, wanted);
  const hasTraces = servers.some(({ trace }) => existsSync(trace));
  if (wanted.trace && !isNew && !hasTraces) {
    throw new UsageError(
      `The service in ${path} has run without --trace, and a trace begins with the first step; give `
        + '--fresh as well to delete the service and begin anew',
    );
  }
  const administrator = join(path, `Local.${serviceType}.admin1.private.txt`);
  return { path, service, administrator, servers, isTraced: wanted.trace === true || hasTraces };
}

/** The files of the server at a place. */
export function filesOf(
  path: string,
  place: number,
  { friendlyName, port }: ServerIdentity,
): ServerFiles {
  const name = `server${place + 1}`;
  const fileOf = (kind: string): string => join(path, `${name}.${kind}`);
  return {
    name,
    port,
    privateKey: join(path, `${friendlyName}.private.txt`),
    data: fileOf('data'),
    log: fileOf('log'),
    trace: fileOf('trace'),
  };
}

/** Whether a server has lost its disk: it would have forgotten what it promised, and never runs again. */
export const isLost = ({ privateKey }: ServerFiles): boolean => !existsSync(privateKey);

/** Whether a new server can take the place of another: replicated services have an administrator for it. */
export const canReplace = ({ service, administrator }: ServiceFolder): boolean =>
  basename(service).startsWith('Local.IronRSL') && existsSync(administrator);

/** Deletes all that a server has on its disk. */
export function lose({ privateKey, data }: ServerFiles): void {
  for (const file of [privateKey, `${privateKey}.data`]) rmSync(file, { force: true });
  rmSync(data, { recursive: true, force: true });
}

/** Keys that were left by a command that was killed are replaced: without a service they are none. */
const makeKeys = (settings: readonly string[]): Promise<void> =>
  createCerts(['name=Local', 'overwrite=true', ...settings], {
    now: new Date(),
    print: () => {},
    keyBits: KEY_BITS,
  });

const addressOf = (port: number, index: number): readonly string[] => [
  `addr${index + 1}=${HOST}`,
  `port${index + 1}=${port}`,
];

function refuseOther(path: string): void {
  const other = readdirSync(path).find((name) => /^Local\..*\.service\.txt$/.test(name));
  if (other === undefined) return;
  const { serviceType } = readServiceIdentity(join(path, other));
  throw new UsageError(
    `${path} has another service, of type ${serviceType}; give another folder with --data, or `
      + '--fresh to delete that service and its data',
  );
}

function requireWanted(path: string, found: readonly ServerFiles[], wanted: Wanted): void {
  const { servers = found.length, port = found[0]?.port } = wanted;
  if (servers === found.length && port === found[0]?.port) return;
  throw new UsageError(
    `The service in ${path} has ${found.length} servers from port ${found[0]?.port} on, which do not `
      + 'change; leave out --servers and --port, or give --fresh to delete it and begin anew',
  );
}
