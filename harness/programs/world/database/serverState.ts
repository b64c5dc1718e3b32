/** # The state of a real database server that survives its restarts within a behaviour */
import type { DatabaseConfig } from '../../worldMessages.ts';
import type { WorldMachine } from '../core/simProgram.ts';
import type { ServerDisk } from './serverDisk.ts';

export interface ServerState {
  readonly config: DatabaseConfig;
  readonly disk: ServerDisk;
  connectionCount: number;
  /** The last reported query results, as JSON. */
  lastReportedResults: string | undefined;
  /** The primary that this replica is taking over from, or has taken over from. */
  failedPrimary: WorldMachine | undefined;
}
