/** # Why a server has exited */
import { FAULTS, type Fault, type FaultKind } from '../../programs/scenario.ts';
import { type Exit, GRACE_MS } from '../../programs/worldMessages.ts';
import type { ServerSetup } from './scenario.ts';

interface ServerExit extends Exit {
  readonly time: number;
  /** The faults of this server so far. */
  readonly faults: readonly Fault[];
}

type FaultsAt = Pick<ServerExit, 'time' | 'faults'>;

const isDuring = ({ time, faults }: FaultsAt, ...kinds: readonly FaultKind[]): boolean =>
  faults.some((fault) => kinds.includes(fault.kind) && time <= fault.at + fault.for + GRACE_MS);

export const mayBeStalled = (exit: FaultsAt): boolean =>
  isDuring(exit, 'pause', 'slow', 'slowDisk');

export function exitCauseOf(exit: ServerExit, { data }: ServerSetup) {
  const { code, signal, wasStopRequested, faults } = exit;
  if (code === undefined && signal === undefined) return 'uncaughtError';
  // A server without data has deleted its key, so it cannot start again.
  if (code === 0 && !data && faults.some(({ kind }) => FAULTS[kind].mayKill)) return 'deletedKey';
  if (wasStopRequested && (code === 0 || signal === 'SIGTERM')) return 'gracefulStop';
  if (signal && mayBeStalled(exit)) return 'stalledStop';
  if (!signal && (code === 1 || code === 2) && isDuring(exit, 'fullDisk')) return 'fullDisk';
  return wasStopRequested ? 'failedStop' : 'unexplained';
}
