/**
 * # The order of Jepsen operations
 *
 * Operations are ordered by `:index` if present, otherwise by `:time`, otherwise by line. The lines may be out of order,
 * for example if per-client files were concatenated. A wrong order could hide a violation, so a file is rejected if it
 * leaves the order open.
 *
 * While each operation's index equals its position in the file, no later line can precede it. So a file written by
 * Jepsen is streamed, as is one without indices and times; any other is read into memory.
 */
import type { JepsenOperation, OperationFile } from './jepsenOperations.ts';
import { compareTimes, kindOf, type OperationTime } from './jepsenTime.ts';

type TimedOperation = JepsenOperation & { readonly time: OperationTime };

const REMEDY =
  'correct the times, or number all operations with :index in the order in which they happened';

const isTimed = (operation: JepsenOperation): operation is TimedOperation =>
  operation.time !== undefined;

const isInPlace = ({ index, place }: JepsenOperation): boolean => index === place;

const hasOnlyLine = ({ index, time }: JepsenOperation): boolean =>
  index === undefined && time === undefined;

const byTime = (a: TimedOperation, b: TimedOperation): number => compareTimes(a.time, b.time);

export class OperationOrder {
  readonly #file: OperationFile;
  /** The operations from the first that cannot be streamed, in reverse order. */
  #rest: JepsenOperation[] | undefined;
  #lastStreamed: JepsenOperation | undefined;
  #isByTime = false;

  constructor(file: OperationFile) {
    this.#file = file;
  }

  /** True if the order is derived from times alone. Operations with equal times are then concurrent. */
  get isByTime(): boolean {
    return this.#isByTime;
  }

  /** Returns the next client operation. Throws a UsageError if the order is ambiguous. */
  next(): JepsenOperation | undefined {
    if (this.#rest !== undefined) return this.#rest.pop();
    const operation = this.#file.nextOperation();
    if (operation === undefined) return undefined;
    const previous = this.#lastStreamed ?? operation;
    if (isInPlace(previous) ? isInPlace(operation) : hasOnlyLine(operation)) {
      this.#lastStreamed = operation;
      return operation;
    }
    const rest = [operation];
    for (let more = this.#file.nextOperation(); more; more = this.#file.nextOperation()) {
      rest.push(more);
    }
    this.#rest = this.#sort(rest).reverse();
    return this.#rest.pop();
  }

  #sort(operations: JepsenOperation[]): JepsenOperation[] {
    const all = this.#lastStreamed ? [this.#lastStreamed, ...operations] : operations;
    const unindexed = all.find(({ index }) => index === undefined);
    if (unindexed === undefined) return this.#sortByIndex(operations);
    const indices = all.flatMap(({ index }) => index ?? []);
    // A streamed operation without an index has no time either, so it is rejected there.
    if (indices.length === 0) return this.#sortByTime(all);
    const isInOrder = isSorted(indices, (a, b) => a - b) && isSorted(all.filter(isTimed), byTime);
    if (isInOrder) return operations;
    throw this.#file.parseError(
      'this operation has no :index, and the others are out of order; add an :index to every operation',
      unindexed.line,
    );
  }

  #sortByIndex(operations: JepsenOperation[]): JepsenOperation[] {
    const sorted = operations.sort((a, b) => (a.index as number) - (b.index as number));
    let last = this.#lastStreamed?.index ?? -1;
    for (const { index = last, line } of sorted) {
      if (index <= last) {
        throw this.#file.parseError(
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

  #sortByTime(operations: JepsenOperation[]): JepsenOperation[] {
    const first = operations.find(isTimed);
    if (first === undefined) return operations;
    const timed = this.#withCheckedTimes(operations, first);
    // If the times agree with the lines, those also order the operations with equal times.
    if (isSorted(operations.filter(isTimed), byTime)) return operations;
    this.#isByTime = true;
    return timed.sort(byTime);
  }

  /** A call that has failed or has no outcome needs no time of completion. It gets that of its invocation. */
  #withCheckedTimes(
    operations: readonly JepsenOperation[],
    first: TimedOperation,
  ): TimedOperation[] {
    const latest = new Map<string, OperationTime>();
    return operations.map((operation) => {
      const { process, type, line } = operation;
      const reject = (problem: string): Error =>
        this.#file.parseError(
          `${problem}, so the order of the calls is not known; ${REMEDY}`,
          line,
        );
      const previous = latest.get(process);
      const time = operation.time ?? (type === ':info' || type === ':fail' ? previous : undefined);
      if (time === undefined)
        throw reject(`this operation has no :time, unlike line ${first.line}`);
      if (kindOf(time) !== kindOf(first.time))
        throw reject(
          `this :time is a ${kindOf(time)}, but line ${first.line} has a ${kindOf(first.time)}`,
        );
      if (previous !== undefined && compareTimes(time, previous) < 0)
        throw reject(`the :time of process ${process} goes backwards`);
      latest.set(process, time);
      return isTimed(operation) ? operation : { ...operation, time };
    });
  }
}

const isSorted = <Item>(items: readonly Item[], compare: (a: Item, b: Item) => number): boolean =>
  items.every((item, index) => index === 0 || compare(items[index - 1] as Item, item) <= 0);
