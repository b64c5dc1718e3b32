/**
 * # The switch that turns on the undo of failed calls
 *
 * If a user's service throws, its changes are undone. Release 0.7.0 kept the changes made before the exception, and its
 * logs and traces must still replay with the same results. So servers put a reserved request, the *switch*, into the
 * log. The old behaviour applies before it, and the new one after it.
 */
import type { Bytes } from '../framework/bytes.ts';
import { type Application, type AppState, application } from './application.ts';

/** The switch request, and the prefix of every state serialized after it. Its bytes are arbitrary, and not UTF-8. */
export const UNDO_SWITCH: Bytes = '\xff\xc0undo\x9d\x1e\xb7\x42\xe6\x0b\x73\xd8\x85\x2f';

interface Parts {
  readonly isSwitched: boolean;
  readonly app: AppState;
}

/**
 * A state that is a byte string stays a string, with the prefix as its flag. Checkers memoise requests on states that
 * are objects, so wrapping it in `Parts` would hide a nondeterministic service from them.
 */
type State = Parts | Bytes;

const join = (isSwitched: boolean, app: AppState): State =>
  typeof app === 'string' ? withPrefix(isSwitched, app) : { isSwitched, app };

const withPrefix = (isSwitched: boolean, bytes: Bytes): Bytes =>
  isSwitched ? UNDO_SWITCH + bytes : bytes;

function withoutPrefix(bytes: Bytes) {
  const isSwitched = bytes.startsWith(UNDO_SWITCH);
  return { isSwitched, app: isSwitched ? bytes.slice(UNDO_SWITCH.length) : bytes };
}

const split = (state: State): Parts => (typeof state === 'string' ? withoutPrefix(state) : state);

/**
 * Behaves like `before` until the switch, and then like `after`. The two may differ only in `handle`. The result has no
 * `limitedTo`, so apply any limit to the arguments.
 */
export const withUndoSwitch = (before: Application, after: Application): Application =>
  application<State>({
    name: after.name,
    initial: join(false, after.initial),
    handle(current, request) {
      const { isSwitched, app } = split(current);
      if (request === UNDO_SWITCH) return { state: join(true, app), reply: '' };
      const { state, reply } = (isSwitched ? after : before).handle(app, request);
      return { state: state === app ? current : join(isSwitched, state), reply };
    },
    reads: (request) => request !== UNDO_SWITCH && after.reads?.(request) === true,
    minCachedReplies: (state) => after.minCachedReplies?.(split(state).app) ?? 0,
    serialize(state) {
      const { isSwitched, app } = split(state);
      return withPrefix(isSwitched, after.serialize(app));
    },
    deserialize(bytes) {
      const { isSwitched, app: own } = withoutPrefix(bytes);
      const app = after.deserialize(own);
      return app === undefined ? undefined : join(isSwitched, app);
    },
    ...(after.decodeRequest && { decodeRequest: after.decodeRequest }),
    ...(after.decodeReply && { decodeReply: after.decodeReply }),
  });
