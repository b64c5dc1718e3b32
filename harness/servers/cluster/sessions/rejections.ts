/** # When a server may reject a Redis command because of a limit, or close a connection */
import type { ClientCall } from '../../../programs/history.ts';
import {
  format,
  hasReached,
  isError,
  type RedisRequest,
  SessionFault,
  type SessionHistory,
  USERS,
} from './history.ts';
import type { Accounts, Timeline } from './rights.ts';

/** What a server charges for a word besides its bytes. */
const WORD_BYTES = 128;

export const bytesOfWords = (words: readonly string[]): number =>
  words.reduce((sum, { length }) => sum + WORD_BYTES + length, 0);

export const bytesOfSubscriptions = (
  all: readonly { readonly name: string; readonly isPattern: boolean }[],
): number =>
  all.reduce(
    (sum, { name, isPattern }) => sum + 2 * WORD_BYTES + name.length * (isPattern ? 256 : 2),
    0,
  );

/** The errors of limits that depend on other connections, or on keys that change meanwhile. */
const SHARED_LIMITS = {
  listedKeys: 'ERR KEYS reads at most',
  listedKeyBytes: 'ERR KEYS reads at most',
  cursorBytes: 'ERR invalid cursor',
};

export function isRejectedByLimit(
  history: SessionHistory,
  { reply, startStep, endStep = 0 }: ClientCall<RedisRequest>,
): boolean {
  if (!isError(reply)) return false;
  if (reply.error.startsWith('ERR too many logins')) {
    const concurrent = history.calls.filter(
      ({ request, ...other }) =>
        request.op === 'redis'
        && request.words.includes('AUTH')
        && other.startStep <= endStep
        && startStep <= (other.endStep ?? startStep),
    );
    return concurrent.length > (history.limits['logins'] ?? Number.POSITIVE_INFINITY);
  }
  const isExcused = ([limit, error]: readonly [string, string]): boolean =>
    reply.error.startsWith(error) && hasReached(history, limit, endStep);
  return Object.entries(SHARED_LIMITS).some(isExcused);
}

/** With these limits, a subscriber would miss a change, or its rights may be unknown. */
const SUBSCRIBER_LIMITS = [
  'backlog',
  'changesBytes',
  'requestMs',
  'cachedBytes',
  'outboxBytes',
  'clientOutboxBytes',
];

/** Closing a connection excuses all missing replies and notifications, so it needs a reason itself. */
export function checkDisconnections(history: SessionHistory, accounts: Timeline<Accounts>): void {
  for (const event of history.events) {
    if (event.type !== 'disconnected' || event.step >= history.calmUntil) continue;
    const { step, connection } = event;
    const commands = history.calls.flatMap(({ request }) =>
      request.op === 'redis' && request.connection === connection ? [request.words] : [],
    );
    const hasSent = (word: string): boolean => commands.some((words) => words.includes(word));
    if (hasSent('QUIT') || hasReached(history, 'respHeldBytes', step)) continue;
    const mayMissChange =
      SUBSCRIBER_LIMITS.some((limit) => hasReached(history, limit, step))
      || accounts
        .during(0, step)
        .some((each) => USERS.some((user) => hasSent(user) && !each[user]));
    if (mayMissChange && ['SUBSCRIBE', 'PSUBSCRIBE'].some(hasSent)) continue;
    throw new SessionFault(
      'a server closes a Redis connection only for a fault, a limit or a removed user',
      [step],
      [
        `closed    ${connection}, after ${format(commands.slice(-3).map((words) => words.join(' ')))}`,
      ],
    );
  }
}
