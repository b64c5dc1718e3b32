/**
 * # Checking client histories
 *
 * Merges history files and checks that the result is linearizable (B7). Files in the project's own format are streamed
 * line by line, and only the data that the check needs is kept of each call.
 *
 * The files must cover every client that changed the state since the service started. Otherwise the effects of the
 * missing calls cannot be explained.
 */
import { showCount } from '../../impl/support/counts.ts';
import { UsageError } from '../../impl/support/usageError.ts';
import {
  CallHistory,
  type CallModel,
  type HistoryCall,
  type HistoryOutcome,
} from '../../refinement/framework/linearizability.ts';
import { recordHistory } from '../record/recordHistory.ts';
import { NIL } from './edn.ts';
import type { JepsenOptions, JepsenReader } from './jepsen.ts';
import type { HistoryReader, Nanoseconds, RecordedCall } from './reader.ts';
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

export type Reader = HistoryReader | JepsenReader;

/** At least one file, and the model of all calls. A Jepsen history has no clock, so it is the only file. */
export interface OpenHistory {
  readonly readers: readonly Reader[];
  readonly model: CallModel<unknown>;
}

const CALLS_PER_PROGRESS_REPORT = 10_000;

/** Checks the files as one history, and closes them. Throws a {@link UsageError} if one is malformed or incomplete. */
export function checkHistories(
  { readers, model }: OpenHistory,
  options: HistoryCheckOptions = {},
): HistoryReport {
  const { progress = () => {}, time, searching = () => {}, record, ignoreNilReads } = options;
  try {
    const first = readers[0] as Reader;
    const { service } = first.header;
    const size = readers.reduce((sum, reader) => sum + reader.size, 0);
    const history = readAll(model, readers, (calls) => {
      const bytes = readers.reduce((sum, { bytesRead }) => sum + bytesRead, 0);
      progress(bytes, 2 * size, `${showCount(calls)} calls read`);
    });
    const unit = 'model' in first ? first.unit : 'nanoseconds';
    const deadline = new SearchDeadline(time, searching);
    const outcome = history.check({
      startsGreedily: true,
      showTime: unit === 'events' ? String : formatMs,
      progress: (calls) => {
        const done = size + (size * calls) / Math.max(1, history.calls);
        progress(done, 2 * size, `${showCount(calls)} calls checked`);
      },
      isOver: () => deadline.isOver(),
    });
    const { calls, unanswered, clients, partitions } = history;
    const nilReads = 'model' in first && first.nilReads;
    const report = {
      service,
      files: readers.map(({ path }) => path),
      calls,
      unanswered,
      clients,
      partitions,
      ...(nilReads && { nilReads }),
      ...(ignoreNilReads && { ignoreNilReads: true }),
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

/** `progress` gets the number of calls read. */
function readAll(
  model: CallModel<unknown>,
  readers: readonly Reader[],
  progress: (calls: number) => void,
): CallHistory<unknown> {
  const history = new CallHistory(model);
  let start: Nanoseconds | undefined;
  const nextCall = (reader: Reader): HistoryCall<unknown> | undefined => {
    if ('model' in reader) return reader.next();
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
const callSince = (
  start: Nanoseconds,
  { client, invoked, completed, request, reply }: RecordedCall,
  reader: HistoryReader,
): HistoryCall => ({
  client,
  invoked: timeSince(start, invoked, reader),
  completed: completed === undefined ? undefined : timeSince(start, completed, reader),
  request,
  reply,
});

function timeSince(start: Nanoseconds, time: Nanoseconds, reader: HistoryReader): number {
  if (typeof start === 'number' && typeof time === 'number') return time - start;
  const elapsed = Number(BigInt(time) - BigInt(start));
  if (Number.isSafeInteger(elapsed)) return elapsed;
  throw new UsageError(
    `History ${reader.path}, line ${reader.line}: this was more than 104 days before or after the first call`,
  );
}

const formatMs = (ns: number): string =>
  Number.isFinite(ns) ? `${(ns / 1e6).toFixed(3)} ms` : 'never';
