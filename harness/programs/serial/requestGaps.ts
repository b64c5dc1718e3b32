/** # What a behaviour of `requests` has exercised. Requests that all fail in the same way have a serial order, too. */
import { type AddCount, type ExerciseCounts, errorKey } from '../../search/campaign/gaps.ts';

import type { AnyProgramsDescription } from '../description.ts';
import { overlap } from './orders.ts';
import type { Exchange, RequestJudge } from './requestJudge.ts';
import { formatIndex, formatRequest, parseRequest } from './requests.ts';

const PAUSES =
  'some responses match only a serial order without pauses, so a race in work that continues after a response may be hidden';

const BLIND =
  'each request always got the same status and no state was read, so a lost update would not show; read the state in `requests.after`';

/** Whether more was compared than a status that never changes. A redirect in `after` leads to a login, not to the state. */
function showsState(all: readonly Exchange[]): boolean {
  return all.some(({ name, reply, planned }) => {
    if (reply === undefined) return false;
    const hasBody = reply.compared !== reply.status;
    if (planned.request.part === 'after') return reply.status < 300;
    return hasBody || all.some((each) => each.name === name && each.reply?.status !== reply.status);
  });
}

/** Why a response says nothing of what the request does, if it does not. */
function problemOf({ reply, failure }: Exchange): string | undefined {
  if (failure?.includes('ECONNREFUSED'))
    return 'ECONNREFUSED: the program must listen on the port of `requests.to`, and on 0.0.0.0, not only on localhost';
  if (reply === undefined) return `no response: ${failure}`;
  if (reply.status >= 400) return `status ${reply.status}`;
  return reply.error === undefined ? undefined : `\`compare\` failed: ${reply.error}`;
}

export function countRequests(
  { requests, spec, invariants }: AnyProgramsDescription,
  judge: RequestJudge,
  count: AddCount,
): void {
  const countSuccesses = (
    table: keyof ExerciseCounts,
    gap: string,
    all: readonly Exchange[],
  ): void => {
    const problems = all.flatMap((each) => problemOf(each) ?? []);
    count(table, gap, all.length - problems.length);
    for (const problem of problems) count('errors', errorKey(gap, problem), 1);
  };
  const concurrent = judge.exchanges('concurrent');
  countSuccesses('required', 'no concurrent request succeeded', concurrent);
  const hasOverlap = concurrent.some((a) => concurrent.some((b) => a !== b && overlap(a, b)));
  count('required', 'no requests overlapped', hasOverlap);
  for (const part of ['setup', 'concurrent', 'after'] as const) {
    for (const [index, described] of (requests?.[part] ?? []).entries()) {
      const name =
        typeof described === 'function'
          ? formatIndex({ part, index })
          : `${formatRequest(parseRequest(described))} in \`${part}\``;
      const own = judge.exchanges(part).filter(({ planned }) => planned.request.index === index);
      countSuccesses('expected', `${name} never succeeded`, own);
    }
  }
  // Requests that fail have a gap of their own.
  const isBlind =
    !showsState(judge.exchanges('concurrent', 'after')) && !concurrent.every(problemOf);
  if (spec === undefined && invariants === undefined) count('expected', BLIND, !isBlind);
  if (judge.dependsOnPauses) count('expected', PAUSES, 0);
}
