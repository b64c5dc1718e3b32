/** # The messages between the scheduler and the preloaded library: see `databases/lockstep/lockstep.h` */
import { closeSync, constants, openSync, readSync, writeSync } from 'node:fs';

/** In the order of `enum record`. */
const KINDS = [
  ...(['wait', 'watch', 'wake', 'wakePipe', 'output', 'close', 'signal', 'signalThread'] as const),
  ...(['spawned', 'threadEnd', 'flushed', 'heartbeat'] as const),
  ...(['spawn', 'exists', 'accept', 'connect', 'resolve', 'write', 'truncate', 'flush'] as const),
];

/** In the order of `enum reason`. */
export const REASONS = ['event', 'lock', 'flush'] as const;

/** The channels that always exist. Connections have the numbers after them. */
export const SIGNALS = 1;
export const LISTENER = 2;

/** A message from a *task*, a process or thread of the server. The meaning of `a`, `b` and `text` depends on `kind`. */
export interface TaskRecord {
  readonly kind: (typeof KINDS)[number] | undefined;
  readonly a: number;
  readonly b: number;
  readonly text: string;
}

/** In microseconds. */
export interface Clock {
  readonly wall: number;
  readonly uptime: number;
}

/** A message that lets a task run until it waits, or answers its request. It mirrors `struct turn`. */
export interface TaskTurn {
  readonly clock: Clock;
  /** A bit mask of the signals to deliver. */
  readonly signals?: number;
  /** The pid of a child process that has exited, or 0. */
  readonly ended?: number;
  readonly reportsWrites: boolean;
  readonly hasTickingClock: boolean;
  readonly results: readonly number[];
}

/** A record is four doubles: `kind`, `a`, `b` and the length of `text`, which follows, padded to this size. */
const RECORD_BYTES = 32;
/** As large as a FIFO, so that a read never ends within a record. */
const receiveBuffer = new Float64Array(65_536 / Float64Array.BYTES_PER_ELEMENT);
const turnBuffer = new Float64Array(9);

/** Opens a FIFO for reading only, without waiting for a writer. */
export function openReader(path: string): number {
  const writer = openSync(path, constants.O_RDWR);
  try {
    return openSync(path, 'r');
  } finally {
    closeSync(writer);
  }
}

/** The two FIFOs of a task. `send` and `receive` block. */
export class Fifos {
  readonly #turns: number;
  readonly #records: number;

  constructor(folder: string, task: number) {
    this.#turns = openSync(`${folder}/turns.${task}`, constants.O_RDWR);
    this.#records = openReader(`${folder}/records.${task}`);
  }

  send({ clock, signals = 0, ended = 0, reportsWrites, hasTickingClock, results }: TaskTurn): void {
    const flags = [Number(reportsWrites), Number(hasTickingClock)];
    turnBuffer.set([clock.wall, clock.uptime, signals, ended, ...flags, ...results]);
    writeSync(this.#turns, turnBuffer);
  }

  /** Returns no records if the task's process has ended. */
  receive(): readonly TaskRecord[] {
    const length = readSync(this.#records, receiveBuffer);
    const records: TaskRecord[] = [];
    for (let start = 0; start < length; start += RECORD_BYTES) {
      const index = start / Float64Array.BYTES_PER_ELEMENT;
      const [kind = -1, a = 0, b = 0, textBytes = 0] = receiveBuffer.subarray(index, index + 4);
      const text = textBytes && Buffer.from(receiveBuffer.buffer, start + RECORD_BYTES, textBytes);
      records.push({ kind: KINDS[kind], a, b, text: text ? text.toString() : '' });
      start += Math.ceil(textBytes / RECORD_BYTES) * RECORD_BYTES;
    }
    return records;
  }

  close(): void {
    closeSync(this.#turns);
    closeSync(this.#records);
  }
}
