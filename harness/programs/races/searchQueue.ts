/** # The orders, bursts and crashes that `orderSearch.ts` has yet to run */
import type { GateOrder, ScenarioCall } from '../scenario.ts';

export type Call = NonNullable<ScenarioCall['request']>;

/** A group of jobs of one kind that send the same requests. A job is one run, such as one order of a pair. */
export interface Task {
  /** `further` is for triples, several preemptions, and alternating pairs. It is not searched exhaustively. */
  readonly kind: 'alone' | 'pair' | 'burst' | 'crash' | 'further';
  readonly calls: readonly Call[];
  /** The numbers of its jobs so far, and of those that have passed. */
  added: number;
  passed: number;
  /** True if one of its runs exceeded the gate's limit on choices, so that some orders were not found. */
  isTruncated: boolean;
  /** For a pair: the task of its orders with several preemptions. */
  further?: Task;
}

/** Lower numbers run first. `conflict` is for likely races, and `reduced` for orders beyond the exhaustive search. */
export const PRIORITY = { first: 0, early: 1, conflict: 2, other: 3, reduced: 4 };

export interface Job {
  readonly task: Task;
  readonly priority: number;
  readonly order: GateOrder;
  readonly preemptions: number;
  readonly crash?: { readonly atChoice: number; readonly program: string };
  /** Only for a burst: the response time of its request when that is sent alone. */
  readonly aloneMs?: number;
  /** Only for a burst: true if its request, when sent alone, kept working after the response. */
  readonly hasLateWork?: boolean;
}

/** Tasks of one priority take turns, so that a long request does not use up the campaign. */
export class JobQueue {
  size = 0;
  readonly #levels = Object.values(PRIORITY).map(() => new Map<Task, Job[]>());

  /** Infinite if the queue is empty. */
  get nextPriority(): number {
    const priority = this.#levels.findIndex(({ size }) => size > 0);
    return priority < 0 ? Number.POSITIVE_INFINITY : priority;
  }

  push(job: Job): void {
    const level = this.#levels[job.priority];
    const jobs = level?.get(job.task) ?? [];
    level?.set(job.task, jobs);
    jobs.push(job);
    this.size++;
  }

  /** Returns up to `count` jobs, all of the next priority. */
  take(count: number): readonly Job[] {
    const level = this.#levels[this.nextPriority] ?? new Map<Task, Job[]>();
    const taken: Job[] = [];
    // A task that is set again moves to the end, where this loop reaches it again.
    for (const [task, jobs] of level) {
      if (taken.length === count) break;
      taken.push(...jobs.splice(0, 1));
      level.delete(task);
      if (jobs.length > 0) level.set(task, jobs);
    }
    this.size -= taken.length;
    return taken;
  }
}
