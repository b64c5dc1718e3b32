/** # What the simulator asks a database server: the description's queries after each commit, and who waits for locks */
import type { QueryResult } from '../../databases/wire/wire.ts';
import type { Program } from '../program.ts';
import { outside } from '../seams.ts';
import type { Connection, Connections } from './connections.ts';
import type { DatabaseMachine } from './databaseMachine.ts';
import { KINDS } from './kinds.ts';
import type { MonitorSession } from './monitorSession.ts';

const SKIPPED: QueryResult = { failure: 'locked', message: 'the server did not respond' };

export class Observer {
  readonly #program: Program;
  readonly #machine: DatabaseMachine;
  readonly #session: MonitorSession;
  readonly #connections: Connections;
  #hasBegun = false;
  #isDue = false;
  #isEvaluating = false;
  /** Whether a commit may have come while the evaluation waited. */
  #hasMissed = false;
  /** The wait that was last reported of each connection. */
  #waits = new Map<Connection, string>();

  constructor(
    program: Program,
    machine: DatabaseMachine,
    session: MonitorSession,
    connections: Connections,
  ) {
    [this.#program, this.#machine, this.#session] = [program, machine, session];
    this.#connections = connections;
  }

  begin(): void {
    this.#hasBegun = true;
    this.evaluateQueries();
  }

  /** Asks for an evaluation after the current turn. A replica has the queries only once it has taken over. */
  evaluateQueries(): void {
    const { order, replaces } = this.#machine;
    const isPrimary = order.replicaOf === undefined || replaces?.successor !== undefined;
    this.#isDue ||= this.#hasBegun && isPrimary && order.queries.length > 0;
  }

  betweenTurns(): void {
    if (!this.#isDue || this.#program.isStopping) return;
    if (this.#isEvaluating) {
      // Redis executes the queries before any further command.
      this.#hasMissed = KINDS[this.#machine.order.kind].hasOwnTasks;
      return;
    }
    const { queries } = this.#machine.order;
    [this.#isDue, this.#isEvaluating, this.#hasMissed] = [false, true, false];
    this.#session.run(
      (monitor) => monitor.evaluate(queries),
      (outcome) => {
        this.#isEvaluating = false;
        if (outcome !== undefined) this.#reportResults(outcome.result);
        else this.#isDue = false;
        if (outcome === undefined || this.#hasMissed)
          this.#reportResults(queries.map(() => SKIPPED));
      },
    );
  }

  #reportResults(results: readonly QueryResult[]): void {
    const machine = this.#machine;
    const text = JSON.stringify(results);
    if (text === machine.reported || this.#program.isOver) return;
    machine.reported = text;
    const of = machine.order.replicaOf ?? this.#program.machine.order.name;
    this.#program.tell({ type: 'committed', of, results });
  }

  /** Looks for lock waits if more statements are unfinished than wait for the disk. Returns whether it does. */
  atRest(flushes: number): boolean {
    const connections = this.#connections;
    if (!connections.hasChanged || !KINDS[this.#machine.order.kind].hasOwnTasks) return false;
    connections.hasChanged = false;
    const busy = [...connections.all].filter(({ pending }) => pending.length > 0);
    for (const each of this.#waits.keys()) if (!busy.includes(each)) this.#waits.delete(each);
    if (busy.length <= flushes || connections.all.size < 2 || this.#program.isStopping)
      return false;
    outside(() =>
      this.#session.run(
        (monitor) => monitor.lockWaits(),
        (outcome) => this.#reportWaits(outcome?.result ?? []),
      ),
    );
    return true;
  }

  #reportWaits(waits: readonly (readonly [number, number])[]): void {
    const all = [...this.#connections.all];
    for (const waiter of all.filter(({ pending }) => pending.length > 0)) {
      const isHolder = ({ decoder }: Connection): boolean =>
        waits.some(([from, to]) => from === waiter.decoder?.session && to === decoder?.session);
      const holders = all.filter(isHolder).map(({ id }) => id.number);
      const text = `${waiter.pending[0]} ${holders}`;
      if (holders.length === 0 || this.#waits.get(waiter) === text) continue;
      this.#waits.set(waiter, text);
      this.#connections.report(waiter, { type: 'lockWait', holders });
    }
  }
}
