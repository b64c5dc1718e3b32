/** # The command `ironfleet campaign --once` */

import { exitCodeOf, stopSignal } from '../../../impl/server/stopSignals.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { loadSystem } from '../../registry/load.ts';
import { isOfClass } from '../../simulator/isOfClass.ts';
import { Stopped } from '../../simulator/supervision/stepTimeout.ts';
import { printReport } from '../output/printReport.ts';
import { showProgress } from '../output/progress.ts';

const PROGRESS_MS = 200;

/** Returns the exit code. */
export async function onceCommand(nameOrPath: string | undefined, seed = 1): Promise<number> {
  const system = nameOrPath === undefined ? undefined : await loadSystem(nameOrPath);
  const programs = system?.campaigns.find((each) => each.programs)?.programs;
  const progress = showProgress(`campaign ${system?.name}`, 1);
  const timer = setInterval(() => progress.update(undefined, 'starting the programs'), PROGRESS_MS);
  const stopProgress = (): void => {
    clearInterval(timer);
    progress.stop();
  };
  try {
    const report = await (
      programs?.runOnce(seed, stopSignal()) ?? Promise.resolve(undefined)
    ).finally(stopProgress);
    if (report === undefined)
      throw new UsageError('--once needs a description of programs with `requests`');
    printReport(report.text);
    return report.isSuccess ? 0 : 1;
  } catch (error) {
    if (!isOfClass(error, Stopped)) throw error;
    return exitCodeOf(stopSignal().reason);
  }
}
