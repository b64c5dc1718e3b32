/**
 * # Decoding an application's bytes for violation reports
 *
 * Bytes that the application cannot decode are shown as text if they are text, and otherwise as bytes.
 */
import type { Application } from '../../spec/apps/application.ts';
import { type Bytes, isBytes, ofUtf8, toUtf8 } from '../../spec/framework/bytes.ts';
import {
  type Difference,
  difference,
  formatChanges,
  isBinary,
  show,
} from '../../spec/framework/difference.ts';
import { kindOf } from '../../spec/framework/kind.ts';
import { ofBytes } from '../framework/byteStrings.ts';

export type PayloadKind = 'request' | 'reply' | 'state';

const DECODERS = { request: 'decodeRequest', reply: 'decodeReply', state: 'deserialize' } as const;

/** Values of at most this many characters are shown in full. */
const MAX_SHOWN_LENGTH = 110;

export function asTextOrBytes(bytes: Bytes): string | Uint8Array {
  const text = toUtf8(bytes);
  return isBinary(bytes) || ofUtf8(text) !== bytes ? ofBytes(bytes) : text;
}

export function decoded(application: Application, kind: PayloadKind, bytes: Bytes): unknown {
  try {
    const value = application[DECODERS[kind]]?.(bytes);
    return value === undefined || value === bytes ? asTextOrBytes(bytes) : value;
  } catch {
    // A user's decoder may throw on malformed bytes. That must not hide the violation.
    return asTextOrBytes(bytes);
  }
}

/**
 * Decodes two different byte strings and returns their difference. For long values, only the first differing part is
 * shown.
 */
export function decodedDifference(
  application: Application,
  kind: PayloadKind,
  { path, expected, actual }: { readonly path: string; expected: Bytes; actual: Bytes },
): Difference {
  const [expectedValue, actualValue] = [expected, actual].map((bytes) =>
    decoded(application, kind, bytes),
  );
  const first = firstDifference(expectedValue, actualValue, path);
  // Two encodings of the same value.
  if (first === undefined) {
    return {
      path: `${path}, as bytes`,
      expected: asTextOrBytes(expected),
      actual: asTextOrBytes(actual),
    };
  }
  const isShort = [expectedValue, actualValue].every(
    (value) => show(value).length <= MAX_SHOWN_LENGTH,
  );
  return isShort || expectedValue instanceof Uint8Array
    ? { path, expected: expectedValue, actual: actualValue }
    : first;
}

const MAX_FURTHER_DIFFERENCES = 4;

/** Lines for the differences between two long states, after the first. That may be only a consequence, such as a size. */
export function furtherDifferences(
  application: Application,
  expected: Bytes,
  actual: Bytes,
): string[] {
  const [before, after] = [expected, actual].map((bytes) => decoded(application, 'state', bytes));
  const lines: string[] = [];
  if (kindOf(before) !== 'record' || firstDifference(before, after, '') === undefined) return lines;
  for (const change of formatChanges(before, after, 'the state'))
    if (lines.push(`    also      ${change} (expected → actual)`) > MAX_FURTHER_DIFFERENCES) break;
  return lines.slice(1);
}

/** Returns `undefined` if the values are equal or are not plain data. */
function firstDifference(expected: unknown, actual: unknown, path: string): Difference | undefined {
  try {
    return difference(expected, actual, path);
  } catch {
    return undefined;
  }
}

/** Decodes the application's requests, replies and state inside a difference between messages or replica states. */
export function withDecodedFields(application: Application, rawDifference: Difference): Difference {
  const { path, expected, actual } = rawDifference;
  const field = /\.(request|reply|app)$/.exec(path)?.[1] as 'request' | 'reply' | 'app' | undefined;
  if (field !== undefined && isBytes(expected) && isBytes(actual)) {
    return decodedDifference(application, field === 'app' ? 'state' : field, {
      path,
      expected,
      actual,
    });
  }
  const decodeFields = (value: unknown, name?: string): unknown => {
    if ((name === 'request' || name === 'reply') && isBytes(value))
      return decoded(application, name, value);
    if (Array.isArray(value)) return value.map((each) => decodeFields(each));
    if (kindOf(value) !== 'record') return value;
    const entries = Object.entries(value as object);
    return Object.fromEntries(entries.map(([key, each]) => [key, decodeFields(each, key)]));
  };
  return { path, expected: decodeFields(expected, field), actual: decodeFields(actual, field) };
}
