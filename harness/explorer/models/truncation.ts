/**
 * # Log truncation during membership changes
 *
 * A replica may truncate its log at an operation, discarding its earlier votes, once a quorum of that operation's
 * members has executed all earlier operations. Other replicas then fetch a snapshot from one of these. Former members
 * may be shut down once a log is truncated at the point where the new members take over. `membership.ts` models how
 * operations are chosen.
 *
 * Why it is safe: as long as a quorum of the current members survives, one of them has the state, or enough of them
 * have the votes.
 */
import { clause, type Verdict } from '../../../spec/framework/verdict.ts';
import type { Model, ParticipantsView, Visit } from '../engine/model.ts';
import {
  isQuorum,
  type MemberConfiguration,
  type Replicas,
  replicaOfLabel,
  subsets,
} from './membership.ts';

export interface ReplicaLog {
  /** How many operations it has executed. */
  readonly executed: number;
  /** The first operation that its log still has. */
  readonly start: number;
}

export type Logs = ReadonlyMap<string, ReplicaLog>;

const INVARIANT =
  'what was executed can be found out, as long as all members that may not leave have a quorum';

export class Truncation implements Model<Logs> {
  readonly name = 'logs';
  readonly actions = ['execute', 'truncate'];
  readonly checks = [INVARIANT];
  readonly participants: ParticipantsView<Logs, string> = {
    statesOf: (logs) => Object.fromEntries(logs),
    nameOf: replicaOfLabel,
  };
  readonly configurations: readonly MemberConfiguration[];
  readonly operations: number;

  constructor(configurations: readonly MemberConfiguration[], operations: number) {
    this.configurations = configurations;
    this.operations = operations;
  }

  membersAt(operation: number): Replicas {
    return this.configurations.findLast(({ from }) => from <= operation)?.members ?? '';
  }

  /** Whether a quorum of `members` has executed all operations before `operation`. */
  hasExecuted(members: Replicas, operation: number, logs: Logs): boolean {
    const names = [...logs.keys()].filter((name) => (logs.get(name)?.executed ?? 0) >= operation);
    return isQuorum(names, members);
  }

  /** Whether logs may be truncated at an operation. */
  mayTruncate(operation: number, logs: Logs): boolean {
    return this.hasExecuted(this.membersAt(operation), operation, logs);
  }

  /** Whether former members may be shut down, if their successors take over at operation `from`. */
  mayLeave(from: number, logs: Logs): boolean {
    return [...logs.values()].some(({ start }) => start >= from);
  }

  initial(): Logs[] {
    const names = new Set(this.configurations.flatMap(({ members }) => [...members]));
    return [new Map([...names].map((name) => [name, { executed: 0, start: 0 }]))];
  }

  successors(logs: Logs, visit: Visit<Logs, string>): void {
    for (const [name, replica] of logs) {
      const update = (change: Partial<ReplicaLog>) =>
        new Map(logs).set(name, { ...replica, ...change });
      const { executed, start } = replica;
      if (executed < this.operations) {
        visit(`${name}: execute operation ${executed}`, update({ executed: executed + 1 }));
      }
      for (let operation = start + 1; operation <= this.operations; operation++) {
        if (!this.mayTruncate(operation, logs)) continue;
        visit(`${name}: truncate before operation ${operation}`, update({ start: operation }));
      }
    }
  }

  actionOf(label: string): string {
    return label.split(' ', 2)[1] ?? '';
  }

  checkState(logs: Logs): Verdict {
    const needed = this.configurations.filter((_, index) => {
      const next = this.configurations[index + 1];
      return next === undefined || !this.mayLeave(next.from, logs);
    });
    const hasAllQuorums = (replicas: Replicas) =>
      needed.every(({ members }) => isQuorum(replicas, members));
    const survivors = subsets([...logs.keys()]).filter(hasAllQuorums);
    return clause(
      INVARIANT,
      survivors.every((replicas) => this.#canRecover(replicas, logs)),
    );
  }

  /** Whether these replicas hold the latest executed state, or an earlier state and the votes since. */
  #canRecover(replicas: Replicas, logs: Logs): boolean {
    const executed = Math.max(...[...logs.values()].map((replica) => replica.executed));
    const remaining = [...logs].filter(([name]) => replicas.includes(name));
    const snapshotAt = Math.max(...remaining.map(([, replica]) => replica.executed));
    for (let operation = snapshotAt; operation < executed; operation++) {
      const voters = remaining.filter(([, { start }]) => start <= operation).map(([name]) => name);
      if (!isQuorum(voters, this.membersAt(operation))) return false;
    }
    return true;
  }
}
