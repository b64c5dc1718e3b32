/**
 * # Finding Z3
 *
 * `z3-solver` is an optional peer dependency. npm fails if a peer is out of range, so package.json allows every
 * version, and the version is checked here.
 */
import { execFile } from 'node:child_process';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import { UsageError } from '../../../impl/support/usageError.ts';

/** The tested version. Another may need more effort for the same proof. */
const VERSION = '5.5.0';

const INSTALL = `npm install --save-dev --save-exact z3-solver@${VERSION}`;

interface InstalledZ3 {
  /** Includes the version. */
  readonly name: string;
  readonly path: string;
}

/** Without a `program`, resolves the package from `parents`: from this package, then from the user's project. */
export async function findZ3(
  program: string | undefined,
  parents: readonly string[] = [import.meta.url, resolve('package.json')],
): Promise<InstalledZ3> {
  if (program !== undefined) return findProgram(program);
  const installed = parents.flatMap(findPackage);
  const usable = installed.find(({ version }) => version.split('.')[0] === VERSION.split('.')[0]);
  if (usable !== undefined) return { name: `z3-solver ${usable.version}`, path: usable.path };
  const need = installed[0]
    ? `another version of z3-solver than ${installed[0].version}`
    : 'one more package';
  throw new UsageError(`Proofs need ${need}: ${INSTALL} (or use a Z3 on the PATH: --solver z3)`);
}

function findPackage(parent: string): readonly { path: string; version: string }[] {
  const require = createRequire(parent);
  try {
    const { version } = require('z3-solver/package.json');
    return [{ path: require.resolve('z3-solver'), version }];
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'MODULE_NOT_FOUND') return [];
    throw error;
  }
}

async function findProgram(path: string): Promise<InstalledZ3> {
  const run = async () => promisify(execFile)(path, ['--version'], { timeout: 60_000 });
  const { stdout } = await run().catch(({ code }: NodeJS.ErrnoException) => {
    throw new UsageError(
      `The solver "${path}" could not be run (${code}); install Z3, or leave out --solver to use the package z3-solver`,
    );
  });
  const version = /^Z3 version (\S+)/.exec(stdout)?.[1];
  if (version !== undefined) return { name: `z3 ${version}`, path };
  throw new UsageError(
    `The solver "${path}" is not Z3; --smt FOLDER writes the conditions for other solvers`,
  );
}
