/** # The history of a session scenario. Times are step numbers. */

import type { ClientCall } from '../../../programs/history.ts';
import type { ProgramStep } from '../../../programs/worldMessages.ts';
import { eventIn } from '../events.ts';
import type { LibraryAction, SessionSetup } from './actions.ts';

export const USERS = ['alice', 'bob', 'carol'];
export const ADMIN = 'admin';
/** This user's library client connects with `relay`. */
export const RELAYED_USER = 'carol';

/** Clients are named after their users. Those numbered 1 use the library, and those numbered 2 send Redis commands. */
export const SESSION_CLIENTS = [ADMIN, ...USERS.flatMap((user) => [`${user}1`, `${user}2`])];
export const userOf = (client: string): string => client.replace(/\d$/, '');
export const isRedisClient = (client: string): boolean => client.endsWith('2');

export const SERVER_PASSWORD = 'sesame';
export const RESP_FILES = { cert: 'resp.crt', key: 'resp.key' };

/** Rights apply to these prefixes. `b` is also the first key after the prefix `a`. */
export const PREFIXES = ['', 'a', 'a/', 'a/s', 'b', 'b/n'];
export const SESSION_KEYS = ['a', 'a/n', 'a/s', 'a/s1', 'b', 'b/n'];

/** At the end, a subscriber waits for a notification of this key. Every user may write it. */
export const LAST_KEY = 'last';

export type Reply = string | number | boolean | null | ErrorReply | readonly Reply[];
export interface ErrorReply {
  readonly error: string;
}

export const isError = (reply: unknown): reply is ErrorReply => Object(reply).error !== undefined;

/** Library clients record a denial with the error code of Redis. */
export const DENIED = { error: 'NOPERM' };
export const isDenied = (reply: unknown): boolean =>
  isError(reply) && reply.error.startsWith(DENIED.error);

/** A fault may cause these Redis errors. They say whether the command was executed. */
export const TRANSIENT = /^LOADING|^ERR .*(?:executed|was not sent)/;
export const NOT_EXECUTED = /^LOADING|not (?:be )?executed|was not sent/;

/** All servers reject the key of a library client. */
export const REJECTED = { error: 'rejected' };

export interface RedisRequest {
  readonly op: 'redis';
  readonly connection: string;
  readonly words: readonly string[];
  /** The client's wall clock. */
  readonly now: number;
}

export interface LibraryRequest {
  readonly op: 'library';
  readonly action: LibraryAction;
}

export interface Change {
  readonly revision: number;
  readonly type: 'set' | 'deleted' | 'expired';
  readonly key: string;
  /** `null` if a watcher got the change without its long value, and absent if no watcher has seen it. */
  readonly value?: string | null | undefined;
}

/** A store numbers its changes only after all its servers have been connected once. */
export type UnnumberedChange = Pick<Change, 'key' | 'value'>;

/** What programs observe outside calls. */
export type SessionEvent =
  /** `value` and `isLater` are for `../storeLog.ts`. */
  | {
      readonly type: 'executed';
      readonly change: Change;
      readonly value?: string | undefined;
      readonly isLater?: boolean | undefined;
    }
  /** A restored store continues at a higher revision. */
  | { readonly type: 'skipped'; readonly from: number; readonly to: number }
  /** A server's store has a version with revisions of keys. */
  | { readonly type: 'keyRevisions' }
  | ({ readonly type: 'unnumbered' } & UnnumberedChange)
  | { readonly type: 'message'; readonly connection: string; readonly words: readonly string[] }
  | { readonly type: 'disconnected'; readonly connection: string }
  | ({ readonly watch: string } & (
      | { readonly type: 'watching'; readonly prefix: string; readonly since: number }
      | { readonly type: 'change'; readonly change: Change }
      | { readonly type: 'denied' | 'forgotten' }
    ));

export interface SessionHistory {
  readonly login: SessionSetup['login'];
  readonly limits: Readonly<Record<string, number>>;
  /** The step at which each limit was first reached. */
  readonly reached: ReadonlyMap<string, number>;
  /** The step of the first fault, or of the first task or signal of the operator. */
  readonly calmUntil: number;
  readonly calls: readonly ClientCall<RedisRequest | LibraryRequest>[];
  readonly events: readonly (SessionEvent & { readonly client: string; readonly step: number })[];
  /** True if the store has or had changes that this history leaves out; see `projection.ts`. */
  readonly isPartial?: boolean;
}

const limitsReachedIn = ({ output }: ProgramStep): readonly string[] =>
  output.map(eventIn).flatMap((event) => (event?.type === 'reachesLimit' ? event.limit : []));

const isDisruption = ({ fault, program, action, output }: ProgramStep): boolean =>
  fault !== undefined
  || (program.startsWith('server') && action === 'signal')
  || (program === 'operator' && output.some(({ type }) => type === 'call'));

export const hasReached = ({ reached }: SessionHistory, limit: string, step: number): boolean =>
  (reached.get(limit) ?? Number.POSITIVE_INFINITY) <= step;

/** True if the store certainly has revisions of keys from this step on. A restored store may have an earlier version. */
export const hasKeyRevisions = ({ events }: SessionHistory, step: number): boolean =>
  events.some((event) => event.type === 'keyRevisions' && event.step < step)
  && events.every(({ type }) => type !== 'skipped');

export const sessionHistoryOf = (
  steps: readonly ProgramStep[],
  calls: readonly ClientCall[],
): Omit<SessionHistory, 'login' | 'limits'> => ({
  reached: new Map(
    steps
      .flatMap((step, index) => limitsReachedIn(step).map((name) => [name, index] as const))
      .reverse(),
  ),
  calmUntil: [...steps.map(isDisruption), true].indexOf(true),
  calls: (calls as SessionHistory['calls']).filter(
    ({ request: { op } }) => op === 'redis' || op === 'library',
  ),
  events: steps.flatMap(({ program: client, output }, step) =>
    output.flatMap((each) =>
      each.type === 'observed' ? { ...(each.value as SessionEvent), client, step } : [],
    ),
  ),
});

/** A property that a history violates. */
export class SessionFault extends Error {
  readonly steps: readonly number[];
  readonly detail: readonly string[];

  /** `steps` are the step of the violation, and then its causes. */
  constructor(clause: string, steps: readonly (number | undefined)[], detail: readonly string[]) {
    super(clause);
    this.steps = steps.filter((step) => step !== undefined);
    this.detail = detail;
  }
}

/** A violation by a watch or a subscription. Its client took the first of the steps. */
export class StreamFault extends SessionFault {}

/** Formats a request or a reply on one line, and shortens the padding of long values. */
export const format = (value: unknown): string =>
  `${JSON.stringify(value, (_, each) => (each instanceof RegExp ? `${each}` : each))}`.replace(
    /\.{4,}/g,
    '…',
  );
