/** # Finding the installed binaries of a database server */
import { accessSync, constants, readdirSync, realpathSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, isAbsolute, join } from 'node:path';
import { DATABASES, type DatabaseKind } from '../definitions.ts';
import { prepareError, run } from './child.ts';

const UNTESTED_VARIABLE = 'IRONFLEET_UNTESTED_SERVERS';

interface Packaging {
  readonly servers: readonly string[];
  /** The supported products, each with the prefixes of its supported versions. */
  readonly supported: Readonly<Record<string, readonly string[]>>;
  readonly apt: string;
  readonly dnf: string;
  readonly conda?: string;
}

const PACKAGING: Readonly<Record<DatabaseKind, Packaging>> = {
  postgres: {
    servers: ['postgres'],
    supported: { PostgreSQL: ['15', '16', '17', '18'] },
    apt: 'postgresql',
    dnf: 'postgresql-server postgresql-contrib',
    conda: 'postgresql=18',
  },
  redis: {
    servers: ['redis-server', 'valkey-server'],
    supported: { Redis: ['7', '8'], Valkey: ['9'] },
    apt: 'redis-server',
    dnf: 'valkey',
    conda: 'redis-server=8',
  },
  mariadb: {
    servers: ['mariadbd', 'mysqld'],
    supported: { MariaDB: ['10.11'] },
    apt: 'mariadb-server',
    dnf: 'mariadb-server',
  },
};

export interface Installation {
  readonly kind: DatabaseKind;
  readonly file: string;
  /** Such as `PostgreSQL` and `15.18`. */
  readonly product: string;
  readonly version: string;
  /** Environment variables that the binaries need. */
  readonly env: Readonly<Record<string, string>>;
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

const executables = (folders: readonly string[], names: readonly string[]): string[] =>
  folders.flatMap((folder) => names.map((name) => join(folder, name))).filter(isExecutable);

const pathFolders = (): string[] => (process.env['PATH'] ?? '').split(':').filter(isAbsolute);

export const isOnPath = (name: string): boolean => executables(pathFolders(), [name]).length > 0;

/** The `bin` of each subfolder that matches, highest version first. */
function binsIn(parent: string, pattern: RegExp): string[] {
  try {
    return readdirSync(parent)
      .filter((name) => pattern.test(name))
      .sort((a, b) => b.localeCompare(a, 'en', { numeric: true }))
      .map((name) => join(parent, name, 'bin'));
  } catch {
    return [];
  }
}

const CONDA_FOLDER = '.local/share/ironfleet';

function standardFolders(): string[] {
  const conda = process.env['CONDA_PREFIX'];
  return [
    ...(conda ? [join(conda, 'bin')] : []),
    ...binsIn(join(homedir(), CONDA_FOLDER), /./),
    ...binsIn('/usr/lib/postgresql', /^\d/),
    ...binsIn('/usr', /^pgsql-\d/),
    ...['/usr/bin', '/usr/sbin', '/usr/libexec', '/usr/local/bin', '/usr/local/sbin'],
    ...binsIn('/usr/local', /^(?:pgsql|mysql|mariadb|redis|valkey)/),
  ];
}

function installCommands(kind: DatabaseKind): string[] {
  const { apt, dnf, conda } = PACKAGING[kind];
  const micromamba = `micromamba create -p ~/${CONDA_FOLDER}/${kind} -c conda-forge ${conda}`;
  return [
    `Debian, Ubuntu:  sudo apt-get install ${apt}`,
    `Fedora, RHEL:    sudo dnf install ${dnf}`,
    ...(conda === undefined ? [] : [`without root:    ${micromamba}`]),
  ];
}

function productOf(kind: DatabaseKind, file: string, banner: string): string {
  if (kind === 'mariadb') return /MariaDB/.test(banner) ? 'MariaDB' : 'MySQL';
  // Valkey 7 calls itself "Server".
  const isValkey = /^Valkey/.test(banner) || basename(realpathSync(file)).startsWith('valkey');
  return isValkey ? 'Valkey' : DATABASES[kind].title;
}

async function identify(kind: DatabaseKind, path: string): Promise<Installation> {
  const libraries = process.env['LD_LIBRARY_PATH'];
  const env = libraries ? { LD_LIBRARY_PATH: libraries } : {};
  const args = kind === 'mariadb' ? ['--no-defaults', '--version'] : ['--version'];
  const banner = (await run(`${path} --version`, { file: path, args, env })).join(' ');
  const [, version = 'of an unknown version'] =
    /(?:\(PostgreSQL\) |\bv=|\bVer )(\d+(?:\.\d+)*)/.exec(banner) ?? [];
  // Redis selects its mode by its file name, and Debian's redis-server is a symbolic link to redis-check-rdb.
  const file = kind === 'redis' ? path : realpathSync(path);
  return { kind, file, product: productOf(kind, path, banner), version, env };
}

function isAccepted({ kind, product, version }: Installation): boolean {
  const supported = PACKAGING[kind].supported[product];
  if (supported === undefined) return false;
  if (process.env[UNTESTED_VARIABLE] === '1') return true;
  return supported.some((prefix) => `${version}.`.startsWith(`${prefix}.`));
}

function whyUnsupported({ kind, file, product, version }: Installation): string {
  const supported = PACKAGING[kind].supported[product];
  const summary = `${file} is ${product} ${version}`;
  if (supported === undefined) return `${summary}, which cannot be simulated. Install MariaDB:`;
  return (
    `${summary}, and the supported versions are ${supported.join(', ')}. `
    + `Set ${UNTESTED_VARIABLE}=1 to try it anyway, or install a supported version and name its folder in \`bin\`:`
  );
}

/**
 * Finds the first server of a supported version: in `bin` if that is set, otherwise on the PATH or in the standard
 * folders.
 */
export async function findServer(kind: DatabaseKind, bin?: string): Promise<Installation> {
  const { servers } = PACKAGING[kind];
  const folders = bin === undefined ? [...pathFolders(), ...standardFolders()] : [bin];
  let firstError: unknown;
  for (const file of new Set(executables(folders, servers))) {
    try {
      const installation = await identify(kind, file);
      if (isAccepted(installation)) return installation;
      firstError ??= prepareError(whyUnsupported(installation), installCommands(kind));
    } catch (error) {
      firstError ??= error;
    }
  }
  if (firstError !== undefined) throw firstError;
  const names = servers.join(' or ');
  if (bin !== undefined)
    throw prepareError(
      `there is no ${names} in ${bin}. Correct \`bin\`, or remove it to search the PATH.`,
    );
  throw prepareError(
    `${DATABASES[kind].title} is not installed: ${names} is neither on the PATH nor in the standard folders. `
      + 'Install it, or name its folder in `bin`:',
    installCommands(kind),
  );
}

/** Finds a tool that ships with the server, under any of its names. */
export function findTool({ kind, file }: Installation, ...names: readonly string[]): string {
  const siblingFolders = [dirname(file), join(dirname(file), '../bin')];
  const [tool] = executables([...siblingFolders, ...pathFolders()], names);
  if (tool !== undefined) return tool;
  throw prepareError(
    `${names[0]} is neither beside ${file} nor on the PATH. Install the complete server package:`,
    installCommands(kind),
  );
}
