/** # The commands `set` and `delete` of `ironfleet kv` and `ironfleet sht` */
import type { SubmitOptions } from '../../../impl/client/caller.ts';
import { MAX_PAYLOAD } from '../../../impl/network/wire/frame.ts';
import type { StoreLock } from '../../../impl/store/client/lock.ts';
import type { StoreClient } from '../../../impl/store/client/storeClient.ts';
import type { Condition, StoreOperation } from '../../../impl/store/machine/storeMessages.ts';
import { plural } from '../../../impl/support/counts.ts';
import { printWarning } from '../../../impl/support/typedPath.ts';
import { UsageError } from '../../../impl/support/usageError.ts';
import { printReport } from '../output/printReport.ts';
import {
  CONDITION_FAILED,
  type KeyRequest,
  LOCK_LOST,
  OUTCOME_UNKNOWN,
  runRequest,
  type ServiceTarget,
  useStore,
  warnOfPattern,
} from './storeCommand.ts';
import { requireOrderedStore } from './storeKinds.ts';
import { type ExitCode, fail } from './useService.ts';

/** The flags that only a service of type `IronRSLStore` supports. */
export interface WriteFlags {
  readonly ifValue?: string;
  readonly ifMissing?: boolean;
  readonly ifRevision?: number;
  readonly fenced?: boolean;
  readonly ttl?: number;
  readonly json?: boolean;
}

/** Holds while a lock's key has the value of one holder. */
type Fence = Condition & { readonly type: 'is' };

/** The variables for the program of `kv lock`. They lack the prefix `IRONFLEET_`, which servers read as options. */
export function lockEnvironment({ condition, token }: StoreLock): NodeJS.ProcessEnv {
  const { key, value } = condition as Fence;
  return { KV_LOCK_NAME: `${key}`, KV_LOCK_HOLDER: `${value}`, KV_LOCK_TOKEN: `${token}` };
}

function fenceOf({ fenced }: WriteFlags): Fence | undefined {
  if (!fenced) return undefined;
  const { KV_LOCK_NAME: key, KV_LOCK_HOLDER: value } = process.env;
  if (key !== undefined && value !== undefined) return { type: 'is', key, value };
  throw new UsageError(
    '--fenced needs the variables KV_LOCK_NAME and KV_LOCK_HOLDER; run this command under `ironfleet kv lock`',
  );
}

function conditionsOf(key: string, flags: WriteFlags): readonly Condition[] {
  const { ifValue, ifMissing, ifRevision } = flags;
  if (ifValue !== undefined) return [{ type: 'is', key, value: ifValue }];
  if (ifRevision !== undefined) return [{ type: 'revision', key, revision: ifRevision }];
  return ifMissing ? [{ type: 'missing', key }] : [];
}

const isPlain = (key: string, flags: WriteFlags): boolean =>
  conditionsOf(key, flags).length === 0 && !flags.fenced && !flags.json && !flags.ttl;

/** Sets a key to `text`, or else to standard input. */
export async function set(
  request: KeyRequest,
  text: string | undefined,
  flags: WriteFlags,
): Promise<ExitCode> {
  const { service, key } = request;
  const fence = fenceOf(flags);
  if (!isPlain(key, flags)) requireOrderedStore(service);
  const value = text === undefined ? await readInput() : Buffer.from(text);
  if (isPlain(key, flags))
    return runRequest(request, value, (store) => store.set(key, value).then(() => 0));
  const { ttl, json } = flags;
  const operations: StoreOperation[] = [{ type: 'set', key, value }];
  if (ttl !== undefined) operations.push({ type: 'expire', key, ttl: Math.ceil(ttl) });
  if (json) operations.push({ type: 'revisionOf', key });
  return write(request, { conditions: conditionsOf(key, flags), operations, fence }, (results) => {
    const revision = results?.at(-1);
    if (json) printReport(JSON.stringify({ key, set: results !== undefined, revision }));
  });
}

/** Deletes a key. */
export function remove(request: KeyRequest, flags: WriteFlags): Promise<ExitCode> {
  const { key } = request;
  const warnOfStar = (): void =>
    printWarning(
      `There is no key '${key}'. A * is not a wildcard here: use --prefix for many keys`,
    );
  if (isPlain(key, flags)) {
    return runRequest(request, undefined, async (store) => {
      if (key.includes('*') && (await store.get(key)) === undefined) warnOfStar();
      await store.delete(key);
      return 0;
    });
  }
  const conditions = conditionsOf(key, flags);
  const operations = [{ type: 'delete', key }] as const;
  return write(request, { conditions, operations, fence: fenceOf(flags) }, (results) => {
    if (key.includes('*') && results?.[0] === false) warnOfStar();
    if (flags.json) printReport(JSON.stringify({ key, deleted: results?.[0] ? 1 : 0 }));
  });
}

/** Deletes all keys with a prefix, and prints their number. */
export function removePrefix(
  target: ServiceTarget,
  prefix: string,
  flags: WriteFlags,
): Promise<ExitCode> {
  const operations = [{ type: 'deletePrefix', prefix }] as const;
  return write(target, { conditions: [], operations, fence: fenceOf(flags) }, (results) => {
    const deleted = Number(results?.[0] ?? 0);
    if (results?.[0] === 0) warnOfPattern({ prefix });
    if (flags.json) printReport(JSON.stringify({ prefix, deleted }));
    else if (results !== undefined) printReport(`Deleted ${plural(deleted, 'key')}`);
  });
}

interface Write {
  readonly conditions: readonly Condition[];
  readonly operations: readonly StoreOperation[];
  readonly fence: Fence | undefined;
}

/** Executes a transaction. `report` receives its results, or `undefined` if nothing was written. */
function write(
  target: ServiceTarget,
  { conditions, operations, fence }: Write,
  report: (results: readonly unknown[] | undefined) => void,
): Promise<ExitCode> {
  const work = async (store: StoreClient, options: SubmitOptions): Promise<ExitCode> => {
    const fences = fence === undefined ? [] : [fence];
    const otherwise = fences.map(({ key }) => ({ type: 'get', key }) as const);
    const { holds, results } = await store.transaction(
      { conditions: [...conditions, ...fences], operations, otherwise },
      options,
    );
    report(holds ? results : undefined);
    if (holds) return 0;
    if (fence === undefined || results[0]?.equals(Buffer.from(fence.value)))
      return CONDITION_FAILED;
    return fail(LOCK_LOST, `The lock ${fence.key} is not held in this store: nothing was changed`);
  };
  return useStore(target, OUTCOME_UNKNOWN, work);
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
