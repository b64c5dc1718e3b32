/** # `fs.cp`, of which Node runs parts in native code on the real disk */

import { copyFileSync, lstatSync, mkdirSync, statSync, unlinkSync, utimesSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { builtIn, internalBinding, replace } from '../core/seams.ts';

function fail(code: string, message: string): never {
  throw Object.assign(new Error(message), { code: `ERR_FS_${code}` });
}

function checkPaths(from: string, to: string, dereference: boolean, isRecursive: boolean): void {
  const stat = dereference ? statSync : lstatSync;
  const source = stat(from);
  const target = stat(to, { throwIfNoEntry: false });
  const isFolder = source.isDirectory();
  if (target?.ino === source.ino) fail('CP_EINVAL', `src and dest cannot be the same ${to}`);
  if (isFolder && target?.isDirectory() === false)
    fail('CP_DIR_TO_NON_DIR', `Cannot overwrite non-directory ${to} with directory ${from}`);
  if (!isFolder && target?.isDirectory())
    fail('CP_NON_DIR_TO_DIR', `Cannot overwrite directory ${to} with non-directory ${from}`);
  if (isFolder && resolve(to).startsWith(`${resolve(from)}/`))
    fail('CP_EINVAL', `Cannot copy ${from}/ to a subdirectory of self ${to}`);
  if (isFolder && !isRecursive)
    fail('EISDIR', `Recursive option not enabled, cannot copy a directory: ${from}/`);
  if (source.isSocket()) fail('CP_SOCKET', `Cannot copy a socket file: ${to}`);
  if (!statSync(dirname(to), { throwIfNoEntry: false }))
    mkdirSync(dirname(to), { recursive: true });
}

function overwrite(from: string, to: string, mode: number, keepsTimes: boolean): void {
  const source = statSync(from);
  unlinkSync(to);
  copyFileSync(from, to, mode);
  if (keepsTimes) utimesSync(to, source.atime, source.mtime);
}

export function simulateCp(): void {
  const binding = internalBinding<object>('fs');
  replace(binding, 'cpSyncCheckPaths', (_, ...args: Parameters<typeof checkPaths>) =>
    checkPaths(...args),
  );
  replace(binding, 'cpSyncOverrideFile', (_, ...args: Parameters<typeof overwrite>) =>
    overwrite(...args),
  );
  // With a filter, Node walks the folders in JavaScript.
  for (const [module, name] of [
    ['cp', 'cpFn'],
    ['cp-sync', 'cpSyncFn'],
  ] as const) {
    replace(
      builtIn(`internal/fs/cp/${module}`),
      name,
      ({ real }, from, to, options: { filter?: unknown }) =>
        real(from, to, { ...options, filter: options.filter ?? (() => true) }),
    );
  }
}
