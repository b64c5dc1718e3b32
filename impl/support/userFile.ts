/**
 * # Reading user-supplied files
 *
 * If a file is too large, malformed or of another kind, the error reports that, and never quotes its content.
 */
import { readFileSync, statSync } from 'node:fs';
import { retryWhileHeld } from './heldFile.ts';
import { decodeUserText } from './userText.ts';

/** Reads a text file. Errors describe the problem but do not name the file. */
export function readTextFile(path: string, maxBytes: number): string {
  const stats = statSync(path);
  if (!stats.isFile()) throw new Error('it is not a file');
  if (stats.size > maxBytes)
    throw new Error(`it is too large to be one (the limit is ${maxBytes} bytes)`);
  return decodeUserText(retryWhileHeld(() => readFileSync(path)));
}

/** Reads a file with one JSON value. Throws like {@link readTextFile}. */
export function readJsonFile(path: string, maxBytes: number): unknown {
  const text = readTextFile(path, maxBytes);
  if (text.trim() === '') throw new Error('it is empty');
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new Error(`it is not JSON${formatErrorPosition(text, error)}`);
  }
}

/** Formats the line and column of a JSON syntax error, if known. Never quotes the text, which may be secret. */
function formatErrorPosition(text: string, error: unknown): string {
  const position = /at position (\d+)/.exec(error instanceof Error ? error.message : '')?.[1];
  if (position === undefined) return '';
  const before = text.slice(0, Number(position)).split('\n');
  return ` (see line ${before.length}, column ${(before.at(-1)?.length ?? 0) + 1})`;
}

export const FAILURE_FILE = 'a failure file, for `ironfleet replay`';

/** File kinds, by the lower-case name of a property that identifies them. */
const KINDS = {
  pkcs12: 'a private key file',
  servers: 'a service file',
  plan: FAILURE_FILE,
  states: 'an ITF trace, for `ironfleet replay`',
} as const;

const FORMATS: Readonly<Record<string, string>> = {
  'ironfleet-backup': 'a backup, for the `restore=` option of servers',
  'ironfleet-export': 'an export, for `ironfleet kv import`',
  'ironfleet-trace': 'a trace, for `ironfleet check-trace`',
  'ironfleet-history': 'a history, for `ironfleet check-history`',
};

/** Identifies a file from its parsed content or first line, for the error when the user passes the wrong file. */
export function describeFileKind(content: unknown): string | undefined {
  if (typeof content !== 'object' || content === null) return undefined;
  if ('format' in content && typeof content.format === 'string') return FORMATS[content.format];
  const names = new Set(Object.keys(content).map((name) => name.toLowerCase()));
  return Object.entries(KINDS).find(([name]) => names.has(name))?.[1];
}
