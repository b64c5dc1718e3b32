/** # The packages that replace Prisma's native query engine */

interface EngineSetup {
  /** The version of the WebAssembly engine and of its driver adapter. */
  readonly version: string;
  readonly enginePackage: string;
  /** The command that installs them. */
  readonly install: string;
}

/** The first client that ships a WebAssembly engine for each database. Earlier clients of Prisma 5 speak its protocol. */
const FIRST_MINOR = 11;
const FIRST_VERSION = `5.${FIRST_MINOR}.0`;
const ALIAS = 'prisma-wasm-engine';

/** `version` is that of @prisma/client. Returns `undefined` for versions other than 5 and 6. */
export function engineSetupOf(version: string): EngineSetup | undefined {
  const [major, minor = 0] = version.split('.').map(Number);
  if (major !== 5 && major !== 6) return undefined;
  const installOf = (each: string): string =>
    `npm install --save-dev --save-exact @prisma/adapter-pg@${each} pg`;
  if (major === 6 || minor >= FIRST_MINOR)
    return { version, enginePackage: '@prisma/client', install: installOf(version) };
  const install = `${installOf(FIRST_VERSION)} ${ALIAS}@npm:@prisma/client@${FIRST_VERSION}`;
  return { version: FIRST_VERSION, enginePackage: ALIAS, install };
}
