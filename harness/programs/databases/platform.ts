/** # The systems on which real database servers can be simulated */
import { readFileSync } from 'node:fs';
import { UsageError } from '../../../impl/support/usageError.ts';

const ARCHITECTURES = ['x64', 'arm64'];

const CONTAINER = [
  'FROM node:26-bookworm',
  'RUN apt-get update && apt-get install -y postgresql redis-server mariadb-server',
];

interface Platform {
  readonly platform: string;
  readonly arch: string;
  readonly hasGlibc: () => boolean;
}

const CURRENT: Platform = {
  platform: process.platform,
  arch: process.arch,
  hasGlibc: () => /\/libc(?:\.so\.6|-2\.\d+\.so)/.test(readFileSync('/proc/self/maps', 'utf8')),
};

function unsupported({ platform, arch, hasGlibc }: Platform): string | undefined {
  if (platform !== 'linux')
    return { darwin: 'macOS', win32: 'Windows' }[String(platform)] ?? platform;
  if (!ARCHITECTURES.includes(arch)) return `Linux on ${arch}`;
  return hasGlibc() ? undefined : 'Linux without glibc';
}

/** Throws a UsageError on an unsupported platform. The message starts with `subject`. */
export function checkPlatform(subject: string, platform = CURRENT): void {
  const system = unsupported(platform);
  if (system === undefined) return;
  throw new UsageError(
    [
      `${subject}, which can be simulated only on Linux x64 or arm64 with glibc, and this is ${system}. `
        + `Use a stand-in, or run the campaign ${system === 'Windows' ? 'in WSL or ' : ''}in a container with this Dockerfile:`,
      ...CONTAINER,
    ].join('\n  '),
  );
}
