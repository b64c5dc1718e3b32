/**
 * # The checks of a session scenario
 *
 * A *session* client uses transactions, watches or subscriptions as a user with changing rights. `checkSessions` splits
 * its calls into *atoms* (`model.ts`), and checks rights, watches and subscriptions one at a time, for precise
 * messages. Then `linearize.ts` finds an order of all atoms in which the model returns the same replies. The model
 * reads only the keys whose rights it checks, so no reply may depend on others. The revision and the number of keys are
 * public.
 */

import {
  ADMIN,
  format,
  isDenied,
  isError,
  REJECTED,
  SessionFault,
  type SessionHistory,
  userOf,
} from './history.ts';
import { libraryAtoms } from './libraryModel.ts';
import { Linearizer } from './linearize.ts';
import { type Atom, matches } from './model.ts';
import { projected } from './projection.ts';
import { RedisSession } from './redisSession.ts';
import { checkDisconnections } from './rejections.ts';
import {
  type Accounts,
  afterChange,
  denialReason,
  formatRights,
  INITIAL_ACCOUNTS,
  Timeline,
} from './rights.ts';
import {
  type ChangeLog,
  checkSubscriber,
  checkWatch,
  NO_LEAK,
  NO_WRONG_DENIAL,
  STREAM_GOALS,
} from './streams.ts';

const CONCURRENT_CHANGE = 'a right changes during a request that needs it';

/** Patterns for the output of machines. The checker reports its own goals as `judge`. */
export const SESSION_GOALS: Readonly<Record<string, RegExp>> = {
  'a user of the library is denied': /^\w+1 .* returns .*NOPERM/,
  'a Redis user is denied': /^\w+2 .* returns .*NOPERM/,
  'a login fails': /^\w+2 .* returns .*WRONGPASS/,
  'a user is removed': /^admin .*removeUser.* returns/,
  'a transaction of the library is rolled back': /^\w+ .*"transaction".* returns .*notNumber/,
  'a command fails inside EXEC': /^\w+ EXEC .* returns \[.*"error"/,
  'EXEC fails after a watched key has changed': /^\w+ EXEC .* returns null/,
  'EXEC fails after a rejected command': /^\w+ EXEC .* returns .*EXECABORT/,
  ...Object.fromEntries(
    [CONCURRENT_CHANGE, ...STREAM_GOALS].map((goal) => [goal, new RegExp(`^judge ${goal}`)]),
  ),
};

/** Throws a {@link SessionFault} for a violation. Returns false if the order of the calls remains undecided. */
export function checkSessions(whole: SessionHistory, reach: (goal: string) => void): boolean {
  const history = projected(whole);
  const log = logOf(history);
  const accounts = new Timeline(INITIAL_ACCOUNTS);
  const hasUsers = history.login === 'users';
  const libraryUser = (client: string) =>
    hasUsers && client !== ADMIN ? userOf(client) : undefined;
  const sessions = new Map<string, RedisSession>();
  const atoms = history.calls.flatMap((call) => {
    const { request, client } = call;
    if (request.op === 'redis') {
      const session = sessions.get(request.connection) ?? new RedisSession(history, log);
      sessions.set(request.connection, session);
      return session.atomsOf({ ...call, request });
    }
    const isAdministrator = hasUsers && client === ADMIN;
    if (isAdministrator && 'name' in request.action)
      accounts.change(afterChange(accounts.latest, request.action), call);
    return libraryAtoms({ ...call, request }, libraryUser(client), isAdministrator);
  });
  for (const atom of atoms) checkRights(atom, accounts, reach);
  const context = { history, log, accounts, reach };
  for (const event of history.events)
    if (event.type === 'watching') checkWatch(context, event, libraryUser(event.client));
  for (const [connection, session] of sessions) checkSubscriber(context, connection, session);
  checkDisconnections(history, accounts);
  // A store with users serves no client before it has revisions.
  const unnumbered = hasUsers ? [] : history.events.filter((event) => event.type === 'unnumbered');
  return new Linearizer(log, unnumbered, history.limits['changedValueBytes']).check(
    atoms.filter(({ reply }) => !matches(REJECTED, reply)),
  );
}

/** A replica may lose a change that it has reported to no client, so the latest report of a revision counts. */
function logOf({ events }: SessionHistory): ChangeLog {
  const log: ChangeLog = [];
  for (const event of events) {
    if (event.type !== 'executed') continue;
    const index = event.change.revision - 1;
    if (index > log.length)
      throw new SessionFault('revisions are consecutive', [event.step], [format(event.change)]);
    log[index] = { ...event.change, step: log[index]?.step ?? event.step };
  }
  return log;
}

function checkRights(
  { call: { startStep, endStep = 0 }, text, user, needs, reply }: Atom,
  accounts: Timeline<Accounts>,
  reach: (goal: string) => void,
): void {
  // A client remembers that servers have rejected its key, so a removal at any earlier step explains a rejection.
  const isRejected = matches(REJECTED, reply);
  const needed = isRejected ? {} : needs;
  if (reply === undefined || needed === undefined) return;
  const versions = accounts.during(isRejected ? 0 : startStep, endStep);
  const reasons = versions.flatMap((each) => denialReason(each, user, needed) ?? []);
  const fault = (clause: string, ...detail: readonly string[]) =>
    new SessionFault(
      clause,
      [endStep, startStep],
      [`call      ${text}`, `actual    ${format(reply)}`, ...detail],
    );
  if (reasons.length === 0) {
    if (isRejected || isDenied(reply)) throw fault(NO_WRONG_DENIAL, formatRights(versions, user));
  } else if (reasons.length < versions.length) reach(CONCURRENT_CHANGE);
  else if (!isError(reply)) {
    const since = accounts.formatSince(startStep, (each) => denialReason(each, user, needed));
    throw fault(NO_LEAK, `but       ${reasons[0]}`, ...since);
  }
}
