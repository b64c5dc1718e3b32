/**
 * # What a statement reads and writes
 *
 * An estimate from its text, which decides what is tried first and what is shown. No verdict depends on it.
 */

export interface Access {
  /** In lower case, without schema or quotes. For Redis, the first key. */
  readonly tables: readonly string[];
  /** True also if it takes locks. */
  readonly writes: boolean;
  readonly boundary: 'begin' | 'end' | undefined;
}

const TRANSACTION_START = /^(?:begin|start transaction|multi|watch)\b/i;
const TRANSACTION_END =
  /(?:^|; ?)(?:commit|rollback(?! to)|end|abort|exec|discard|unwatch)\b[^;]*;?$/i;

export const beginsTransaction = (text: string): boolean => TRANSACTION_START.test(text);
export const endsTransaction = (text: string): boolean => TRANSACTION_END.test(text);

const TABLE =
  /\b(?:from|join|into|(?<!for |do |key )update|call)\s+(?:only\s+)?(?:["`]?\w+["`]?\.)?["`]?(\w+)/gi;
/** All advisory locks count as one table. */
const LOCK = /\b(?:pg_(?:try_)?advisory\w+|get_lock|release_lock)\b/i;
const SQL_WRITE = /\b(?:insert|update|delete|merge|replace|call|share|truncate)\b/i;
const REDIS_READ =
  /^(?:[hm]?get\w*|hmget|exists|p?ttl|[lh]len|[sz]card|[lz]range\w*|smembers|sismember|zscore)$/i;

export function accessOf(text: string, isRedis: boolean): Access {
  const boundary = endsTransaction(text) ? 'end' : beginsTransaction(text) ? 'begin' : undefined;
  if (isRedis) {
    const [command = '', ...args] = text.match(/"(?:[^"\\]|\\.)*"?|\S+/g) ?? [];
    // A script and the number of its keys precede them.
    const first = /^(?:eval|fcall)/i.test(command) ? 2 : 0;
    return { tables: args.slice(first, first + 1), writes: !REDIS_READ.test(command), boundary };
  }
  const sql = text.replace(/'[^']*'/g, "''");
  const tables = Array.from(sql.matchAll(TABLE), ([, name = '']) => name.toLowerCase());
  const locks = LOCK.test(sql) ? ['advisory locks'] : [];
  return {
    tables: [...new Set([...tables, ...locks])],
    writes: locks.length > 0 || SQL_WRITE.test(sql),
    boundary,
  };
}
