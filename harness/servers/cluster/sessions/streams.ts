/**
 * # Checks of watches and subscriptions
 *
 * Both must deliver the store's changes once and in order. Rights apply at some time between a change and its
 * delivery. The clients themselves check that the end of a stream is not lost: they wait for it.
 */
import { type Change, format, type SessionHistory, StreamFault } from './history.ts';
import { matchesGlob, type RedisSession, type Subscription } from './redisSession.ts';
import { type Accounts, denialReason, formatRights, type Timeline } from './rights.ts';

/** The changes by revision − 1, each with the step at which a replica first executed that revision. */
export type ChangeLog = (Change & { readonly step: number })[];

export interface StreamContext {
  readonly history: SessionHistory;
  readonly log: ChangeLog;
  readonly accounts: Timeline<Accounts>;
  reach(goal: StreamGoal): void;
}

export const STREAM_GOALS = [
  'a watch ends because a right is revoked',
  'a subscriber is not notified of a key that it may not read',
  'a subscriber is notified that a key has expired',
] as const;
type StreamGoal = (typeof STREAM_GOALS)[number];

export const NO_LEAK = 'a user neither reads nor writes a key without the right';
export const NO_WRONG_DENIAL = 'a user is denied nothing that its rights allow';

type Event = SessionHistory['events'][number];

const formatChange = ({ revision, key, type, value }: Change): string =>
  `revision ${revision}: "${key}" ${type}${value === undefined ? '' : ` to ${format(value)}`}`;

/** Checks the watch that an event starts, and adds the values that it saw to the log. */
export function checkWatch(
  { history, log, accounts, reach }: StreamContext,
  start: Event & { readonly type: 'watching' },
  user: string | undefined,
): void {
  const { prefix, watch } = start;
  let { since, step: latestStep } = start;
  // A restored store has forgotten all earlier changes.
  const hasSkipped = history.events.some(
    ({ type, step }) => type === 'skipped' && step < start.step,
  );
  for (const event of history.events.filter((each) => 'watch' in each && each.watch === watch)) {
    const next = log.slice(since).find(({ key }) => key.startsWith(prefix));
    const from = event.type === 'change' ? Math.min(next?.step ?? 0, event.step) : start.step;
    const versions = accounts.during(from, event.step);
    const reasonIn = (each: Accounts) => denialReason(each, user, { range: { prefix } });
    const reasons = versions.map(reasonIn);
    const fault = (clause: string, ...detail: readonly string[]) =>
      new StreamFault(
        clause,
        [event.step, latestStep, start.step, next?.step],
        [`watch     of "${prefix}" from step ${start.step}, after revision ${since}`, ...detail],
      );
    if (event.type === 'forgotten' && !('changesBytes' in history.limits) && !hasSkipped)
      throw fault('a watch goes on while the store has its changes');
    if (event.type === 'denied' && !reasons.some(Boolean))
      throw fault(NO_WRONG_DENIAL, formatRights(versions, user));
    if (event.type === 'denied' && since > start.since) reach(STREAM_GOALS[0]);
    if (event.type !== 'change') continue;
    const { revision, type, key, value } = event.change;
    const actual = `actual    ${formatChange(event.change)}`;
    if (reasons.every(Boolean))
      throw fault(
        NO_LEAK,
        actual,
        `but       ${reasons[0]}`,
        ...accounts.formatSince(from, reasonIn),
      );
    const isNext = next?.revision === revision && next.type === type && next.key === key;
    if (!isNext || ![undefined, value].includes(next.value))
      throw fault(
        'a watcher gets each change of its keys once, and in order',
        actual,
        `expected  ${next ? `${formatChange(next)}, executed in step ${next.step}` : 'no change'}`,
      );
    log[revision - 1] = { ...next, value };
    since = revision;
    latestStep = event.step;
  }
}

interface Notification {
  readonly text: string;
  readonly change: ChangeLog[number];
  readonly subscription: Subscription;
}

/** The highest revision that a client had read before a step. */
const revisionBefore = ({ calls }: SessionHistory, step: number): number =>
  calls.reduce((max, { request, reply, endStep = step }) => {
    const isStatus = request.op === 'library' && request.action.type === 'status';
    return isStatus && endStep < step && typeof reply === 'number' ? Math.max(max, reply) : max;
  }, 0);

/** All notifications that a connection may get, in order. */
function notificationsFor({ history, log }: StreamContext, session: RedisSession): Notification[] {
  const subscriptions = session.subscriptions
    .map((each) => [each, revisionBefore(history, each.start.startStep)] as const)
    .sort(([a], [b]) => Number(a.isPattern) - Number(b.isPattern));
  return log.flatMap((change) => {
    const event = change.type === 'deleted' ? 'del' : change.type;
    return [
      [`__keyspace@0__:${change.key}`, event],
      [`__keyevent@0__:${event}`, change.key],
    ].flatMap(([channel = '', payload]) =>
      subscriptions.flatMap(([subscription, since]) => {
        const { name, isPattern } = subscription;
        const text = `${isPattern ? `pmessage ${name}` : 'message'} ${channel} ${payload}`;
        const isMatch = change.revision > since && matchesGlob(name, channel);
        return isMatch ? [{ text, change, subscription }] : [];
      }),
    );
  });
}

/**
 * Checks a subscriber's messages against the list of all notifications that it may get. Messages have no revisions, so
 * `positions` has every index in that list that it may have reached. A message may skip only notifications that are not
 * *due*; one is due if the subscription and the right to read its key certainly held.
 */
export function checkSubscriber(
  context: StreamContext,
  connection: string,
  session: RedisSession,
): void {
  const all = notificationsFor(context, session);
  let positions = [0];
  for (const event of context.history.events) {
    if (event.type !== 'message' || event.connection !== connection) continue;
    const { step } = event;
    const text = event.words.join(' ');
    const denialReasons = ({ change }: Notification) =>
      session.user
        .during(change.step, step)
        // A connection has no subscription before its first login.
        .filter((user) => user !== undefined || context.history.login !== 'users')
        .flatMap((user) =>
          context.accounts
            .during(change.step, step)
            .map((accounts) => denialReason(accounts, user, { reads: [change.key] })),
        );
    const isSubscribed = ({ change, subscription: { start, end } }: Notification): boolean =>
      change.step > (start.endStep ?? 0) && (end === undefined || end.startStep > step);
    const isDue = (each: Notification) => isSubscribed(each) && !denialReasons(each).some(Boolean);
    const fits = ({ subscription: { start, end }, ...each }: Notification): boolean =>
      each.text === text
      && Math.max(each.change.step, start.endStep ?? 0) <= step
      && step <= (end?.endStep ?? step);
    const next: number[] = [];
    let isReachable = false;
    let missed: Notification | undefined;
    let hidden: Notification | undefined;
    for (const [index, each] of all.entries()) {
      isReachable ||= positions.includes(index);
      if (!isReachable || each.change.step > step) continue;
      const isHidden = denialReasons(each).every(Boolean);
      if (isHidden && isSubscribed(each)) context.reach(STREAM_GOALS[1]);
      if (fits(each) && isHidden) hidden = each;
      else if (fits(each)) next.push(index + 1);
      if (isDue(each)) {
        isReachable = false;
        missed = each;
      }
    }
    if (text.includes('expired')) context.reach(STREAM_GOALS[2]);
    if (next.length === 0) {
      const actual = `actual    ${text}`;
      if (hidden) {
        const { step: changedAt, key } = hidden.change;
        const user = session.user.during(changedAt, step).at(-1);
        const since = context.accounts.formatSince(changedAt, (each) =>
          denialReason(each, user, { reads: [key] }),
        );
        const detail = [actual, `but       ${denialReasons(hidden)[0]}`, ...since];
        throw new StreamFault(NO_LEAK, [step, changedAt], detail);
      }
      const expected =
        missed
        && `${missed.text}, for revision ${missed.change.revision}, executed in step ${missed.change.step}`;
      const { start } = (missed ?? all.findLast(fits))?.subscription ?? {};
      const call = start ? [`call      ${start.text}, in step ${start.startStep}`] : [];
      throw new StreamFault(
        clauseFor(all.findLastIndex(fits), Math.max(...positions)),
        [step, missed?.change.step, start?.startStep],
        [...call, actual, `expected  ${expected ?? 'no message'}`],
      );
    }
    positions = next;
  }
}

/** `index` is that of the last notification that is like the unexpected message. */
function clauseFor(index: number, position: number): string {
  if (index < 0) return 'a subscriber is notified only of changes that it has subscribed to';
  return index < position
    ? 'a subscriber gets no notification twice, or after a later one'
    : 'a subscriber misses no notification, and gets each once and in order';
}
