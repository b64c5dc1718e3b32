/**
 * # The switch to failed calls without an effect
 *
 * If a user's service throws, the state stays as it was. In 0.7.0 it kept the changes before the exception, and the logs
 * and traces of that release must keep their results. So the rule begins with a reserved request, which servers send.
 */
import type { Bytes } from '../framework/bytes.ts';
import { type Application, type AppState, application } from './application.ts';

/** The request, and the prefix of every later serialized state. It is random, and no valid text. */
export const UNDO_SWITCH: Bytes = '\xff\xc0undo\x9d\x1e\xb7\x42\xe6\x0b\x73\xd8\x85\x2f';

interface Parts {
  readonly isSwitched: boolean;
  readonly app: AppState;
}

/** A state of bytes stays one. Checkers execute a request only once on an object, and would miss a random state. */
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

/** Behaves like `before` until the switch, and then like `after`. The two differ only in `handle`. Limit them first. */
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
