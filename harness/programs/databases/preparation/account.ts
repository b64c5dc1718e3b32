/** # The account that servers run as: PostgreSQL and MariaDB refuse to run as root */
import { chownSync, readFileSync } from 'node:fs';
import { type Account, Child, prepareError } from './child.ts';

const UNPRIVILEGED_ID = 65_534;

/** Returns the account `nobody` if this process runs as root, otherwise `undefined`. */
export function serverAccount(): Account | undefined {
  if (process.getuid?.() !== 0) return undefined;
  const [, uid = UNPRIVILEGED_ID, gid = UNPRIVILEGED_ID] =
    /^nobody:[^:]*:(\d+):(\d+):/m.exec(readFileSync('/etc/passwd', 'utf8')) ?? [];
  return { uid: Number(uid), gid: Number(gid) };
}

export function setOwner(path: string, owner: Account | undefined): void {
  if (owner !== undefined) chownSync(path, owner.uid, owner.gid);
}

/** Throws unless the account can execute the file, or enter the folder. */
export async function checkAccess(
  owner: Account | undefined,
  path: string,
  remedy: string,
): Promise<void> {
  if (owner === undefined) return;
  const test = new Child({ file: '/bin/sh', args: ['-c', 'test -x "$0"', path], cwd: '/', owner });
  if ((await test.ended) === undefined) return;
  throw prepareError(
    `under root, servers run as the account nobody, which cannot reach ${path}. ${remedy}, or run as another user.`,
  );
}
