/**
 * # Subscription commands
 *
 * `SUBSCRIBE` and `UNSUBSCRIBE` for channels, and `PSUBSCRIBE` and `PUNSUBSCRIBE` for patterns.
 */

import { LONG_PATTERN, MAX_PATTERN_BYTES } from './glob.ts';
import { ErrorReply, PushMessages, type RespReply } from './replies.ts';
import { expectStatus, STATUS } from './requestPlan.ts';
import type { ClientState, ConnectionCommand } from './session.ts';
import { type SubscriptionKind, TOO_MANY_SUBSCRIPTIONS } from './subscriptions.ts';

const commandsFor = (
  kind: SubscriptionKind,
  prefix: string,
  word: string,
): Record<string, ConnectionCommand> => ({
  [`${prefix}SUBSCRIBE`]: {
    syntax: `${word}...`,
    summary: `Subscribes to ${kind} of keyspace notifications`,
    isForSubscribers: true,
    run: (state, names) => subscribe(state, kind, `${prefix.toLowerCase()}subscribe`, names),
  },
  [`${prefix}UNSUBSCRIBE`]: {
    syntax: `[${word}]...`,
    summary: `Unsubscribes from these ${kind}, or from all`,
    isForSubscribers: true,
    run: (state, names) => unsubscribe(state, kind, `${prefix.toLowerCase()}unsubscribe`, names),
  },
});

export const SUBSCRIPTION_COMMANDS: Readonly<Record<string, ConnectionCommand>> = {
  ...commandsFor('channels', '', 'channel'),
  ...commandsFor('patterns', 'P', 'pattern'),
};

/** Each returns the reason to reject a subscription, or false. */
const VALIDATORS: Readonly<Record<SubscriptionKind, (name: Buffer) => ErrorReply | false>> = {
  channels: (name) =>
    !/^__key(?:space|event)@0__:/.test(name.toString('latin1', 0, 32))
    && new ErrorReply(
      'ERR this server has no channels but __keyspace@0__:KEY and __keyevent@0__:EVENT',
    ),
  patterns: ({ length }) => length > MAX_PATTERN_BYTES && LONG_PATTERN,
};

async function subscribe(
  state: ClientState,
  kind: SubscriptionKind,
  verb: string,
  names: readonly Buffer[],
): Promise<RespReply> {
  const { subscriptions } = state.session;
  const problem = names.map(VALIDATORS[kind]).find(Boolean);
  if (problem) return problem;
  if (!subscriptions.hasCapacityFor(kind, names)) return TOO_MANY_SUBSCRIPTIONS;
  const { revision } = expectStatus(await state.execute(STATUS));
  if (!state.isClosed) state.server.notifications?.add(state, revision);
  return new PushMessages(
    names.map((name) => {
      subscriptions.add(kind, name, revision);
      return [verb, name, subscriptions.count];
    }),
  );
}

function unsubscribe(
  state: ClientState,
  kind: SubscriptionKind,
  verb: string,
  requested: readonly Buffer[],
): RespReply {
  const { subscriptions } = state.session;
  const names =
    requested.length > 0 ? requested : [...subscriptions[kind].values()].map(({ name }) => name);
  const messages = names.map((name) => {
    subscriptions.remove(kind, name);
    return [verb, name, subscriptions.count];
  });
  if (subscriptions.count === 0) state.server.notifications?.remove(state);
  return new PushMessages(names.length > 0 ? messages : [[verb, undefined, subscriptions.count]]);
}
