/**
 * # States of which a trace has only the changes
 *
 * Most steps change little in the state of a host. So a trace has a whole state first, and then the properties that
 * have changed since the step before.
 */
import { classOf, kindOf, MAX_DEPTH } from '../../spec/framework/kind.ts';

/** Longer lists are compared as texts. */
const LONGEST_LIST = 8;

/** A value as it was: texts, numbers and booleans themselves, short lists of them, the JSON of all others. */
type Known = string | number | boolean | null | readonly unknown[] | { readonly json: string };

export class StateWriter {
  #known = new Map<string, Known>();
  /** Whether the next state must be written as a whole. */
  #isFirst = true;
  readonly #isCompact: boolean;

  /** Unless it is `isCompact`, a trace has whole states, as those of earlier releases do. */
  constructor(isCompact = true) {
    this.#isCompact = isCompact;
  }

  /**
   * What a step says of the state after it, as a property of a JSON object. Throws a TypeError that names the
   * field if JSON cannot carry it.
   */
  textOf(state: unknown): string {
    if (this.#isFirst || !isRecord(state)) return this.#whole(state);
    let changes = '';
    let count = 0;
    for (const key in state) {
      const value = state[key];
      if (value === undefined) continue;
      count++;
      if (isSame(this.#known.get(key), value)) continue;
      const text = this.#note(key, value);
      if (text !== undefined) changes += `${changes && ','}${JSON.stringify(key)}:${text}`;
    }
    // Something is missing that was there.
    if (count < this.#known.size) return this.#whole(state);
    return `"changes":{${changes}}`;
  }

  #whole(state: unknown): string {
    requireJson('state', state);
    this.#known = new Map();
    this.#isFirst = !(this.#isCompact && isRecord(state));
    if (!this.#isFirst) {
      for (const [key, value] of Object.entries(Object(state))) {
        if (value !== undefined) this.#note(key, value);
      }
    }
    return `"state":${JSON.stringify(state)}`;
  }

  /** Gives the JSON of a property that has changed. */
  #note(key: string, value: unknown): string | undefined {
    requireJson(`state.${key}`, value);
    const json = JSON.stringify(value);
    const before = this.#known.get(key);
    if (isJson(before) && before.json === json) return undefined;
    if (typeof value !== 'object' || value === null) this.#known.set(key, value as Known);
    else if (isShortList(value)) this.#known.set(key, value.slice());
    else this.#known.set(key, { json });
    return json;
  }
}

type Values = Readonly<Record<string, unknown>>;

const isRecord = (state: unknown): state is Values => kindOf(state) === 'record';

const isJson = (known: Known | undefined): known is { readonly json: string } =>
  typeof known === 'object' && known !== null && 'json' in known;

const isShortList = (value: unknown): value is readonly unknown[] =>
  Array.isArray(value)
  && value.length <= LONGEST_LIST
  && value.every((item) => typeof item !== 'object' || item === null);

function isSame(known: Known | undefined, value: unknown): boolean {
  if (!Array.isArray(known)) return Object.is(known, value);
  if (!Array.isArray(value) || value.length !== known.length) return false;
  for (let index = 0; index < known.length; index++) {
    if (!Object.is(known[index], value[index])) return false;
  }
  return true;
}

// What JSON can carry.

/** Throws a TypeError if a value would not come back from JSON as it is. */
export function requireJson(name: string, value: unknown): void {
  const problem = whereUnfit(value, 0);
  if (problem !== undefined) {
    throw new TypeError(`${name}${problem}, which JSON cannot carry; record it as plain data`);
  }
}

/** Where in a value there is something that JSON cannot carry, and what it is. */
function whereUnfit(value: unknown, depth: number): string | undefined {
  const kind = kindOf(value);
  switch (kind) {
    case 'null':
    case 'boolean':
    case 'string':
      return undefined;
    case 'number':
      if (Number.isFinite(value) && !Object.is(value, -0)) return undefined;
      return ` is ${Object.is(value, -0) ? '-0' : value}`;
    case 'array':
    case 'record':
      if (depth === MAX_DEPTH) return ` is nested more than ${MAX_DEPTH} deep`;
      return kind === 'array'
        ? inArray(value as readonly unknown[], depth)
        : inRecord(value as Readonly<Record<string, unknown>>, depth);
    default:
      return ` is ${kind ?? classOf(value)}`;
  }
}

function inArray(items: readonly unknown[], depth: number): string | undefined {
  for (let index = 0; index < items.length; index++) {
    const problem = whereUnfit(items[index], depth + 1);
    if (problem !== undefined) return `[${index}]${problem}`;
  }
  return undefined;
}

function inRecord(record: Readonly<Record<string, unknown>>, depth: number): string | undefined {
  // Records inherit nothing that this could meet; and it makes no list of keys.
  for (const key in record) {
    const field = record[key];
    if (field === undefined) continue;
    const problem = whereUnfit(field, depth + 1);
    if (problem !== undefined) return `.${key}${problem}`;
  }
  return undefined;
}
