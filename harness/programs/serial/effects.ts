/** # The effects of requests: the contents of the databases, and the calls to other programs, all as tables */
import { patternOf } from '../databases/wire/contents.ts';
import type { HttpRequest } from '../programDescription.ts';
import { groupBy } from '../statements.ts';
import type { ServerContents } from '../worldMessages.ts';

export interface EffectTable {
  /** Such as `db.orders`, `cache.session:*` or `mailer.POST /send`. */
  readonly name: string;
  readonly kind: 'rows' | 'expiring keys' | 'calls';
  /** A JSON array. */
  readonly rows: string;
  readonly lifetimes?: readonly number[] | undefined;
}

export interface Effects {
  readonly tables: readonly EffectTable[];
  /** The tables that were not read. A name that ends with `*` may stand for several. */
  readonly omitted: ServerContents['omitted'];
  readonly hasSequences: boolean;
}

/** An HTTP request that a program other than the server has received. */
export interface ReceivedCall extends HttpRequest {
  readonly program: string;
}

const SAFE_METHODS = ['GET', 'HEAD', 'OPTIONS'];
const IDEMPOTENT_METHODS = ['PUT', 'DELETE'];
const IDEMPOTENCY_KEY = /idempoten/i;
/** The rest of a body is not compared. */
const MAX_BODY_LENGTH = 100_000;

function rowOf({ path: target, headers, body }: ReceivedCall): object {
  const [path = '', ...query] = target.split('?');
  const isForm = String(headers['content-type']).includes('x-www-form-urlencoded');
  const fieldsOf = (text: string): object => Object.fromEntries(new URLSearchParams(text));
  const text = body.slice(0, MAX_BODY_LENGTH);
  return {
    ...(patternOf(path) !== path && { path }),
    ...(query.length > 0 && { query: fieldsOf(query.join('?')) }),
    ...(text !== '' && { body: isForm ? fieldsOf(text) : text }),
  };
}

/** Equal for calls that their receiver must execute only once, and undefined for all others. */
function identityOf({ method, path, headers, body }: ReceivedCall): string | undefined {
  const key = Object.entries(headers).find(([name]) => IDEMPOTENCY_KEY.test(name));
  if (key !== undefined) return `${path} ${key[1]}`;
  const isIdempotent = IDEMPOTENT_METHODS.includes(method) || IDEMPOTENCY_KEY.test(path + body);
  return isIdempotent ? `${path} ${body}` : undefined;
}

function tablesOfCalls(calls: readonly ReceivedCall[]): readonly EffectTable[] {
  const groups = groupBy(
    calls.filter(({ method }) => !SAFE_METHODS.includes(method)),
    ({ program, method, path }) => `${program}.${method} ${patternOf(path.split('?')[0] ?? '')}`,
  );
  return Array.from(groups, ([name, group]) => {
    const distinct = new Map(group.map((call, index) => [identityOf(call) ?? index, call]));
    return { name, kind: 'calls', rows: JSON.stringify([...distinct.values()].map(rowOf)) };
  });
}

export function effectsOf(
  servers: readonly ServerContents[],
  calls: readonly ReceivedCall[],
): Effects {
  const stored = servers.flatMap(({ server, tables }) =>
    tables.map(
      ({ name, rows, lifetimes }): EffectTable => ({
        name: `${server}.${name}`,
        kind: lifetimes ? 'expiring keys' : 'rows',
        rows,
        lifetimes,
      }),
    ),
  );
  return {
    tables: [...stored, ...tablesOfCalls(calls)],
    omitted: servers.flatMap(({ server, omitted }) =>
      omitted.map(({ name, reason }) => ({ name: `${server}.${name}`, reason })),
    ),
    hasSequences: servers.some(({ hasSequences }) => hasSequences),
  };
}
