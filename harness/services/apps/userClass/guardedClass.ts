/**
 * # Calling a user's service class
 *
 * Calls each method as a server does, and checks the rules that a single call can break.
 */
import { types } from 'node:util';
import { stateChecksum } from '../../../../impl/apps/checksum.ts';
import type { Service, ServiceClass } from '../../../../impl/apps/service.ts';
import {
  deserializeInSteps,
  restoreFrom,
  runToCompletion,
  snapshotOf,
} from '../../../../impl/apps/snapshots.ts';
import { ofBytes, toBytes } from '../../../../refinement/framework/byteStrings.ts';
import { ApplicationViolation } from '../../../../refinement/framework/violation.ts';
import { MAX_REPLY_BYTES } from '../../../../spec/apps/application.ts';
import type { Bytes } from '../../../../spec/framework/bytes.ts';
import type { Difference } from '../../../../spec/framework/difference.ts';
import {
  OutsideCallError,
  outsideCalls,
  simulateOutsideCalls,
} from '../../../simulator/supervision/outsideCalls.ts';
import type { RESTORE_METHODS } from '../guidedEvents.ts';
import { saveBuiltIns } from './builtIns.ts';
import { Environment } from './environment.ts';
import { RULES, type Rule } from './rules.ts';
import { sourceOf } from './source.ts';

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
  readonly environment = new Environment();
  readonly restoreBuiltIns = saveBuiltIns();
  /** True if a request contains a name such as `__proto__`. Only then is the slow check for prototype pollution run. */
  mayPollute = false;
  /** The number of the current event, from 1. It is 0 for the initial state. */
  step = 0;
  /** The method that was called last. */
  method = 'initialize';
  /** When the call that has not returned yet began. */
  calledAt: number | undefined;
  /** By method, the array that it returned last and a copy, to detect that the service changes the array later. */
  readonly #returned = new Map<string, readonly [Uint8Array, Bytes]>();

  constructor(serviceClass: ServiceClass) {
    this.serviceClass = serviceClass;
  }

  violation({ clause, advice, method, listsReads }: Rule, evidence: Evidence = {}): ClassViolation {
    const { difference, cause, source } = evidence;
    const host = this.serviceClass.serviceName;
    const location = { host, step: this.step, action: method ?? this.method };
    const violation = new ClassViolation(location, { failed: clause }, difference);
    violation.between = 'rules for a service';
    violation.evidence = evidence;
    if (cause !== undefined) violation.withDetails([`    cause     ${cause}`]);
    if (source !== undefined) violation.withDetails([`    source    ${source}`]);
    for (const read of listsReads ? this.environment.reads.keys() : [])
      violation.withDetails([`    calls     ${read}`]);
    return violation.withDetails([`    ${advice}`]);
  }

  initialize(): Service {
    this.#returned.clear();
    return this.#call('initialize', () => this.serviceClass.initialize());
  }

  /** With `reusesBytes`, the request's memory is overwritten after the call. */
  handle(service: Service, request: Uint8Array, reusesBytes = false): Bytes {
    const view = viewOf(request);
    this.environment.request = request;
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
      return withoutOutsideInput(() => this.#simulate(call));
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

  #simulate<Result>(call: () => Result): Result {
    const { environment } = this;
    const { callbacks } = environment;
    environment.beginCall();
    simulateOutsideCalls(environment.simulate);
    try {
      const result = call();
      while (callbacks.length > 0) for (const callback of callbacks.splice(0)) callback();
      return result;
    } finally {
      if (this.mayPollute) this.#requireIntactBuiltIns();
    }
  }

  #requireIntactBuiltIns(): void {
    const key = this.restoreBuiltIns();
    if (key !== undefined)
      throw this.violation(RULES.inherited, {
        cause: `it changes \`${key}\` of a built-in object`,
      });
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
    if (this.mayPollute && bytes.includes('() { [native code] }'))
      throw this.violation(RULES.inherited, {
        cause: 'the result has the text of a built-in function',
      });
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
