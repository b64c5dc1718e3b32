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
import type { ListOptions, StoreClient } from '../../../impl/store/client/storeClient.ts';
import type {
  StoreChange,
  StoreCommit,
  WatchOptions,
} from '../../../impl/store/client/storeWatch.ts';
import { terminalLine, terminalText } from '../../../impl/support/terminalText.ts';
import { printWarning } from '../../../impl/support/typedPath.ts';
import { printReport } from '../output/printReport.ts';
import { patternWarning } from './prefixes.ts';
import {
  requireOrderedStore,
  STORES,
  type StoreAdapter,
  type StoreKind,
  serviceOfType,
} from './storeKinds.ts';
import { type ExitCode, fail, useService } from './useService.ts';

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
/** The exit code of a write whose condition does not hold, and of a `lock` that gives up. */
export const CONDITION_FAILED = 5;
/** The exit code of a `watch` whose next change has been discarded. */
const CHANGES_DISCARDED = 6;
/** The exit code of a `lock`, or of a fenced write, whose lock is lost. */
export const LOCK_LOST = 7;

const EXPECTED_ERRORS = [
  ServiceUnreachableError,
  RequestError,
  RequestRefusedError,
  UnexpectedReplyError,
];
export const OUTCOME_UNKNOWN = 'The request may have been executed, or may be executed later';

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

/** Prints the revision of a key, and in JSON also its value. */
export const revisionOf = (target: ServiceTarget, key: string, json: boolean): Promise<ExitCode> =>
  useStore(target, 'Nothing was changed', async (store, options) => {
    if (json) {
      const { value, revision } = (await store.read(key, options)) ?? {};
      printReport(JSON.stringify({ key, ...valueJson(value), revision }));
      return revision === undefined ? NO_VALUE : 0;
    }
    const revision = await store.execute({ type: 'revisionOf', key }, options);
    if (revision !== undefined) printReport(`${revision}`);
    return revision === undefined ? NO_VALUE : 0;
  });

/** Prints entries, one a line: the key, a tab and the value, or JSON. */
export function list(
  target: ServiceTarget,
  listOptions: ListOptions,
  json: boolean,
): Promise<ExitCode> {
  return useStore(target, undefined, async (store, options) => {
    let isEmpty = true;
    for await (const [key, value, revision] of store.list(listOptions, options)) {
      isEmpty = false;
      const { keysOnly } = listOptions;
      if (json) {
        printReport(
          JSON.stringify({ ...keyJson(key), ...(!keysOnly && valueJson(value)), revision }),
        );
      } else {
        printLine([revision, key, keysOnly ? undefined : value]);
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

/** Prints changes, one a line, until it is interrupted. With `transactions`, it marks where each request ends. */
export const watch = (
  target: ServiceTarget,
  watchOptions: WatchOptions,
  { json, transactions }: { readonly json?: boolean; readonly transactions?: boolean },
): Promise<ExitCode> =>
  useStore(target, undefined, async (store, options) => {
    const { ChangesForgottenError } = await import('../../../impl/store/client/storeWatch.ts');
    warnOfPattern(watchOptions);
    await store.ready(options);
    try {
      for await (const item of store[transactions ? 'watchTransactions' : 'watch'](watchOptions)) {
        if ('changes' in item) printCommit(item, json);
        else printChange(item, json);
        await waitForDrain();
      }
      return 0;
    } catch (error) {
      if (!(error instanceof ChangesForgottenError)) throw error;
      return fail(CHANGES_DISCARDED, error.message);
    }
  });

const changeJson = ({ revision, type, key, value }: StoreChange): object => ({
  revision,
  type,
  ...keyJson(key),
  ...(value && valueJson(value)),
});

function printChange(change: StoreChange, json = false): void {
  if (json) printReport(JSON.stringify(changeJson(change)));
  else printLine([change.revision, change.type, change.key, change.value]);
}

function printCommit({ revision, changes }: StoreCommit, json = false): void {
  if (json) printReport(JSON.stringify({ revision, changes: changes.map(changeJson) }));
  else {
    for (const change of changes) printChange(change);
    printLine([revision, 'committed']);
  }
}

/** Waits until stdout has drained. If the reader closes the pipe, the process exits; see harness/main.ts. */
export async function waitForDrain(): Promise<void> {
  const { stdout } = process;
  if (stdout.writableNeedDrain) await new Promise<void>((done) => stdout.once('drain', done));
}

/** Prints the fields that are defined, separated by tabs. On a terminal, control characters are escaped. */
function printLine(fields: readonly (Buffer | string | number | undefined)[]): void {
  const { stdout } = process;
  const parts = fields
    .filter((field) => field !== undefined)
    .map((field) => (typeof field === 'object' ? field : Buffer.from(`${field}`)));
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

export function runRequest(
  request: KeyRequest,
  value: Uint8Array | undefined,
  work: (store: StoreAdapter) => Promise<ExitCode>,
  whenInterrupted = OUTCOME_UNKNOWN,
): Promise<ExitCode> {
  const { store, service, key } = request;
  const kind: StoreKind = STORES[store](service);
  kind.check(key, value);
  return useService({
    connect: (signal) => kind.connect({ ...connectOptions(request), signal }),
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
