/** # Runs inside `kv export` and `kv import`, so that `transfer.ts` can race with them or interrupt them */
import type { Probe } from '../../../../impl/framework/probes.ts';
import type { Shell } from '../../../programs/world/shell.ts';

export interface Interruption {
  readonly signal: NodeJS.Signals;
  readonly batch: number;
}

/** An export that is not to be interrupted sends this to the operator before each page. */
export const PAGE_SIGNAL = 'SIGUSR2';

/** An import with concurrent writes sends this to the operator before each batch. */
export const BATCH_SIGNAL = 'SIGALRM';

const VARIABLE = 'TRANSFER_PLAN';

export const transferEnvironment = (
  interruption: Interruption | undefined,
  signalsBatches = false,
) => ({
  [VARIABLE]: JSON.stringify({ interruption, signalsBatches }),
});

/** Returns the handler of the command's probes, or `undefined` if it was started without `transferEnvironment`. */
export function transferListener(shell: Shell): ((probe: Probe) => void) | undefined {
  // Only `kv` reads the variable. Otherwise the report of any crash would list it as read but unset.
  const text = process.argv.includes('kv') ? process.env[VARIABLE] : undefined;
  if (text === undefined) return undefined;
  const { interruption, signalsBatches }: { interruption?: Interruption; signalsBatches: boolean } =
    JSON.parse(text);
  const verb = process.argv.includes('export') ? 'export' : 'import';
  let batches = 0;
  return ({ limit, goal }) => {
    if (signalsBatches && goal === 'an import begins a batch')
      shell.signal(shell.name, BATCH_SIGNAL);
    if (limit === 'pageKeys' && !interruption) shell.signal(shell.name, PAGE_SIGNAL);
    if (limit !== 'batchKeys' || ++batches !== interruption?.batch) return;
    shell.addOutput({ type: 'note', text: `interrupts the ${verb} at batch ${batches}` });
    setImmediate(() => process.kill(process.pid, interruption.signal));
  };
}
