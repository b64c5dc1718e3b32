/**
 * # Jepsen histories
 *
 * A call is an `:invoke` operation and its completion: `:ok` if it succeeded, `:fail` if it certainly had no effect, or
 * `:info` if its outcome is unknown. The reader pairs operations into calls. It supports
 *
 * - registers, with `:read`, `:write` and `:cas`;
 * - registers with versions, where each value is a pair of a version and a value, as in Jepsen's tests of etcd;
 * - counters, with `:add` and `:read`;
 * - many of any of these, where every value is a tuple with a key, as `jepsen.independent` has it;
 * - key-value stores, as in the logs that come with Porcupine: `:get`, `:put` and `:append`, with a `:key`.
 *
 * A value that the client does not know at invocation is nil, and the completion supplies it.
 */

import { UsageError } from '../../impl/support/usageError.ts';
import type { CallModel, HistoryCall } from '../../refinement/framework/linearizability.ts';
import { FileReader, readerOf } from '../traces/fileReader.ts';
import type { InputSource } from '../traces/inputFile.ts';
import type { CallRequest } from './callRequest.ts';
import { CounterCalls } from './counterCalls.ts';
import { EdnParser, type EdnValue, EMPTY_STRING, NIL, textOf } from './edn.ts';
import { type JepsenOperation, OperationFile } from './jepsenOperations.ts';
import { compareTimes, isInNanoseconds, type OperationTime, shownTime } from './jepsenTime.ts';
import { OperationOrder } from './operationOrder.ts';
import { RegisterCalls } from './registerCalls.ts';
import { VersionedRegisterCalls } from './versionedRegisterCalls.ts';

/** The system under test: one register, many registers, or counters. */
export const JEPSEN_MODELS = ['register', 'kv', 'counter'] as const;
export type JepsenModel = (typeof JEPSEN_MODELS)[number];

type Pair = readonly [EdnValue, EdnValue];

const isPair = (value: EdnValue): value is Pair => typeof value !== 'string' && value.length === 2;

const parsePair = (value: EdnValue): Pair | undefined => (isPair(value) ? value : undefined);

/** The structure of a history's values. A field is `undefined` while it is unknown. */
interface ValueLayout {
  readonly isCounter?: boolean | undefined;
  /** Whether each value is a tuple with a key. False if the key is in a separate field, `:key`. */
  readonly hasKeys?: boolean | undefined;
  /** Whether each value, without its key, is a pair with a version. */
  readonly hasVersions?: boolean | undefined;
}

/**
 * Infers what it can from one operation. A written pair is ambiguous: it may be a plain value. But the invocation
 * of a read or a cas shows the layout:
 *
 *           plain       versions          keys              both
 *     read  nil         [nil nil]         [key nil]         [key [nil nil]]
 *     cas   [old new]   [nil [old new]]   [key [old new]]   [key [nil [old new]]]
 */
function inferLayout({ type, kind, key, value }: JepsenOperation): ValueLayout {
  const isCounter = kind === 'read' ? undefined : kind === 'add';
  if (key !== undefined) return { isCounter, hasKeys: false, hasVersions: false };
  if (type !== ':invoke') return { isCounter };
  const isCas = kind === 'cas';
  /** True if the pair is a still unknown (nil) version followed by the request's argument. */
  const isVersioned = (pair: Pair): boolean =>
    pair[0] === NIL && (isCas ? parsePair(pair[1]) !== undefined : pair[1] === NIL);
  const pair = parsePair(value);
  if (isCas && value === NIL) return { isCounter };
  if (pair === undefined) return { isCounter, hasKeys: false, hasVersions: false };
  if (!isCas && kind !== 'read') return { isCounter };
  if (isVersioned(pair)) return { isCounter, hasKeys: false, hasVersions: true };
  const inner = parsePair(pair[1]);
  return {
    isCounter,
    hasKeys: !isCas || inner !== undefined,
    hasVersions: inner !== undefined && isVersioned(inner),
  };
}

/** With only writes, versions show in that every invocation leaves its version nil. */
function layoutOfWrites(operations: readonly JepsenOperation[]): Partial<ValueLayout> {
  const pairs = operations.flatMap(({ type, value }) =>
    type === ':invoke' ? [parsePair(value)] : [],
  );
  if (pairs.every((pair) => pair?.[0] === NIL)) return { hasKeys: false, hasVersions: true };
  return { hasVersions: pairs.every((pair) => pair && parsePair(pair[1])?.[0] === NIL) };
}

function serviceName(isCounter: boolean, hasKeys: boolean, hasKeyField: boolean): string {
  if (isCounter) return hasKeys || hasKeyField ? 'counters' : 'a counter';
  if (hasKeyField) return 'a key-value store';
  return hasKeys ? 'registers' : 'a register';
}

/** The decoded key, version and value of an operation. */
interface Payload {
  readonly key: string | undefined;
  readonly version: EdnValue;
  readonly value: EdnValue;
}

type JepsenCall = HistoryCall<CallRequest>;

/** A client, and its pending call if it has one. */
interface Process {
  readonly client: string;
  invocation: JepsenOperation | undefined;
  invoked: number;
  /** The number of invocations before that call's. */
  rank: number;
}

/** Facts about a Jepsen history that the file itself does not contain. */
export interface JepsenOptions {
  readonly model?: JepsenModel | undefined;
  /** The initial value, in EDN or JSON. */
  readonly initial?: string | undefined;
  /** If true, a read that returns nil matches any value, as in Knossos. By default it has found no value. */
  readonly ignoreNilReads?: boolean | undefined;
}

export class JepsenReader extends FileReader<OperationFile> {
  /** `service` describes the inferred model. Jepsen files never share a clock. */
  readonly header: { readonly service: string; readonly clock: undefined };
  readonly model: CallModel<CallRequest>;
  readonly unit: 'nanoseconds' | 'events';
  readonly #order: OperationOrder;
  /** Operations read ahead to infer the model, in reverse order. */
  readonly #lookahead: JepsenOperation[] = [];
  readonly #isCounter: boolean;
  readonly #hasKeys: boolean;
  readonly #hasVersions: boolean;
  readonly #processes = new Map<string, Process>();
  #invocations = 0;
  /** At the end of the file, the processes with a pending call, latest first. */
  #unfinished: Process[] | undefined;
  /** Undefined unless times are in nanoseconds. */
  readonly #firstTime: OperationTime | undefined;
  #lastTime: OperationTime | undefined;
  #now = 0;
  /** The time of the first invocation, from which all times count. */
  #start: number | undefined;
  #nilReads = 0;
  /** The magnitudes of the initial value and of all additions, which bound every sum. */
  #maxSum = 0;

  private constructor(file: OperationFile, { model, initial, ignoreNilReads }: JepsenOptions) {
    super(file);
    this.#order = new OperationOrder(file);
    // Each flag is `undefined` until `model` or an operation decides it. Read ahead until all three are decided.
    let isCounter = model && model === 'counter';
    let hasKeys = isCounter ? undefined : model && model === 'kv';
    let hasVersions = isCounter ? false : undefined;
    do {
      const operation = this.#order.next();
      if (operation === undefined) break;
      this.#lookahead.push(operation);
      const layout = inferLayout(operation);
      isCounter ??= layout.isCounter;
      hasKeys ??= layout.hasKeys;
      hasVersions ??= layout.hasVersions;
    } while (isCounter === undefined || hasKeys === undefined || hasVersions === undefined);
    if (hasVersions === undefined) {
      const layout = layoutOfWrites(this.#lookahead);
      hasKeys ??= layout.hasKeys;
      hasVersions = layout.hasVersions;
    }
    const [first] = this.#lookahead;
    this.#lookahead.reverse();
    if (first === undefined) {
      throw file.parseError('there are no client operations (with a numeric :process)');
    }
    if (isCounter === undefined) {
      throw file.parseError(
        `there are only reads; specify the model with --model ${JEPSEN_MODELS.join(', ')}`,
      );
    }
    this.#isCounter = isCounter;
    // If still undecided, all writes were invoked with pairs, which are taken to be `[key value]`.
    this.#hasKeys = hasKeys ?? true;
    this.#hasVersions = !isCounter && (hasVersions ?? false);
    const service = serviceName(isCounter, this.#hasKeys, first.key !== undefined);
    this.header = { service, clock: undefined };
    this.#firstTime =
      first.time !== undefined && isInNanoseconds(first.time) ? first.time : undefined;
    this.unit = this.#firstTime === undefined ? 'events' : 'nanoseconds';
    // Without `initial`, the values of a key-value store (with `:key`) start as "", and other models use their default.
    const value =
      initial === undefined ? first.key && EMPTY_STRING : parseInitialValue(initial, isCounter);
    if (isCounter && initial !== undefined) this.#maxSum = Math.abs(Number(value));
    if (isCounter) this.model = new CounterCalls(initial && value, ignoreNilReads);
    else if (this.#hasVersions) this.model = new VersionedRegisterCalls(value, ignoreNilReads);
    else this.model = new RegisterCalls(value, ignoreNilReads);
  }

  /**
   * Throws a UsageError if the file is unreadable or not a Jepsen history, or if no `model` is given and none can be
   * inferred.
   */
  static open(source: InputSource, options: JepsenOptions = {}): JepsenReader {
    return readerOf(new OperationFile(source), (file) => new JepsenReader(file, options));
  }

  /** The number of reads so far that returned nil. */
  get nilReads(): number {
    return this.#nilReads;
  }

  /** Returns the next call, or `undefined` after the last. Calls that never completed are returned at the end. */
  next(): JepsenCall | undefined {
    for (let operation = this.#read(); operation !== undefined; operation = this.#read()) {
      const call = this.#process(operation);
      if (call !== undefined) return call;
    }
    this.#unfinished ??= [...this.#processes.values()]
      .filter(({ invocation }) => invocation !== undefined)
      .sort((a, b) => b.rank - a.rank);
    const open = this.#unfinished.pop();
    return open?.invocation && this.#callOf(open, open.invocation);
  }

  #read(): JepsenOperation | undefined {
    return this.#lookahead.pop() ?? this.#order.next();
  }

  /** Returns the call that this operation completes, unless it certainly had no effect. */
  #process(operation: JepsenOperation): JepsenCall | undefined {
    const { type, process, time, line } = operation;
    this.#advanceTo(time);
    const open = this.#processOf(process);
    const { invocation } = open;
    if (type === ':invoke') {
      if (invocation !== undefined) {
        throw this.file.parseError(
          `process ${process} invokes while its previous call is pending`,
          line,
        );
      }
      this.#requireSupported(operation);
      this.#start ??= this.#now;
      open.invocation = operation;
      open.invoked = this.#elapsed;
      open.rank = this.#invocations++;
      return undefined;
    }
    if (invocation === undefined) {
      throw this.file.parseError(`process ${process} has no call to complete`, line);
    }
    open.invocation = undefined;
    if (type !== ':info' && operation.kind !== invocation.kind)
      throw this.#mismatch(operation, `has invoked ${invocation.f}, not ${operation.f}`);
    if (type === ':fail') return undefined;
    return this.#callOf(open, invocation, type === ':ok' ? operation : undefined);
  }

  #processOf(name: string): Process {
    let process = this.#processes.get(name);
    if (process === undefined) {
      process = { client: `process ${name}`, invocation: undefined, invoked: 0, rank: 0 };
      this.#processes.set(name, process);
    }
    return process;
  }

  #mismatch({ process, line }: JepsenOperation, problem: string): UsageError {
    return this.file.parseError(
      `process ${process} ${problem}; give each concurrent client its own :process`,
      line,
    );
  }

  get #elapsed(): number {
    return this.#now - (this.#start ?? 0);
  }

  /** If the order is known, no two events get the same time. */
  #advanceTo(time: OperationTime | undefined): void {
    const first = this.#firstTime;
    const last = this.#lastTime;
    this.#lastTime = time;
    const isTimed = time !== undefined;
    if (this.#order.isByTime && isTimed && last !== undefined && compareTimes(time, last) === 0)
      return;
    const shown = isTimed && first !== undefined ? shownTime(time, first) : 0;
    this.#now = Math.max(shown, this.#now + 1);
  }

  #requireSupported({ f, kind, line }: JepsenOperation): void {
    if (kind === 'append' && this.#hasVersions)
      throw this.file.parseError(`${f} is not supported for registers with versions`, line);
    if (kind !== undefined && (kind === 'read' || this.#isCounter === (kind === 'add'))) return;
    const supported = this.#isCounter
      ? ':read and :add'
      : ':read, :write, :cas, :get, :put and :append';
    throw this.file.parseError(`${f} is not supported, only ${supported}`, line);
  }

  /** Builds a call. Without `completion`, its outcome is unknown. */
  #callOf(
    { client, invoked }: Process,
    invocation: JepsenOperation,
    completion?: JepsenOperation,
  ): JepsenCall {
    const payload = this.#payloadOf(invocation);
    const answer = completion && this.#completedPayload(completion, payload);
    const version = completion && answer && this.#versionOf(answer, completion.line);
    return {
      client,
      invoked,
      completed: completion && this.#elapsed,
      request: this.#requestOf(invocation, answer ?? payload, version),
      reply: completion && answer && this.#replyOf(completion, answer),
    };
  }

  #requestOf(
    { kind = 'read', line }: JepsenOperation,
    { key, value }: Payload,
    version: number | undefined,
  ): CallRequest {
    const values = kind === 'read' ? [] : kind === 'cas' ? parsePair(value) : [value];
    if (values === undefined) {
      throw this.file.parseError(
        `a :cas needs an [expected new] pair, not ${abbreviate(value)}`,
        line,
      );
    }
    if (kind === 'add') this.#maxSum += Math.abs(this.#integerOf(value, 'counter values', line));
    if (this.#maxSum > Number.MAX_SAFE_INTEGER)
      throw this.file.parseError('the additions sum to 2^53 or more; use smaller amounts', line);
    if (kind === 'append' && !textOf(value).startsWith('"')) {
      throw this.file.parseError(`only strings can be appended, not ${abbreviate(value)}`, line);
    }
    return { f: kind, key, values: values.map(textOf), version };
  }

  #versionOf({ version }: Payload, line: number): number | undefined {
    return version === NIL ? undefined : this.#integerOf(version, 'versions', line);
  }

  #replyOf({ kind, line }: JepsenOperation, { value }: Payload): string {
    if (kind !== 'read') return 'ok';
    if (value === NIL) this.#nilReads++;
    else if (this.#isCounter) this.#integerOf(value, 'counter values', line);
    return textOf(value);
  }

  #integerOf(value: EdnValue, subject: string, line: number): number {
    if (isSafeInteger(value)) return Number(value);
    throw this.file.parseError(
      `${subject} must be integers below 2^53, not ${abbreviate(value)}`,
      line,
    );
  }

  /** Merges a completion's payload with that of its invocation, which normally has the written value already. */
  #completedPayload(operation: JepsenOperation, request: Payload): Payload {
    const isRead = operation.kind === 'read';
    const isKnown = !isRead && request.value !== NIL;
    const key = operation.key ?? (this.#hasKeys ? parsePair(operation.value)?.[0] : undefined);
    if (key !== undefined && key !== NIL && textOf(key) !== request.key)
      throw this.#mismatch(operation, `has not invoked a call on the key ${abbreviate(key)}`);
    if (isRead && operation.value === NIL) return { key: request.key, version: NIL, value: NIL };
    if (operation.value === NIL || (isKnown && !this.#hasVersions)) return request;
    const { version, value } = this.#payloadOf(operation);
    return { key: request.key, version, value: isKnown ? request.value : value };
  }

  #payloadOf({ key, value, line }: JepsenOperation): Payload {
    const tuple = key === undefined && this.#hasKeys ? parsePair(value) : ([key, value] as const);
    if (tuple === undefined) {
      throw this.file.parseError(
        `expected a value with a key, such as [3 nil], not ${abbreviate(value)}`,
        line,
      );
    }
    const pair =
      this.#hasVersions && tuple[1] !== NIL ? parsePair(tuple[1]) : ([NIL, tuple[1]] as const);
    if (pair === undefined) {
      throw this.file.parseError(
        `expected a value with a version, such as [1 3], not ${abbreviate(value)}`,
        line,
      );
    }
    return { key: tuple[0] && textOf(tuple[0]), version: pair[0], value: pair[1] };
  }
}

/** `Number` alone would round 1.0000000000000000001 to an integer. */
const isSafeInteger = (value: EdnValue): boolean =>
  typeof value === 'string' && /^-?\d+$/.test(value) && Number.isSafeInteger(Number(value));

/** Shortens a value for an error message. */
function abbreviate(value: EdnValue): string {
  const text = textOf(value);
  return text.length > 60 ? `${text.slice(0, 60)}…` : text;
}

/** Recognises an EDN value by its start. Rejects a bare word, such as a string whose quotes the shell removed. */
const EDN_LITERAL = /^(?:[-+\d:"#[{]|(?:nil|true|false)$)/;

/** Parses the argument of `--initial`. */
function parseInitialValue(text: string, isCounter: boolean): string {
  const value = normalisedOrEmpty(text);
  if (isCounter ? isSafeInteger(value) : EDN_LITERAL.test(value)) return value;
  const expected = isCounter ? 'an integer' : `an EDN value, such as 0, nil or '"text"'`;
  throw new UsageError(`--initial must be ${expected}, not ${text}`);
}

/** Returns an empty string unless the text is one valid value. */
function normalisedOrEmpty(text: string): string {
  try {
    return textOf(EdnParser.parse(text, isJson(text)));
  } catch {
    return '';
  }
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
