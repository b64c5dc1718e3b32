/**
 * # Calling a user's service class
 *
 * Calls each method as a server does, and checks the rules that a single call can break.
 */
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { types } from 'node:util';
import { stateChecksum } from '../../../../impl/apps/checksum.ts';
import type { Service, ServiceClass } from '../../../../impl/apps/service.ts';
import {
  deserializeInSteps,
  restoreFrom,
  runToCompletion,
  snapshotOf,
} from '../../../../impl/apps/snapshots.ts';
import { withSlashes } from '../../../../impl/commandLine/slashes.ts';
import { ofBytes, toBytes } from '../../../../refinement/framework/byteStrings.ts';
import { ApplicationViolation } from '../../../../refinement/framework/violation.ts';
import { MAX_REPLY_BYTES } from '../../../../spec/apps/application.ts';
import type { Bytes } from '../../../../spec/framework/bytes.ts';
import type { Difference } from '../../../../spec/framework/difference.ts';
import { OutsideCallError, outsideCalls } from '../../../simulation/supervision/outsideCalls.ts';
import type { RESTORE_METHODS } from '../guidedEvents.ts';
import { RULES, type Rule } from './rules.ts';

export type RestoreMethod = (typeof RESTORE_METHODS)[number];

export class ClassViolation extends ApplicationViolation {
  evidence: Evidence = {};
}

interface Evidence {
  readonly difference?: Difference | undefined;
  readonly cause?: string | undefined;
  /** The `file:line` of the call or the throw. */
  readonly source?: string | undefined;
}

export class GuardedClass {
  readonly serviceClass: ServiceClass;
  /** The number of the current event, from 1. It is 0 for the initial state. */
  step = 0;
  /** The method that was called last. */
  method = 'initialize';
  /** When the call that has not returned yet began. */
  calledAt: number | undefined;
  /** The latest reply and the latest state, each with a copy. */
  readonly #returned = new Map<string, readonly [Uint8Array, Bytes]>();

  constructor(serviceClass: ServiceClass) {
    this.serviceClass = serviceClass;
  }

  violation({ clause, advice, method }: Rule, evidence: Evidence = {}): ClassViolation {
    const { difference, cause, source } = evidence;
    const host = this.serviceClass.serviceName;
    const location = { host, step: this.step, action: method ?? this.method };
    const violation = new ClassViolation(location, { failed: clause }, difference);
    violation.between = 'rules for a service';
    violation.evidence = evidence;
    if (cause !== undefined) violation.withDetails([`    cause     ${cause}`]);
    if (source !== undefined) violation.withDetails([`    source    ${source}`]);
    return violation.withDetails([`    ${advice}`]);
  }

  initialize(): Service {
    this.#returned.clear();
    return this.#call('initialize', () => this.serviceClass.initialize());
  }

  /** With `reusesBytes`, the request's memory is overwritten after the call. */
  handle(service: Service, request: Uint8Array, reusesBytes = false): Bytes {
    const view = viewOf(request);
    const reply = this.#bytesOf(this.#call('handleRequest', () => service.handleRequest(view)));
    if (Buffer.compare(view, request) !== 0) throw this.violation(RULES.changedArgument);
    if (reply.length > MAX_REPLY_BYTES) throw this.violation(RULES.longReply);
    if (reusesBytes) {
      // The reply may be a view of the request.
      this.#returned.clear();
      view.fill(FILLER);
    }
    return reply;
  }

  reads(service: Service, request: Uint8Array): boolean {
    return this.#call('reads', () => service.reads?.(viewOf(request))) === true;
  }

  serialize(service: Service): Bytes {
    return this.#bytesOf(this.#call('serialize', () => service.serialize()));
  }

  /** Starts a snapshot. Returns a function that reads its chunks. */
  snapshot(service: Service): () => readonly Bytes[] {
    const method = service.snapshot ? 'snapshot' : 'serialize';
    const iterator = this.#call(method, () => snapshotOf(service));
    const chunks = { [Symbol.iterator]: () => iterator };
    return () =>
      this.#call(method, () => Array.from(chunks, (chunk) => toBytes(this.#requireBytes(chunk))));
  }

  /** Starts the checksum that replicas compare. Returns a function that completes it. */
  checksum(service: Service): () => number {
    const method = service.checksumInSteps ? 'checksumInSteps' : 'snapshot';
    const steps = this.#call(method, () => stateChecksum(service));
    const first = this.#call(method, () => steps.next());
    return () => (first.done ? first.value : this.#call(method, () => runToCompletion(steps)));
  }

  restore(method: RestoreMethod, chunks: readonly Bytes[]): Service {
    const { serviceClass } = this;
    const state = chunks.join('');
    const view = viewOf(ofBytes(state));
    const service = this.#call(serviceClass[method] ? method : 'deserialize', () => {
      if (method === 'deserialize') return serviceClass.deserialize(view);
      if (method === 'restore') return restoreFrom(serviceClass, chunks.map(ofBytes).map(viewOf));
      return runToCompletion(deserializeInSteps(serviceClass, view));
    });
    if (toBytes(view) !== state) throw this.violation(RULES.changedArgument);
    return service;
  }

  #call<Result>(method: string, call: () => Result): Result {
    this.method = method;
    this.calledAt = performance.now();
    try {
      return withoutOutsideInput(call);
    } catch (error) {
      if (error instanceof ClassViolation) throw error;
      const source = sourceOf(error);
      if (!(error instanceof OutsideCallError))
        throw this.violation(RULES.throws, { cause: String(error), source });
      const cause = error.callee ? `it calls \`${error.callee}\`` : 'it makes a promise';
      throw this.violation(RULES[error.kind], { cause, source });
    } finally {
      this.calledAt = undefined;
    }
  }

  #requireBytes(result: unknown): Uint8Array {
    if (types.isUint8Array(result)) return result;
    throw this.violation(RULES.returnsBytes, { cause: `the result's type is ${typeof result}` });
  }

  #bytesOf(result: unknown): Bytes {
    const array = this.#requireBytes(result);
    for (const [method, [current, copy]] of this.#returned) {
      if (toBytes(current) !== copy) throw this.violation({ ...RULES.changedResult, method });
    }
    const bytes = toBytes(array);
    this.#returned.set(this.method, [array, bytes]);
    return bytes;
  }
}

/** Throws an {@link OutsideCallError} if `call` uses a clock, random numbers, a timer or a promise. */
export function withoutOutsideInput<Result>(call: () => Result): Result {
  outsideCalls.begin();
  try {
    return call();
  } finally {
    outsideCalls.end();
  }
}

const FILLER = '#'.charCodeAt(0);

/** Copies bytes into the middle of a larger buffer, as they are in a message. */
function viewOf(bytes: Uint8Array): Uint8Array {
  const view = new Uint8Array(bytes.length + 2).fill(FILLER).subarray(1, -1);
  view.set(bytes);
  return view;
}

const FRAME = /^\s+at (?:[^(]* \()?((?:file:|\/|\w:\\).*):(\d+):\d+\)?$/gm;
const NOT_USER_CODE = /(?:^|\/)node_modules\/|\/(?:supervision\/outsideCalls|apps\/snapshots)\./;

/** Returns the innermost `file:line` of the user's code in an error's stack. */
export function sourceOf(error: unknown): string | undefined {
  for (const [, file = '', line] of String(Object(error).stack).matchAll(FRAME)) {
    const path = withSlashes(relative('.', file.startsWith('file:') ? fileURLToPath(file) : file));
    if (path.includes('userClass/guardedClass.')) return undefined;
    if (!NOT_USER_CODE.test(path)) return `${path}:${line}`;
  }
  return undefined;
}
