/** # The probes in `kv export` and `kv import`: small pages and batches, and an interruption at a given batch */
import type { Shell } from '../../../programs/world/shell.ts';

export interface TransferPlan {
  readonly pageKeys: number;
  readonly batchKeys: number;
  readonly interruption: { readonly signal: NodeJS.Signals; readonly batch: number } | undefined;
}

/** An export that is not to be interrupted sends this to the operator before each page. */
export const PAGE_SIGNAL = 'SIGUSR2';

const VARIABLE = 'TRANSFER_PLAN';

export const transferEnvironment = (plan: TransferPlan) => ({ [VARIABLE]: JSON.stringify(plan) });

/** Returns `undefined` unless the operator has given this process a plan. */
export function createTransferProbes(shell: Shell) {
  // The report of a crash lists the unset variables that its program has read.
  const text = process.argv.includes('kv') ? process.env[VARIABLE] : undefined;
  if (text === undefined) return undefined;
  const { pageKeys, batchKeys, interruption }: TransferPlan = JSON.parse(text);
  let batches = 0;
  return {
    pageKeys,
    batchKeys,
    onPage(): void {
      shell.mark('transfers keys');
      if (!interruption) shell.signal(shell.name, PAGE_SIGNAL);
    },
    onBatch(verb: string): void {
      shell.mark('transfers keys');
      if (++batches !== interruption?.batch) return;
      shell.addOutput({ type: 'note', text: `interrupts the ${verb} at batch ${batches}` });
      setImmediate(() => process.kill(process.pid, interruption.signal));
    },
  };
}
