/**
 * # Exceptions of a service
 *
 * A deterministic service throws on all replicas, and each undoes the request; see `impl/server/undoingService.ts`. So
 * an exception need fail only its request. The failure counts as the reply, and is cached, checksummed and compared like one.
 */
import type { EndPoint } from '../../spec/framework/environment.ts';
import type { Service, ServiceClass } from '../apps/service.ts';

/** Calls `handleRequest`. Throws a TypeError if that returns no bytes. */
export function replyOf(app: Service, request: Uint8Array): Uint8Array {
  const reply: unknown = app.handleRequest(request);
  if (reply instanceof Uint8Array) return reply;
  throw new InvalidReplyError(reply);
}

class InvalidReplyError extends TypeError {
  readonly isPromise: boolean;
  readonly problem: string;

  constructor(reply: unknown) {
    const isPromise = typeof Object(reply).then === 'function';
    const problem = isPromise
      ? 'returned a promise: it must not be async'
      : `returned ${describe(reply)}, but must return a Uint8Array`;
    super(`handleRequest ${problem}`);
    this.isPromise = isPromise;
    this.problem = problem;
  }
}

const describe = (value: unknown): string =>
  typeof value === 'object' && value !== null
    ? `an object of ${value.constructor?.name ?? 'no class'}`
    : `${typeof value === 'string' ? JSON.stringify(value.slice(0, 40)) : String(value)}`;

/** A failed request could not be undone, so the state is unknown. */
export class UndoError extends Error {}

/** The failure of a request that is not executed; see `impl/main/rsl/poisonRequests.ts`. */
export class PoisonError extends Error {
  constructor() {
    super(
      'the server has ended three times while it executed this request, so the request is skipped once all servers agree. '
        + 'If one is lost, remove the cause and restart the others, which then try again',
    );
    this.stack = '';
  }
}

/** Matches entire messages, because others may quote a request. */
const EXHAUSTION =
  /^(?:Maximum call stack size exceeded|Array buffer allocation failed|Failed to allocate memory|WebAssembly\.\S+ .*(?:allocate|grow).*)$/;

/** Causes may form a cycle. */
const INSPECTED_CAUSES = 8;

/**
 * True if the replica must stop, because others may have another state: an async method continues at any time, and an
 * undo may have failed only here.
 */
export const isFatal = (thrown: unknown): boolean =>
  thrown instanceof UndoError || (thrown instanceof InvalidReplyError && thrown.isPromise);

/** True for a lack of stack or memory, which other replicas may not have; see `impl/main/rsl/exhaustion.ts`. */
export function isExhaustion(thrown: unknown): boolean {
  if (thrown instanceof PoisonError) return true;
  if (thrown instanceof DetachedError) return thrown.isExhaustion;
  let error = thrown;
  for (let depth = 0; depth < INSPECTED_CAUSES && error !== undefined; depth++) {
    const { name, code, message, cause } = Object(error);
    const isFromRuntime = name === 'RangeError' || code === 'ERR_MEMORY_ALLOCATION_FAILED';
    if (isFromRuntime && EXHAUSTION.test(message)) return true;
    error = cause;
  }
  return false;
}

class DetachedError extends Error {
  isExhaustion = false;
}

/** Copies what a class has thrown as text. An error's properties and stack frames may keep the whole state alive. */
export function detached(thrown: unknown): Error {
  if (thrown instanceof InvalidReplyError) return thrown;
  const error = new DetachedError(reasonOf(thrown));
  error.isExhaustion = isExhaustion(thrown);
  error.stack = thrown instanceof Error ? String(thrown.stack) : '';
  return error;
}

/** Returns a function that calls `run` with that much less of the stack. Unused arguments take the space. */
export function withStackReserve(bytes: number): <Result>(run: () => Result) => Result {
  const padding = new Array(bytes / 8).fill(0);
  return (run) => Reflect.apply(run, undefined, padding);
}

function reasonOf(thrown: unknown): string {
  const message: unknown = Object(thrown).message ?? thrown;
  return typeof message === 'string' ? message : describe(message);
}

/** Its `cause` is what the service's class has thrown. */
export class ServiceFailure extends Error {}

/** The error names the service and the request. */
export function serviceFailure(
  { serviceName }: ServiceClass,
  client: EndPoint,
  { length }: Uint8Array,
  cause: unknown,
): Error {
  if (cause instanceof InvalidReplyError)
    return new TypeError(`handleRequest of the service ${serviceName} ${cause.problem}`);
  const request = `a request of ${length} bytes of client ${client}`;
  return new ServiceFailure(`the service ${serviceName} failed on ${request}: ${reasonOf(cause)}`, {
    cause,
  });
}

/** The innermost stack frame of a failure, preferably outside dependencies, as in `at add (shop.js:3:9)`. */
export function locationOf({ cause }: Error): string | undefined {
  // A failed undo is found in this package, but its cause is in the class.
  if (cause instanceof UndoError) return undefined;
  if (!(cause instanceof Error) || typeof cause.stack !== 'string') return undefined;
  const frames = cause.stack.replace(cause.message, '').match(/(?<=^ +)at .*:\d+:\d+\)?$/gm) ?? [];
  const inFiles = frames.filter((frame) => !/[ (]node:/.test(frame));
  return inFiles.find((frame) => !frame.includes('node_modules')) ?? inFiles[0];
}
