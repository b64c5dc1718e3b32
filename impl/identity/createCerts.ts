/**
 * # Creating a service's identities
 *
 * Makes a key for each server of a new service, and for each administrator and user if it is to have some,
 * and writes the service file and the private key files, byte for byte in the original's form.
 *
 * Follows CreateIronServiceCerts of IronFleet; departs from it in that all is made before
 * anything is written, that files which exist are kept unless `overwrite=true`, and in
 * administrators.
 */
import {
  chmod,
  chown,
  constants,
  lstat,
  mkdtemp,
  readFile,
  rename,
  rm,
  stat,
  writeFile,
} from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { makeFolder } from '../commandLine/makeFolder.ts';
import { UsageError } from '../commandLine/usageError.ts';
import { flushNames } from '../storage/nodeDisk.ts';
import { createServerCredentials } from './certificate.ts';
import {
  administratorName,
  type CertSettings,
  parseCertSettings,
  serverName,
} from './certSettings.ts';
import { describe, type PrivateIdentity, shortKey, userNameOf } from './identity.ts';
import { privateFileText, serviceFileText } from './identityText.ts';

/** What the work takes from outside, and whom it tells. */
export interface Surroundings {
  readonly now: Date;
  /** Takes the lines of the output. */
  readonly print: (line: string) => void;
  /** Hears how many of the keys are made, from none to all. */
  readonly progress?: (made: number, total: number) => void;
  readonly keyBits?: number;
}

/**
 * Creates what the `key=value` arguments ask for. Throws a {@link UsageError} if they make no
 * sense or the files cannot be written; then none of them is.
 */
export async function createCerts(
  args: readonly string[],
  surroundings: Surroundings,
): Promise<void> {
  const settings = parseCertSettings(args);
  await makeRoom(settings);
  const [servers, administrators, clients] = await createIdentities(settings, surroundings);
  const service = {
    friendlyName: settings.name,
    serviceType: settings.type,
    servers,
    useSsl: settings.useSsl,
    ...(administrators.length > 0 && { administrators }),
    ...(clients.length > 0 && { clients }),
  };
  await writeFiles(settings.outputDir, [
    // The service file comes last, so that where it is the others are too.
    ...[...servers, ...administrators, ...clients].map((identity) => ({
      name: privateFileName(identity.friendlyName),
      text: privateFileText(identity),
      mode: 0o600,
    })),
    { name: serviceFileName(settings), text: serviceFileText(service), mode: 0o644 },
  ]);
  report(settings, { servers, administrators, clients }, surroundings.print);
}

export const privateFileName = (whose: string): string => `${whose}.private.txt`;

const serviceFileName = ({ name, type }: CertSettings): string => `${name}.${type}.service.txt`;

/** Makes sure, before the long work, that the files can be written. */
async function makeRoom(settings: CertSettings): Promise<void> {
  const { outputDir, addresses, overwrite } = settings;
  await orUsageError(`Could not write to directory ${outputDir}`, async () => {
    makeFolder(outputDir, constants.W_OK);
  });
  const names = [
    ...addresses.map((_, index) => serverName(settings, index + 1)),
    ...otherNames(settings),
  ].map(privateFileName);
  for (const name of [serviceFileName(settings), ...names]) {
    const path = join(outputDir, name);
    const present = await lstat(path).catch(() => undefined);
    if (present === undefined || (overwrite && present.isFile())) continue;
    throw new UsageError(`${path} exists already; give overwrite=true or another outputdir=`);
  }
}

/** Those of the administrators and the users. */
const otherNames = (settings: CertSettings): readonly string[] => [
  ...Array.from({ length: settings.administrators }, (_, index) =>
    administratorName(settings, index + 1),
  ),
  ...settings.clients.map((user) => `${settings.name}.${settings.type}.${user}`),
];

/**
 * All keys are made at the same time, as far as the machine can: first those of the servers, then
 * those of the administrators and users, who are found nowhere.
 */
async function createIdentities(
  settings: CertSettings,
  { now, progress, keyBits }: Surroundings,
): Promise<readonly [PrivateIdentity[], PrivateIdentity[], PrivateIdentity[]]> {
  const { addresses, administrators } = settings;
  const wanted = [
    ...addresses.map((address, index) => ({ name: serverName(settings, index + 1), ...address })),
    ...otherNames(settings).map((name) => ({ name, host: '', port: 0 })),
  ].entries();
  const total = addresses.length + administrators + settings.clients.length;
  const identities: PrivateIdentity[] = [];
  let made = 0;
  progress?.(made, total);
  // Keys that are being made cannot be given up, so a signal waits for them: there are only a few.
  const make = async (): Promise<void> => {
    for (const [index, { name, host, port }] of wanted) {
      identities[index] = { ...(await createServerCredentials(name, now, keyBits)), host, port };
      progress?.(++made, total);
    }
  };
  await Promise.all(Array.from({ length: availableParallelism() }, make));
  return [identities.splice(0, addresses.length), identities.splice(0, administrators), identities];
}

export interface OutputFile {
  readonly name: string;
  readonly text: string;
  readonly mode: number;
}

/**
 * Writes all files aside, and moves them to their places only when each of them is whole. A file that has
 * its text already is not touched, and one that is replaced can be used by the same users as before:
 * meanwhile it may have been given to the user that runs the server.
 */
export async function writeFiles(directory: string, all: readonly OutputFile[]): Promise<void> {
  const isStale = await Promise.all(
    all.map(async ({ name, text }) => {
      const present = await readFile(join(directory, name), 'utf8').catch(() => undefined);
      return present !== text;
    }),
  );
  const files = all.filter((_, index) => isStale[index]);
  if (files.length === 0) return;
  await orUsageError(`Could not write the files to ${directory}`, async () => {
    makeFolder(directory, constants.W_OK);
    const aside = await mkdtemp(join(directory, '.create-certs-'));
    try {
      for (const { name, text, mode } of files) {
        await writeFile(join(aside, name), text, { mode, flush: true });
        await keepAccess(join(directory, name), join(aside, name), mode);
      }
      for (const { name } of files) await rename(join(aside, name), join(directory, name));
      flushNames(directory);
    } finally {
      await rm(aside, { recursive: true, force: true });
    }
  });
}

/** Gives a file the owner and the permissions of the one that it will replace, if there is one. */
async function keepAccess(old: string, fresh: string, mode: number): Promise<void> {
  try {
    const { uid, gid, mode: oldMode } = await stat(old);
    await chown(fresh, uid, gid);
    // A key that everybody could read was not meant to be like that.
    if ((oldMode & ~mode & 0o007) === 0) await chmod(fresh, oldMode & 0o777);
  } catch {
    // There is no old file, or it is another user's: only root can give files away.
  }
}

function report(
  settings: CertSettings,
  {
    servers,
    administrators,
    clients,
  }: Readonly<Record<'servers' | 'administrators' | 'clients', readonly PrivateIdentity[]>>,
  print: (line: string) => void,
): void {
  const pathOf = (name: string) => join(settings.outputDir, name);
  const tell = (whose: string, { friendlyName }: PrivateIdentity): void =>
    print(
      `Successfully wrote private key for ${whose} to ${pathOf(privateFileName(friendlyName))}`,
    );
  for (const [index, server] of servers.entries()) {
    if (settings.verbose) print(describe(server));
    tell(`server ${index + 1}`, server);
  }
  for (const [index, administrator] of administrators.entries()) {
    const { friendlyName, publicKey } = administrator;
    if (settings.verbose) print(`${friendlyName} (key ${shortKey(publicKey)})`);
    tell(`administrator ${index + 1}`, administrator);
  }
  for (const client of clients) tell(`user ${userNameOf(client)}`, client);
  print(`Successfully wrote service description to ${pathOf(serviceFileName(settings))}`);
  print('DONE - SUCCESS');
}

async function orUsageError(what: string, action: () => Promise<void>): Promise<void> {
  try {
    await action();
  } catch (error) {
    throw new UsageError(`${what}: ${error instanceof Error ? error.message : error}`);
  }
}
