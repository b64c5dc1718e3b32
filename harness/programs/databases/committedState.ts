/**
 * # The committed state, as queries show it
 *
 * Collects the query results that servers report in one behaviour. Checks the query invariants, assembles the view, and
 * counts the queries that could not be evaluated.
 */
import { isDeepStrictEqual } from 'node:util';
import { UsageError } from '../../../impl/support/usageError.ts';
import { show } from '../../../spec/framework/difference.ts';
import { deepFreeze } from '../../../spec/framework/support/deepFreeze.ts';
import { type AddCount, errorKey } from '../../campaign/coverage/gaps.ts';
import { formatQuery, type Queries, type ServerQuery } from './queries.ts';
import {
  columnsOf,
  formatChange,
  formatRows,
  labelled,
  normalized,
  summarizeChange,
} from './rows.ts';
import type { QueryResult } from './wire/wire.ts';

type QueryFailure = Extract<QueryResult, { failure: string }>;

/** Matches the PostgreSQL and MariaDB errors for objects that a pending migration would create. */
const NOT_MIGRATED =
  /\b(?:relation|column|schema|type|function) .* does not exist|Table .* doesn't exist|Unknown column/;

const ADVICE = {
  writes: 'It runs after each commit and must change nothing: only read, and take no lock.',
  timeout: 'It runs after each commit and must return immediately: do not sleep or wait in it.',
  error: 'Correct the query. It must work on every committed state, also on empty tables.',
} as const;

const CAUSES = { writes: 'writes', timeout: 'does not return', error: 'fails' } as const;

const usageError = ({ subject, query, server }: ServerQuery, problem: string, ...lines: string[]) =>
  new UsageError(
    [`${subject} ${problem} on ${server}:`, formatQuery(query), ...lines].join('\n  '),
  );

/** How a condition is written for each kind of server. */
const CONDITIONS = {
  postgres:
    'The first column of each row must be a boolean, as in: select balance >= 0, id from accounts',
  mariadb:
    'The first column of each row must be 1 or 0, as in: select balance >= 0, id from accounts',
  redis: `The reply must be the integer 1 or 0, as that of ['EXISTS', 'stock'] or ['EVAL_RO', "return redis.call('LLEN', 'jobs') < 10 and 1 or 0", '0']`,
} as const;

const rowsOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [value]);

/** Throws a UsageError if the row has no truth value. */
function holds(invariant: ServerQuery, row: unknown): boolean {
  const [first] = invariant.kind === 'redis' ? [row] : columnsOf(row);
  const [yes, no] = invariant.kind === 'postgres' ? [true, false] : [1, 0];
  if (first === yes || first === no || first === null) return first === yes;
  throw usageError(invariant, `returns ${show(row)}`, CONDITIONS[invariant.kind]);
}

const NULL_HINT =
  'NULL is not true. An aggregate of no rows is NULL: if that may happen, write coalesce(…, true).';

export interface QueryInvariantViolation {
  readonly clause: string;
  readonly lines: readonly string[];
}

interface QueryHistory {
  /** Absent while it cannot be evaluated. */
  latest?: { readonly value: unknown } | undefined;
  /** Why it could not be evaluated the last time. */
  reason?: string;
  results: number;
  hadRow: boolean;
  skipped: number;
}

const MAX_REASON_LENGTH = 200;

export class CommittedState {
  readonly #queries: Queries;
  readonly #histories: ReadonlyMap<ServerQuery, QueryHistory>;

  constructor(queries: Queries) {
    this.#queries = queries;
    this.#histories = new Map(
      [...queries.view, ...queries.invariants].map((each) => [
        each,
        { results: 0, hadRow: false, skipped: 0 },
      ]),
    );
  }

  /** Throws a UsageError for a query that cannot work. */
  update(server: string, results: readonly QueryResult[]): void {
    for (const [index, serverQuery] of this.#queries.forServer(server).entries()) {
      const history = this.#histories.get(serverQuery);
      const result = results[index];
      if (history === undefined || result === undefined) continue;
      if ('failure' in result) {
        skip(serverQuery, history, result);
        continue;
      }
      history.latest = { value: deepFreeze(normalized(serverQuery.query, result.value)) };
      history.results++;
      history.hadRow ||= rowsOf(result.value).length > 0;
    }
  }

  /** The first invariant on this server that its latest results violate. */
  violationOn(server: string): QueryInvariantViolation | undefined {
    for (const invariant of this.#queries.invariants) {
      const latest = invariant.server === server && this.#histories.get(invariant)?.latest;
      const failing = latest ? rowsOf(latest.value).filter((row) => !holds(invariant, row)) : [];
      if (failing.length === 0) continue;
      const isNull =
        invariant.kind !== 'redis' && failing.some((row) => columnsOf(row)[0] === null);
      const lines = [
        ...labelled('query', [formatQuery(invariant.query)]),
        ...labelled('returns', formatRows(failing)),
        ...labelled('', isNull ? [NULL_HINT] : []),
      ];
      return { clause: invariant.name ?? '', lines };
    }
    return undefined;
  }

  /** Undefined without a view, and while any of its queries has no result. */
  get view(): unknown {
    const { view } = this.#queries;
    const values = view.map((each) => this.#histories.get(each)?.latest?.value);
    if (values.includes(undefined)) return undefined;
    if (view[0]?.name === undefined) return values[0];
    return Object.freeze(Object.fromEntries(view.map(({ name }, index) => [name, values[index]])));
  }

  /** Why the view is undefined. */
  get reason(): string {
    const unknown = this.#queries.view.find((each) => !this.#histories.get(each)?.latest);
    return (
      (unknown && this.#histories.get(unknown)?.reason) ?? `${unknown?.server} has not listened`
    );
  }

  /** The queries of the view whose results differ between two of its states. */
  #changes(before: unknown, after: unknown) {
    return this.#queries.view
      .map(({ name }) => {
        const [was, is] = [before, after].map((view) =>
          name === undefined ? view : Object(view)[name],
        );
        return { names: name === undefined ? [] : [name], was, is };
      })
      .filter(({ was, is }) => !isDeepStrictEqual(was, is));
  }

  formatChange(before: unknown, after: unknown): readonly string[] {
    return this.#changes(before, after).flatMap(({ names, was, is }) => [
      ...labelled('in', names),
      ...formatChange(was, is),
    ]);
  }

  /** Like `formatChange`, but in one line. */
  summarize(before: unknown, after: unknown): string {
    return this.#changes(before, after)
      .map(({ names, was, is }) => [...names, summarizeChange(was, is)].join(' '))
      .join('; ');
  }

  countExercised(count: AddCount): void {
    for (const [serverQuery, { results, hadRow, skipped, reason }] of this.#histories) {
      const { subject } = serverQuery;
      count('results', subject, results);
      count('skipped', subject, skipped);
      if (reason !== undefined) count('errors', errorKey(subject, reason), 1 + skipped);
      if (results > 0 && this.#queries.invariants.includes(serverQuery))
        count('expected', `${subject} never returned a row, so it checked nothing`, hadRow);
    }
  }
}

/**
 * Records a transient failure: a lock, or a missing table, since programs may run their own migrations. Throws a
 * UsageError for any other.
 */
function skip(
  serverQuery: ServerQuery,
  history: QueryHistory,
  { failure, message }: QueryFailure,
): void {
  const isMissing =
    failure === 'error' && serverQuery.kind !== 'redis' && NOT_MIGRATED.test(message);
  if (failure !== 'locked' && !isMissing)
    throw usageError(serverQuery, CAUSES[failure], message, ADVICE[failure]);
  // Before the first migration there is no state that could have been checked.
  const isSkipped = failure === 'locked' || history.results > 0;
  const isLocked = !isMissing && /\block/i.test(message);
  const reason = isLocked
    ? 'a program held a lock that it needs'
    : message.slice(0, MAX_REASON_LENGTH);
  Object.assign(history, {
    latest: undefined,
    reason,
    skipped: history.skipped + Number(isSkipped),
  });
}
