/**
 * # Jepsen operations
 *
 * The elements of a history, such as `{:type :invoke, :f :write, :value 3, :process 1, :time 52}`, or in JSON `{"type":
 * "invoke", "f": "write", "value": 3, "process": 1, "time": 52}`. Operations of the `:nemesis`, which injects faults,
 * are skipped.
 *
 * https://github.com/jepsen-io/history describes them.
 */
import type { CallRequest } from './callRequest.ts';
import { type EdnFields, type EdnValue, NIL, textOf } from './edn.ts';
import { EdnFile } from './ednFile.ts';
import { type OperationTime, parseTime } from './jepsenTime.ts';

const TYPES = [':invoke', ':ok', ':fail', ':info'] as const;

export interface JepsenOperation {
  readonly type: (typeof TYPES)[number];
  readonly process: string;
  /** The function called, such as `:write`. */
  readonly f: string;
  readonly value: EdnValue;
  /** The `:key` field, if present. */
  readonly key: string | undefined;
  readonly time: OperationTime | undefined;
  /** The `:index` field, if present: the operation's number in the order of all events. */
  readonly index: number | undefined;
  /** The operation's position in the file, from 0, counting those of all processes. */
  readonly place: number;
  readonly line: number;
}

export const FUNCTIONS: ReadonlyMap<string, CallRequest['f']> = new Map([
  [':read', 'read'],
  [':get', 'read'],
  [':write', 'write'],
  [':put', 'write'],
  [':cas', 'cas'],
  [':append', 'append'],
  [':add', 'add'],
]);

/** Maps the spellings of each keyword to a result. JSON has a string, with or without the colon. */
const bySpelling = <Keyword extends string, Result>(
  keywords: readonly Keyword[],
  resultOf: (keyword: Keyword, index: number) => Result,
): ReadonlyMap<unknown, Result> =>
  new Map(
    keywords.flatMap((keyword, index) =>
      [keyword, `"${keyword}"`, `"${keyword.slice(1)}"`].map(
        (spelling) => [spelling, resultOf(keyword, index)] as const,
      ),
    ),
  );

const FIELDS = [':process', ':type', ':f', ':value', ':key', ':time', ':index'];
const FIELD_INDICES = bySpelling(FIELDS, (_, index) => index);
const TYPE_KEYWORDS = bySpelling(TYPES, (type) => type);
const FUNCTION_KEYWORDS = bySpelling([...FUNCTIONS.keys()], (f) => f);
const NEMESIS = bySpelling([':nemesis'], () => true);

/** Other fault-injecting processes are named by keywords too, but so may clients be. */
const KEYWORD = /^"?:/;

/** Some tools write -1 for a missing time or index. */
const isMissing = (form: string): boolean => form === NIL || form === '-1';

type Field = EdnFields[number] | undefined;

export class OperationFile extends EdnFile {
  #position = -1;

  /** Returns the next client operation. Throws a UsageError on a malformed one. */
  nextOperation(): JepsenOperation | undefined {
    for (let fields = this.next(); fields !== undefined; fields = this.next()) {
      this.#position++;
      const [processField, typeField, fField, value, key, time, indexField] = this.#known(fields);
      const process = this.#text(processField);
      if (process === undefined) throw this.parseError('an operation must have a :process');
      const clientFunction = FUNCTION_KEYWORDS.get(fField);
      if (NEMESIS.has(process) || (clientFunction === undefined && KEYWORD.test(process))) continue;
      const type = TYPE_KEYWORDS.get(typeField);
      if (type === undefined)
        throw this.parseError(`the :type of an operation must be one of ${TYPES.join(', ')}`);
      const f = clientFunction ?? this.#text(fField)?.replace(/^":?(.*)"$/, ':$1');
      if (f === undefined) {
        throw this.parseError(
          'an operation must have an :f, such as :read; transactions are not checked',
        );
      }
      const index = this.#indexOf(this.#text(indexField));
      return {
        type,
        process: unquoted(process),
        f,
        value: this.#valid(value) ?? NIL,
        key: this.#text(key),
        time: this.#timeOf(this.#text(time), index),
        index,
        place: this.#position,
        line: this.line,
      };
    }
    return undefined;
  }

  /** Returns the values of {@link FIELDS}, in that order. */
  #known(fields: EdnFields): readonly Field[] {
    const values = new Array<Field>(FIELDS.length);
    for (let at = 0; at < fields.length; at += 2) {
      const index = FIELD_INDICES.get(fields[at]);
      if (index === undefined) continue;
      if (values[index] !== undefined)
        throw this.parseError(`this operation has more than one ${FIELDS[index]}`);
      values[index] = fields[at + 1];
    }
    return values;
  }

  #valid(field: Field): EdnValue | undefined {
    if (field instanceof SyntaxError) throw this.parseError(field.message);
    return field;
  }

  #text(field: Field): string | undefined {
    const value = this.#valid(field);
    return value && textOf(value);
  }

  #indexOf(form = NIL): number | undefined {
    if (isMissing(form)) return undefined;
    const digits = unquoted(form);
    const index = Number(digits);
    if (/^\d+$/.test(digits) && Number.isSafeInteger(index)) return index;
    throw this.parseError('an :index must be a whole number from 0; put a timestamp into :time');
  }

  /** With an index, the time is only shown, so it may have any form. */
  #timeOf(form = NIL, index: number | undefined): OperationTime | undefined {
    if (isMissing(form)) return undefined;
    const time = parseTime(form);
    if (time !== undefined || index !== undefined) return time;
    throw this.parseError(
      'a :time must be a number, or a date such as "2025-12-31T23:59:59.25Z"; '
        + 'otherwise number all operations with :index, in the order in which they happened',
    );
  }
}

const unquoted = (form: string): string => (form.startsWith('"') ? form.slice(1, -1) : form);
