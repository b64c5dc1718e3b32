/**
 * # Queries as views and invariants
 *
 * The database is the implementation, and a query is the abstraction function. This file finds the queries of a
 * description, and the server that evaluates each.
 */
import { z } from 'zod';
import { UsageError } from '../../../impl/commandLine/usageError.ts';
import type { AnyProgramsDescription, NormalizedProgram } from '../description.ts';
import { DATABASES, type DatabaseKind } from './definitions.ts';
import type { Query } from './wire/wire.ts';

/** SQL, or a command of Redis. `on` names the server, if there is more than one that could be meant. */
export type DescribedQuery = Query | { readonly on: string; readonly query: Query };

/** One query, or several by name. */
export type View = DescribedQuery | Readonly<Record<string, DescribedQuery>>;

// biome-ignore lint/suspicious/noExplicitAny: only the server knows the columns, and a parameter's type may name them
type Untyped = any;

/** The rows of SQL, or the reply of Redis. */
type ResultOf<Described> = Described extends string | { readonly query: string }
  ? Untyped[]
  : Untyped;

/** The state of a specification: the result of its view, or else `State`. */
export type StateOf<Viewed, State> = [Viewed] extends [DescribedQuery]
  ? ResultOf<Viewed>
  : [Viewed] extends [View]
    ? { readonly [Name in keyof Viewed]: ResultOf<Viewed[Name]> }
    : State;

/** An entry of `spec.next`: a sentence about each change of the view, or else `Observed`. */
export type NextOf<Viewed, Observed> = [Viewed] extends [View]
  ? (before: StateOf<Viewed, never>, after: StateOf<Viewed, never>) => boolean
  : Observed;

const FORMS = "SQL, a command of Redis such as ['GET', 'stock'], or { on, query }";

const query = z.union([z.string().trim().min(1), z.array(z.string()).min(1)]);
const described = z.union([query, z.strictObject({ on: z.string(), query })]);

export const VIEW = z.custom(
  (view) => isQuery(view) || areQueries(view),
  `expected ${FORMS}; or an object of such queries`,
);

export const INVARIANTS = z.record(
  z.string(),
  z.custom((each) => typeof each === 'function' || isQuery(each), `expected a function, ${FORMS}`),
);

const isQuery = (value: unknown): value is DescribedQuery => described.safeParse(value).success;

/** `{ on, query }` with a mistake in it must not pass for queries of these names. */
const areQueries = (value: unknown): boolean =>
  z.record(z.string(), described).safeParse(value).success
  && Object.keys(Object(value)).length > 0
  && !('on' in Object(value));

export interface ServerQuery {
  /** How messages name it, such as `the invariant "stock is not negative"`. */
  readonly subject: string;
  /** The sentence of an invariant, or the name in a view of several queries. */
  readonly name: string | undefined;
  readonly query: Query;
  readonly server: string;
  readonly kind: DatabaseKind;
}

export const formatQuery = (each: Query): string =>
  typeof each === 'string' ? each.trim().replace(/\s*\n\s*/g, ' ') : each.join(' ');

type Programs = Readonly<Record<string, NormalizedProgram>>;

function refuse(what: string): never {
  throw new UsageError(`definePrograms: ${what}`);
}

function locate(
  programs: Programs,
  subject: string,
  name: string | undefined,
  each: DescribedQuery,
): ServerQuery {
  const { on, query } = typeof each === 'object' && 'on' in each ? each : { query: each };
  const isSql = typeof query === 'string';
  const servers = Object.entries(programs).flatMap(([server, { database }]) =>
    database && database.replicaOf === undefined && isSql === (database.kind !== 'redis')
      ? [{ server, kind: database.kind }]
      : [],
  );
  const [found, other] = servers.filter(({ server }) => server === (on ?? server));
  if (found && !other) return { subject, name, query, ...found };
  const names = servers.map(({ server }) => server).join(', ');
  if (found)
    refuse(`${subject} could be for any of ${names}; write { on: '${found.server}', query }`);
  const target = programs[on ?? '']?.database;
  if (target?.replicaOf !== undefined) {
    refuse(
      `${subject} is on the replica ${on}; write on: '${target.replicaOf}', which also means ${on} after a failover`,
    );
  }
  if (target !== undefined) {
    const form = isSql ? "a list such as ['GET', 'stock']" : 'a string of SQL';
    refuse(`${subject} is on ${on}, and a query for ${DATABASES[target.kind].title} is ${form}`);
  }
  if (servers.length > 0)
    refuse(`${subject} is on "${on}", which is no database server; there are: ${names}`);
  return refuse(
    isSql
      ? `${subject} is SQL, which needs a postgres() or mariadb() among \`programs\`; a command of Redis is a list such as ['GET', 'stock']`
      : `${subject} is a command of Redis, which needs a redis() among \`programs\``,
  );
}

function viewOf({ spec }: AnyProgramsDescription, programs: Programs): readonly ServerQuery[] {
  if (spec === undefined) return [];
  const { view, initial, next } = spec;
  if (view === undefined)
    return next ? [] : refuse('`spec` needs `next` for what programs observe, or a `view`');
  if (initial !== undefined)
    refuse('a `spec` with a `view` has no `initial`: its first state is what the database holds');
  return isQuery(view)
    ? [locate(programs, 'the view', undefined, view)]
    : Object.entries(view).map(([name, each]) =>
        locate(programs, `the view "${name}"`, name, each),
      );
}

export class Queries {
  readonly view: readonly ServerQuery[];
  readonly invariants: readonly ServerQuery[];

  /** Throws a UsageError unless each query has exactly one server. */
  constructor(description: AnyProgramsDescription, programs: Programs) {
    this.view = viewOf(description, programs);
    this.invariants = Object.entries(description.invariants ?? {}).flatMap(([sentence, each]) =>
      typeof each === 'function'
        ? []
        : locate(programs, `the invariant "${sentence}"`, sentence, each),
    );
  }

  /** The queries of this server, in the order of its results. */
  on(server: string): readonly ServerQuery[] {
    return [...this.view, ...this.invariants].filter((each) => each.server === server);
  }

  of(server: string): readonly Query[] {
    return this.on(server).map((each) => each.query);
  }
}
