/** # The module that defines a description */
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { UsageError } from '../../impl/support/usageError.ts';

export interface DefiningModule {
  readonly file: string;
  readonly isStrict: boolean;
}

/** Returns the module that has called `define`. */
export function callerOf(define: (description: never) => unknown): DefiningModule {
  const { prepareStackTrace } = Error;
  const holder: { stack?: readonly NodeJS.CallSite[] } = {};
  Error.prepareStackTrace = (_, sites) => sites;
  Error.captureStackTrace(holder, define);
  const site = holder.stack?.[0];
  Object.assign(Error, { prepareStackTrace });
  const file = site?.getFileName() ?? '';
  return {
    file: file.startsWith('file:') ? fileURLToPath(file) : file,
    // V8 hides the functions of strict code.
    isStrict: site?.getFunction() === undefined,
  };
}

/** States are frozen, and only strict code throws if it writes to one. Other code would lose the write unnoticed. */
export function requireStrictMode({ file, isStrict }: DefiningModule): void {
  if (isStrict) return;
  throw new UsageError(
    `${file} is not in strict mode, so a write to a frozen state would be ignored instead of reported. Begin the file with 'use strict'.`,
  );
}

/** Returns the global object of the realm that created a description. Under Jest, it is the test file's. */
export function globalsOf(description: object): typeof globalThis {
  const realmFunction = description.constructor?.constructor ?? Function;
  return realmFunction === Function ? globalThis : realmFunction('return globalThis')();
}

/** Jest and node:test also run files that are not named like tests, such as those in `__tests__` and `test`. */
export const isTestFile = (file: string, description: object): boolean =>
  /\.(?:test|spec)\.\w+$/.test(file)
  || Reflect.get(globalsOf(description), 'expect')?.getState?.().testPath === file
  || (existsSync(file) && /['"]node:test['"]/.test(readFileSync(file, 'utf8')));
