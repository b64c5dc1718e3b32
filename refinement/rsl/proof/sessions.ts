/**
 * # Why a request takes effect at most once
 *
 * **Tracked requests.** Once executed, a request counts as repeated for ever: either its client is cached with this
 * number or a higher one, or the eviction has raised `forgotten` to that. And a repeated request is skipped.
 *
 * **Sessions.** A replica skips a request if its reply cache has that request, or a later one of its client. The specification has no
 * cache: it counts the clients in the log since a client's last row. The two agree, because the cache evicts a client
 * only if it is full of clients that were served later. Each of those has a later row, or is an administrator.
 * A *row* is an executed request in the log. A client's *age* is the number of cached clients that were served later.
 */
import type { ReplyCache, Request } from '../../../protocol/rsl/messages.ts';
import type { EndPoint } from '../../../spec/framework/environment.ts';
import type { Log } from '../../../spec/framework/log.ts';
import { isTracked } from '../../../spec/replication/seqnos.ts';
import { ageOf, countKeys, implies, pigeonhole } from '../../framework/proof/facts.ts';
import type { Setting } from '../statement.ts';
import type { ReplicatedState } from '../survival.ts';
import { isRepeated } from './stateMachine.ts';

/** The clients that were served before some index of the log. */
export interface Sessions {
  readonly cache: ReplyCache;
  /** For each client, the index of its last row. */
  readonly lastRows: ReadonlyMap<EndPoint, number>;
}

type Rows = Log<Request & { readonly sessions: Sessions }>;

/** Every tracked row counts as repeated in the present state. */
export const repeatsAreSkipped = (setting: Setting, rows: Rows, state: ReplicatedState): boolean =>
  [...rows].every((row) =>
    implies(!setting.parameters.compatible && isTracked(row.seqno), () => isRepeated(state, row)),
  );

export const trackedSeqnosRise = (setting: Setting, rows: Rows): boolean =>
  [...rows].every((row, index) =>
    [...rows].every(({ client, seqno }, earlier) =>
      implies(
        !setting.parameters.compatible
          && earlier < index
          && client === row.client
          && isTracked(row.seqno),
        () => seqno < row.seqno,
      ),
    ),
  );

/** Serving a client makes it the youngest. The others keep their order, and only a full cache evicts its oldest. */
export const evictsOldest = (
  capacity: number,
  before: ReplyCache,
  after: ReplyCache,
  served: EndPoint,
): boolean =>
  after.has(served)
  && ageOf(after, served) === 0
  && Math.min(countKeys(before), capacity) <= countKeys(after)
  && [...before.keys()].every((client) =>
    implies(!after.has(client), () => countKeys(after) >= capacity),
  )
  // If `older` was evicted, or is now older than `younger`, then it was already older before.
  && [...before.keys()].every((older) =>
    [...after.keys()].every((younger) =>
      implies(
        younger !== served,
        () =>
          (after.has(older) && ageOf(after, older) <= ageOf(after, younger))
          || ageOf(before, younger) < ageOf(before, older),
      ),
    ),
  );

/** An administrator may have been served without a row. */
const mayBeLater = (
  { members }: Setting,
  { lastRows }: Sessions,
  client: EndPoint,
  index: number,
): boolean =>
  members?.administrators.includes(client) === true || (lastRows.get(client) ?? -1) > index;

/** The cache has the request at this index or a later one of its client, and younger clients were served later. */
function isRemembered(
  setting: Setting,
  sessions: Sessions,
  { client, seqno }: Request,
  index: number,
): boolean {
  const { cache } = sessions;
  const latest = cache.get(client);
  return (
    latest !== undefined
    && seqno <= latest.seqno
    && [...cache.keys()].every((other) =>
      implies(ageOf(cache, client) > ageOf(cache, other), () =>
        mayBeLater(setting, sessions, other, index),
      ),
    )
  );
}

/** The cache is full of clients that were served after the row at this index. */
const isDisplaced = (setting: Setting, sessions: Sessions, index: number): boolean =>
  countKeys(sessions.cache) >= setting.parameters.maxCachedReplies
  && [...sessions.cache.keys()].every((client) => mayBeLater(setting, sessions, client, index));

const areRowsBefore = (rows: Rows, { lastRows }: Sessions, end: number): boolean =>
  [...lastRows].every(([client, index]) => index < end && rows.at(index)?.client === client);

/** Relates the whole log to the present cache. */
export const isCacheOfLog = (setting: Setting, rows: Rows, sessions: Sessions): boolean =>
  areRowsBefore(rows, sessions, rows.length)
  && [...rows].every((row, index) =>
    implies(
      !setting.parameters.compatible,
      () => isRemembered(setting, sessions, row, index) || isDisplaced(setting, sessions, index),
    ),
  );

/** A client's sequence number fails to rise only after its earlier row was displaced. */
export const repeatsOnlyDisplaced = (setting: Setting, rows: Rows): boolean =>
  [...rows].every((row, index) => areRowsBefore(rows, row.sessions, index))
  && [...rows].every((row, index) =>
    [...rows].every(({ client, seqno }, earlier) =>
      implies(
        !setting.parameters.compatible
          && earlier < index
          && client === row.client
          && seqno >= row.seqno,
        () => isDisplaced(setting, row.sessions, earlier),
      ),
    ),
  );

/** The variables of the specification's `lastOfSameClient`. */
interface Search {
  readonly executed: Rows;
  readonly index: number;
  readonly earlier: number;
  readonly others: ReadonlySet<EndPoint>;
}

/** `others` has the clients of the rows in between. If those fill the cache, the search has ended. */
export function hasCountedOthers(
  { members }: Setting,
  { executed, index, earlier, others }: Search,
): boolean {
  const row = executed.at(index);
  return (
    row !== undefined
    // Always true. A hint for the solver: a cache of only `others` and administrators is no larger than both together.
    && pigeonhole(row.sessions.cache, others, members?.administrators ?? [])
    && earlier < index
    && [...executed].every(({ client }, between) =>
      implies(earlier < between && between < index, () => others.has(client)),
    )
  );
}
