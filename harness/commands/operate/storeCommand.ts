/**
 * # The commands `ironfleet kv`, `ironfleet sht` and `ironfleet counter`
 *
 * Values are printed unchanged, so `get` into a file followed by `set` from that file copies a value exactly.
 */
import { isUtf8 } from 'node:buffer';
import type { SubmitOptions } from '../../../impl/client/caller.ts';
import {
  RequestError,
  RequestRefusedError,
  ServiceUnreachableError,
  UnexpectedReplyError,
} from '../../../impl/client/errors.ts';
import { MAX_PAYLOAD } from '../../../impl/network/wire/frame.ts';
import type { ListOptions, StoreClient } from '../../../impl/store/client/storeClient.ts';
import type { WatchOptions } from '../../../impl/store/client/storeWatch.ts';
import { terminalLine, terminalText } from '../../../impl/support/terminalText.ts';
import { printWarning } from '../../../impl/support/typedPath.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { printReport } from '../output/printReport.ts';
import { patternWarning } from './prefixes.ts';
import {
  requireOrderedStore,
  STORES,
  type StoreAdapter,
  type StoreKind,
  serviceOfType,
} from './storeKinds.ts';
import { type ExitCode, useService } from './useService.ts';

/** The service file and the connection options. */
export interface ServiceTarget {
  readonly service: string;
  /** How long to wait for a connection, and for the reply, in seconds. */
  readonly timeout: number;
  /** The user's private key file. */
  readonly keyFile?: string | undefined;
}

export interface KeyRequest extends ServiceTarget {
  readonly store: keyof typeof STORES;
  readonly key: string;
}

/** The exit code of a `get` that finds no value. */
const NO_VALUE = 4;
/** The exit code of a `set` whose condition does not hold. */
const CONDITION_FAILED = 5;
/** The exit code of a `watch` whose next change has been discarded. */
const CHANGES_DISCARDED = 6;

const EXPECTED_ERRORS = [
  ServiceUnreachableError,
  RequestError,
  RequestRefusedError,
  UnexpectedReplyError,
];
const OUTCOME_UNKNOWN = 'The request may have been executed, or may be executed later';

/** Prints the value of a key. */
export function get(request: KeyRequest, json: boolean): Promise<ExitCode> {
  const print = async (store: StoreAdapter): Promise<ExitCode> => {
    const value = await store.get(request.key);
    if (json) printReport(JSON.stringify({ key: request.key, ...valueJson(value) }));
    else if (value !== undefined) printValue(value);
    return value === undefined ? NO_VALUE : 0;
  };
  return runRequest(request, undefined, print, 'Nothing was changed');
}

/** The value that a key must have for `set` to succeed. `undefined` means that the key must not exist. */
export interface SetCondition {
  readonly value: string | undefined;
}

/** Sets a key to `text`, or else to standard input. With `expected`, this is a compare-and-set. */
export async function set(
  request: KeyRequest,
  text: string | undefined,
  expected?: SetCondition,
  ttl?: number,
): Promise<ExitCode> {
  const { service, key } = request;
  const ordered = (expected ?? ttl) && requireOrderedStore(service);
  const value = text === undefined ? await readInput() : Buffer.from(text);
  if (ordered) {
    return useStore(request, OUTCOME_UNKNOWN, async (store, options) => {
      if (expected === undefined) return store.set(key, value, { ...options, ttl }).then(() => 0);
      const isSet = await store.compareAndSet(key, expected.value, value, { ...options, ttl });
      return isSet ? 0 : CONDITION_FAILED;
    });
  }
  return runRequest(request, value, async (store) => {
    await store.set(request.key, value);
    return 0;
  });
}

/** Deletes a key. */
export const remove = (request: KeyRequest): Promise<ExitCode> =>
  runRequest(request, undefined, async (store) => {
    const { key } = request;
    if (key.includes('*') && (await store.get(key)) === undefined)
      printWarning(`There is no key '${key}'. A * is not a wildcard here: delete takes one key`);
    await store.delete(key);
    return 0;
  });

/** Prints entries, one a line: the key, a tab and the value, or JSON. */
export function list(
  target: ServiceTarget,
  listOptions: ListOptions,
  json: boolean,
): Promise<ExitCode> {
  return useStore(target, undefined, async (store, options) => {
    let isEmpty = true;
    for await (const [key, value] of store.list(listOptions, options)) {
      isEmpty = false;
      const { keysOnly } = listOptions;
      if (json) {
        printReport(JSON.stringify({ ...keyJson(key), ...(!keysOnly && valueJson(value)) }));
      } else {
        printLine(keysOnly ? [key] : [key, value]);
      }
      await waitForDrain();
    }
    if (isEmpty) warnOfPattern(listOptions);
    return 0;
  });
}

export function warnOfPattern({ prefix = '' }: Pick<ListOptions, 'prefix'>): void {
  const warning = patternWarning(`${prefix}`);
  if (warning !== undefined) printWarning(warning);
}

/** Prints a key's remaining time to live. */
export const timeLeft = (target: ServiceTarget, key: string): Promise<ExitCode> =>
  useStore(target, 'Nothing was changed', async (store, options) => {
    const remainingMs = await store.ttl(key, options);
    if (remainingMs !== undefined)
      printReport(Number.isFinite(remainingMs) ? `${remainingMs}` : 'never');
    return remainingMs === undefined ? NO_VALUE : 0;
  });

/** Prints changes, one a line, until it is interrupted. */
export const watch = (
  target: ServiceTarget,
  watchOptions: WatchOptions,
  json: boolean,
): Promise<ExitCode> =>
  useStore(target, undefined, async (store, options) => {
    const { ChangesForgottenError } = await import('../../../impl/store/client/storeWatch.ts');
    warnOfPattern(watchOptions);
    await store.ready(options);
    try {
      for await (const { revision, type, key, value } of store.watch(watchOptions)) {
        if (json)
          printReport(
            JSON.stringify({ revision, type, ...keyJson(key), ...(value && valueJson(value)) }),
          );
        else
          printLine([
            Buffer.from(`${revision}`),
            Buffer.from(type),
            key,
            ...(value ? [value] : []),
          ]);
        await waitForDrain();
      }
      return 0;
    } catch (error) {
      if (!(error instanceof ChangesForgottenError)) throw error;
      process.stderr.write(`ERROR - ${error.message}\n`);
      return CHANGES_DISCARDED;
    }
  });

/** Waits until stdout has drained. If the reader closes the pipe, the process exits; see harness/main.ts. */
export async function waitForDrain(): Promise<void> {
  const { stdout } = process;
  if (stdout.writableNeedDrain) await new Promise<void>((done) => stdout.once('drain', done));
}

/** Prints tab-separated fields. On a terminal, control characters are escaped. */
function printLine(parts: readonly Buffer[]): void {
  const { stdout } = process;
  const text = stdout.isTTY
    ? parts.map((part) => terminalLine(part.toString())).join('\t')
    : parts.map((part) => part.toString('latin1')).join('\t');
  stdout.write(`${text}\n`, stdout.isTTY ? 'utf8' : 'latin1');
}

export const useStore = (
  target: ServiceTarget,
  whenInterrupted: string | undefined,
  work: (store: StoreClient, options: SubmitOptions) => Promise<ExitCode>,
): Promise<ExitCode> =>
  useService({
    async connect(signal) {
      const service = requireOrderedStore(target.service);
      const { StoreClient } = await import('../../../impl/store/client/storeClient.ts');
      return StoreClient.connect(service, { ...connectOptions(target), signal });
    },
    work: (store, signal) => work(store, { timeout: target.timeout * 1000, signal }),
    ...(whenInterrupted !== undefined && { whenInterrupted }),
    expected: EXPECTED_ERRORS,
  });

function runRequest(
  request: KeyRequest,
  value: Uint8Array | undefined,
  work: (store: StoreAdapter) => Promise<ExitCode>,
  whenInterrupted = OUTCOME_UNKNOWN,
): Promise<ExitCode> {
  const { store, service, key } = request;
  const kind: StoreKind = STORES[store](service);
  kind.check(key, value);
  return useService({
    connect: (signal) => kind.connect(service, { ...connectOptions(request), signal }),
    work,
    whenInterrupted,
    expected: EXPECTED_ERRORS,
  });
}

/** Increments a counter, and prints the count. */
export const count = (target: ServiceTarget, json: boolean): Promise<ExitCode> =>
  useService({
    async connect(signal) {
      const identity = serviceOfType(target.service, 'IronRSLCounter');
      const { CounterClient } = await import('../../../impl/rsl/client/counterClient.ts');
      return CounterClient.connect(identity, { ...connectOptions(target), signal });
    },
    work: async (counter, signal) => {
      const value = `${await counter.increment({ signal })}`;
      printReport(json ? JSON.stringify({ count: value }) : value);
      return 0;
    },
    whenInterrupted: OUTCOME_UNKNOWN,
    expected: EXPECTED_ERRORS,
  });

const connectOptions = ({ timeout: seconds, keyFile }: ServiceTarget) => ({
  timeout: seconds * 1000,
  connectTimeout: seconds * 1000,
  key: keyFile,
});

async function readInput(): Promise<Buffer> {
  const { stdin } = process;
  if (stdin.isTTY) process.stderr.write('Type the value, and end it with Enter and Ctrl-D\n');
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of stdin) {
    chunks.push(chunk);
    length += chunk.length;
    // No request can hold more, and the input may have no end.
    if (length > MAX_PAYLOAD) throw new UsageError(`The value is longer than ${MAX_PAYLOAD} bytes`);
  }
  return Buffer.concat(chunks);
}

/** Prints the raw bytes. On a terminal, escapes control characters and ends with a newline. */
function printValue(value: Uint8Array): void {
  const text = Buffer.from(value).toString();
  process.stdout.write(
    process.stdout.isTTY ? terminalText(text.endsWith('\n') ? text : `${text}\n`) : value,
  );
}

/** A key that is not valid UTF-8 is encoded in Base64. */
function keyJson(key: Buffer): object {
  return isUtf8(key) ? { key: key.toString() } : { keyBase64: key.toString('base64') };
}

/** A value that is not valid UTF-8 is encoded in Base64. */
function valueJson(value: Uint8Array | undefined): object {
  if (value === undefined) return { value: null };
  const bytes = Buffer.from(value);
  return isUtf8(bytes) ? { value: bytes.toString() } : { base64: bytes.toString('base64') };
}
