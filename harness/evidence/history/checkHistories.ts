/**
 * # Checking what clients saw
 *
 * Puts history files together to one history and checks that it is linearizable (B7). Of files in
 * the project's own format, no more than a line each is in memory; of the calls, what the check needs.
 *
 * A client that was there but whose history is not given is no longer explained: a history is of
 * all clients that ever changed anything, from when the service began.
 */
import { statSync } from 'node:fs';
import { showCount } from '../../../impl/commandLine/counts.ts';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import {
  CallHistory,
  type CallModel,
  type HistoryOutcome,
} from '../../../refinement/framework/linearizability.ts';
import type { HistoryRecord } from '../record/history.ts';
import { recordHistory } from '../record/historyRecord.ts';
import { hasOperations } from './ednFile.ts';
import { type JepsenOptions, JepsenReader } from './jepsen.ts';
import { HistoryReader, type RecordedCall } from './reader.ts';
import { describeReport } from './report.ts';

/** What came of a check. */
export interface HistoryReport {
  readonly service: string;
  readonly files: readonly string[];
  readonly calls: number;
  /** Calls of unknown fate. */
  readonly unanswered: number;
  readonly clients: number;
  readonly partitions: number;
  /** Reads that were answered with nil in a history of Jepsen, where that tells nothing. */
  readonly nilReads?: number;
  readonly outcome: HistoryOutcome;
  /** Whether the time was up before all was decided. */
  readonly isLate?: boolean;
  /** If it was asked for. */
  readonly record?: HistoryRecord;
}

/**
 * Told every now and then how much of the work is done, of how much, where reading takes as many
 * units as checking; and how many calls have been read or checked. The total is 0 of pipes.
 */
export type HistoryProgress = (done: number, total: number, note: string) => void;

export interface CheckOptions extends JepsenOptions {
  readonly progress?: HistoryProgress;
  /** How long to search where there are many orders, in seconds. */
  readonly time?: number | undefined;
  /** Told every second for how many it has been searched there. */
  readonly searching?: (seconds: number) => void;
  /** Whether a record is made, for views. */
  readonly record?: boolean;
}

/** What calls of services mean, by the names that history files have. */
export type CallModels = Readonly<Record<string, () => CallModel>>;

/** How many calls are read between two reports of progress. */
const CALLS_A_REPORT = 10_000;

/**
 * Checks histories as one. Throws a {@link UsageError} if they are not of one service and clock, or
 * one of them cannot be read, is not complete, or is given twice.
 */
export function checkHistoriesOf(
  models: CallModels,
  paths: readonly string[],
  options: CheckOptions = {},
): HistoryReport {
  const { progress = () => {}, time, searching = () => {}, record = false, ...about } = options;
  const readers: Reader[] = [];
  try {
    for (const path of paths) readers.push(open(path, about));
    const [first] = readers;
    if (first === undefined) throw new UsageError('No history is given; give at least one');
    refuseStrangers(first, readers);
    const { service } = first.header;
    const history = new CallHistory(modelOf(models, first));
    const size = readers.reduce((sum, reader) => sum + reader.size, 0);
    readAll(readers, history, (read) => progress(read, 2 * size, `${count(history)} calls read`));
    const unit = first instanceof JepsenReader ? first.unit : 'nanoseconds';
    const patience = new Patience(time, searching);
    const outcome = history.check({
      showTime: unit === 'events' ? String : milliseconds,
      progress: (calls) => {
        const done = size + (size * calls) / Math.max(1, history.calls);
        progress(done, 2 * size, `${showCount(calls)} calls checked`);
      },
      isOver: () => patience.isOver(),
    });
    const { calls, unanswered, clients, partitions } = history;
    const nilReads = about.initial !== 'nil' && first instanceof JepsenReader && first.nilReads;
    const report = {
      service,
      files: paths,
      calls,
      unanswered,
      clients,
      partitions,
      ...(nilReads && { nilReads }),
      ...(patience.isLate && { isLate: true }),
      outcome,
    };
    if (!record) return report;
    const message = describeReport(report);
    return { ...report, record: recordHistory(history, outcome, { service, unit, message }) };
  } finally {
    for (const reader of readers) reader.close();
  }
}

/** A time that begins when it is first asked whether it is over. */
class Patience {
  isLate = false;
  readonly #seconds: number;
  readonly #tell: (seconds: number) => void;
  #start: number | undefined;
  #told = 0;

  constructor(seconds = Number.POSITIVE_INFINITY, tell: (seconds: number) => void) {
    this.#seconds = seconds;
    this.#tell = tell;
  }

  isOver(): boolean {
    this.#start ??= performance.now();
    const passed = Math.floor((performance.now() - this.#start) / 1_000);
    if (passed > this.#told) {
      this.#told = passed;
      this.#tell(passed);
    }
    this.isLate ||= passed >= this.#seconds;
    return this.isLate;
  }
}

type Reader = HistoryReader | JepsenReader;

/** A history of either kind: its first characters tell. */
function open(path: string, about: JepsenOptions): Reader {
  const isAbout = about.model !== undefined || about.initial !== undefined;
  if (hasOperations(path) ?? isAbout) return JepsenReader.open(path, about);
  if (about.initial === undefined) return HistoryReader.open(path);
  throw new UsageError(
    `${path} is no history of Jepsen, so it is known how its service begins; leave out --initial`,
  );
}

function modelOf(models: CallModels, reader: Reader): CallModel {
  if (reader instanceof JepsenReader) return reader.model;
  const { path, header } = reader;
  const model = Object.hasOwn(models, header.service) ? models[header.service] : undefined;
  if (model !== undefined) return model();
  const known = Object.keys(models).join(', ');
  throw new UsageError(
    `${path} is of a service "${header.service}"; this can check: ${known || 'nothing'}; `
      + 'for a system of your own, give its module before the histories',
  );
}

/** Histories are only put together if they are of one service, of one clock, and not one file. */
function refuseStrangers(first: Reader, readers: readonly Reader[]): void {
  const known = new Map<string, string>();
  for (const { path, header } of readers) {
    for (const what of ['service', 'clock'] as const) {
      if (header[what] === first.header[what]) continue;
      const [one, other] = [first.header[what] ?? 'unknown', header[what] ?? 'unknown'];
      throw new UsageError(
        `${first.path} and ${path} do not agree on ${what} (${one} and ${other}); `
          + 'histories are put together if they were recorded on one machine, of one service',
      );
    }
    if (readers.length > 1 && header.clock === undefined) {
      throw new UsageError(
        `${path} does not say of which clock its times are; check each history alone, `
          + 'or have one program record all calls',
      );
    }
    const { dev, ino } = statSync(path);
    const same = known.get(`${dev}:${ino}`);
    if (same !== undefined) {
      throw new UsageError(`${same} and ${path} are the same file; give every history once`);
    }
    known.set(`${dev}:${ino}`, path);
  }
}

/** Adds all calls. Times become numbers since the first call that is read, so they are exact. */
function readAll(
  readers: readonly Reader[],
  history: CallHistory,
  progress: (bytes: number) => void,
): void {
  let start: bigint | undefined;
  for (const reader of readers) {
    for (let call = reader.next(); call !== undefined; call = reader.next()) {
      start ??= call.invoked;
      add(history, call, start, reader);
      if (history.calls % CALLS_A_REPORT === 0) {
        progress(readers.reduce((sum, { bytesRead }) => sum + bytesRead, 0));
      }
    }
  }
}

function add(
  history: CallHistory,
  { client, invoked, request, answer }: RecordedCall,
  start: bigint,
  { path, line }: Reader,
): void {
  const since = (time: bigint): number => {
    const number = Number(time - start);
    if (Number.isSafeInteger(number)) return number;
    throw new UsageError(
      `History ${path}, line ${line}: this was more than 104 days before or after the first call`,
    );
  };
  history.add({
    client,
    invoked: since(invoked),
    completed: answer && since(answer.completed),
    request: bytesOf(request),
    reply: answer && bytesOf(answer.reply),
  });
}

const bytesOf = (bytes: Uint8Array): string =>
  Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1');

const milliseconds = (ns: number): string =>
  Number.isFinite(ns) ? `${(ns / 1e6).toFixed(3)} ms` : 'never';

const count = ({ calls }: CallHistory): string => showCount(calls);
