/**
 * # The committed state, as queries show it
 *
 * Takes the results that servers report in one behaviour. It checks the invariants that are queries, assembles the
 * view, and counts what could not be evaluated.
 */
import { isDeepStrictEqual } from 'node:util';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import { show } from '../../../spec/framework/difference.ts';
import { deepFreeze } from '../../../spec/framework/support/deepFreeze.ts';
import { type AddCount, errorKey } from '../../search/campaign/gaps.ts';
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

type Failure = Extract<QueryResult, { failure: string }>;

/** What a migration that has not run yet would create, as PostgreSQL and MariaDB report it. */
const NOT_MIGRATED =
  /\b(?:relation|column|schema|type|function) .* does not exist|Table .* doesn't exist|Unknown column/;

const WAYS_OUT = {
  writes: 'It runs after each commit and must change nothing: only read, and take no lock.',
  timeout: 'It runs after each commit and must return at once: do not sleep or wait in it.',
  error: 'Correct the query. It must work on every committed state, also on empty tables.',
} as const;

const CAUSES = { writes: 'writes', timeout: 'does not return', error: 'fails' } as const;

const usageError = ({ subject, query, server }: ServerQuery, what: string, ...lines: string[]) =>
  new UsageError([`${subject} ${what} on ${server}:`, formatQuery(query), ...lines].join('\n  '));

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

export interface Violation {
  readonly sentence: string;
  readonly lines: readonly string[];
}

/** What one query has returned in a behaviour. */
interface History {
  /** Absent while it cannot be evaluated. */
  latest?: { readonly value: unknown } | undefined;
  /** Why it could not be evaluated the last time. */
  reason?: string;
  results: number;
  hadRow: boolean;
  skipped: number;
}

const MAX_REASON = 200;

export class Committed {
  readonly #queries: Queries;
  readonly #histories: ReadonlyMap<ServerQuery, History>;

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
  take(server: string, results: readonly QueryResult[]): void {
    for (const [index, each] of this.#queries.on(server).entries()) {
      const [history, result] = [this.#histories.get(each), results[index]];
      if (history === undefined || result === undefined) continue;
      if ('failure' in result) {
        skip(each, history, result);
        continue;
      }
      history.latest = { value: deepFreeze(normalized(each.query, result.value)) };
      history.results++;
      history.hadRow ||= rowsOf(result.value).length > 0;
    }
  }

  /** The first invariant on this server that its latest results violate. */
  violationOn(server: string): Violation | undefined {
    for (const each of this.#queries.invariants) {
      const latest = each.server === server && this.#histories.get(each)?.latest;
      const failing = latest ? rowsOf(latest.value).filter((row) => !holds(each, row)) : [];
      if (failing.length === 0) continue;
      const isNull = each.kind !== 'redis' && failing.some((row) => columnsOf(row)[0] === null);
      const lines = [
        ...labelled('query', [formatQuery(each.query)]),
        ...labelled('returns', formatRows(failing)),
        ...labelled('', isNull ? [NULL_HINT] : []),
      ];
      return { sentence: each.name ?? '', lines };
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

  /** The same in one line. */
  summarize(before: unknown, after: unknown): string {
    return this.#changes(before, after)
      .map(({ names, was, is }) => [...names, summarizeChange(was, is)].join(' '))
      .join('; ');
  }

  countExercised(count: AddCount): void {
    for (const [each, { results, hadRow, skipped, reason }] of this.#histories) {
      const { subject } = each;
      count('results', subject, results);
      count('skipped', subject, skipped);
      if (reason !== undefined) count('errors', errorKey(subject, reason), 1 + skipped);
      if (results > 0 && this.#queries.invariants.includes(each))
        count('expected', `${subject} never returned a row, so it checked nothing`, hadRow);
    }
  }
}

/** A lock passes, and so does a missing table if programs run their own migrations. */
function skip(each: ServerQuery, history: History, { failure, message }: Failure): void {
  const isMissing = failure === 'error' && each.kind !== 'redis' && NOT_MIGRATED.test(message);
  if (failure !== 'locked' && !isMissing)
    throw usageError(each, CAUSES[failure], message, WAYS_OUT[failure]);
  // Before the first migration there is no state that could have been checked.
  const isSkipped = failure === 'locked' || history.results > 0;
  const isLocked = !isMissing && /\block/i.test(message);
  const reason = isLocked ? 'a program held a lock that it needs' : message.slice(0, MAX_REASON);
  Object.assign(history, {
    latest: undefined,
    reason,
    skipped: history.skipped + Number(isSkipped),
  });
}
