/**
 * # Requests of a shell
 *
 * A value is printed as it is, so that `get` into a file and `set` from it copy it.
 */
import { isUtf8 } from 'node:buffer';
import type { SubmitOptions } from '../../../impl/client/caller.ts';
import {
  RequestError,
  RequestRefusedError,
  ServiceUnreachableError,
  UnexpectedReplyError,
} from '../../../impl/client/errors.ts';
import { terminalLine, terminalText } from '../../../impl/commandLine/terminalText.ts';
import { printWarning } from '../../../impl/commandLine/typedPath.ts';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { readServiceIdentity } from '../../../impl/identity/identity.ts';
import { MAX_PAYLOAD } from '../../../impl/network/frame.ts';
import { CounterClient } from '../../../impl/rsl/client/counterClient.ts';
import { type Listed, StoreClient } from '../../../impl/rsl/client/storeClient.ts';
import { ChangesForgottenError, type WatchOptions } from '../../../impl/rsl/client/storeWatch.ts';
import { patternWarning } from './prefixes.ts';
import { printReport } from './printReport.ts';
import { orderedStore, STORES, type Store, type StoreKind, serviceOfType } from './storeKinds.ts';
import { type ExitCode, useService } from './useService.ts';

/** Which service is asked, and how. */
export interface Target {
  readonly service: string;
  /** How long to wait for a connection, and for the reply, in seconds. */
  readonly timeout: number;
  /** That of a user. */
  readonly keyFile?: string | undefined;
}

export interface Request extends Target {
  readonly store: keyof typeof STORES;
  readonly key: string;
}

/** The exit code of a `get` that finds no value. */
const NO_VALUE = 4;
/** The exit code of a `set` whose condition does not hold. */
const CONDITION_FAILED = 5;
/** The exit code of a `watch` whose next change is no longer kept. */
const FORGOTTEN = 6;

const EXPECTED = [ServiceUnreachableError, RequestError, RequestRefusedError, UnexpectedReplyError];
const MAY_CHANGE = 'The request may have been executed, or may be later';

/** Prints the value of a key. */
export function get(request: Request, json: boolean): Promise<ExitCode> {
  const print = async (store: Store): Promise<ExitCode> => {
    const value = await store.get(request.key);
    if (json) printReport(JSON.stringify({ key: request.key, ...valueJson(value) }));
    else if (value !== undefined) printValue(value);
    return value === undefined ? NO_VALUE : 0;
  };
  return ask(request, undefined, print, 'Nothing was changed');
}

/** What the value of a key must be for it to be set: this text, or none. */
export interface Expected {
  readonly value: string | undefined;
}

/**
 * Gives a key a value: this text, or else what stands on the standard input. If something is expected, only if
 * that is the present value.
 */
export async function set(
  request: Request,
  text: string | undefined,
  expected?: Expected,
  ttl?: number,
): Promise<ExitCode> {
  const { service, key } = request;
  const ordered = (expected ?? ttl) && orderedStore(service);
  const value = text === undefined ? await readInput() : Buffer.from(text);
  if (ordered) {
    return useStore(request, MAY_CHANGE, async (store, options) => {
      if (expected === undefined) return store.set(key, value, { ...options, ttl }).then(() => 0);
      const isSet = await store.compareAndSet(key, expected.value, value, { ...options, ttl });
      return isSet ? 0 : CONDITION_FAILED;
    });
  }
  return ask(request, value, async (store) => {
    await store.set(request.key, value);
    return 0;
  });
}

/** Takes away the value of a key. */
export const remove = (request: Request): Promise<ExitCode> =>
  ask(request, undefined, async (store) => {
    const { key } = request;
    if (key.includes('*') && (await store.get(key)) === undefined)
      printWarning(`There is no key '${key}'. A * is not a wildcard here: delete takes one key`);
    await store.delete(key);
    return 0;
  });

/** Prints entries, one a line: the key, a tab and the value, or JSON. */
export function list(target: Target, listed: Listed, json: boolean): Promise<ExitCode> {
  return useStore(target, undefined, async (store, options) => {
    let isEmpty = true;
    for await (const [key, value] of store.list(listed, options)) {
      isEmpty = false;
      const { keysOnly } = listed;
      if (json) {
        printReport(JSON.stringify({ ...keyJson(key), ...(!keysOnly && valueJson(value)) }));
      } else {
        printLine(keysOnly ? [key] : [key, value]);
      }
      await outputTaken();
    }
    if (isEmpty) warnOfPattern(listed);
    return 0;
  });
}

function warnOfPattern({ prefix = '' }: Pick<Listed, 'prefix'>): void {
  const warning = patternWarning(`${prefix}`);
  if (warning !== undefined) printWarning(warning);
}

/** Prints what is left of a key's time to live. */
export const timeLeft = (target: Target, key: string): Promise<ExitCode> =>
  useStore(target, 'Nothing was changed', async (store, options) => {
    const left = await store.ttl(key, options);
    if (left !== undefined) printReport(Number.isFinite(left) ? `${left}` : 'never');
    return left === undefined ? NO_VALUE : 0;
  });

/** Prints changes, one a line, until it is interrupted. */
export const watch = (target: Target, watched: WatchOptions, json: boolean): Promise<ExitCode> =>
  useStore(target, undefined, async (store, options) => {
    warnOfPattern(watched);
    await store.ready(options);
    try {
      for await (const { revision, type, key, value } of store.watch(watched)) {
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
        await outputTaken();
      }
      return 0;
    } catch (error) {
      if (!(error instanceof ChangesForgottenError)) throw error;
      process.stderr.write(`ERROR - ${error.message}\n`);
      return FORGOTTEN;
    }
  });

/** Waits only for the reader of the output. If it goes away, the process ends as in every command; see harness/cli.ts. */
async function outputTaken(): Promise<void> {
  const { stdout } = process;
  if (stdout.writableNeedDrain) await new Promise<void>((done) => stdout.once('drain', done));
}

/** Parts that are separated by tabs; on a terminal without what would steer it. */
function printLine(parts: readonly Buffer[]): void {
  const { stdout } = process;
  const text = stdout.isTTY
    ? parts.map((part) => terminalLine(part.toString())).join('\t')
    : parts.map((part) => part.toString('latin1')).join('\t');
  stdout.write(`${text}\n`, stdout.isTTY ? 'utf8' : 'latin1');
}

export const useStore = (
  target: Target,
  whenInterrupted: string | undefined,
  work: (store: StoreClient, options: SubmitOptions) => Promise<ExitCode>,
): Promise<ExitCode> =>
  useService({
    connect: (signal) =>
      StoreClient.connect(orderedStore(target.service), { ...connecting(target), signal }),
    work: (store, signal) => work(store, { ...waiting(target.timeout), signal }),
    ...(whenInterrupted !== undefined && { whenInterrupted }),
    expected: EXPECTED,
  });

function ask(
  request: Request,
  value: Uint8Array | undefined,
  work: (store: Store) => Promise<ExitCode>,
  whenInterrupted = MAY_CHANGE,
): Promise<ExitCode> {
  const { store, service, key } = request;
  const kind: StoreKind = STORES[store](service);
  kind.check(key, value);
  return useService({
    connect: (signal) => kind.connect(service, { ...connecting(request), signal }),
    work,
    whenInterrupted,
    expected: EXPECTED,
  });
}

/** Has a counter count one further, and prints the count. */
export const count = (service: string, timeout: number, json: boolean): Promise<ExitCode> =>
  useService({
    connect: (signal) =>
      CounterClient.connect(serviceOfType(service, 'IronRSLCounter'), {
        ...waiting(timeout),
        signal,
      }),
    work: async (counter, signal) => {
      const reached = `${await counter.increment({ signal })}`;
      printReport(json ? JSON.stringify({ count: reached }) : reached);
      return 0;
    },
    whenInterrupted: MAY_CHANGE,
    expected: EXPECTED,
  });

const waiting = (seconds: number) => ({ timeout: seconds * 1000, connectTimeout: seconds * 1000 });

/** Throws a {@link UsageError} if the service needs a key, and none is given. */
function connecting({ service, timeout, keyFile: key }: Target) {
  const { clients, friendlyName } = readServiceIdentity(service);
  if (clients === undefined || key !== undefined) return { ...waiting(timeout), key };
  throw new UsageError(`Service ${friendlyName} has users: give --key the private key file of one`);
}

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

/** On a terminal without what would steer it, and with a line end. */
function printValue(value: Uint8Array): void {
  const text = Buffer.from(value).toString();
  process.stdout.write(
    process.stdout.isTTY ? terminalText(text.endsWith('\n') ? text : `${text}\n`) : value,
  );
}

/** A key that is no text is in Base64. */
function keyJson(key: Buffer): object {
  return isUtf8(key) ? { key: key.toString() } : { keyBase64: key.toString('base64') };
}

/** A value that is no text is in Base64. */
function valueJson(value: Uint8Array | undefined): object {
  if (value === undefined) return { value: null };
  const bytes = Buffer.from(value);
  return isUtf8(bytes) ? { value: bytes.toString() } : { base64: bytes.toString('base64') };
}
