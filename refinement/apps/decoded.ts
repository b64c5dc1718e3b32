/**
 * # The bytes of an application as values, for refusals
 *
 * Bytes that the application cannot decode are shown as text if they are text, and otherwise as bytes.
 */
import type { Application } from '../../spec/apps/application.ts';
import { type Bytes, isBytes, ofUtf8, toUtf8 } from '../../spec/framework/bytes.ts';
import { type Difference, difference, isBinary, show } from '../../spec/framework/difference.ts';
import { kindOf } from '../../spec/framework/kind.ts';
import { ofBytes } from '../framework/byteStrings.ts';

export type Meaning = 'request' | 'reply' | 'state';

const DECODERS = { request: 'decodeRequest', reply: 'decodeReply', state: 'deserialize' } as const;

/** Values of at most this many characters are shown whole. */
const MAX_WHOLE = 110;

function undecoded(bytes: Bytes): string | Uint8Array {
  const text = toUtf8(bytes);
  return isBinary(bytes) || ofUtf8(text) !== bytes ? ofBytes(bytes) : text;
}

export function decoded(application: Application, meaning: Meaning, bytes: Bytes): unknown {
  try {
    const value = application[DECODERS[meaning]]?.(bytes);
    return value === undefined || value === bytes ? undecoded(bytes) : value;
  } catch {
    // A user's decoder may throw on wrong bytes, and must not hide the refusal.
    return undecoded(bytes);
  }
}

/** How two different byte strings differ as values. Long values are shown where they first differ. */
export function decodedDifference(
  application: Application,
  meaning: Meaning,
  { path, expected, actual }: { readonly path: string; expected: Bytes; actual: Bytes },
): Difference {
  const [wanted, found] = [expected, actual].map((bytes) => decoded(application, meaning, bytes));
  const first = firstDifference(wanted, found, path);
  // Other bytes for the same value.
  if (first === undefined) {
    return { path: `${path}, as bytes`, expected: undecoded(expected), actual: undecoded(actual) };
  }
  const isShort = [wanted, found].every((value) => show(value).length <= MAX_WHOLE);
  return isShort || wanted instanceof Uint8Array
    ? { path, expected: wanted, actual: found }
    : first;
}

/** Nothing also for values that are no plain data. */
function firstDifference(expected: unknown, actual: unknown, path: string): Difference | undefined {
  try {
    return difference(expected, actual, path);
  } catch {
    return undefined;
  }
}

/** The same difference of messages or states of replicas, with the application's requests, replies and state decoded. */
export function withDecodedFields(application: Application, found: Difference): Difference {
  const { path, expected, actual } = found;
  const field = /\.(request|reply|app)$/.exec(path)?.[1] as 'request' | 'reply' | 'app' | undefined;
  if (field !== undefined && isBytes(expected) && isBytes(actual)) {
    return decodedDifference(application, field === 'app' ? 'state' : field, {
      path,
      expected,
      actual,
    });
  }
  const decodedIn = (value: unknown, name?: string): unknown => {
    if ((name === 'request' || name === 'reply') && isBytes(value))
      return decoded(application, name, value);
    if (Array.isArray(value)) return value.map((each) => decodedIn(each));
    if (kindOf(value) !== 'record') return value;
    const entries = Object.entries(value as object);
    return Object.fromEntries(entries.map(([key, each]) => [key, decodedIn(each, key)]));
  };
  return { path, expected: decodedIn(expected, field), actual: decodedIn(actual, field) };
}
