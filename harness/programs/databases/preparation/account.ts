/** # The account that servers run as: PostgreSQL and MariaDB refuse to run as root */
import { chownSync, readFileSync } from 'node:fs';
import { type Account, Child, refusal } from './child.ts';

const NOBODY = 65_534;

/** `nobody` if this process is root, else undefined. */
export function serverAccount(): Account | undefined {
  if (process.getuid?.() !== 0) return undefined;
  const [, uid = NOBODY, gid = NOBODY] =
    /^nobody:[^:]*:(\d+):(\d+):/m.exec(readFileSync('/etc/passwd', 'utf8')) ?? [];
  return { uid: Number(uid), gid: Number(gid) };
}

export function assign(path: string, owner: Account | undefined): void {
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
  throw refusal(
    `under root, servers run as the account nobody, which cannot reach ${path}. ${remedy}, or run as another user.`,
  );
}
