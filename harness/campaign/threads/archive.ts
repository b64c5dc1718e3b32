/**
 * # The archive that a command's modules come from
 *
 * A checking command loads its modules from one file, and so do its threads; see `harness/commands/start/archivedModules.ts`.
 * A program that imports the library has Node load them.
 */

export interface ModuleArchive {
  /** The entry point of a pool's thread. Its arguments name a module and an export, and it runs {@link PoolTask}s. */
  readonly poolThread: string;
  /** True if the module with this URL comes from the archive. */
  has(url: string): boolean;
  /** Evaluates that module once, and returns its exports. */
  load(url: string): Readonly<Record<string, unknown>>;
  /** The URLs of the modules that this thread has loaded, from the archive or for a user's module. */
  readonly loaded: ReadonlySet<string>;
  /** Caches this thread's code now. That is impossible once any thread has changed V8's flags. */
  saveCode(): void;
}

/** A job for the export `name` of the module with the URL `filename`. */
export interface PoolTask {
  readonly filename: string;
  readonly name: string;
  readonly job: unknown;
}

export const ARCHIVE_KEY = 'ironfleet.archive';

/** Returns `undefined` unless this copy of the package runs from its archive. */
export function moduleArchive(): ModuleArchive | undefined {
  const archive: ModuleArchive | undefined = Reflect.get(globalThis, Symbol.for(ARCHIVE_KEY));
  return archive?.has(import.meta.url) ? archive : undefined;
}
