/**
 * # Coverage gaps of `requests`
 *
 * A check can pass vacuously: requests that all fail in the same way also match a serial order.
 */

import { type AddCount, errorKey } from '../../campaign/coverage/gaps.ts';
import type { AnyProgramsDescription } from '../description.ts';
import type { Effects } from './effects.ts';
import { formatIgnore } from './effectsExplanation.ts';
import { overlap } from './orders.ts';
import { routeOf } from './outcomes.ts';
import type { HttpExchange } from './requestPlan.ts';
import {
  excerpt,
  formatIndex,
  formatRequest,
  parseRequest,
  type RequestsDescription,
  type RequestsPart,
} from './requests.ts';

const NO_SUCCESS_GAP = 'no concurrent request succeeded';
const unreadGap = (extent: string): string =>
  `each request always got the same status and ${extent}, so a lost update would not show; read the state in \`requests.after\``;

/** True if the comparison covered more than a constant status. */
function showsState(all: readonly HttpExchange[]): boolean {
  return all.some(({ name, reply, planned }) => {
    if (reply === undefined) return false;
    const hasBody = reply.isExact || Object.hasOwn(Object(reply.compared), 'body');
    if (planned.request.part === 'after') return reply.status < 300;
    return hasBody || all.some((each) => each.name === name && each.reply?.text !== reply.text);
  });
}

const MAX_BODY_LENGTH = 160;

const TO_LOGIN = /\b(?:log|sign)[-_]?in\b/i;

/** Returns why the exchange does not count as a success, or `undefined` if it does. */
export function problemOf({
  reply,
  failure,
  body = '',
  planned,
}: HttpExchange): string | undefined {
  if (failure?.includes('ECONNREFUSED'))
    return 'ECONNREFUSED: the program must listen on the port of `requests.to`';
  if (reply === undefined) return `no response: ${failure}`;
  if (reply.status >= 400) return `status ${reply.status} ${excerpt(body, MAX_BODY_LENGTH)}`.trim();
  // A form reports success by a redirect. It still fails in `after`, which must read state, or if it leads to a login.
  const { part } = planned.request;
  const isRedirect = reply.status >= 300 && reply.status !== 304;
  if (
    isRedirect
    && (part === 'after' || (part === 'concurrent' && TO_LOGIN.test(reply.location ?? '')))
  )
    return `status ${reply.status} to ${excerpt(reply.location ?? '')}`;
  if (reply.rejection !== undefined)
    return `status ${reply.status} with the error ${JSON.stringify(excerpt(reply.rejection))}`;
  return reply.error === undefined ? undefined : `\`compare\` failed: ${reply.error}`;
}

/** The entry of `ignore` that declares this failure as intended, such as `POST /login gets 401 (concurrent 0)`. */
function nameOfFailure({ name, planned, reply }: HttpExchange): string {
  const { part, index } = planned.request;
  const result = reply?.rejection === undefined ? (reply?.status ?? 'no response') : 'an error';
  return `${routeOf(name)} gets ${result} (${part} ${index})`;
}

export function isAsIntended(
  exchange: HttpExchange,
  requests: RequestsDescription | undefined,
): boolean {
  if (!problemOf(exchange)) return true;
  const { part, index } = exchange.planned.request;
  // A function may put a random word into the path, which then differs from seed to seed.
  const isComputed = typeof requests?.[part]?.[index] === 'function';
  const keyOf = (entry: string): string => (isComputed ? entry.replace(/ \S+/, '') : entry);
  return (requests?.ignore ?? []).map(keyOf).includes(keyOf(nameOfFailure(exchange)));
}

interface CheckedRequests {
  readonly effects: Effects | undefined;
  exchanges(...parts: readonly RequestsPart[]): readonly HttpExchange[];
  readonly hasSent: boolean;
  /** The log of an exchange or, without one, of the programs' start. Undefined if requests may have overlapped. */
  transcriptOf(exchange: HttpExchange | undefined): string | undefined;
}

export function countRequests(
  { requests, spec, invariants }: AnyProgramsDescription,
  checker: CheckedRequests,
  count: AddCount,
): void {
  const countSuccesses = (gap: string, all: readonly HttpExchange[]): void => {
    const failed = all.filter((each) => !isAsIntended(each, requests));
    count(gap === NO_SUCCESS_GAP ? 'required' : 'expected', gap, all.length - failed.length);
    for (const each of failed) {
      const line = formatIgnore([...(requests?.ignore ?? []), nameOfFailure(each)]);
      const offer =
        gap === NO_SUCCESS_GAP ? '' : `; if it is meant to fail, add to \`requests\`: ${line}`;
      count('errors', errorKey(gap, problemOf(each) + offer), 1);
    }
  };
  const concurrent = checker.exchanges('concurrent');
  countSuccesses(NO_SUCCESS_GAP, concurrent);
  const start = checker.hasSent ? undefined : checker.transcriptOf(undefined);
  if (start !== undefined) count('transcripts', errorKey(NO_SUCCESS_GAP, start), 1);
  const hasOverlap = concurrent.some((a) => concurrent.some((b) => a !== b && overlap(a, b)));
  count('required', 'no requests overlapped', hasOverlap);
  for (const part of ['setup', 'concurrent', 'after'] as const) {
    for (const [index, described] of (requests?.[part] ?? []).entries()) {
      const name =
        typeof described === 'function'
          ? formatIndex({ part, index })
          : `${formatRequest(parseRequest(described))} in \`${part}\``;
      const exchanges = checker
        .exchanges(part)
        .filter(({ planned }) => planned.request.index === index);
      if (part === 'concurrent') count('expected', `${name} was never sent`, exchanges.length);
      const gap = `${name} never succeeded`;
      if (exchanges.length > 0 || part === 'setup') countSuccesses(gap, exchanges);
      const failed = exchanges.find(problemOf);
      const transcript = failed && checker.transcriptOf(failed);
      if (transcript !== undefined) count('transcripts', errorKey(gap, transcript), 1);
    }
  }
  if (spec === undefined && invariants === undefined) countStateReads(checker, count);
}

function countStateReads(checker: CheckedRequests, count: AddCount): void {
  const { tables = [], hasUnreadState } = checker.effects ?? {};
  // Failed requests are reported as a separate gap.
  const needsNoContents =
    showsState(checker.exchanges('concurrent', 'after'))
    || checker.exchanges('concurrent').every(problemOf);
  const isRead = needsNoContents || tables.some(({ kind }) => kind !== 'calls');
  count('notes', unreadGap('no state was read'), isRead);
  const isComplete = needsNoContents || !hasUnreadState;
  if (isRead) count('notes', unreadGap('only a part of the state was read'), isComplete);
}
