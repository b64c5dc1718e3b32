/**
 * # States that replicas share
 *
 * All replicas execute the same requests, and so does the checker. This wrapper memoises an application, so that only
 * the first execution runs and the others return the same object. Equal states then compare in constant time, however
 * large they are, and are stored only once.
 */
import type { Application, AppState, HandleResult } from '../../spec/apps/application.ts';
import { equal } from '../../spec/framework/equal.ts';

/** The result of the latest request that changed a state. */
interface CachedExecution {
  readonly request: string;
  readonly reply: string;
  /** Weak, so that the cache does not keep the state alive. */
  readonly state: WeakRef<object>;
}

/** Maps a state to an equal object, as found by `areEqualStates`. */
const canonicalStates = new WeakMap<object, WeakRef<object>>();

export function withSharedStates(application: Application): Application {
  const executions = new WeakMap<object, CachedExecution>();
  const handle = (state: AppState, request: string): HandleResult => {
    if (!isObject(state)) return application.handle(state, request);
    const shared = canonicalStates.get(state)?.deref() ?? state;
    const cached = executions.get(shared);
    const next = cached?.request === request ? cached.state.deref() : undefined;
    if (cached !== undefined && next !== undefined) return { state: next, reply: cached.reply };
    const result = application.handle(shared, request);
    if (isObject(result.state) && result.state !== shared) {
      const { reply } = result;
      executions.set(shared, { request, reply, state: new WeakRef(result.state) });
    }
    return result;
  };
  return { ...application, handle };
}

/** Compares two states. If they are equal, they share cached executions from then on. */
export function areEqualStates(state: AppState, other: AppState): boolean {
  if (state === other) return true;
  if (!equal(state, other)) return false;
  if (isObject(state) && isObject(other)) canonicalStates.set(state, new WeakRef(other));
  return true;
}

const isObject = (state: AppState): state is object => typeof state === 'object' && state !== null;
