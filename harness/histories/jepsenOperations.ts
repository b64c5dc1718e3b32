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
import {
  type FieldName,
  type KnownFields,
  noFields,
  OperationTemplate,
} from './operationTemplate.ts';

const TYPES = [':invoke', ':ok', ':fail', ':info'] as const;

export interface JepsenOperation {
  readonly type: (typeof TYPES)[number];
  readonly process: string;
  /** The function called, such as `:write`. */
  readonly f: string;
  /** What that function does, if it is supported. */
  readonly kind: CallRequest['f'] | undefined;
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

const FUNCTIONS: ReadonlyMap<string, CallRequest['f']> = new Map([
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
  resultOf: (keyword: Keyword) => Result,
): ReadonlyMap<unknown, Result> =>
  new Map(
    keywords.flatMap((keyword) =>
      [keyword, `"${keyword}"`, `"${keyword.slice(1)}"`].map(
        (spelling) => [spelling, resultOf(keyword)] as const,
      ),
    ),
  );

const FIELD_NAMES = bySpelling(
  Object.keys(noFields()).map((name) => `:${name}`),
  (keyword) => keyword.slice(1) as FieldName,
);
const TYPE_KEYWORDS = bySpelling(TYPES, (type) => type);
const FUNCTION_KEYWORDS = bySpelling([...FUNCTIONS.keys()], (f) => ({ f, kind: FUNCTIONS.get(f) }));
const NEMESIS = bySpelling([':nemesis'], () => true);

/** Other fault-injecting processes are named by keywords too, but so may clients be. */
const KEYWORD = /^"?:/;

/** Some tools write -1 for a missing time or index. */
const isMissing = (form: string): boolean => form === NIL || form === '-1';

type Field = EdnFields[number] | undefined;

/** An operation that fits no template is tried against all of them. */
const MAX_TEMPLATES = 8;

/** Templates are derived from this many operations that fit none. */
const MAX_SAMPLES = 1_000;

export class OperationFile extends EdnFile {
  #position = -1;
  #parsed = 0;
  readonly #templates: OperationTemplate[] = [];
  /** The lists of keys for which a template was tried. */
  readonly #layouts = new Set<string>();

  /** Returns the next client operation. Throws a UsageError on a malformed one. */
  nextOperation(): JepsenOperation | undefined {
    for (let fields = this.#nextKnown(); fields !== undefined; fields = this.#nextKnown()) {
      this.#position++;
      const { process: processField, type: typeField, f: fField, value, key, time } = fields;
      const process = this.#text(processField);
      if (process === undefined) throw this.parseError('an operation must have a :process');
      const clientFunction = FUNCTION_KEYWORDS.get(fField);
      if (NEMESIS.has(process) || (clientFunction === undefined && KEYWORD.test(process))) continue;
      const type = TYPE_KEYWORDS.get(typeField);
      if (type === undefined)
        throw this.parseError(`the :type of an operation must be one of ${TYPES.join(', ')}`);
      const f = clientFunction?.f ?? this.#text(fField)?.replace(/^":?(.*)"$/, ':$1');
      if (f === undefined) {
        throw this.parseError(
          'an operation must have an :f, such as :read; transactions are not checked',
        );
      }
      const index = this.#indexOf(this.#text(fields.index));
      return {
        type,
        process: unquoted(process),
        f,
        kind: clientFunction === undefined ? FUNCTIONS.get(f) : clientFunction.kind,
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

  #nextKnown(): KnownFields<Field> | undefined {
    const parser = this.parserAtNext();
    for (let at = 0; at < this.#templates.length; at++) {
      const known = this.#templates[at]?.read(parser);
      if (known !== undefined) return known;
    }
    const fields = this.next();
    return fields && this.#known(fields);
  }

  #known(fields: EdnFields): KnownFields<Field> {
    const known = noFields<Field>();
    for (let at = 0; at < fields.length; at += 2) {
      const name = FIELD_NAMES.get(fields[at]);
      if (name === undefined) continue;
      if (known[name] !== undefined)
        throw this.parseError(`this operation has more than one :${name}`);
      known[name] = fields[at + 1];
    }
    this.#addTemplate(fields);
    return known;
  }

  #addTemplate(fields: EdnFields): void {
    if (this.#layouts.size === MAX_TEMPLATES || ++this.#parsed > MAX_SAMPLES) return;
    const layout = fields.filter((_, index) => index % 2 === 0).join();
    if (this.#layouts.has(layout)) return;
    this.#layouts.add(layout);
    const template = OperationTemplate.of(fields, (key) => FIELD_NAMES.get(key));
    if (template !== undefined) this.#templates.push(template);
  }

  #valid(field: Field): EdnValue | undefined {
    if (field instanceof SyntaxError) throw this.parseError(field.message);
    return field;
  }

  #text(field: Field): string | undefined {
    if (typeof field !== 'object') return field;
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
