/** # Running mutants on all cores, until done or interrupted */
import { once } from 'node:events';
import { availableParallelism } from 'node:os';
import { exitCodeOf, stopSignal } from '../../../impl/server/stopSignals.ts';
import { showProgress } from '../../commands/output/progress.ts';

/** Runs items sequentially on one core. */
export interface ItemRunner<Item, Result> {
  run(item: Item): Promise<Result>;
  close(): Promise<void>;
}

/**
 * Runs all items and prints the formatted results. Sets exit code 1 if any result has a `complaint`, which describes an
 * unexpected outcome.
 */
export async function tryAll<Item, Result extends { readonly complaint: string | undefined }>(
  items: readonly Item[],
  createRunner: () => ItemRunner<Item, Result>,
  format: (results: ReadonlyMap<Item, Result>) => string,
): Promise<void> {
  const progress = showProgress('mutants', items.length);
  const results = new Map<Item, Result>();
  const queue = items.values();
  let unexpected = 0;
  const work = async (): Promise<void> => {
    const runner = createRunner();
    for (const item of queue) {
      const result = await runner.run(item);
      results.set(item, result);
      if (result.complaint !== undefined) unexpected++;
      const tried = `${results.size} of ${items.length} tried`;
      progress.update(results.size, `${tried}, ${unexpected} unexpected`);
    }
    await runner.close();
  };
  const stop = stopSignal();
  const finished = Promise.all(Array.from({ length: availableParallelism() }, work));
  await Promise.race([finished, once(stop, 'abort')]);
  progress.stop();
  const text = `${format(results)}\n`;
  if (stop.aborted) {
    process.stderr.write(`Interrupted: ${results.size} of ${items.length} mutants were tried\n`);
    // Exit explicitly, because the worker threads are still running.
    process.stdout.write(text, () => process.exit(exitCodeOf(stop.reason)));
    return;
  }
  process.stdout.write(text);
  process.exitCode = unexpected > 0 ? 1 : 0;
}
