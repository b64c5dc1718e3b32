/**
 * # Chunked snapshots
 *
 * Takes and restores snapshots of any service. A service without a `snapshot` method produces a single chunk.
 */
import type { Scratch } from '../framework/durable.ts';
import type { Service, ServiceClass } from './service.ts';

/** The state being restored exceeds the service's budget. */
export class StateTooLargeError extends RangeError {
  readonly bytes: number;

  constructor(bytes: number) {
    super(`this state takes ${bytes} bytes, which is more than the service may hold`);
    this.bytes = bytes;
  }
}

/** Returns a snapshot of the current state. The caller must exhaust it or call `return`. */
export function snapshotOf(app: Service): Iterator<Uint8Array> {
  if (app.snapshot === undefined) return [app.serialize()].values();
  const rest = app.snapshot();
  // Generators are lazy, so run this one up to its first chunk now.
  let first: IteratorResult<Uint8Array> | undefined = rest.next();
  return {
    next(scratch: Scratch) {
      const result = first ?? rest.next(scratch);
      first = undefined;
      return result;
    },
    return() {
      return rest.return?.() ?? { done: true, value: undefined };
    },
  };
}

/** Restores a serialised service incrementally. Throws if the state is malformed. */
export function* deserializeInSteps<S extends Service>(
  serviceClass: ServiceClass<S>,
  state: Uint8Array,
): Generator<unknown, S> {
  const steps = serviceClass.deserializeInSteps?.(state);
  if (steps === undefined) return serviceClass.deserialize(state);
  for (;;) {
    const { done, value } = steps.next();
    if (done) return value;
    yield;
  }
}

/** Runs all steps and returns the final result. */
export function runToCompletion<T>(steps: Iterator<unknown, T>): T {
  for (;;) {
    const { done, value } = steps.next();
    if (done) return value;
  }
}

/** Restores a service from snapshot chunks. Throws if they are malformed. */
export function restoreFrom<S extends Service>(
  serviceClass: ServiceClass<S>,
  chunks: Iterable<Uint8Array>,
): S {
  if (serviceClass.restore !== undefined) return serviceClass.restore(chunks);
  const all = [...chunks];
  const [only = new Uint8Array(0)] = all;
  return serviceClass.deserialize(all.length <= 1 ? only : Buffer.concat(all));
}
