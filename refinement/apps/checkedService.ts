/**
 * # Checking an application against its specification
 *
 * A checked service runs an implementation and the pure application that specifies it side by side (B6). Both get the
 * same requests; their replies and their serialized states must have the same bytes. It is itself a service, so tests
 * and the replicas of a campaign can run it in place of the implementation.
 *
 * A snapshot must have the state at the moment when it was requested, even if further requests are handled before its
 * last piece is read. And a service must not change a request that it was given, or a reply that it has returned,
 * because other code shares these bytes.
 *
 * Both must agree on which requests only read, and such a request must not change the state of either. The replica that
 * leads may answer it alone; if it changed the state there, replicas would differ from then on.
 *
 * The caller may catch the error of a refusal, as a replica does when a state cannot be restored. So all services of
 * one class remember the first refusal, and throw it again at the next call.
 */
import type { Service, ServiceClass } from '../../impl/apps/service.ts';
import {
  deserializeInSteps,
  restoreFrom,
  runToCompletion,
  snapshotOf,
} from '../../impl/apps/snapshots.ts';
import { type Application, type AppState, MAX_REPLY_BYTES } from '../../spec/apps/application.ts';
import type { Bytes } from '../../spec/framework/bytes.ts';
import { type Difference, difference, show } from '../../spec/framework/difference.ts';
import { equal } from '../../spec/framework/equal.ts';
import { endsIn, toBytes } from '../framework/byteStrings.ts';
import { ApplicationViolation } from '../framework/violation.ts';
import { decoded, decodedDifference, type Meaning } from './decoded.ts';

/** A class of checked services. */
export interface CheckedClass<S extends Service = Service> extends ServiceClass<Checked<S>> {
  deserializeInSteps(state: Uint8Array): Iterator<unknown, Checked<S>>;
  restore(pieces: Iterable<Uint8Array>): Checked<S>;
  /** The first refusal of a service of this class, if there was one. */
  readonly refusal: ApplicationViolation | undefined;
  /** How many requests were compared, by all services of the class. */
  readonly requests: number;
}

export interface Checked<S extends Service = Service> extends Service {
  reads(request: Uint8Array): boolean;
  snapshot(): Iterator<Uint8Array>;
  /** The service that runs. */
  readonly service: S;
  /** The state of the pure application. */
  readonly state: AppState;
}

export interface CheckingOptions {
  /** After how many requests the states are compared; 16 by default. */
  readonly every?: number;
}

/** The class of services that are checked against a pure application. */
export const checkedService = <S extends Service>(
  serviceClass: ServiceClass<S>,
  application: Application,
  { every = 16 }: CheckingOptions = {},
): CheckedClass<S> => new Checking(serviceClass, application, every);

class Checking<S extends Service> implements CheckedClass<S> {
  readonly serviceName: string;
  readonly application: Application;
  readonly every: number;
  refusal: ApplicationViolation | undefined;
  /** How many requests were compared, by all services of the class. */
  requests = 0;
  readonly #serviceClass: ServiceClass<S>;

  constructor(serviceClass: ServiceClass<S>, application: Application, every: number) {
    this.serviceName = serviceClass.serviceName;
    this.application = application;
    this.every = every;
    this.#serviceClass = serviceClass;
  }

  initialize(): CheckedService<S> {
    this.open();
    const { application } = this;
    const service = this.attempt('initialize', 'initialize returns a service', () =>
      this.#serviceClass.initialize(),
    );
    const checked = new CheckedService(this, service, application.initial);
    checked.compareStates('initialize', 'the initial state is that of the application');
    return checked;
  }

  deserialize(bytes: Uint8Array): CheckedService<S> {
    return this.#restored(bytes, () => this.#serviceClass.deserialize(bytes));
  }

  *deserializeInSteps(bytes: Uint8Array): Generator<unknown, CheckedService<S>> {
    return this.#restored(bytes, () =>
      runToCompletion(deserializeInSteps(this.#serviceClass, bytes)),
    );
  }

  restore(pieces: Iterable<Uint8Array>): CheckedService<S> {
    const given = [...pieces];
    return this.#restored(concat(given), () => restoreFrom(this.#serviceClass, given));
  }

  #restored(bytes: Uint8Array, restore: () => S): CheckedService<S> {
    this.open();
    const given = new Uint8Array(bytes);
    const state = this.application.deserialize(toBytes(bytes));
    let service: S;
    try {
      service = restore();
    } catch (error) {
      if (state === undefined) throw error;
      throw this.refuse('deserialize', 'every valid state can be deserialized', {
        difference: {
          path: 'the state',
          expected: decoded(this.application, 'state', toBytes(bytes)),
          actual: `${error}`,
        },
      });
    }
    if (state === undefined) {
      throw this.refuse('deserialize', 'deserialize refuses bytes that are not a state', {
        difference: {
          path: 'the state',
          expected: 'an error',
          actual: decoded(this.application, 'state', toBytes(service.serialize())),
        },
        about: bytes,
      });
    }
    this.unchanged('deserialize', 'deserialize does not change its argument', given, bytes);
    const checked = new CheckedService(this, service, state);
    checked.compareStates('deserialize', 'the deserialized state is the serialized one', bytes);
    return checked;
  }

  /** Throws the first refusal, if there was one. */
  open(): void {
    if (this.refusal !== undefined) throw this.refusal;
  }

  /** Does something that must not fail. */
  attempt<T>(action: string, law: string, act: () => T, about?: Uint8Array): T {
    try {
      return act();
    } catch (error) {
      const actual = `${error}`;
      const thrown: Difference = { path: 'the result', expected: 'no error', actual };
      throw this.refuse(action, law, { difference: thrown, about });
    }
  }

  unchanged(action: string, law: string, before: Uint8Array, now: Uint8Array): void {
    const changed = endsIn(now, 0, before) ? undefined : difference(before, now, 'byte ');
    if (changed !== undefined)
      throw this.refuse(action, law, { difference: changed, about: before });
  }

  /** The pieces of a snapshot must have this state, in any order. */
  checkSnapshot(expected: Bytes, actual: Uint8Array): void {
    const state = this.application.deserialize(toBytes(actual));
    if (state !== undefined && this.application.serialize(state) === expected) return;
    const difference = this.differenceIn('state', expected, actual);
    throw this.refuse('snapshot', 'a snapshot is the state at the time of the call', {
      difference,
    });
  }

  differenceIn(meaning: Meaning, expected: Bytes, actual: Uint8Array): Difference {
    const bytes = { path: `the ${meaning}`, expected, actual: toBytes(actual) };
    return decodedDifference(this.application, meaning, bytes);
  }

  /** Remembers a refusal, to be thrown. */
  refuse(
    action: string,
    law: string,
    { difference, about }: { difference?: Difference; about?: Uint8Array | undefined } = {},
  ): ApplicationViolation {
    const place = { host: this.serviceName, step: this.requests, action };
    this.refusal = new ApplicationViolation(place, { failed: law }, difference);
    if (about === undefined) return this.refusal;
    const meaning = action === 'deserialize' ? 'state' : 'request';
    return this.refusal.about(show(decoded(this.application, meaning, toBytes(about)), MAX_ABOUT));
  }
}

class CheckedService<S extends Service> implements Checked<S> {
  readonly service: S;
  state: AppState;
  readonly #checking: Checking<S>;
  #sinceCompared = 0;
  /** The bytes that were given out last, and a copy of them. */
  #given: readonly [now: Uint8Array, before: Uint8Array] | undefined;

  constructor(checking: Checking<S>, service: S, state: AppState) {
    this.#checking = checking;
    this.service = service;
    this.state = state;
  }

  handleRequest(request: Uint8Array): Uint8Array {
    const checking = this.#checking;
    checking.open();
    const asked = new Uint8Array(request);
    const bytes = toBytes(request);
    const { state, reply: expected } = checking.application.handle(this.state, bytes);
    const reply = checking.attempt(
      'handleRequest',
      'handleRequest throws no error',
      () => this.service.handleRequest(request),
      asked,
    );
    checking.requests++;
    if (checking.application.reads?.(bytes) && !equal(this.state, state)) {
      throw checking.refuse('handleRequest', 'a request that only reads changes no state', {
        about: asked,
      });
    }
    this.state = state;
    checking.unchanged(
      'handleRequest',
      'handleRequest does not change its argument',
      asked,
      request,
    );
    this.#checkGiven('handleRequest');
    this.#compare(
      'handleRequest',
      'the reply is that of the application',
      'reply',
      expected,
      reply,
      asked,
    );
    if (reply.length > MAX_REPLY_BYTES) {
      throw checking.refuse('handleRequest', 'a reply has at most 128 MiB', { about: asked });
    }
    this.#sinceCompared++;
    if (this.#sinceCompared >= checking.every) {
      this.compareStates('handleRequest', STATE_LAW, asked);
    }
    this.#given = [reply, new Uint8Array(reply)];
    return reply;
  }

  reads(request: Uint8Array): boolean {
    const checking = this.#checking;
    checking.open();
    const expected = checking.application.reads?.(toBytes(request)) ?? false;
    const actual = this.service.reads?.(request) ?? false;
    if (actual === expected) return actual;
    throw checking.refuse('reads', 'both agree on which requests only read', {
      difference: { path: 'the result', expected, actual },
      about: request,
    });
  }

  serialize(): Uint8Array {
    this.#checking.open();
    return this.compareStates('serialize', STATE_LAW);
  }

  snapshot(): Iterator<Uint8Array> {
    const checking = this.#checking;
    checking.open();
    const expected = checking.application.serialize(this.state);
    const take = <T>(act: () => T): T =>
      checking.attempt('snapshot', 'snapshot throws no error', act);
    const pieces = take(() => snapshotOf(this.service));
    const read: Uint8Array[] = [];
    return {
      next: () => {
        checking.open();
        const result = take(() => pieces.next());
        if (result.done) checking.checkSnapshot(expected, concat(read));
        else read.push(new Uint8Array(result.value));
        return result;
      },
      return: () => pieces.return?.() ?? { done: true, value: undefined },
    };
  }

  /** Compares the serialized states. Gives that of the service. */
  compareStates(action: string, law: string, about?: Uint8Array): Uint8Array {
    const checking = this.#checking;
    const bytes = checking.attempt(action, 'serialize throws no error', () =>
      this.service.serialize(),
    );
    this.#checkGiven(action);
    this.#compare(action, law, 'state', checking.application.serialize(this.state), bytes, about);
    this.#sinceCompared = 0;
    this.#given = [bytes, new Uint8Array(bytes)];
    return bytes;
  }

  #compare(
    action: string,
    law: string,
    meaning: Meaning,
    expected: Bytes,
    actual: Uint8Array,
    about: Uint8Array | undefined,
  ): void {
    if (toBytes(actual) === expected) return;
    const difference = this.#checking.differenceIn(meaning, expected, actual);
    throw this.#checking.refuse(action, law, { difference, about });
  }

  #checkGiven(action: string): void {
    if (this.#given === undefined) return;
    const [now, before] = this.#given;
    this.#checking.unchanged(
      action,
      'a service does not change bytes that it has returned',
      before,
      now,
    );
  }
}

/** How many characters of a request or a state are shown. */
const MAX_ABOUT = 300;

const STATE_LAW = 'the state is that of the application';

function concat(pieces: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const piece of pieces) {
    bytes.set(piece, at);
    at += piece.length;
  }
  return bytes;
}
