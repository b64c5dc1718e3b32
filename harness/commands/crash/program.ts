/**
 * # The program behind `ironfleet crash`
 *
 * Goes in rounds, each with a new service, so that what there is to check stays within bounds.
 */
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { Random } from '../../simulation/random.ts';
import { openFolder } from '../local/folder.ts';
import type { LocalService } from '../local/services.ts';
import { type Checked, checkRound } from './check.ts';
import type { Crash } from './round.ts';
import { ProcessFailure, Round } from './round.ts';

export interface CrashOptions {
  /** How many cycles, and how many of them in a round. */
  readonly cycles: number;
  readonly round: number;
  readonly seed: number;
  readonly servers: number;
  /** Requests of clients in a second. */
  readonly rate: number;
  /** A folder that does not exist; the rounds that are green leave nothing there. */
  readonly folder: string;
  /** Begins no further cycle once it is aborted. */
  readonly signal: AbortSignal;
  readonly onCycle: (tally: CrashTally) => void;
}

/** How much was done. */
export interface CrashTally {
  cycles: number;
  /** How often a server was killed, and how often all were at once. */
  kills: number;
  allAtOnce: number;
  /** Calls of clients, steps of servers and their restarts that were checked. */
  calls: number;
  steps: number;
  restarts: number;
}

export interface CrashReport extends CrashTally {
  /** What was refused, and the folder of the round with all files. */
  readonly failure?: { readonly reason: string; readonly folder: string };
}

/**
 * Servers that are down leave their ports free, so two programs that run at once begin to look at
 * different places.
 */
const FIRST_PORT = 10_000 + ((16 * process.pid) % 20_000);

/** Kills servers of the service until all cycles are done or one of its rounds is refused. */
export async function runCrashes(
  service: LocalService,
  options: CrashOptions,
): Promise<CrashReport> {
  const { cycles, seed, servers, rate, signal, folder: parent, onCycle } = options;
  const tally = { cycles: 0, kills: 0, allAtOnce: 0, calls: 0, steps: 0, restarts: 0 };
  const count = ({ victims, again }: Crash): void => {
    const times = again === undefined ? 1 : 2;
    tally.cycles++;
    tally.kills += times * victims.length;
    if (victims.length === servers) tally.allAtOnce += times;
    onCycle(tally);
  };
  if (process.platform === 'win32') {
    throw new UsageError(
      'Windows ends programs without telling them, so their records would lack the end; run this on '
        + 'Linux or macOS, or in WSL',
    );
  }
  if (!service.isDurable) {
    throw new UsageError(
      `Servers of ${service.name} keep their state in memory only, so they cannot start again`,
    );
  }
  const random = new Random(seed);
  const busy = { ...service, options: service.busyOptions ?? service.options, port: FIRST_PORT };
  makeFolder(parent);
  for (let number = 1; tally.cycles < cycles && !signal.aborted; number++) {
    const path = join(parent, `round${number}`);
    mkdirSync(path);
    const folder = await openFolder(path, busy, { servers, trace: true });
    const own = Math.min(options.round, cycles - tally.cycles);
    const round = new Round(busy, folder, { cycles: own, rate, signal, onCycle: count });
    const failure = await failureOf(async () => {
      await round.run(random);
      const checked = await checkRound(service, folder, round.histories);
      for (const each of ['calls', 'steps', 'restarts'] as const) tally[each] += checked[each];
      return checked;
    });
    if (failure !== undefined) return { ...tally, failure: { reason: failure, folder: path } };
    rmSync(path, { recursive: true });
  }
  rmSync(parent, { recursive: true });
  return tally;
}

async function failureOf(check: () => Promise<Checked>): Promise<string | undefined> {
  try {
    return (await check()).refusal;
  } catch (error) {
    if (!(error instanceof ProcessFailure)) throw error;
    return [error.message, ...error.lastLines.map((line) => `    ${line}`)].join('\n');
  }
}

function makeFolder(path: string): void {
  try {
    mkdirSync(path);
  } catch (error) {
    throw new UsageError(
      `Could not make folder ${path}: ${(error as Error).message}; give another with --data`,
    );
  }
}
