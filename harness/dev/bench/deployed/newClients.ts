/** # New clients of a deployed system, in a process of their own */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import type { StoreDeployment, Target } from './deployment.ts';

/** The key that each client gets. */
export const REQUESTED_KEY = 0;

/** When the clients connect: at this interval, or each when the previous one has its value. */
export type Arrival = { readonly gapMs: number } | 'in turn';

export interface NewClientsSettings {
  readonly target: Target;
  readonly count: number;
  readonly arrival: Arrival;
}

/**
 * Starts the process, and waits until it has imported its modules. Several clients have their
 * keys by then; a single one generates its key as it connects.
 *
 * The returned function lets each client connect and get a key. It returns the processor time of that in milliseconds.
 */
export async function prepareClients(
  deployment: StoreDeployment,
  count: number,
  arrival: Arrival,
): Promise<() => Promise<number>> {
  const settings: NewClientsSettings = { target: await deployment.target(), count, arrival };
  const child = fork(new URL('./newClientsProcess.js', import.meta.url), [
    JSON.stringify(settings),
  ]);
  const exited = once(child, 'exit').then(([code]) => {
    throw new Error(`the new clients exited with ${code}`);
  });
  const nextMessage = async (): Promise<number> =>
    (await Promise.race([once(child, 'message'), exited]))[0];
  await nextMessage();
  return async () => {
    child.send('connect');
    const milliseconds = await nextMessage();
    child.kill('SIGKILL');
    await exited.catch(() => {});
    return milliseconds;
  };
}
