/** # Dispatches a call of Node's `fs` binding. Calls with a callback or a promise run in the simulated thread pool. */

import { Errno } from '../core/inode.ts';
import { internalBinding, NativePromise, running } from '../core/seams.ts';
import type { SimProgram } from '../core/simProgram.ts';
import { toNodeError, validateArguments } from './fileErrors.ts';

type Operation = (...args: never[]) => unknown;
type Callback = (error: unknown, result?: unknown) => void;

/** An asynchronous flush covers the writes made before it started, and takes effect when it completes. */
export interface Flush {
  begin(fd: number): () => void;
  duration(): number;
}

const binding = internalBinding<{
  FSReqCallback: new () => { oncomplete: Callback };
  kUsePromises: symbol;
}>('fs');

/** The action of the step in which an operation completes, such as `fs.read`. */
const actionOf = (name: string): string =>
  `fs.${name.replace(/FileHandle$|Buffers?$|String$/, '')}`;

function call(name: string, operation: Operation, args: readonly unknown[]): unknown {
  try {
    // Calls made after the program has terminated have no effect.
    if (running.program?.isTerminated) throw new Errno('EIO');
    return operation(...(args as never[]));
  } catch (thrown) {
    throw toNodeError(thrown, name, args);
  }
}

function submit(
  name: string,
  operation: Operation,
  args: unknown[],
  flush: Flush | undefined,
  done: Callback,
): void {
  const program = running.program as SimProgram;
  let error: unknown = null;
  let result: unknown;
  const work = (): void => {
    try {
      result = call(name, flush?.begin ?? operation, args);
    } catch (thrown) {
      error = thrown;
    }
  };
  const complete = (): void => {
    if (flush && typeof result === 'function') result = result();
    if (result === undefined) done(error);
    else done(error, result);
  };
  // A process finishes such writes before it exits, so a logger's last lines must not be lost.
  const isOutput = name.startsWith('write') && (args[0] === 1 || args[0] === 2);
  if (isOutput) work();
  program.pool.submit(actionOf(name), isOutput ? () => {} : work, complete, {
    minMs: flush?.duration() ?? 0,
  });
}

/** Runs an operation synchronously, with a callback or with a promise, depending on its arguments. */
export function performFileCall(
  name: string,
  operation: Operation,
  args: readonly unknown[],
  flush?: Flush,
): unknown {
  validateArguments(name, args);
  const request = args.find(
    (arg) => arg === binding.kUsePromises || arg instanceof binding.FSReqCallback,
  );
  if (request === undefined) return call(name, operation, args);
  const rest = args.map((arg) => (arg === request ? undefined : arg));
  if (request instanceof binding.FSReqCallback)
    return submit(name, operation, rest, flush, (...results) => request.oncomplete(...results));
  return new NativePromise((fulfil, reject) =>
    submit(name, operation, rest, flush, (error, result) =>
      error === null ? fulfil(result) : reject(error),
    ),
  );
}
