/**
 * # Running trials on a shaped network
 *
 * Each trial has a fresh cluster and a process of its own, in a new network namespace. The machine's own interfaces and
 * routes are therefore out of its reach.
 */
import { fork, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { newFolder } from './machine.ts';
import type { Peer } from './peers.ts';

const PROGRAM = fileURLToPath(new URL('./shapedTrial.js', import.meta.url));
/** Ends a trial that hangs while it prepares. Its measurement has a shorter limit. */
const TIMEOUT_MS = 240_000;

export const NETWORK_TOOLS: readonly Peer[] = ['iproute2', 'unshare'];

export interface TrialSettings {
  readonly name: 'burst' | 'rollingRestart' | 'distantFollower' | 'deadConnection';
  readonly system: 'store' | 'etcd';
  readonly megabits: number;
  readonly quick: boolean;
}

/** The function that `shapedTrial.ts` calls for a trial. Its result comes back as JSON. */
type Measurement = (...args: never[]) => Promise<object>;
type ResultOf<Measure extends Measurement> = Awaited<ReturnType<Measure>>;

/** Returns the arguments of `unshare`. A user other than root gets the rights in a user namespace. */
function namespaceArguments(): readonly string[] {
  const args = process.getuid?.() === 0 ? ['--net'] : ['--net', '--map-root-user'];
  const { status, stderr } = spawnSync('unshare', [...args, 'ip', 'link', 'set', 'lo', 'up']);
  if (status === 0) return args;
  throw new Error(
    `cannot set up a network namespace (${`${stderr}`.trim()}); run as root with CAP_SYS_ADMIN and CAP_NET_ADMIN`,
  );
}

export async function runTrial<Measure extends Measurement>(
  settings: TrialSettings,
): Promise<ResultOf<Measure>> {
  const trial = fork(PROGRAM, [JSON.stringify(settings)], {
    execPath: 'unshare',
    execArgv: [...namespaceArguments(), process.execPath],
    // The runner deletes only the folders of the benchmark's process.
    env: { ...process.env, TMPDIR: newFolder() },
    timeout: TIMEOUT_MS,
    killSignal: 'SIGKILL',
  });
  let result: ResultOf<Measure> | undefined;
  trial.once('message', (message) => (result = message as ResultOf<Measure>));
  const [code, signal] = await once(trial, 'close');
  if (result !== undefined) return result;
  const reason = trial.killed ? 'timed out' : `exited with ${code ?? signal}`;
  throw new Error(`the trial of ${settings.system} ${reason}`);
}

/** Alternates trials of the store and of etcd. */
export async function compareTrials<Measure extends Measurement>(
  settings: Omit<TrialSettings, 'system'>,
  runs: number,
) {
  const store: ResultOf<Measure>[] = [];
  const etcd: ResultOf<Measure>[] = [];
  while (store.length < runs) {
    store.push(await runTrial<Measure>({ ...settings, system: 'store' }));
    etcd.push(await runTrial<Measure>({ ...settings, system: 'etcd' }));
  }
  return { store, etcd };
}

/** Returns a cell such as "2 of 3": in how many trials a field is true. */
export const countOf = <Name extends string>(
  trials: readonly Readonly<Record<NoInfer<Name>, boolean>>[],
  name: Name,
): string => `${trials.filter((trial) => trial[name]).length} of ${trials.length}`;
