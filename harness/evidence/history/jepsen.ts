/**
 * # Histories of Jepsen
 *
 * Clients ask (`:invoke`) and are answered (`:ok`); or it is certain that a call had no effect (`:fail`), or
 * unknown (`:info`). This gives the calls that operations make up, to
 *
 * - registers, with `:read`, `:write` and `:cas`;
 * - registers with versions, where each value is a pair of a version and a value, as in Jepsen's tests of etcd;
 * - counters, with `:add` and `:read`;
 * - many of any of these, where every value is a tuple with a key, as `jepsen.independent` has it;
 * - key-value stores, as in the logs that come with Porcupine: `:get`, `:put` and `:append`, with a `:key`.
 *
 * What a client does not know when it asks is nil, and the completion tells it.
 */
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import type { CallModel } from '../../../refinement/framework/linearizability.ts';
import { FileReader, readerOf } from '../trace/fileReader.ts';
import { type AskedCall, writeAsked } from './askedCall.ts';
import { CounterCalls } from './counterCalls.ts';
import { canonical, endOf, formsIn, NIL } from './edn.ts';
import { type Operation, OperationFile } from './jepsenOperations.ts';
import type { RecordedCall } from './reader.ts';
import { RegisterCalls } from './registerCalls.ts';
import { VersionedRegisterCalls } from './versionedRegisterCalls.ts';

/** What a history can be of: one register, many, or counters. */
export const JEPSEN_MODELS = ['register', 'kv', 'counter'] as const;
export type JepsenModel = (typeof JEPSEN_MODELS)[number];

const FUNCTIONS: Readonly<Record<string, AskedCall['f']>> = {
  ':read': 'read',
  ':get': 'read',
  ':write': 'write',
  ':put': 'write',
  ':cas': 'cas',
  ':append': 'append',
  ':add': 'add',
};

/** The elements of a value that has two. */
function pairIn(value: string): readonly [string, string] | undefined {
  const [first, second, ...others] = value.startsWith('[') ? formsIn(value) : [];
  return first === undefined || second === undefined || others.length > 0
    ? undefined
    : [first, second];
}

/** What the values of a history are like, as far as that is known. */
interface Shape {
  readonly isCounter?: boolean | undefined;
  /** Whether each value is a tuple with a key. */
  readonly hasKeys?: boolean | undefined;
  /** Whether each value, without its key, is a pair with a version. */
  readonly hasVersions?: boolean | undefined;
}

/** What an operation tells. A pair that is written may be just a value. */
function shapeOf({ type, f, key, value }: Operation): Shape {
  const isCounter = FUNCTIONS[f] === 'read' ? undefined : f === ':add';
  if (key !== undefined) return { isCounter, hasKeys: false, hasVersions: false };
  if (type !== ':invoke') return { isCounter };
  const isCas = FUNCTIONS[f] === 'cas';
  /** Whether this is a version that is not known yet, and what is asked. */
  const isVersioned = (pair: readonly [string, string]): boolean =>
    pair[0] === NIL && (isCas ? pairIn(pair[1]) !== undefined : pair[1] === NIL);
  const pair = pairIn(value);
  if (pair === undefined) {
    return isCas && value === NIL
      ? { isCounter }
      : { isCounter, hasKeys: false, hasVersions: false };
  }
  if (!isCas && FUNCTIONS[f] !== 'read') return { isCounter };
  if (isVersioned(pair)) return { isCounter, hasKeys: false, hasVersions: true };
  const inner = pairIn(pair[1]);
  return {
    isCounter,
    hasKeys: !isCas || inner !== undefined,
    hasVersions: inner !== undefined && isVersioned(inner),
  };
}

/** What an operation says, apart from what it does. */
interface Said {
  readonly key: string | undefined;
  readonly version: string;
  readonly value: string;
}

interface OpenCall {
  readonly asked: Operation;
  readonly invoked: bigint;
}

/** A history of Jepsen, and what to know of it that it does not say. */
export interface JepsenOptions {
  readonly model?: JepsenModel | undefined;
  /** The value at the beginning, in EDN. */
  readonly initial?: string | undefined;
}

export class JepsenReader extends FileReader<OperationFile> {
  /** What it is of, in words; times of two such files are of no common clock. */
  readonly header: { readonly service: string; readonly clock: undefined };
  readonly model: CallModel;
  readonly unit: 'nanoseconds' | 'events';
  readonly #order: OperationOrder;
  /** Operations that were read to find out what the history is of; the next one is the last. */
  readonly #first: Operation[] = [];
  readonly #isCounter: boolean;
  readonly #hasKeys: boolean;
  readonly #hasVersions: boolean;
  readonly #open = new Map<string, OpenCall>();
  #now = 0;
  #nilReads = 0;

  private constructor(file: OperationFile, { model, initial }: JepsenOptions) {
    super(file);
    this.#order = new OperationOrder(file);
    let isCounter = model && model === 'counter';
    let hasKeys = isCounter ? undefined : model && model === 'kv';
    let hasVersions = isCounter ? false : undefined;
    do {
      const operation = this.#order.next();
      if (operation === undefined) break;
      this.#first.push(operation);
      const shape = shapeOf(operation);
      isCounter ??= shape.isCounter;
      hasKeys ??= shape.hasKeys;
      hasVersions ??= shape.hasVersions;
    } while (isCounter === undefined || hasKeys === undefined || hasVersions === undefined);
    const [first] = this.#first;
    this.#first.reverse();
    if (first === undefined) {
      throw file.wrong('there is no operation of a client, whose :process is a number');
    }
    if (isCounter === undefined) {
      throw file.wrong(`there are only reads; say of what by --model ${JEPSEN_MODELS.join(', ')}`);
    }
    this.#isCounter = isCounter;
    this.#hasKeys = hasKeys ?? true;
    this.#hasVersions = !isCounter && (hasVersions ?? false);
    const store = first.key === undefined ? 'registers' : 'a key-value store';
    const single = isCounter ? 'a counter' : 'a register';
    const service = this.#hasKeys || first.key ? (isCounter ? 'counters' : store) : single;
    this.header = { service, clock: undefined };
    this.unit = first.time === undefined ? 'events' : 'nanoseconds';
    const value = initial === undefined ? first.key && '""' : valueIn(initial, isCounter);
    this.model = isCounter
      ? new CounterCalls(initial && value)
      : this.#hasVersions
        ? new VersionedRegisterCalls(value)
        : new RegisterCalls(value);
  }

  /**
   * Throws a UsageError if the file cannot be read or is no such history, and if it does not say what it
   * is of and no `model` is given.
   */
  static open(path: string, options: JepsenModel | JepsenOptions = {}): JepsenReader {
    const about = typeof options === 'string' ? { model: options } : options;
    return readerOf(new OperationFile(path), (file) => new JepsenReader(file, about));
  }

  /** How many reads of registers were answered with nil so far. */
  get nilReads(): number {
    return this.#nilReads;
  }

  /** The next call that ended, and behind them those that did not; nothing after the last. */
  next(): RecordedCall | undefined {
    for (let operation = this.#read(); operation !== undefined; operation = this.#read()) {
      const call = this.#take(operation);
      if (call !== undefined) return call;
    }
    const [open] = this.#open;
    if (open === undefined) return undefined;
    this.#open.delete(open[0]);
    return this.#callOf(open[1]);
  }

  #read(): Operation | undefined {
    return this.#first.pop() ?? this.#order.next();
  }

  /** Gives a call if it ends here and may have had an effect. */
  #take(operation: Operation): RecordedCall | undefined {
    const { type, process, time = 0, line } = operation;
    // Where the order is known, two events are never at once.
    this.#now = this.#order.isByTime ? time : Math.max(time, this.#now + 1);
    const open = this.#open.get(process);
    if (type === ':invoke') {
      if (open !== undefined) {
        throw this.file.wrong(`process ${process} invokes while its last call is not over`, line);
      }
      this.#requireKnown(operation);
      this.#open.set(process, { asked: operation, invoked: BigInt(this.#now) });
      return undefined;
    }
    if (open === undefined) {
      throw this.file.wrong(`process ${process} has no call that could end here`, line);
    }
    this.#open.delete(process);
    if (type === ':fail') return undefined;
    return this.#callOf(open, type === ':ok' ? operation : undefined);
  }

  #requireKnown({ f, line }: Operation): void {
    const known = FUNCTIONS[f];
    if (known !== undefined && (known === 'read' || this.#isCounter === (known === 'add'))) return;
    const all = this.#isCounter ? ':read and :add' : ':read, :write, :cas, :get, :put and :append';
    throw this.file.wrong(`${f} is not known here, only ${all}`, line);
  }

  /** A call of unknown fate, or one that was answered. */
  #callOf({ asked, invoked }: OpenCall, answered?: Operation): RecordedCall {
    const said = this.#saidBy(asked);
    const answer = answered && this.#answeredBy(answered, said);
    const call = {
      client: `process ${asked.process}`,
      invoked,
      request: writeAsked(this.#askedBy(asked, answer ?? said)),
    };
    if (answered === undefined || answer === undefined) return { ...call, answer: undefined };
    const reply = this.#replyIn(answered, answer);
    return { ...call, answer: { completed: BigInt(this.#now), reply: Buffer.from(reply) } };
  }

  #askedBy({ f, line }: Operation, { key, value }: Said): AskedCall {
    const known = FUNCTIONS[f] as AskedCall['f'];
    const values = known === 'read' ? [] : known === 'cas' ? pairIn(value) : [value];
    if (values === undefined) {
      throw this.file.wrong(
        `a :cas has what it expects and what it sets, not ${brief(value)}`,
        line,
      );
    }
    if (known === 'add') this.#requireNumber(value, line);
    if (known === 'append' && !value.startsWith('"')) {
      throw this.file.wrong(`only texts can be appended, not ${brief(value)}`, line);
    }
    return { f: known, key, values };
  }

  #replyIn({ f, line }: Operation, { version, value }: Said): string {
    const reads = FUNCTIONS[f] === 'read';
    if (reads && value !== NIL && this.#isCounter) this.#requireNumber(value, line);
    if (reads && value === NIL && !this.#isCounter) this.#nilReads++;
    if (this.#hasVersions) return `[${version} ${reads ? value : NIL}]`;
    return reads ? value : 'ok';
  }

  #requireNumber(value: string, line: number): void {
    if (Number.isSafeInteger(Number(value))) return;
    throw this.file.wrong(`counters have whole numbers, not ${brief(value)}`, line);
  }

  /** What is known of a call that was answered. What a client writes it mostly knows when it asks. */
  #answeredBy(operation: Operation, asked: Said): Said {
    const isKnown = FUNCTIONS[operation.f] !== 'read' && asked.value !== NIL;
    if (operation.value === NIL || (isKnown && !this.#hasVersions)) return asked;
    const { version, value } = this.#saidBy(operation);
    return { key: asked.key, version, value: isKnown ? asked.value : value };
  }

  #saidBy({ key, value, line }: Operation): Said {
    const tuple = key === undefined && this.#hasKeys ? pairIn(value) : ([key, value] as const);
    if (tuple === undefined) {
      throw this.file.wrong(
        `each value has a key here, as in [3 nil], but not ${brief(value)}`,
        line,
      );
    }
    const pair = this.#hasVersions ? pairIn(tuple[1]) : ([NIL, tuple[1]] as const);
    if (pair === undefined) {
      throw this.file.wrong(
        `each value has a version here, as in [1 3], but not ${brief(value)}`,
        line,
      );
    }
    return { key: tuple[0], version: pair[0], value: pair[1] };
  }
}

/** A value in a message. */
const brief = (value: string): string => (value.length > 60 ? `${value.slice(0, 60)}…` : value);

/** A value that a user gives. */
function valueIn(text: string, isCounter: boolean): string {
  const form = text.trim();
  const value = isWhole(form) ? canonical(form) : '';
  const isValue = isCounter
    ? Number.isSafeInteger(Number(value || NIL))
    : /^(?:[-+\d:"#[{]|(?:nil|true|false)$)/.test(value);
  if (isValue) return value;
  const known = isCounter
    ? 'a whole number'
    : `as it is in the history, such as 0, nil or '"text"'`;
  throw new UsageError(`--initial is ${known}, not ${text}`);
}

function isWhole(form: string): boolean {
  try {
    return endOf(`${form} `, 0) === form.length;
  } catch {
    return false;
  }
}

/**
 * The order in which operations happened. It is that of `:index`, where operations have one: the lines of a file may
 * be in another, as when clients have written a file each, and these were put together. Without `:index` it is that
 * of `:time`, and without both that of the lines.
 *
 * As long as the index of an operation is its place in the file, nothing can come before it any more. So a file that
 * Jepsen has written is read on the way; any other is read as a whole.
 */
export class OperationOrder {
  readonly #file: OperationFile;
  /** All operations from the first on whose index is not its place; the next one is the last. */
  #rest: Operation[] | undefined;
  #given = -1;
  #isByTime = false;

  constructor(file: OperationFile) {
    this.#file = file;
  }

  /** Whether only times tell the order: then what has the same time is concurrent. */
  get isByTime(): boolean {
    return this.#isByTime;
  }

  /** The next operation of a client. Throws a UsageError if it is not known which that is. */
  next(): Operation | undefined {
    if (this.#rest !== undefined) return this.#rest.pop();
    const operation = this.#file.nextOperation();
    if (operation === undefined) return undefined;
    if (operation.index === operation.place) {
      this.#given = operation.place;
      return operation;
    }
    const rest = [operation];
    for (let more = this.#file.nextOperation(); more; more = this.#file.nextOperation()) {
      rest.push(more);
    }
    this.#rest = this.#inOrder(rest).reverse();
    return this.#rest.pop();
  }

  #inOrder(operations: Operation[]): Operation[] {
    const indexed = operations.filter(({ index }) => index !== undefined);
    if (indexed.length > 0) {
      const isInOrder = (indexed[0]?.index ?? 0) > this.#given && ascends(indexed, 'index');
      return isInOrder ? operations : this.#byIndex(operations);
    }
    if (ascends(operations, 'time') || !areOfOneClock(operations)) return operations;
    this.#isByTime = true;
    return operations.sort((a, b) => (a.time as number) - (b.time as number));
  }

  #byIndex(operations: Operation[]): Operation[] {
    const unknown = operations.find(({ index }) => index === undefined);
    if (unknown !== undefined) {
      throw this.#file.wrong(
        'this operation has no :index, and the others are not in the order of theirs; number all',
        unknown.line,
      );
    }
    const sorted = operations.sort((a, b) => (a.index as number) - (b.index as number));
    let last = this.#given;
    for (const { index = last, line } of sorted) {
      if (index <= last) {
        throw this.#file.wrong(
          `another operation has the :index ${index}, too, so it is not known which was first; `
            + 'number all operations in the order in which they happened, '
            + 'or leave :index out if the lines are in that order',
          line,
        );
      }
      last = index;
    }
    return sorted;
  }
}

const ascends = (operations: readonly Operation[], by: 'index' | 'time'): boolean =>
  operations.every(
    (operation, at) => at === 0 || (operations[at - 1]?.[by] ?? 0) <= (operation[by] ?? 0),
  );

/** Whether all operations have times, and those of each process are in the order of theirs. */
function areOfOneClock(operations: readonly Operation[]): boolean {
  const latest = new Map<string, number>();
  return operations.every(({ process, time = -1 }) => {
    const isLater = time >= (latest.get(process) ?? 0);
    latest.set(process, time);
    return isLater;
  });
}
