/**
 * # The program behind `ironfleet crash`
 *
 * Runs in rounds, each with a new service, to bound the amount of data to check.
 */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { removeTree } from '../../../impl/storage/removePath.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { Random } from '../../simulator/random.ts';
import type { Gap } from '../../traces/gaps.ts';
import { openFolder } from '../local/folder.ts';
import type { LocalService } from '../local/services.ts';
import { checkRound, type RoundResult } from './check.ts';
import type { CrashPlan } from './round.ts';
import { CrashRound, killsOf, ProcessFailure } from './round.ts';

export interface CrashOptions {
  /** The total number of cycles. */
  readonly cycles: number;
  /** The number of cycles per round. */
  readonly round: number;
  readonly seed: number;
  readonly servers: number | undefined;
  /** Client requests per second. */
  readonly rate: number;
  /** The working folder, which must not exist yet. The files of passing rounds are deleted. */
  readonly folder: string;
  /** No further cycle starts once this is aborted. */
  readonly signal: AbortSignal;
  readonly onCycle: (tally: CrashTally) => void;
  /** Called before the checks of each round. */
  readonly onCheck?: () => void;
}

/** Counters of a crash test. */
export interface CrashTally {
  cycles: number;
  /** How often a server was killed, and how often all servers were killed together. */
  kills: number;
  allAtOnce: number;
  /** The numbers of client calls, server steps and restarts that were checked. */
  calls: number;
  steps: number;
  restarts: number;
}

export interface CrashReport extends CrashTally {
  /** The reason for the failure, and the folder with all files of the failed round. */
  readonly failure?: { readonly reason: string; readonly folder: string };
  /** What the checks of the rounds have left out. */
  readonly gaps: readonly Gap[];
}

/** Depends on the process id, so that a concurrent run does not take the ports of servers that are currently down. */
const FIRST_PORT = 10_000 + ((16 * process.pid) % 20_000);

/** Kills servers of the service until all cycles are done or a round fails. */
export async function runCrashes(
  service: LocalService,
  options: CrashOptions,
): Promise<CrashReport> {
  const { cycles, seed, servers, rate, signal, folder: parent, onCycle } = options;
  const tally = { cycles: 0, kills: 0, allAtOnce: 0, calls: 0, steps: 0, restarts: 0 };
  const countCrash = (crash: CrashPlan, serverCount: number): void => {
    tally.cycles++;
    tally.kills += killsOf(crash);
    if (crash.victims.length === serverCount) tally.allAtOnce += killsOf(crash) / serverCount;
    onCycle(tally);
  };
  if (process.platform === 'win32') {
    throw new UsageError(
      'Windows kills processes without a signal, so their records would be incomplete; run this on '
        + 'Linux or macOS, or in WSL',
    );
  }
  if (!service.isDurable) {
    throw new UsageError(
      `Servers of ${service.name} keep their state in memory only, so they cannot start again; `
        + 'declare `durable` in its description',
    );
  }
  const random = new Random(seed);
  const busyService = {
    ...service,
    options: service.busyOptions ?? service.options,
    port: FIRST_PORT,
  };
  const gaps = new Map<string, Gap>();
  makeFolder(parent);
  for (let number = 1; tally.cycles < cycles && !signal.aborted; number++) {
    const path = join(parent, `round${number}`);
    mkdirSync(path);
    const folder = await openFolder(path, busyService, { servers, trace: true });
    const roundCycles = Math.min(options.round, cycles - tally.cycles);
    const round = new CrashRound(busyService, folder, {
      cycles: roundCycles,
      rate,
      signal,
      onCycle: (crash) => countCrash(crash, folder.servers.length),
    });
    const failure = await failureOf(async () => {
      await round.run(random);
      options.onCheck?.();
      const result = await checkRound(service, folder, round.histories);
      for (const counter of ['calls', 'steps', 'restarts'] as const)
        tally[counter] += result[counter];
      for (const gap of result.gaps) gaps.set(gap.text, gap);
      return result;
    });
    if (failure !== undefined) {
      const reason = [failure, ...crashConditionsNote(service)].join('\n');
      return { ...tally, gaps: [], failure: { reason, folder: path } };
    }
    removeTree(path);
  }
  removeTree(parent);
  return { ...tally, gaps: [...gaps.values()] };
}

export const crashConditionsNote = ({ crashRules }: LocalService): readonly string[] =>
  (crashRules?.conditions ?? []).map(
    (condition) =>
      `  A kill may have broken the failure model, in which a host crashes only if ${condition}.`,
  );

async function failureOf(check: () => Promise<RoundResult>): Promise<string | undefined> {
  try {
    return (await check()).violation;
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
