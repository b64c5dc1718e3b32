/** # Why a server has exited */
import { realpathSync } from 'node:fs';
import { FAULTS, type Fault, type FaultKind } from '../../programs/scenario.ts';
import { type Exit, GRACE_MS } from '../../programs/worldMessages.ts';
import type { ServerSetup } from './scenario.ts';

/** Earlier releases exit with this line if their own name does not resolve at startup. This release waits. */
const NO_SUCH_HOST = /^ERROR - Cannot listen on server\d+: no such host/;

interface ServerExit extends Exit {
  readonly time: number;
  /** The faults of this server so far. */
  readonly faults: readonly Fault[];
  readonly lastLine: () => string;
}

export function exitCauseOf(exit: ServerExit, { data, earlier }: ServerSetup) {
  const { code, signal, wasStopRequested, time, faults } = exit;
  const isDuring = (...kinds: readonly FaultKind[]): boolean =>
    faults.some((fault) => kinds.includes(fault.kind) && time <= fault.at + fault.for + GRACE_MS);
  if (code === undefined && signal === undefined) return 'uncaughtError';
  // A server without data has deleted its key, so it cannot start again.
  if (code === 0 && !data && faults.some(({ kind }) => FAULTS[kind].mayKill)) return 'deletedKey';
  if (wasStopRequested && (code === 0 || signal === 'SIGTERM')) return 'gracefulStop';
  if (signal && isDuring('pause', 'slow', 'slowDisk')) return 'stalledStop';
  if (!signal && (code === 1 || code === 2) && isDuring('fullDisk')) return 'fullDisk';
  const isEarlierRelease = earlier !== undefined && exit.file === realpathSync(earlier);
  if (isEarlierRelease && code === 2 && isDuring('dns') && NO_SUCH_HOST.test(exit.lastLine()))
    return 'knownOldBug';
  return wasStopRequested ? 'failedStop' : 'unexplained';
}
