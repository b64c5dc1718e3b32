/**
 * # BullMQ and ioredis
 *
 * Both are optional peer dependencies, and a project may use any version of them for its own purposes. npm fails if a
 * peer is out of range, so package.json allows every version. The versions are checked here, when they are loaded.
 */
import { createRequire } from 'node:module';
import { UsageError } from '../../impl/support/usageError.ts';

export interface RedisPackages {
  readonly bull: typeof import('bullmq');
  readonly Redis: typeof import('ioredis').Redis;
  readonly warnings: readonly string[];
}

/** Applies to both packages. BullMQ 4 uses different keys in Redis, and BullMQ 5 needs ioredis 5. */
const MIN_MAJOR = 5;

/** 5.x releases before `minor` can run campaigns, but do not tolerate every failure of Redis. */
const LIMITATIONS = [
  { name: 'bullmq', minor: 21, text: 'may end a campaign that begins while Redis is full' },
  { name: 'ioredis', minor: 4, text: 'does not notice a Redis that stops answering' },
];

const ERROR_PREFIX = 'campaigns on several machines need';

/**
 * Loads both packages as resolved from the module `parent`. If one is missing, throws a UsageError with the install
 * command.
 */
export function loadRedisPackages(parent: string = import.meta.url): RedisPackages {
  const bullmq = findPackage('bullmq', parent);
  if (bullmq === undefined) {
    throw new UsageError(
      isTooOld(findPackage('ioredis', parent))
        ? `${ERROR_PREFIX} one more package, which brings its own ioredis: npm install bullmq@5`
        : `${ERROR_PREFIX} two more packages: npm install bullmq ioredis`,
    );
  }
  requireRecent(bullmq);
  // Use the same copy as BullMQ: version 5 installs its own, regardless of the project's.
  const ioredis = findPackage('ioredis', bullmq.file);
  if (ioredis === undefined)
    throw new UsageError(`${ERROR_PREFIX} one more package: npm install ioredis`);
  requireRecent(ioredis);
  const require = createRequire(parent);
  return {
    bull: require(bullmq.file),
    // Early versions do not export the class by name.
    Redis: require(ioredis.file).default,
    warnings: [bullmq, ioredis].flatMap(warningsFor),
  };
}

/** Loads ioredis without BullMQ. If it is missing or too old, throws a UsageError with the install command. */
export function loadIoredis(): RedisPackages['Redis'] {
  const ioredis = findPackage('ioredis', import.meta.url);
  if (ioredis === undefined || isTooOld(ioredis))
    throw new UsageError(
      `Reading from Redis needs ioredis ${MIN_MAJOR} or newer: npm install ioredis@6`,
    );
  return createRequire(import.meta.url)(ioredis.file).default;
}

interface InstalledPackage {
  readonly name: string;
  readonly file: string;
  readonly version: string;
}

function findPackage(name: string, parent: string): InstalledPackage | undefined {
  const require = createRequire(parent);
  try {
    return { name, file: require.resolve(name), version: require(`${name}/package.json`).version };
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'MODULE_NOT_FOUND') return undefined;
    // No version up to 6 hides its package.json.
    if (code !== 'ERR_PACKAGE_PATH_NOT_EXPORTED') throw error;
    throw new UsageError(`${ERROR_PREFIX} another version of ${name}: npm install ${name}@6`);
  }
}

const isTooOld = (installed: InstalledPackage | undefined): boolean =>
  installed !== undefined && Number.parseInt(installed.version, 10) < MIN_MAJOR;

function warningsFor({ name, version }: InstalledPackage): readonly string[] {
  const [major, minor = 0] = version.split('.').map(Number);
  return LIMITATIONS.filter((each) => each.name === name && major === 5 && minor < each.minor).map(
    ({ text }) => `${name} ${version} ${text}; to update it: npm install ${name}@5`,
  );
}

function requireRecent(installed: InstalledPackage): void {
  if (!isTooOld(installed)) return;
  const { name, version } = installed;
  throw new UsageError(
    `${ERROR_PREFIX} ${name} ${MIN_MAJOR} or newer, and this project has ${version}: npm install ${name}@${MIN_MAJOR}`,
  );
}
