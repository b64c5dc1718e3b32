/**
 * # A user's service whose failed calls have no effect
 *
 * Replicas run a user's class inside this one, which undoes each write that throws; see `undoLog.ts`.
 *
 * Release 0.7.0 kept the changes of such a write, and clients have seen them, so its logs must replay without undo. The
 * undo therefore begins at the *switch*, a request that servers put into the log; see `undoSwitch.ts`. Later snapshots
 * begin with the bytes of that request, which shows that the undo is on.
 *
 * The heap need not hold two instances. In a crowded one, a service *unloads* its instance into the undo log before
 * another state is loaded, such as a peer's. It is restored only if that state does not replace it after all.
 */
import assert from 'node:assert';
import { getHeapStatistics } from 'node:v8';
import { UNDO_SWITCH } from '../../spec/apps/undoSwitch.ts';
import { chunksChecksum } from '../apps/checksum.ts';
import type { Service, ServiceClass } from '../apps/service.ts';
import { deserializeInSteps, restoreFrom, snapshotOf } from '../apps/snapshots.ts';
import { isReadOnly } from '../rsl/reads.ts';
import { detached, isFatal, replyOf, withStackReserve } from '../rsl/serviceFailure.ts';
import { memoryOfProcess } from './stateBudget.ts';
import { StateReaders } from './stateReaders.ts';
import { copyOf, UndoLog } from './undoLog.ts';

export const SWITCH_BYTES: Uint8Array = Buffer.from(UNDO_SWITCH, 'latin1');

export const NOT_UNDONE = -1;

const NO_BYTES = new Uint8Array(0);

/** Recovery repeats each undo, so `operationsExecuted` counts one operation for this many bytes that it loads. */
const STATE_BYTES_PER_OPERATION = 4000;

/** An undo repeats a write a few calls deeper, and must not overflow the stack with one that has just fitted. */
const withRedoReserve = withStackReserve(1024);

/** A heap is crowded beyond this share. The state that is loaded next may be twice as large. */
const CROWDED_SHARE = 1 / 3;

/** The service whose instance was used last. */
interface Heap {
  user?: UndoingService;
}

const beginsWithSwitch = (bytes: Uint8Array): boolean =>
  SWITCH_BYTES.every((byte, index) => bytes[index] === byte);

const isSwitch = (bytes: Uint8Array): boolean =>
  bytes.length === SWITCH_BYTES.length && beginsWithSwitch(bytes);

export class UndoingService implements Service {
  /** How long the latest request's undo took; {@link NOT_UNDONE} after a successful write, else `undefined`. */
  undoMs: number | undefined;
  readonly #service: ServiceClass;
  readonly #heap: Heap;
  /** Absent while it is unloaded. */
  #instance: Service | undefined;
  /** That of the instance when it was unloaded. */
  #minCachedReplies = 0;
  /** The snapshot and the later writes from which an undo restores the state. Absent before the switch. */
  #log: UndoLog | undefined;
  readonly #readers = new StateReaders();
  #undoOperations = 0;

  constructor(service: ServiceClass, app: Service, isSwitched: boolean, heap: Heap) {
    this.#service = service;
    this.#instance = app;
    this.#log = isSwitched ? new UndoLog(service) : undefined;
    this.#heap = heap;
    heap.user = this;
  }

  /** The instance of the user's class. An undo replaces it with a restored one. */
  get userInstance(): Service {
    this.#heap.user = this;
    this.#instance ??= this.#log?.undo() ?? assert.fail();
    return this.#instance;
  }

  /** Frees the heap of the instance, unless it cannot be serialised. */
  unload(): void {
    if (this.#instance && this.#log?.capture(this.#instance)) this.#dropInstance();
  }

  #dropInstance(): void {
    this.#readers.finishAll();
    this.#minCachedReplies = this.minCachedReplies;
    this.#instance = undefined;
  }

  get isSwitched(): boolean {
    return this.#log !== undefined;
  }

  /** About how long an undo would take. */
  get expectedUndoMs(): number {
    return this.#log?.loadMs ?? 0;
  }

  handleRequest(request: Uint8Array): Uint8Array {
    this.undoMs = undefined;
    if (isSwitch(request)) {
      this.#log ??= new UndoLog(this.#service);
      return NO_BYTES;
    }
    const log = this.#log;
    if (log === undefined || isReadOnly(this.userInstance, request))
      return replyOf(this.userInstance, request);
    log.beforeWrite(this.userInstance);
    const outcome = this.#write(request);
    if (!(outcome instanceof Uint8Array)) {
      this.#undo(log);
      throw outcome;
    }
    log.afterWrite(request, outcome);
    this.undoMs = NOT_UNDONE;
    return outcome;
  }

  #write(request: Uint8Array): Uint8Array | Error {
    try {
      return withRedoReserve(() => replyOf(this.userInstance, request));
    } catch (error) {
      if (isFatal(error)) throw error;
      return detached(error);
    }
  }

  #undo(log: UndoLog): void {
    const startedAt = performance.now();
    this.#dropInstance();
    this.#instance = log.undo();
    this.undoMs = performance.now() - startedAt;
    this.#undoOperations += Math.floor(log.stateBytes / STATE_BYTES_PER_OPERATION);
  }

  serialize(): Uint8Array {
    const state = this.userInstance.serialize();
    return this.isSwitched ? Buffer.concat([SWITCH_BYTES, state]) : state;
  }

  snapshot(): Iterator<Uint8Array> {
    const app = this.userInstance;
    if (this.#log === undefined) return snapshotOf(app);
    const rest = app.snapshot
      ? this.#readers.track(snapshotOf(app), copyOf)
      : [this.#log.serialize(app)].values();
    return withFirst(SWITCH_BYTES, rest);
  }

  checksumInSteps(): Iterator<unknown, number> {
    const steps = this.userInstance.checksumInSteps?.();
    return steps ? this.#readers.track(steps, () => undefined) : chunksChecksum(this.snapshot());
  }

  reads(request: Uint8Array): boolean {
    const app = this.#instance;
    return app !== undefined && !isSwitch(request) && isReadOnly(app, request);
  }

  estimateReply(request: Uint8Array): number {
    return this.#instance?.estimateReply?.(request) ?? 0;
  }

  get usedBytes(): number {
    return this.#instance?.usedBytes ?? Number.NaN;
  }

  get requestsRefused(): number {
    return this.#instance?.requestsRefused ?? 0;
  }

  get operationsExecuted(): number {
    return (this.#instance?.operationsExecuted ?? 0) + this.#undoOperations;
  }

  get minCachedReplies(): number {
    return this.#instance?.minCachedReplies ?? this.#minCachedReplies;
  }
}

function withFirst(first: Uint8Array, rest: Iterator<Uint8Array>): Iterator<Uint8Array> {
  let isFirst = true;
  return {
    next(...args) {
      if (!isFirst) return rest.next(...args);
      isFirst = false;
      return { done: false, value: first };
    },
    return: () => rest.return?.() ?? { done: true, value: undefined },
  };
}

/** Separates the switch from the class's own chunks. Reads the first chunk. */
export function splitSnapshot(chunks: Iterator<Uint8Array>) {
  const first = chunks.next();
  const isSwitched = !first.done && isSwitch(first.value);
  return { isSwitched, own: first.done || isSwitched ? chunks : withFirst(first.value, chunks) };
}

/** Apply `limitedTo` first: the result does not have it. */
export function withUndo(service: ServiceClass): ServiceClass<UndoingService> {
  const userState = (state: Uint8Array): Uint8Array =>
    beginsWithSwitch(state) ? state.subarray(SWITCH_BYTES.length) : state;
  const heap: Heap = {};
  const unloadIfCrowded = (): void => {
    const isCrowded = getHeapStatistics().used_heap_size > CROWDED_SHARE * memoryOfProcess().heap;
    if (isCrowded) heap.user?.unload();
  };
  return {
    serviceName: service.serviceName,
    initialize: () => new UndoingService(service, service.initialize(), false, heap),
    deserialize(state) {
      unloadIfCrowded();
      const app = service.deserialize(userState(state));
      return new UndoingService(service, app, beginsWithSwitch(state), heap);
    },
    *deserializeInSteps(state) {
      unloadIfCrowded();
      const app = yield* deserializeInSteps(service, userState(state));
      return new UndoingService(service, app, beginsWithSwitch(state), heap);
    },
    restore(chunks) {
      unloadIfCrowded();
      const { isSwitched, own } = splitSnapshot(chunks[Symbol.iterator]());
      const app = restoreFrom(service, { [Symbol.iterator]: () => own });
      return new UndoingService(service, app, isSwitched, heap);
    },
  };
}
