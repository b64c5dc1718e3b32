/**
 * # A restart must not change the past
 *
 * Recovery replays the log with today's code. If that has changed, or is not deterministic, the result may contradict
 * replies that clients have received. So the log of a user's service has two more things:
 *
 * - Each checkpoint has the *checksum* of the replies since the previous one.
 * - A clean stop appends a checkpoint with the *saved state*.
 *
 * After a wrong checksum or a fatal exception, the replayed state is invalid, until a later state in the log replaces it. If
 * none does, the server refuses to start.
 *
 * A saved state is loaded only if the replay has not led to it, and the log before it is kept. So unchanged code does
 * not lose a field that its snapshot lacks, and repaired code can get it back with `acceptreplay=N`. That option
 * *accepts* the replay from operation N on, whatever the checksums and saved states are. It works once: the next saved
 * state records N, which is then *used up*.
 *
 * `impl/main/rsl/codeChange.ts` covers the operations after the last checkpoint, and changed code whose replies are the same.
 */
import { chunksChecksum, extendChecksum, stateChecksum } from '../apps/checksum.ts';
import type { Service, ServiceClass } from '../apps/service.ts';
import { restoreFrom, runToCompletion, snapshotOf } from '../apps/snapshots.ts';
import type { SnapshotChunk } from '../framework/durable.ts';
import { DamagedStore } from '../storage/manifest.ts';
import { oneLine } from '../support/rateLimitedLog.ts';
import { UsageError } from '../support/usageError.ts';
import { messageOf } from '../trace/traceFile.ts';
import type { Batch } from './batch.ts';
import { replayBatch } from './executor.ts';
import type { SavedState } from './journal.ts';
import type { Message } from './messages.ts';
import { isExhaustion, ServiceFailure } from './serviceFailure.ts';
import { captureExecutor, restoreSnapshot, type SnapshotContext, tryCapture } from './snapshot.ts';
import { adoptState, type StateTransferContext } from './stateTransfer.ts';

export interface ReplayOptions {
  /** The value of `acceptreplay=`: from this operation on, the replay prevails over checksums and saved states. */
  readonly acceptFrom?: number | undefined;
  warn(warning: string): void;
}

type ReplayContext = StateTransferContext & SnapshotContext;

/** The operations from `from` up to `to`, which is not included. */
export interface OperationRange {
  readonly from: number;
  readonly to: number;
}

export const formatRange = ({ from, to }: OperationRange): string =>
  to - from === 1 ? `operation ${from}` : `operations ${from} to ${to - 1}`;

/** Replaces the service while the replayed state is invalid. */
class InvalidState implements Service {
  /** The message if the server refuses to start. */
  readonly reason: string;

  constructor(problem: string, advice: string) {
    this.reason = `${problem}. The data folder is unchanged. ${advice}`;
  }

  serialize(): Uint8Array {
    return new Uint8Array(0);
  }

  handleRequest(): Uint8Array {
    return new Uint8Array(0);
  }
}

export const CLEAN_STOP_ADVICE =
  'If the code has changed, which includes its dependencies and Node: stop the clients, and all servers that are not '
  + 'ready. Then start the previous code on those, wait until /readyz or `ironfleet status` shows them ready, and stop them with SIGTERM or Ctrl-C. The new '
  + 'code then starts from the saved states';

const MORE_RESOURCES_ADVICE =
  '. If it has succeeded before, start the server with more memory, or with node --stack-size=4000';

/** A later state in the log may make this one unnecessary, so an error of the service is not thrown. */
function loadOrInvalidate(service: ServiceClass, load: () => Service): Service {
  try {
    return load();
  } catch (error) {
    if (error instanceof DamagedStore) throw error;
    return new InvalidState(
      `The service ${service.serviceName} cannot read a state in its data: ${messageOf(error)}`,
      'If the code has changed, its deserialize must also read what the previous code wrote',
    );
  }
}

const checksumOf = (chunks: Iterator<Uint8Array>): number =>
  runToCompletion(chunksChecksum(chunks));

export class ReplayCheck {
  readonly #replica: ReplayContext;
  readonly #options: ReplayOptions;
  /** Cleared when the log shows that an earlier start has used it. */
  #acceptFrom: number | undefined;
  /** The values of `acceptreplay=` that earlier starts have used. */
  readonly #usedValues = new Set<number>();
  /** The operation of the latest state on disk. */
  #savedAt = 0;
  /** The operation of the latest snapshot from another replica. */
  #adoptedAt = 0;
  /** The operation of the latest state that has replaced a wrong replay, or 0. */
  correctedAt = 0;
  /** The operations whose replay was discarded for saved states, unless an earlier start has reported that. */
  #discarded: OperationRange | undefined;
  /** The operations since the latest state that have no checksum in the log. */
  #unchecked: OperationRange | undefined;
  /** `#pendingVotes` at the latest saved state. More at the end of the log show that the replica ran on after it. */
  #votesAtCleanStop = 0;
  /** The checksum of each operation that was replayed since the latest state. */
  #checksums: number[] = [];
  /** The first exception that no checksum or state has covered yet. The original execution may have had it too. */
  #exception: string | undefined;
  /** True from {@link requireSavedState} until the state is saved. */
  mustSaveState = false;

  constructor(replica: ReplayContext, options: ReplayOptions) {
    this.#replica = replica;
    this.#options = options;
    this.#acceptFrom = options.acceptFrom;
  }

  /** True while `acceptreplay=` is in force, and the state that results from the replay is not on disk yet. */
  get hasUnsavedAcceptance(): boolean {
    return this.#acceptFrom !== undefined;
  }

  /** Has the current state saved, because a replay of the latest operation might have another result. */
  requireSavedState(): void {
    this.mustSaveState = this.#replica.journal?.hasChecksums === true;
  }

  /** True if {@link saveState} is due. A running replica first completes the records that it has begun. */
  get maySaveState(): boolean {
    if (this.hasUnsavedAcceptance) return true;
    const { journal } = this.#replica;
    return (
      this.mustSaveState
      && journal?.pendingCheckpoint === undefined
      && journal?.storage.isQuiet === true
    );
  }

  /** True if a snapshot from another replica has replaced some of the replay that `acceptreplay=` accepts. */
  get isAcceptancePartial(): boolean {
    return this.#acceptsBefore(this.#adoptedAt);
  }

  /**
   * The option that accepts the results from this operation on. If that value is used up, the next unused one stands
   * for it.
   */
  optionToAccept(operation: number): string {
    return `acceptreplay=${this.#unusedValueFor(operation)}`;
  }

  #unusedValueFor(operation: number): number {
    let value = operation;
    while (this.#usedValues.has(value)) value++;
    return value;
  }

  /** Valid between the recovery and the first step. */
  get endsWithCleanStop(): boolean {
    const { operationsComplete } = this.#replica.executor;
    return this.#savedAt >= operationsComplete && this.#pendingVotes <= this.#votesAtCleanStop;
  }

  /** The operation of the latest state on disk. Recovery has replayed the later ones. */
  get savedAt(): number {
    return this.#savedAt;
  }

  /** The operation of the latest saved state that shows a change of the code, or 0. */
  get changedAt(): number {
    return this.#discarded?.to ?? 0;
  }

  /** Loads the snapshot at which the log begins. An `acceptreplay=` before it is void: that part is not replayed. */
  restore(chunks: Iterable<Uint8Array>): void {
    restoreSnapshot(this.#replica, chunks, (state) => this.#load(state));
    this.#onStateLoaded();
    if (this.#acceptsBefore(this.#savedAt)) this.#acceptFrom = undefined;
  }

  /** Adopts a snapshot that another replica has sent. */
  adopt(supply: Message & { type: 'appStateSupply' }): void {
    const { service, executor } = this.#replica;
    if (supply.operation <= executor.operationsComplete) return;
    const wasInvalid = executor.app instanceof InvalidState;
    const app = loadOrInvalidate(service, () => service.deserialize(supply.app));
    if (adoptState(this.#replica, supply, app) === 'ignore') return;
    this.#adoptedAt = supply.operation;
    if (wasInvalid) this.correctedAt = supply.operation;
    this.#onStateLoaded();
  }

  replay(batch: Batch): void {
    const { executor } = this.#replica;
    try {
      this.#checksums.push(replayBatch(this.#replica, batch));
    } catch (error) {
      const problem = `Operation ${executor.operationsComplete} of the log cannot be replayed: ${messageOf(error)}`;
      executor.app = new InvalidState(problem, CLEAN_STOP_ADVICE);
      replayBatch(this.#replica, batch); // Completes the operation, so that recovery can reach a later state.
    }
  }

  onException({ message, cause }: Error): void {
    const { operationsComplete } = this.#replica.executor;
    this.#exception ??= `. Operation ${operationsComplete} throws: ${oneLine(message)}${isExhaustion(cause) ? MORE_RESOURCES_ADVICE : ''}`;
  }

  /** Call after replaying up to a checkpoint without a checksum. */
  onUnchecked(): void {
    const to = this.#replica.executor.operationsComplete;
    if (this.#savedAt < to) this.#unchecked = { from: this.#savedAt, to };
  }

  /** Call after replaying up to a checkpoint with a checksum. */
  checkReplies({
    from,
    operation: to,
    checksum,
  }: Pick<SavedState, 'from' | 'operation' | 'checksum'>): void {
    const { executor, service } = this.#replica;
    if (executor.app instanceof InvalidState || this.#acceptsBefore(to)) return;
    // A checkpoint's record may be repeated after the snapshot that covers it.
    if (to <= this.#savedAt) return;
    const replayed = this.#checksums.slice(from - this.#savedAt, to - this.#savedAt);
    if (replayed.reduce(extendChecksum, 0) === checksum) {
      if (this.#unchecked === undefined) this.#exception = undefined;
      return;
    }
    executor.app = new InvalidState(
      `The service ${service.serviceName} now replies differently in ${formatRange({ from, to })} of its log, `
        + `so starting would change results that clients have received${this.#exception ?? ''}`,
      `${CLEAN_STOP_ADVICE}. If it is unchanged, the service is not deterministic, or its snapshot lacks some state: `
        + `\`ironfleet campaign\` with its file finds out which. To accept the new results, start once with ${this.optionToAccept(from)}`,
    );
  }

  /** Call after replaying up to a saved state. Loads it, unless the replayed state is valid, and equal or accepted. */
  onSavedState(record: SavedState): void {
    const { operation, correctedAt, accepted, chunks } = record;
    const { acceptFrom: value } = this.#options;
    for (const used of accepted) this.#usedValues.add(used);
    // If the run that saved this state had the same `acceptreplay=`, the option is used up.
    if (accepted[0] === value) this.#acceptFrom = undefined;
    // The value may stand for this operation, whose own number is used up; see `optionToAccept`.
    if (this.#acceptFrom !== undefined && value === this.#unusedValueFor(operation))
      this.#acceptFrom = Math.min(this.#acceptFrom, operation);
    this.checkReplies(record);
    // If that run had made all corrections so far, it has also warned of the discarded operations.
    if (correctedAt >= this.correctedAt) this.#discarded = undefined;
    const { executor } = this.#replica;
    const replayed = executor.app;
    if (replayed instanceof InvalidState || !this.#acceptsBefore(operation))
      restoreSnapshot(this.#replica, chunks, (state) =>
        this.#loadUnlessEqual([...state], replayed),
      );
    if (executor.app !== replayed) {
      if (correctedAt < operation)
        this.#discarded = { from: this.#discarded?.from ?? this.#savedAt, to: operation };
      this.correctedAt = operation;
    }
    this.#votesAtCleanStop = this.#pendingVotes;
    this.#onStateLoaded();
  }

  /** Call after the last record. Throws a {@link UsageError} if the server must not start. */
  finish(): void {
    const { app, operationsComplete: end } = this.#replica.executor;
    if (this.#acceptFrom !== undefined && this.#acceptFrom > end) {
      throw new UsageError(
        `acceptreplay=${this.#acceptFrom} is not an operation in the log of this server; start it without that option`,
      );
    }
    if (app instanceof InvalidState) throw new UsageError(app.reason);
    for (const warning of this.#warnings()) this.#options.warn(warning);
    this.#checksums = [];
  }

  /** A step that appends the current state to the log, unless it is there already. Returns the name of the action. */
  saveState(): string {
    const { executor, acceptor, journal } = this.#replica;
    const { operationsComplete: operation, maxBallotReflected: ballot, checkpoint } = executor;
    const { mustSaveState } = this;
    this.mustSaveState = false;
    if (operation === this.#savedAt && !this.hasUnsavedAcceptance) return 'idle';
    const reason = this.hasUnsavedAcceptance ? undefined : this.#replica.policy?.notSavedReason?.();
    if (reason !== undefined) {
      this.#options.warn(`The state is not saved, ${reason}`);
      return 'idle';
    }
    const { acceptFrom: value } = this.#options;
    const accepted = this.hasUnsavedAcceptance && value !== undefined ? [value] : [];
    const captured = mustSaveState ? tryCapture(this.#replica) : undefined;
    if (mustSaveState && captured === undefined) return 'idle';
    const chunks = this.#capture(captured);
    // Another result of its replay is expected, and shows no change of the code.
    if (mustSaveState) this.correctedAt = operation;
    const state = { operation, ballot, correctedAt: this.correctedAt, accepted };
    journal?.writeSavedState(state, chunks, acceptor.maxBallot);
    this.#acceptFrom = undefined;
    this.#savedAt = operation;
    executor.checkpoint = operation;
    // The protocol sees a step only if the checkpoint advances.
    return operation === checkpoint ? 'idle' : 'takeCheckpoint';
  }

  #capture(captured: Iterator<SnapshotChunk> | undefined): readonly SnapshotChunk[] {
    const { executor, service } = this.#replica;
    try {
      return Array.from({ [Symbol.iterator]: () => captured ?? captureExecutor(executor) });
    } catch (cause) {
      const problem = `the service ${service.serviceName} failed to serialise its state, so it is not saved`;
      throw new ServiceFailure(`${problem}: ${messageOf(cause)}`, { cause });
    }
  }

  #onStateLoaded(): void {
    this.#savedAt = this.#replica.executor.operationsComplete;
    this.#unchecked = undefined;
    this.#exception = undefined;
    this.#checksums = [];
  }

  /** The votes for operations after the checkpoint. The replica may have executed and answered them before a crash. */
  get #pendingVotes(): number {
    const { journal, executor } = this.#replica;
    return [...(journal?.voted.keys() ?? [])].filter((each) => each >= executor.operationsComplete)
      .length;
  }

  /** True if `acceptreplay=` is in force from an operation before this one. */
  #acceptsBefore(operation: number): boolean {
    return this.#acceptFrom !== undefined && this.#acceptFrom < operation;
  }

  #load(state: Iterable<Uint8Array>): Service {
    const { service } = this.#replica;
    return loadOrInvalidate(service, () => restoreFrom(service, state));
  }

  #loadUnlessEqual(state: readonly Uint8Array[], replayed: Service): Service {
    if (replayed instanceof InvalidState) return this.#load(state);
    if (checksumOf(state.values()) === checksumOf(snapshotOf(replayed))) return replayed;
    // The state may be the same in a new format. Loading it may unload the replayed one.
    const checksum = runToCompletion(stateChecksum(replayed));
    const saved = this.#load(state);
    if (saved instanceof InvalidState) return saved;
    return runToCompletion(stateChecksum(saved)) === checksum ? replayed : saved;
  }

  *#warnings(): Generator<string> {
    const { acceptFrom } = this.#options;
    if (this.#acceptFrom !== undefined) {
      const from = Math.max(this.#acceptFrom, this.#adoptedAt);
      const skipped =
        "Earlier ones are not: this server has replaced them with another server's snapshot";
      yield `The results from operation ${from} on are now those of the current code, whatever clients have received`
        + (this.isAcceptancePartial ? `. ${skipped}` : '');
      return;
    }
    if (acceptFrom !== undefined) {
      yield `acceptreplay=${acceptFrom} has no effect: it was used before, or the log begins later. Remove it`;
    }
    if (this.#discarded !== undefined) {
      yield `The service continues from its saved state, because replaying ${formatRange(this.#discarded)} has another `
        + 'result. This is expected after a change of its rules, and needs no action. Any field that its snapshot lacks has '
        + `been reset. Only to recover such a field: ${this.optionToAccept(this.#discarded.from)} would use the replay instead, `
        + 'and a changed rule would then change results that clients have received';
    }
    if (this.#unchecked !== undefined) {
      yield `The replay of ${formatRange(this.#unchecked)} is not checked, because the log has no checksums there. `
        + `If the code of the service has changed, so may results that clients have received${this.#exception ?? ''}`;
    }
  }
}
