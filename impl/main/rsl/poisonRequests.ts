/**
 * # Requests that end the process
 *
 * A *poison* request fills the heap, or loops until the server is killed. It is in the log, so it would do the same after
 * each restart. A replica finds it in three runs:
 *
 * 1. The process ends without a clean stop.
 * 2. The next run records the first operation that it has never answered, executes it, and ends there.
 * 3. The next run records each request of that operation before it executes it, and ends there.
 *
 * From then on the request fails without being executed. Other replicas may have survived it, so `exhaustion.ts` decides
 * whether the failure stands. The checkpoint has the batch without the request, so that no recovery executes it.
 *
 * That decision needs every member. If a run ends without it, the next one executes the request again: the operator may
 * have removed the cause, and the missing member may never return.
 */
import { type Batch, batchOf } from '../../rsl/batch.ts';
import type { Replica } from '../../rsl/replica.ts';
import { PoisonError } from '../../rsl/serviceFailure.ts';
import { readCheckedFile, replaceCheckedFile } from '../../storage/checkedFile.ts';
import { type Disk, runStepsSync } from '../../storage/disk.ts';

/** Holds a {@link Suspect}, or null. */
const FILE = 'suspect';

/** An operation that this replica has not answered, except with the failure of its poison requests. */
interface Suspect {
  readonly operation: number;
  /** The indices of those requests in its batch. */
  readonly poison: readonly number[];
  /** The request that is being executed. */
  readonly running?: number;
}

export interface PoisonOptions {
  readonly disk: Disk;
  readonly hasCrashed: boolean;
  /** True if an earlier run may have answered the operation. Its requests then never count as poison. */
  mayHaveAnswered(operation: number): boolean;
}

export class PoisonRequests {
  readonly #replica: Replica;
  readonly #options: PoisonOptions;
  /** The operation in which the previous run has ended, if that is known. */
  readonly #inherited: Suspect | undefined;
  /** The suspect that is being executed, or was executed last. */
  #current: Suspect | undefined;
  #isSearching: boolean;

  /** Call after the other hooks of the replica's policy are set. */
  constructor(replica: Replica, options: PoisonOptions) {
    this.#replica = replica;
    this.#options = options;
    const file = readCheckedFile(options.disk, FILE);
    const stored: Suspect | null = typeof file === 'object' ? JSON.parse(file.content) : null;
    if (stored !== null) {
      const { operation, poison, running } = stored;
      const isUndecided = running === undefined && !options.mayHaveAnswered(operation);
      this.#inherited = { operation, poison: isUndecided ? [] : poison.concat(running ?? []) };
    }
    // Another program's file may have the name.
    this.#isSearching = file !== 'damaged' && (options.hasCrashed || stored !== null);
    if (!this.#isSearching) return;
    const { policy } = replica;
    const { beforeExecution, withholds } = policy;
    policy.beforeExecution = () => {
      if (this.#isSearching) this.#beforeOperation();
      beforeExecution?.();
    };
    policy.beforeRequest = (request) => this.#beforeRequest(request);
    policy.batchToReplay = (batch) => this.#withoutPoison(batch);
    policy.withholds = (executed) => {
      this.#afterOperation();
      return withholds?.(executed) === true;
    };
  }

  /** True if a request of this operation has failed without being executed. */
  hasSkipped(operation: number): boolean {
    return this.#current?.operation === operation && this.#current.poison.length > 0;
  }

  get #operation(): number {
    return this.#replica.executor.operationsComplete;
  }

  #beforeOperation(): void {
    const operation = this.#operation;
    if (operation === this.#inherited?.operation) this.#current = this.#inherited;
    else if (!this.#options.mayHaveAnswered(operation)) {
      this.#current = { operation, poison: [] };
      this.#store(this.#current);
    }
  }

  #beforeRequest(request: Uint8Array): PoisonError | undefined {
    const suspect = this.#current;
    if (!this.#isSearching || suspect === undefined || suspect !== this.#inherited)
      return undefined;
    const { requests = [] } = this.#replica.executor.decided?.batch ?? {};
    const running = requests.findIndex((each) => each.request === request);
    if (suspect.poison.includes(running)) return new PoisonError();
    this.#store({ ...suspect, running });
    return undefined;
  }

  /** Poison requests stay on record, because a crash may come before the state after them is saved. */
  #afterOperation(): void {
    const suspect = this.#current;
    if (!this.#isSearching || suspect === undefined) return;
    this.#isSearching = false;
    this.#store(suspect.poison.length > 0 ? suspect : null);
  }

  #withoutPoison(batch: Batch): Batch {
    if (!this.hasSkipped(this.#operation)) return batch;
    return batchOf(batch.requests.filter((_, index) => !this.#current?.poison.includes(index)));
  }

  #store(suspect: Suspect | null): void {
    runStepsSync(replaceCheckedFile(this.#options.disk, FILE, suspect));
  }
}
