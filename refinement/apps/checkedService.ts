/**
 * # Checking an application against its specification
 *
 * A checked service runs an implementation and the pure application that specifies it side by side (B6). Both get the
 * same requests; their replies and their serialized states must have the same bytes. It is itself a service, so tests
 * and the replicas of a campaign can run it instead of the implementation.
 *
 * A snapshot must contain the state at the time it was requested, even if more requests are handled before its last
 * chunk is read. A service must not modify a request, or a reply that it has returned, because other code shares these
 * bytes.
 *
 * Both must agree on which requests are read-only, and such a request must not change the state of either. The leader
 * may answer it alone; if it changed the state there, the replicas would diverge.
 *
 * The caller may catch a violation, as a replica does when a state cannot be restored. So all services of one class
 * share the first violation, and rethrow it on the next call.
 */
import type { Service, ServiceClass } from '../../impl/apps/service.ts';
import {
  deserializeInSteps,
  restoreFrom,
  runToCompletion,
  snapshotOf,
} from '../../impl/apps/snapshots.ts';
import type { Scratch } from '../../impl/framework/durable.ts';
import { type Application, type AppState, MAX_REPLY_BYTES } from '../../spec/apps/application.ts';
import type { Bytes } from '../../spec/framework/bytes.ts';
import { type Difference, difference, show } from '../../spec/framework/difference.ts';
import { equal } from '../../spec/framework/equal.ts';
import { endsIn, toBytes } from '../framework/byteStrings.ts';
import { ApplicationViolation } from '../framework/violation.ts';
import { decoded, decodedDifference, furtherDifferences, type PayloadKind } from './decoded.ts';

/** A class of checked services. */
export interface CheckedClass<S extends Service = Service>
  extends ServiceClass<CheckedInstance<S>> {
  deserializeInSteps(state: Uint8Array): Iterator<unknown, CheckedInstance<S>>;
  restore(chunks: Iterable<Uint8Array>): CheckedInstance<S>;
  /** The first violation by any service of this class. */
  readonly violation: ApplicationViolation | undefined;
  /** How many requests were compared, by all services of the class. */
  readonly requests: number;
}

export interface CheckedInstance<S extends Service = Service> extends Service {
  reads(request: Uint8Array): boolean;
  snapshot(): Iterator<Uint8Array>;
  /** The implementation being checked. */
  readonly service: S;
  /** The state of the pure application. */
  readonly state: AppState;
}

export interface CheckingOptions {
  /** The number of requests between state comparisons; 16 by default. */
  readonly every?: number;
}

/** Wraps a service class so that its instances are checked against a pure application. */
export const checkedService = <S extends Service>(
  serviceClass: ServiceClass<S>,
  application: Application,
  { every = 16 }: CheckingOptions = {},
): CheckedClass<S> => new ServiceChecker(serviceClass, application, every);

class ServiceChecker<S extends Service> implements CheckedClass<S> {
  readonly serviceName: string;
  readonly application: Application;
  readonly every: number;
  violation: ApplicationViolation | undefined;
  /** How many requests were compared, by all services of the class. */
  requests = 0;
  readonly #serviceClass: ServiceClass<S>;

  constructor(serviceClass: ServiceClass<S>, application: Application, every: number) {
    this.serviceName = serviceClass.serviceName;
    this.application = application;
    this.every = every;
    this.#serviceClass = serviceClass;
  }

  initialize(): ServiceUnderCheck<S> {
    this.throwIfViolated();
    const { application } = this;
    const service = this.mustNotThrow('initialize', 'initialize returns a service', () =>
      this.#serviceClass.initialize(),
    );
    const checked = new ServiceUnderCheck(this, service, application.initial);
    checked.compareStates('initialize', 'the initial state is that of the application');
    return checked;
  }

  deserialize(bytes: Uint8Array): ServiceUnderCheck<S> {
    return this.#restoreAndCheck(bytes, () => this.#serviceClass.deserialize(bytes));
  }

  *deserializeInSteps(bytes: Uint8Array): Generator<unknown, ServiceUnderCheck<S>> {
    return this.#restoreAndCheck(bytes, () =>
      runToCompletion(deserializeInSteps(this.#serviceClass, bytes)),
    );
  }

  restore(chunks: Iterable<Uint8Array>): ServiceUnderCheck<S> {
    const allChunks = [...chunks];
    return this.#restoreAndCheck(concat(allChunks), () =>
      restoreFrom(this.#serviceClass, allChunks),
    );
  }

  #restoreAndCheck(bytes: Uint8Array, restore: () => S): ServiceUnderCheck<S> {
    this.throwIfViolated();
    const original = new Uint8Array(bytes);
    const state = this.application.deserialize(toBytes(bytes));
    let service: S;
    try {
      service = restore();
    } catch (error) {
      if (state === undefined) throw error;
      throw this.recordViolation('deserialize', 'every valid state can be deserialized', {
        difference: {
          path: 'the state',
          expected: decoded(this.application, 'state', toBytes(bytes)),
          actual: `${error}`,
        },
      });
    }
    if (state === undefined) {
      throw this.recordViolation('deserialize', 'deserialize refuses bytes that are not a state', {
        difference: {
          path: 'the state',
          expected: 'an error',
          actual: decoded(this.application, 'state', toBytes(service.serialize())),
        },
        about: bytes,
      });
    }
    this.checkUnchanged('deserialize', 'deserialize does not change its argument', original, bytes);
    const checked = new ServiceUnderCheck(this, service, state);
    checked.compareStates('deserialize', 'the deserialized state is the serialized one', bytes);
    return checked;
  }

  throwIfViolated(): void {
    if (this.violation !== undefined) throw this.violation;
  }

  /** Runs an operation, and reports a violation if it throws. */
  mustNotThrow<T>(action: string, clauseName: string, operation: () => T, about?: Uint8Array): T {
    try {
      return operation();
    } catch (error) {
      const actual = `${error}`;
      const thrown: Difference = { path: 'the result', expected: 'no error', actual };
      throw this.recordViolation(action, clauseName, { difference: thrown, about });
    }
  }

  checkUnchanged(
    action: string,
    clauseName: string,
    before: Uint8Array,
    current: Uint8Array,
  ): void {
    const changed = endsIn(current, 0, before) ? undefined : difference(before, current, 'byte ');
    if (changed !== undefined)
      throw this.recordViolation(action, clauseName, { difference: changed, about: before });
  }

  /** Checks that the concatenated chunks of a snapshot encode the expected state. Their order may differ. */
  checkSnapshot(expected: Bytes, actual: Uint8Array): void {
    const state = this.application.deserialize(toBytes(actual));
    if (state !== undefined && this.application.serialize(state) === expected) return;
    const difference = this.differenceIn('state', expected, actual);
    throw this.recordViolation('snapshot', 'a snapshot is the state at the time of the call', {
      difference,
    });
  }

  differenceIn(kind: PayloadKind, expected: Bytes, actual: Uint8Array): Difference {
    const bytes = { path: `the ${kind}`, expected, actual: toBytes(actual) };
    return decodedDifference(this.application, kind, bytes);
  }

  /** Records a violation and returns it for the caller to throw. */
  recordViolation(
    action: string,
    clauseName: string,
    { difference, about }: { difference?: Difference; about?: Uint8Array | undefined } = {},
  ): ApplicationViolation {
    const location = { host: this.serviceName, step: this.requests, action };
    this.violation = new ApplicationViolation(location, { failed: clauseName }, difference);
    if (about === undefined) return this.violation;
    const kind = action === 'deserialize' ? 'state' : 'request';
    return this.violation.about(
      show(decoded(this.application, kind, toBytes(about)), MAX_SHOWN_LENGTH),
    );
  }
}

class ServiceUnderCheck<S extends Service> implements CheckedInstance<S> {
  readonly service: S;
  state: AppState;
  readonly #checker: ServiceChecker<S>;
  #sinceCompared = 0;
  /** The bytes that the service last returned, and a copy made at that time. */
  #lastReturned: readonly [current: Uint8Array, before: Uint8Array] | undefined;

  constructor(checker: ServiceChecker<S>, service: S, state: AppState) {
    this.#checker = checker;
    this.service = service;
    this.state = state;
  }

  handleRequest(request: Uint8Array): Uint8Array {
    const checker = this.#checker;
    checker.throwIfViolated();
    const requestCopy = new Uint8Array(request);
    const bytes = toBytes(request);
    const { state, reply: expected } = checker.application.handle(this.state, bytes);
    const reply = checker.mustNotThrow(
      'handleRequest',
      'handleRequest throws no error',
      () => this.service.handleRequest(request),
      requestCopy,
    );
    checker.requests++;
    if (checker.application.reads?.(bytes) && !equal(this.state, state)) {
      throw checker.recordViolation('handleRequest', 'a request that only reads changes no state', {
        about: requestCopy,
      });
    }
    this.state = state;
    checker.checkUnchanged(
      'handleRequest',
      'handleRequest does not change its argument',
      requestCopy,
      request,
    );
    this.#checkLastReturned('handleRequest');
    this.#compare(
      'handleRequest',
      'the reply is that of the application',
      'reply',
      expected,
      reply,
      requestCopy,
    );
    if (reply.length > MAX_REPLY_BYTES) {
      throw checker.recordViolation('handleRequest', 'a reply has at most 128 MiB', {
        about: requestCopy,
      });
    }
    this.#sinceCompared++;
    if (this.#sinceCompared >= checker.every) {
      this.compareStates('handleRequest', STATE_CLAUSE, requestCopy);
    }
    this.#lastReturned = [reply, new Uint8Array(reply)];
    return reply;
  }

  reads(request: Uint8Array): boolean {
    const checker = this.#checker;
    checker.throwIfViolated();
    const expected = checker.application.reads?.(toBytes(request)) ?? false;
    const actual = this.service.reads?.(request) ?? false;
    if (actual === expected) return actual;
    throw checker.recordViolation('reads', 'both agree on which requests only read', {
      difference: { path: 'the result', expected, actual },
      about: request,
    });
  }

  serialize(): Uint8Array {
    this.#checker.throwIfViolated();
    return this.compareStates('serialize', STATE_CLAUSE);
  }

  snapshot(): Iterator<Uint8Array> {
    const checker = this.#checker;
    checker.throwIfViolated();
    const expected = checker.application.serialize(this.state);
    const mustNotThrow = <T>(operation: () => T): T =>
      checker.mustNotThrow('snapshot', 'snapshot throws no error', operation);
    const chunks = mustNotThrow(() => snapshotOf(this.service));
    const chunksRead: Uint8Array[] = [];
    return {
      next: (scratch: Scratch) => {
        checker.throwIfViolated();
        const result = mustNotThrow(() => chunks.next(scratch));
        if (result.done) checker.checkSnapshot(expected, concat(chunksRead));
        else chunksRead.push(new Uint8Array(result.value));
        return result;
      },
      return: () => chunks.return?.() ?? { done: true, value: undefined },
    };
  }

  /** Compares the serialized states. Returns that of the service. */
  compareStates(action: string, clauseName: string, about?: Uint8Array): Uint8Array {
    const checker = this.#checker;
    const bytes = checker.mustNotThrow(action, 'serialize throws no error', () =>
      this.service.serialize(),
    );
    this.#checkLastReturned(action);
    this.#compare(
      action,
      clauseName,
      'state',
      checker.application.serialize(this.state),
      bytes,
      about,
    );
    this.#sinceCompared = 0;
    this.#lastReturned = [bytes, new Uint8Array(bytes)];
    return bytes;
  }

  #compare(
    action: string,
    clauseName: string,
    kind: PayloadKind,
    expected: Bytes,
    actual: Uint8Array,
    about: Uint8Array | undefined,
  ): void {
    if (toBytes(actual) === expected) return;
    const difference = this.#checker.differenceIn(kind, expected, actual);
    const violation = this.#checker.recordViolation(action, clauseName, { difference, about });
    if (kind === 'state')
      violation.withDetails(
        furtherDifferences(this.#checker.application, expected, toBytes(actual)),
      );
    throw violation;
  }

  #checkLastReturned(action: string): void {
    if (this.#lastReturned === undefined) return;
    const [current, before] = this.#lastReturned;
    this.#checker.checkUnchanged(
      action,
      'a service does not change bytes that it has returned',
      before,
      current,
    );
  }
}

/** How many characters of a request or a state are shown. */
const MAX_SHOWN_LENGTH = 300;

const STATE_CLAUSE = 'the state is that of the application';

function concat(chunks: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(chunks.reduce((sum, { length }) => sum + length, 0));
  let offset = 0;
  for (const chunk of chunks) {
    bytes.set(chunk, offset);
    offset += chunk.length;
  }
  return bytes;
}
