/** # The operator's hold on `kv export` and `kv import`: a signal before each page, or an interruption at a batch */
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

/** Returns `undefined` unless the operator has given this process a plan. */
export function transferListener(shell: Shell): ((probe: Probe) => void) | undefined {
  // The report of a crash lists the unset variables that its program has read.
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
