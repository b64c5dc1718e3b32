/** # Intercepts SQL's access to the real machine: files, the clock and random numbers */
import type { SimProgram } from '../core/simProgram.ts';

/** The SQL function that maps the name of a database to its copy. */
export const PATH_FUNCTION = 'ironfleet_path';

const TOKEN =
  /--[^\n]*|\/\*[\s\S]*?(?:\*\/|$)|(?:'[^']*')+|(?:"[^"]*")+|(?:`[^`]*`)+|\[[^\]]*\]|[\w$\u0080-\uffff]+|\S/g;

/** The first and the last token of the expression that names a file, if the statement has one. */
function fileExpression(words: readonly string[]): readonly [number, number] | undefined {
  if (words[0] === 'VACUUM' && words.includes('INTO'))
    return [words.indexOf('INTO') + 1, words.length - 1];
  if (words[0] !== 'ATTACH') return undefined;
  let depth = 0;
  const asIndex = words.findIndex((word) => {
    depth += Number(word === '(') - Number(word === ')');
    return word === 'AS' && depth === 0;
  });
  return [words[1] === 'DATABASE' ? 2 : 1, asIndex - 1];
}

/** Passes the file names in `ATTACH` and `VACUUM INTO` through `PATH_FUNCTION`. */
export function redirectFiles(sql: unknown): unknown {
  if (typeof sql !== 'string' || !/attach|vacuum/i.test(sql)) return sql;
  const statements: RegExpExecArray[][] = [[]];
  for (const token of sql.matchAll(TOKEN)) {
    if (token[0] === ';') statements.push([]);
    else if (!/^(?:--|\/\*)/.test(token[0])) statements.at(-1)?.push(token);
  }
  return statements.reduceRight((text, tokens) => {
    const words = tokens.map(([word]) => word.replace(/^\uFEFF/, '').toUpperCase());
    const skipped = words[0] === '' ? 1 : 0;
    const [from = 0, to = -1] = fileExpression(words.slice(skipped)) ?? [];
    const first = tokens[from + skipped];
    const last = tokens[to + skipped];
    if (first === undefined || last === undefined || to < from) return text;
    const end = last.index + last[0].length;
    const expression = text.slice(first.index, end);
    // SQLite treats an identifier as a string in this position, but not as a function argument, so it is quoted.
    const name = first === last && /^(?:["`[](.*).|([a-z_]\w*))$/is.exec(expression);
    const argument = name ? `'${(name[1] ?? name[2] ?? '').replaceAll("'", "''")}'` : expression;
    return `${text.slice(0, first.index)} ${PATH_FUNCTION}(${argument}) ${text.slice(end)}`;
  }, sql);
}

export interface SqlFunction {
  readonly name: string;
  /** Whether it may be used in an index, and be evaluated once for a statement. */
  readonly isDeterministic: boolean;
  run(...args: unknown[]): unknown;
}

/** Evaluates SQLite's original function, on a connection without the replacements. Integers are bigints. */
export type Evaluate = (name: string, args: readonly unknown[]) => unknown;

/** The index of the argument that is a time. */
const TIME_ARGUMENT = { date: 0, time: 0, datetime: 0, julianday: 0, unixepoch: 0, strftime: 1 };
const CURRENT = { current_date: 'date', current_time: 'time', current_timestamp: 'datetime' };

/** Returns replacements for the SQL functions that read the clock or generate random numbers. */
export function seededFunctions(program: SimProgram, evaluate: Evaluate): readonly SqlFunction[] {
  const now = (): string => new Date(program.now()).toISOString();
  const withNow = (args: readonly unknown[]): unknown[] =>
    args.map((arg) => (typeof arg === 'string' && /^now$/i.test(arg) ? now() : arg));
  const evaluateTimeFunction = (name: string, index: number, args: readonly unknown[]): unknown => {
    const isImplied = args.length === index || /^subsec(?:ond)?$/i.test(String(args[index]));
    return evaluate(name, withNow(isImplied ? args.toSpliced(index, 0, 'now') : args));
  };
  const randomBytes = (count: number): Buffer =>
    Buffer.alloc(count).map(() => program.random.below(256)) as Buffer;
  const timeFunction = (name: string, run: SqlFunction['run']) => ({
    name,
    isDeterministic: true,
    run,
  });
  return [
    ...Object.entries(TIME_ARGUMENT).map(([name, index]) =>
      timeFunction(name, (...args) => evaluateTimeFunction(name, index, args)),
    ),
    ...Object.entries(CURRENT).map(([name, base]) =>
      timeFunction(name, () => evaluateTimeFunction(base, 0, [])),
    ),
    timeFunction('timediff', (...args) => evaluate('timediff', withNow(args))),
    { name: 'random', isDeterministic: false, run: () => randomBytes(8).readBigInt64LE() },
    {
      name: 'randomblob',
      isDeterministic: false,
      run: (n) => randomBytes(Math.max(1, Number(n) || 1)),
    },
  ];
}
