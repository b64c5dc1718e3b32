/**
 * # Jepsen operations
 *
 * The elements of a history, such as `{:type :invoke, :f :write, :value 3, :process 1, :time 52}`, or in JSON `{"type":
 * "invoke", "f": "write", "value": 3, "process": 1, "time": 52}`. Operations of the `:nemesis`, which injects faults,
 * are skipped.
 *
 * https://github.com/jepsen-io/history describes them.
 */
import { canonical, formsIn, jsonToEdn, NIL } from './edn.ts';
import { EdnFile } from './ednFile.ts';
import { type OperationTime, parseTime } from './jepsenTime.ts';

const TYPES = [':invoke', ':ok', ':fail', ':info'] as const;

export interface JepsenOperation {
  readonly type: (typeof TYPES)[number];
  readonly process: string;
  /** The function called, such as `:write`. */
  readonly f: string;
  /** In EDN, as are all values. */
  readonly value: string;
  /** The `:key` field, if present. */
  readonly key: string | undefined;
  readonly time: OperationTime | undefined;
  /** The `:index` field, if present: the operation's number in the order of all events. */
  readonly index: number | undefined;
  /** The operation's position in the file, from 0, counting those of all processes. */
  readonly place: number;
  readonly line: number;
}

/** Fault-injecting processes are named by keywords, which are strings in JSON. */
const NEMESIS_PROCESS = /^(?::|"(?::|nemesis"))/;

/** Some tools write -1 for a missing time or index. */
const MISSING = [NIL, '-1'];

export class OperationFile extends EdnFile {
  #position = -1;

  /** Returns the next client operation. Throws a UsageError on a malformed one. */
  nextOperation(): JepsenOperation | undefined {
    for (let form = this.next(); form !== undefined; form = this.next()) {
      this.#position++;
      const fields = this.#fieldsOf(form);
      const get = (name: string): string | undefined => this.#canonical(fieldIn(fields, name));
      const process = get(':process');
      if (process === undefined) throw this.parseError('an operation must have a :process');
      if (NEMESIS_PROCESS.test(process)) continue;
      const typeKeyword = toKeyword(get(':type'));
      const type = TYPES.find((each) => each === typeKeyword);
      if (type === undefined)
        throw this.parseError(`the :type of an operation must be one of ${TYPES.join(', ')}`);
      const f = toKeyword(get(':f'));
      if (f === undefined) {
        throw this.parseError(
          'an operation must have an :f, such as :read; transactions are not checked',
        );
      }
      const index = this.#indexOf(get(':index'));
      return {
        type,
        process: process.replaceAll('"', ''),
        f,
        value: get(':value') ?? NIL,
        key: get(':key'),
        time: this.#timeOf(get(':time'), index),
        index,
        place: this.#position,
        line: this.line,
      };
    }
    return undefined;
  }

  #canonical(form: string | undefined): string | undefined {
    try {
      return form && canonical(form);
    } catch (error) {
      throw error instanceof SyntaxError ? this.parseError(error.message) : error;
    }
  }

  #indexOf(form = NIL): number | undefined {
    if (MISSING.includes(form)) return undefined;
    const index = Number(form.replaceAll('"', '') || Number.NaN);
    if (Number.isSafeInteger(index) && index >= 0) return index;
    throw this.parseError('an :index must be a whole number from 0; put a timestamp into :time');
  }

  /** With an index, the time is only shown, so it may have any form. */
  #timeOf(form = NIL, index: number | undefined): OperationTime | undefined {
    if (MISSING.includes(form)) return undefined;
    const time = parseTime(form);
    if (time !== undefined || index !== undefined) return time;
    throw this.parseError(
      'a :time must be a number, or a date such as "2025-12-31T23:59:59.25Z"; '
        + 'otherwise number all operations with :index, in the order in which they happened',
    );
  }

  /** Returns the map's keys and values, alternating. */
  #fieldsOf(form: string): readonly string[] {
    // A Clojure record has a tag before the map.
    if (!/^(#[\w.]+\s*)?\{/.test(form)) {
      throw this.parseError('this is not an operation; it must be a map such as {:type :invoke …}');
    }
    const fields = formsIn(/^\{\s*"/.test(form) ? jsonToEdn(form) : form);
    if (fields.length % 2 !== 0) throw this.parseError('this map has a key without a value');
    return fields;
  }
}

function fieldIn(fields: readonly string[], name: string): string | undefined {
  for (let index = 0; index < fields.length; index += 2) {
    if (toKeyword(fields[index]) === name) return fields[index + 1];
  }
  return undefined;
}

/** Converts a JSON string, with or without a leading colon, to an EDN keyword. */
const toKeyword = (form: string | undefined): string | undefined =>
  form?.startsWith('"') ? `:${form.replace(/^":?|"$/g, '')}` : form;
