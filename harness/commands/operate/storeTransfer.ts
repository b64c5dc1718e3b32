/** # What `ironfleet kv export` and `ironfleet kv import` share: the connection, progress and errors */
import type { SubmitOptions } from '../../../impl/client/caller.ts';
import { fingerprint, readServiceIdentity } from '../../../impl/identity/identity.ts';
import { StoreRequests } from '../../../impl/store/client/storeRequests.ts';
import { environmentMessage } from '../../../impl/support/environmentError.ts';
import { TransferError } from '../../tools/transfer/entry.ts';
import { type ProgressDisplay, showProgress } from '../output/progress.ts';
import { type ServiceTarget, useStore } from './storeCommand.ts';
import { type ExitCode, fail } from './useService.ts';

/** Also matches mistyped URLs, whose passwords must not be printed as file names. */
export const URL_START = /^\s*(?:[a-z][\w+]+:\/|rediss?:)/i;

export interface Transfer {
  /** The fingerprint of the service. */
  readonly service: string;
  readonly requests: StoreRequests;
  readonly options: SubmitOptions;
  /** Shows the progress of a phase. `fraction` is undefined if the total is unknown. */
  progress(phase: string, fraction: number | undefined, note: string): void;
  stopProgress(): void;
}

/** Runs `work`. `errorStart` begins the message if its input or output fails. */
export const runTransfer = (
  target: ServiceTarget,
  errorStart: string,
  quiet: boolean,
  work: (transfer: Transfer) => Promise<void>,
): Promise<ExitCode> =>
  useStore(target, 'It is safe to repeat the command', async ({ client }, options) => {
    // The process exits with this code if the reader of its output closes the pipe.
    process.exitCode = 1;
    let current: { readonly phase: string; readonly display: ProgressDisplay } | undefined;
    const stopProgress = (): void => {
      current?.display.stop();
      current = undefined;
    };
    const progress: Transfer['progress'] = (phase, fraction, note) => {
      options.signal?.throwIfAborted();
      if (current?.phase !== phase) stopProgress();
      current ??= { phase, display: showProgress(phase, 1, !quiet) };
      current.display.update(fraction, note);
    };
    options.signal?.addEventListener('abort', stopProgress);
    try {
      const requests = new StoreRequests(client);
      await requests.expect('status', { type: 'status' }, options);
      const service = fingerprint(readServiceIdentity(target.service));
      await work({ service, requests, options, progress, stopProgress }).finally(stopProgress);
      return 0;
    } catch (error) {
      const message = error instanceof TransferError ? error.message : environmentMessage(error);
      if (message === undefined || options.signal?.aborted) throw error;
      return fail(1, `${errorStart}: ${message}`);
    }
  });
