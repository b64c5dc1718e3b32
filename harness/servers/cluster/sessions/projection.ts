/**
 * # The sessions' part of a history
 *
 * Other clients write keys of their own, and a restore skips revisions. The model knows neither. So their changes are
 * removed from listings, watches and notifications, and the remaining ones are numbered consecutively.
 */
import { ROOT } from '../locks/calls.ts';
import type { Change, Reply, SessionHistory } from './history.ts';

type Event = SessionHistory['events'][number];
type Call = SessionHistory['calls'][number];

/** The keys of the other clients, and of the operator's exports and backups. */
const OTHER_KEYS = new RegExp(`^(?:\\d|${ROOT}|own\\d|backup$)`);

const isOwn = (key: unknown): boolean => !OTHER_KEYS.test(`${key}`);

export function projected(history: SessionHistory): SessionHistory {
  const { events, calls } = history;
  const skip = events.find((event) => event.type === 'skipped');
  const isLost = ({ revision }: Change): boolean =>
    skip !== undefined && skip.from < revision && revision <= skip.to;
  // A replica may lose a change that it has reported to no client, so the latest report of a revision counts.
  const latest = new Map(
    events.flatMap((event) =>
      event.type === 'executed' ? [[event.change.revision, event.change]] : [],
    ),
  );
  const omitted = [...latest.values()].filter((change) => !isLost(change) && !isOwn(change.key));
  const hasOtherKeys =
    omitted.length > 0 || events.some((event) => event.type === 'unnumbered' && !isOwn(event.key));
  if (!hasOtherKeys && skip === undefined) return history;
  const renumber = (revision: number): number => {
    const skipped = skip ? Math.max(0, Math.min(revision, skip.to) - skip.from) : 0;
    return revision - skipped - omitted.filter((change) => change.revision <= revision).length;
  };
  const project = (event: Event): Event | [] => {
    if (event.type === 'unnumbered') return isOwn(event.key) ? event : [];
    if (event.type === 'message') return isOwn(keyOfMessage(event.words)) ? event : [];
    if (event.type === 'watching') return { ...event, since: renumber(event.since) };
    if (event.type !== 'executed' && event.type !== 'change') return event;
    const { change } = event;
    const counted = event.type === 'executed' ? latest.get(change.revision) : change;
    if (isLost(change) || !isOwn(counted?.key)) return [];
    return { ...event, change: { ...change, revision: renumber(change.revision) } };
  };
  return {
    ...history,
    isPartial: true,
    events: events.flatMap(project),
    calls: calls.map((call) => projectCall(call, renumber)),
  };
}

function keyOfMessage(words: readonly string[]): string | undefined {
  const [channel = '', payload] = words.slice(-2);
  return /^__keyspace@0__:(.*)/s.exec(channel)?.[1] ?? payload;
}

function projectCall(call: Call, renumber: (revision: number) => number): Call {
  const { request } = call;
  const reply = call.reply as Reply | undefined;
  if (request.op === 'redis') {
    const isListing = /^(?:KEYS|SCAN)$/.test(request.words[0] ?? '') && Array.isArray(reply);
    return isListing ? { ...call, reply: reply.filter(isOwn) } : call;
  }
  const { action } = request;
  if ((action.type === 'status' || action.type === 'changes') && typeof reply === 'number')
    return { ...call, reply: renumber(reply) };
  if (action.type !== 'range' || !Array.isArray(reply)) return call;
  const own = reply.filter(([key]) => isOwn(key));
  const limit = action.limit && action.limit - (reply.length - own.length);
  return { ...call, reply: own, request: { ...request, action: { ...action, limit } } };
}
