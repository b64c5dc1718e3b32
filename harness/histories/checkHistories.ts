/**
 * # Checking client histories
 *
 * Merges history files and checks that the result is linearizable (B7). Files in the project's own format are streamed
 * line by line, and only the data that the check needs is kept of each call.
 *
 * The files must cover every client that changed the state since the service started. Otherwise the effects of the
 * missing calls cannot be explained.
 */
import { statSync } from 'node:fs';
import { showCount } from '../../impl/support/counts.ts';
import { UsageError } from '../../impl/support/usageError.ts';
import {
  CallHistory,
  type CallModel,
  type HistoryCall,
  type HistoryOutcome,
} from '../../refinement/framework/linearizability.ts';
import { recordHistory } from '../record/recordHistory.ts';
import { InputFile, type InputSource } from '../traces/inputFile.ts';
import { NIL } from './edn.ts';
import { isJepsenHistory } from './ednFile.ts';
import { type JepsenOptions, JepsenReader } from './jepsen.ts';
import { HistoryReader, type RecordedCall } from './reader.ts';
import { describeReport, type HistoryReport, verdictOf } from './report.ts';

/**
 * Called periodically. Reading and checking each account for half of `total`, which is 0 for pipes. `note` has the
 * number of calls read or checked.
 */
export type HistoryProgress = (done: number, total: number, note: string) => void;

export interface HistoryCheckOptions extends JepsenOptions {
  readonly progress?: HistoryProgress;
  /** The time limit, in seconds, for searches with many candidate orders. */
  readonly time?: number | undefined;
  /** Called every second of such a search, with the elapsed time. */
  readonly searching?: (seconds: number) => void;
  /** Whether to build a record for the views. */
  readonly record?: boolean;
}

/** The model of each service's calls, keyed by the service name in the history's header. */
export type CallModels = Readonly<Record<string, () => CallModel>>;

const CALLS_PER_PROGRESS_REPORT = 10_000;

/**
 * Checks the files as one history. Throws a {@link UsageError} if their services or clocks differ, or if a file is
 * unreadable, incomplete or given twice.
 */
export function checkHistoriesOf(
  models: CallModels,
  sources: readonly InputSource[],
  options: HistoryCheckOptions = {},
): HistoryReport {
  const {
    progress = () => {},
    time,
    searching = () => {},
    record = false,
    ...jepsenOptions
  } = options;
  const readers: Reader[] = [];
  try {
    for (const source of sources) readers.push(openReader(source, jepsenOptions));
    const [first] = readers;
    if (first === undefined)
      throw new UsageError('No history file was given; specify at least one');
    requireCompatible(first, readers);
    const { service } = first.header;
    const size = readers.reduce((sum, reader) => sum + reader.size, 0);
    const history = readAll(models, first, readers, (calls) => {
      const bytes = readers.reduce((sum, { bytesRead }) => sum + bytesRead, 0);
      progress(bytes, 2 * size, `${showCount(calls)} calls read`);
    });
    const unit = first instanceof JepsenReader ? first.unit : 'nanoseconds';
    const deadline = new SearchDeadline(time, searching);
    const outcome = history.check({
      showTime: unit === 'events' ? String : formatMs,
      progress: (calls) => {
        const done = size + (size * calls) / Math.max(1, history.calls);
        progress(done, 2 * size, `${showCount(calls)} calls checked`);
      },
      isOver: () => deadline.isOver(),
    });
    const { calls, unanswered, clients, partitions } = history;
    const nilReads = first instanceof JepsenReader && first.nilReads;
    const report = {
      service,
      files: readers.map(({ path }) => path),
      calls,
      unanswered,
      clients,
      partitions,
      ...(nilReads && { nilReads }),
      ...(jepsenOptions.ignoreNilReads && { ignoreNilReads: true }),
      ...(nilReads && involvesNilRead(history, outcome) && { involvesNilRead: true }),
      ...(history.content.model.hasObservation === false && { hasObservation: false }),
      ...(deadline.isLate && { isLate: true }),
      outcome,
    };
    if (!record) return report;
    const message = describeReport(report);
    const metadata = { service, unit, message, isVacuous: verdictOf(report) === 'vacuous' };
    return { ...report, record: recordHistory(history, outcome, metadata) };
  } finally {
    for (const reader of readers) reader.close();
  }
}

function involvesNilRead({ content }: CallHistory<unknown>, outcome: HistoryOutcome): boolean {
  if (outcome.verdict !== 'refused') return false;
  const { calls, place } = outcome.violation;
  const ops = content.partitions.get(place.about ?? '')?.op ?? [];
  const rows = new Set(calls?.unexplained);
  const replies = ops.filter((_, row) => rows.has(row)).map((op) => content.model.showReply(op));
  return replies.some((reply) => reply === NIL || reply.startsWith(`${NIL}, version`));
}

/** A timeout that starts at the first call of `isOver`. */
class SearchDeadline {
  isLate = false;
  readonly #seconds: number;
  readonly #onTick: (seconds: number) => void;
  #start: number | undefined;
  #reportedSeconds = 0;

  constructor(seconds = Number.POSITIVE_INFINITY, onTick: (seconds: number) => void) {
    this.#seconds = seconds;
    this.#onTick = onTick;
  }

  isOver(): boolean {
    this.#start ??= performance.now();
    const elapsed = Math.floor((performance.now() - this.#start) / 1_000);
    if (elapsed > this.#reportedSeconds) {
      this.#reportedSeconds = elapsed;
      this.#onTick(elapsed);
    }
    this.isLate ||= elapsed >= this.#seconds;
    return this.isLate;
  }
}

type Reader = HistoryReader | JepsenReader;

/** Opens a native or Jepsen history, detecting the format from its first characters. */
function openReader(source: InputSource, jepsenOptions: JepsenOptions): Reader {
  const { initial, ignoreNilReads } = jepsenOptions;
  const file = new InputFile(source, 'history');
  const { path } = file;
  if (isJepsenHistory(file)) return JepsenReader.open(file, jepsenOptions);
  if (initial === undefined && !ignoreNilReads) return HistoryReader.open(file);
  file.close();
  if (ignoreNilReads)
    throw new UsageError(`${path} is not a Jepsen history; leave out --ignore-nil-reads`);
  throw new UsageError(
    `${path} is not a Jepsen history, so its initial state is known; leave out --initial`,
  );
}

function modelOf(models: CallModels, { path, header }: HistoryReader): CallModel {
  const model = Object.hasOwn(models, header.service) ? models[header.service] : undefined;
  if (model !== undefined) return model();
  const known = Object.keys(models).join(', ');
  throw new UsageError(
    `${path} is for the service "${header.service}"; this can check: ${known || 'nothing'}; `
      + 'for a system of your own, give its module before the histories',
  );
}

/** Histories can only be merged if they share a service and a clock, and are distinct files. */
function requireCompatible(first: Reader, readers: readonly Reader[]): void {
  const pathByInode = new Map<string, string>();
  for (const { path, header } of readers) {
    for (const field of ['service', 'clock'] as const) {
      if (header[field] === first.header[field]) continue;
      const one = first.header[field] ?? 'unknown';
      const other = header[field] ?? 'unknown';
      throw new UsageError(
        `${first.path} and ${path} do not agree on ${field} (${one} and ${other}); `
          + 'histories can only be merged if they were recorded on one machine, for one service',
      );
    }
    if (readers.length > 1 && header.clock === undefined) {
      throw new UsageError(
        `${path} does not identify its clock; check each history alone, `
          + 'or have one program record all calls',
      );
    }
    const { dev, ino } = statSync(path);
    const duplicate = pathByInode.get(`${dev}:${ino}`);
    if (duplicate !== undefined) {
      throw new UsageError(`${duplicate} and ${path} are the same file; give every history once`);
    }
    pathByInode.set(`${dev}:${ino}`, path);
  }
}

/** A Jepsen history has no clock, so it is the only file. `progress` gets the number of calls read. */
function readAll(
  models: CallModels,
  first: Reader,
  readers: readonly Reader[],
  progress: (calls: number) => void,
): CallHistory<unknown> {
  const history = new CallHistory<unknown>(
    first instanceof JepsenReader ? first.model : modelOf(models, first),
  );
  let start: bigint | undefined;
  const nextCall = (reader: Reader): HistoryCall<unknown> | undefined => {
    if (reader instanceof JepsenReader) return reader.next();
    const call = reader.next();
    if (call === undefined) return undefined;
    start ??= call.invoked;
    return callSince(start, call, reader);
  };
  for (const reader of readers) {
    for (let call = nextCall(reader); call !== undefined; call = nextCall(reader)) {
      history.add(call);
      if (history.calls % CALLS_PER_PROGRESS_REPORT === 0) progress(history.calls);
    }
  }
  return history;
}

/** Makes the times relative to `start`, so that they fit a `number` exactly. */
function callSince(
  start: bigint,
  { client, invoked, request, answer }: RecordedCall,
  { path, line }: HistoryReader,
): HistoryCall {
  const sinceStart = (time: bigint): number => {
    const number = Number(time - start);
    if (Number.isSafeInteger(number)) return number;
    throw new UsageError(
      `History ${path}, line ${line}: this was more than 104 days before or after the first call`,
    );
  };
  return {
    client,
    invoked: sinceStart(invoked),
    completed: answer && sinceStart(answer.completed),
    request: bytesOf(request),
    reply: answer && bytesOf(answer.reply),
  };
}

const bytesOf = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1');

const formatMs = (ns: number): string =>
  Number.isFinite(ns) ? `${(ns / 1e6).toFixed(3)} ms` : 'never';
