/**
 * # BullMQ and ioredis
 *
 * They are optional peers, and a project may have any version of them for its own purposes. npm refuses to install
 * beside a peer that is out of range, so package.json allows every version, and it is checked here, for `--queue` only.
 */
import { createRequire } from 'node:module';
import { UsageError } from '../../impl/commandLine/usageError.ts';

export interface RedisPackages {
  readonly bull: typeof import('bullmq');
  readonly Redis: typeof import('ioredis').Redis;
  readonly warnings: readonly string[];
}

/** The lowest major version of both. BullMQ 4 has other keys in Redis, and BullMQ 5 needs ioredis 5. */
const MIN_MAJOR = 5;

/** Versions 5 before `minor` run campaigns, but not through every failure of Redis. */
const LIMITATIONS = [
  { name: 'bullmq', minor: 21, text: 'may end a campaign that begins while Redis is full' },
  { name: 'ioredis', minor: 4, text: 'does not notice a Redis that stops answering' },
];

const NEED = 'campaigns on several machines need';

/** Resolves them from the module `parent`. Throws a UsageError with the command that installs what is missing. */
export function loadRedisPackages(parent: string = import.meta.url): RedisPackages {
  const bullmq = find('bullmq', parent);
  if (bullmq === undefined) {
    throw new UsageError(
      isTooOld(find('ioredis', parent))
        ? `${NEED} one more package, which brings its own ioredis: npm install bullmq@5`
        : `${NEED} two more packages: npm install bullmq ioredis`,
    );
  }
  requireRecent(bullmq);
  // The copy that BullMQ uses: version 5 has its own, whichever the project has.
  const ioredis = find('ioredis', bullmq.file);
  if (ioredis === undefined) throw new UsageError(`${NEED} one more package: npm install ioredis`);
  requireRecent(ioredis);
  const require = createRequire(parent);
  return {
    bull: require(bullmq.file),
    // Early versions do not export the class by name.
    Redis: require(ioredis.file).default,
    warnings: [bullmq, ioredis].flatMap(warningsFor),
  };
}

interface Installed {
  readonly name: string;
  readonly file: string;
  readonly version: string;
}

function find(name: string, parent: string): Installed | undefined {
  const require = createRequire(parent);
  try {
    return { name, file: require.resolve(name), version: require(`${name}/package.json`).version };
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'MODULE_NOT_FOUND') return undefined;
    // No version up to 6 hides its package.json.
    if (code !== 'ERR_PACKAGE_PATH_NOT_EXPORTED') throw error;
    throw new UsageError(`${NEED} another version of ${name}: npm install ${name}@6`);
  }
}

const isTooOld = (found: Installed | undefined): boolean =>
  found !== undefined && Number.parseInt(found.version, 10) < MIN_MAJOR;

function warningsFor({ name, version }: Installed): readonly string[] {
  const [major, minor = 0] = version.split('.').map(Number);
  return LIMITATIONS.filter((each) => each.name === name && major === 5 && minor < each.minor).map(
    ({ text }) => `${name} ${version} ${text}; to update it: npm install ${name}@5`,
  );
}

function requireRecent(found: Installed): void {
  if (!isTooOld(found)) return;
  const { name, version } = found;
  throw new UsageError(
    `${NEED} ${name} ${MIN_MAJOR} or newer, and this project has ${version}: npm install ${name}@${MIN_MAJOR}`,
  );
}
