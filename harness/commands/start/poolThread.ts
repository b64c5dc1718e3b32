/** # A pool's thread that loads its modules from the archive */
import type { PoolTask } from '../../campaign/threads/archive.ts';
import { ArchivedModules, CodeCache } from './archivedModules.ts';

const [firstModule = '', firstExport = ''] = process.argv.splice(2);
const purpose = firstModule.slice(firstModule.lastIndexOf('/') + 1, -'.js'.length);
// These threads may record the lines of an implementation. Cached code then runs half as long again.
const mayRecordLines = ['firstStatesThread', 'batchThread'].includes(purpose);
const modules = new ArchivedModules((digest) => new CodeCache(purpose, digest, !mayRecordLines));

async function run({ filename, name, job }: PoolTask): Promise<unknown> {
  const task = modules.load(filename)[name] as (job: unknown) => Promise<unknown>;
  const result = await task(job);
  // The pool terminates its threads, so they have no exit handlers.
  modules.cache.save(true);
  return result;
}

async function start(): Promise<typeof run> {
  await modules.load(firstModule)[firstExport];
  return run;
}

// The pool awaits this before the first task.
// biome-ignore lint/style/noDefaultExport: the pool's own convention.
export default start();
