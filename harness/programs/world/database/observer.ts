/** # Observes a database server: runs the description's queries after each commit, and polls for lock waits */

import type { QueryResult } from '../../databases/wire/wire.ts';
import { asSimulator } from '../core/caller.ts';
import type { SimProgram } from '../core/simProgram.ts';
import type { DatabaseConnection, DatabaseConnections } from './connections.ts';
import { SERVER_PROFILES } from './kinds.ts';
import type { MonitorSession } from './monitorSession.ts';
import type { ServerState } from './serverState.ts';

const SKIPPED: QueryResult = { failure: 'locked', message: 'the server did not respond' };

export class DatabaseObserver {
  readonly #program: SimProgram;
  readonly #machine: ServerState;
  readonly #session: MonitorSession;
  readonly #connections: DatabaseConnections;
  #isStarted = false;
  #isDue = false;
  #isEvaluating = false;
  /** True if a commit may have happened while an evaluation was pending. */
  #mayHaveMissedCommit = false;
  /** The last lock wait reported for each connection. */
  #reportedWaits = new Map<DatabaseConnection, string>();

  constructor(
    program: SimProgram,
    machine: ServerState,
    session: MonitorSession,
    connections: DatabaseConnections,
  ) {
    this.#program = program;
    this.#machine = machine;
    this.#session = session;
    this.#connections = connections;
  }

  begin(): void {
    this.#isStarted = true;
    this.requestEvaluation();
  }

  /** Schedules the queries for after the current turn. A replica runs them only once it has taken over. */
  requestEvaluation(): void {
    const { config, failedPrimary } = this.#machine;
    const isPrimary = config.replicaOf === undefined || failedPrimary?.successor !== undefined;
    this.#isDue ||= this.#isStarted && isPrimary && config.queries.length > 0;
  }

  betweenTurns(): void {
    if (!this.#isDue || this.#program.isStopping) return;
    if (this.#isEvaluating) {
      // A commit may now go unseen, except in Redis, which executes the pending queries before any further command.
      this.#mayHaveMissedCommit = SERVER_PROFILES[this.#machine.config.kind].hasOwnTasks;
      return;
    }
    const { queries } = this.#machine.config;
    this.#isDue = false;
    this.#isEvaluating = true;
    this.#mayHaveMissedCommit = false;
    this.#session.run(
      (monitor) => monitor.evaluate(queries),
      (outcome) => {
        this.#isEvaluating = false;
        if (outcome !== undefined) this.#reportResults(outcome.result);
        else this.#isDue = false;
        if (outcome === undefined || this.#mayHaveMissedCommit)
          this.#reportResults(queries.map(() => SKIPPED));
      },
    );
  }

  #reportResults(results: readonly QueryResult[]): void {
    const machine = this.#machine;
    const text = JSON.stringify(results);
    if (text === machine.lastReportedResults || this.#program.isTerminated) return;
    machine.lastReportedResults = text;
    const of = machine.config.replicaOf ?? this.#program.machine.config.name;
    this.#program.addOutput({ type: 'committed', of, results });
  }

  /**
   * Called when the server is idle. If there are more unfinished statements than pending `flushes`, some may be waiting
   * for a lock. It then queries the lock waits, and returns true.
   */
  checkLockWaits(flushes: number): boolean {
    const connections = this.#connections;
    if (!connections.hasChanged || !SERVER_PROFILES[this.#machine.config.kind].hasOwnTasks)
      return false;
    connections.hasChanged = false;
    const busy = [...connections.all].filter(({ pending }) => pending.length > 0);
    for (const each of this.#reportedWaits.keys())
      if (!busy.includes(each)) this.#reportedWaits.delete(each);
    if (busy.length <= flushes || connections.all.size < 2 || this.#program.isStopping)
      return false;
    asSimulator(() =>
      this.#session.run(
        (monitor) => monitor.lockWaits(),
        (outcome) => this.#reportWaits(outcome?.result ?? []),
      ),
    );
    return true;
  }

  #reportWaits(waits: readonly (readonly [number, number])[]): void {
    const connections = [...this.#connections.all];
    for (const waiter of connections.filter(({ pending }) => pending.length > 0)) {
      const isHolder = ({ decoder }: DatabaseConnection): boolean =>
        waits.some(([from, to]) => from === waiter.decoder?.session && to === decoder?.session);
      const holders = connections.filter(isHolder).map(({ id }) => id.number);
      const text = `${waiter.pending[0]} ${holders}`;
      if (holders.length === 0 || this.#reportedWaits.get(waiter) === text) continue;
      this.#reportedWaits.set(waiter, text);
      this.#connections.report(waiter, { type: 'lockWait', holders });
    }
  }
}
