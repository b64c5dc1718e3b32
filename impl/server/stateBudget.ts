/**
 * # The memory budget of a service's state
 *
 * A server that keeps its state in memory crashes when memory runs out, and the other servers follow soon after. So the
 * state has a budget, equal on all servers, and each server checks at start-up that it has enough memory.
 *
 * The factors were measured on full key-value replicas. While receiving a snapshot, a server has two states in its
 * heap. While sending one, it has at worst the snapshot and the current state. In a chunked transfer, the receiver also
 * holds the message. If the receiver does not support chunks, or a trace is being recorded, the snapshot is sent as one
 * message. The sender then holds several copies: live, serialised, in the message, and in the network buffer.
 */

import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import { DEFAULT_STATE_BYTES } from '../apps/service.ts';
import { storedParameters } from '../storage/manifest.ts';
import { NodeDisk } from '../storage/nodeDisk.ts';
import { UsageError } from '../support/usageError.ts';

const MEBIBYTE = 2 ** 20;

/** The peak number of copies of the state in the heap, and the heap needed for everything else. */
const STATES_IN_HEAP = 2;
const HEAP_OVERHEAD_BYTES = 32 * MEBIBYTE;

/** The worst-case memory use of the process, as a multiple of the state's size, in nominal memory. */
const STATES_IN_MEMORY = 8;

/** A machine reports at least this share of its nominal memory. Its firmware and kernel reserve the rest. */
const REPORTED_SHARE = 0.85;

/** The memory available to a process, in bytes. */
export interface MemoryLimits {
  /** The heap's old generation, which holds long-lived objects. */
  readonly heap: number;
  /** The memory of the machine or container. */
  readonly total: number;
}

/** The share of the heap's limit that the young generation has by default, at most. */
const YOUNG_SHARE = 0.05;

/**
 * Returns the old generation's limit in bytes. V8 reports only the limit of the entire heap, and with a small
 * `--max-old-space-size` the young generation can be the larger part.
 */
function oldGenerationLimit(): number {
  const { NODE_OPTIONS = '' } = process.env;
  const flags = [NODE_OPTIONS, ...process.execArgv].join(' ');
  const match = [...flags.matchAll(/--max[-_]old[-_]space[-_]size=([1-9]\d*)/g)].at(-1);
  if (match !== undefined) return Number(match[1]) * MEBIBYTE;
  return (1 - YOUNG_SHARE) * getHeapStatistics().heap_size_limit;
}

export function memoryOfProcess(): MemoryLimits {
  // This is 0 if unknown, and exceeds the machine's memory if there is no limit.
  const constrained = process.constrainedMemory() || Number.POSITIVE_INFINITY;
  return {
    heap: oldGenerationLimit(),
    total: Math.min(totalmem(), constrained),
  };
}

/**
 * The default budget of a state. It is halved until it fits, so that servers with nearly the same
 * memory have the same default.
 */
export function defaultStateBytes(memory = memoryOfProcess()): number {
  let bytes = DEFAULT_STATE_BYTES;
  while (
    bytes > MEBIBYTE
    && bytes > Math.min(maxBudgetForHeap(memory), maxBudgetForMemory(memory))
  ) {
    bytes /= 2;
  }
  return bytes;
}

/** Returns the budget with which a data folder was created. It still applies if the available memory has changed. */
export function storedStateBytes(folder: string | undefined): number | undefined {
  if (folder === undefined) return undefined;
  const { storebytes } = storedParameters(new NodeDisk(folder));
  return typeof storebytes === 'number' ? storebytes : undefined;
}

/**
 * Checks a budget against the available memory. Throws a {@link UsageError} if the heap cannot hold the state, and
 * warns if a state transfer may exhaust the machine's memory. The `stored` budget cannot be changed, so it only causes
 * warnings. A default that was lowered causes one at the first start.
 */
export function checkStateBytes(
  bytes: number,
  warn: (warning: string) => void,
  memory = memoryOfProcess(),
  stored?: number,
): void {
  const defaultBytes = defaultStateBytes(memory);
  if (stored === undefined && bytes === defaultBytes && bytes < DEFAULT_STATE_BYTES) {
    warn(
      `The store gets storebytes=${formatMiB(bytes)}, which cannot be raised later. The usual `
        + `${formatMiB(DEFAULT_STATE_BYTES)} need ${formatMiB(STATES_IN_MEMORY * DEFAULT_STATE_BYTES)} of memory and `
        + `a heap of ${formatMiB(heapFor(DEFAULT_STATE_BYTES))}; this process has ${formatMiB(memory.total)} and `
        + formatMiB(memory.heap),
    );
  }
  if (bytes <= defaultBytes) return;
  if (bytes > maxBudgetForHeap(memory)) {
    const heap = Math.ceil(heapFor(bytes) / MEBIBYTE);
    const problem =
      `storebytes=${bytes} does not fit into the heap of this process, which would crash when the `
      + `store is full: start Node with --max-old-space-size=${heap}, which can be set in NODE_OPTIONS`;
    if (bytes !== stored) {
      throw new UsageError(
        `${problem}, or give all servers storebytes=${formatMiB(maxBudgetForHeap(memory))} or less`,
      );
    }
    warn(`The store was made with ${problem}`);
  } else if (bytes > maxBudgetForMemory(memory)) {
    warn(
      `storebytes=${bytes} may need up to ${formatMiB(STATES_IN_MEMORY * bytes)} of memory while a full `
        + `store is handed over, and there are ${formatMiB(memory.total)}; if that is too little, give `
        + `all servers storebytes=${formatMiB(maxBudgetForMemory(memory))} or less`,
    );
  }
}

const heapFor = (bytes: number): number => STATES_IN_HEAP * bytes + HEAP_OVERHEAD_BYTES;

const maxBudgetForHeap = ({ heap }: MemoryLimits): number =>
  (heap - HEAP_OVERHEAD_BYTES) / STATES_IN_HEAP;

const maxBudgetForMemory = ({ total }: MemoryLimits): number =>
  total / REPORTED_SHARE / STATES_IN_MEMORY;

/** Formats a size in the syntax of options. */
const formatMiB = (bytes: number): string => `${Math.max(1, Math.floor(bytes / MEBIBYTE))}MiB`;
