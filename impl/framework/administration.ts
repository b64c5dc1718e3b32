/** # Operator requests to a host */
import type { EndPoint } from '../../spec/framework/environment.ts';

/** Offered by the hosts of a replicated service, each of which holds the complete state. */
export interface Administration {
  /** Makes another server the leader with one of the next steps. Returns the reason if that is not possible. */
  transferLeadership(successor: EndPoint): string | undefined;
  /** Returns why the state must not be backed up now, if so. */
  backupObstacle(): string | undefined;
  backup(): ServiceState;
}

/** A snapshot of a service. The caller pulls all chunks, between steps, or calls `return`. */
export interface ServiceState {
  readonly chunks: Iterator<Uint8Array>;
  /** Number of operations applied to this state. */
  readonly operation: number;
  /** True if the host is the leader, and so has executed every operation acknowledged to clients. */
  readonly leads: boolean;
}
