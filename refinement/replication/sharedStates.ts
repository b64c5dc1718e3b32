/**
 * # States that replicas share
 *
 * All replicas execute the same requests, and a checker executes them, too. With this application only the first
 * execution takes place, and all others give the same object. So equal states are found to be equal at once, however
 * large they are, and are in memory only once.
 */
import type { Application, AppState, HandleResult } from '../../spec/apps/application.ts';
import { equal } from '../../spec/framework/equal.ts';

/** What came of the latest request that changed a state. */
interface Execution {
  readonly request: string;
  readonly reply: string;
  /** Forgotten once nothing else has it. */
  readonly state: WeakRef<object>;
}

/** For states that were found to be equal to another object, that object. */
const twins = new WeakMap<object, WeakRef<object>>();

export function withSharedStates(application: Application): Application {
  const executions = new WeakMap<object, Execution>();
  const handle = (state: AppState, request: string): HandleResult => {
    if (!isObject(state)) return application.handle(state, request);
    const shared = twins.get(state)?.deref() ?? state;
    const known = executions.get(shared);
    const next = known?.request === request ? known.state.deref() : undefined;
    if (known !== undefined && next !== undefined) return { state: next, reply: known.reply };
    const handled = application.handle(shared, request);
    if (isObject(handled.state) && handled.state !== shared) {
      const { reply } = handled;
      executions.set(shared, { request, reply, state: new WeakRef(handled.state) });
    }
    return handled;
  };
  return { ...application, handle };
}

/** Whether two states are equal. If so, the same request leads from both to the same object. */
export function areEqualStates(state: AppState, other: AppState): boolean {
  if (state === other) return true;
  if (!equal(state, other)) return false;
  if (isObject(state) && isObject(other)) twins.set(state, new WeakRef(other));
  return true;
}

const isObject = (state: AppState): state is object => typeof state === 'object' && state !== null;
