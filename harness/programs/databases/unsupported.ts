/** # What no simulated server offers: MongoDB, and the syntax of MySQL that MariaDB lacks */

export const NO_MONGODB =
  "MongoDB cannot be simulated; the real servers are PostgreSQL, MariaDB and Redis. Turn its use off in `env`, or name a stand-in for its client, as in `replace: { mongodb: './fake.ts' }`.";

interface MysqlFeature {
  readonly name: string;
  /** Matches SQL that uses it. */
  readonly sql: RegExp;
  /** Matches the error with which MariaDB rejects it. */
  readonly error: RegExp;
  /** What both servers accept. */
  readonly portable: string;
}

/** A syntax error quotes the statement from the first token that MariaDB does not expect. */
const near = (tokens: string): RegExp =>
  new RegExp(`MariaDB server version for the right syntax to use near '(?:${tokens})`, 'i');

const MYSQL_FEATURES: readonly MysqlFeature[] = [
  {
    name: 'a collation such as utf8mb4_0900_ai_ci',
    sql: /utf8mb4_\w*0900_/i,
    error: /Unknown collation: '\w*_0900_/i,
    portable: 'utf8mb4_unicode_ci',
  },
  {
    name: 'the operator -> or ->>',
    sql: /->>? *['"]\$/,
    error: near(String.raw`-?>>? *['"]\$`),
    portable: 'JSON_EXTRACT and JSON_UNQUOTE',
  },
  {
    name: 'CAST(… AS JSON)',
    sql: /\bAS JSON *\)/i,
    error: near(String.raw`JSON *\)`),
    portable: "JSON_EXTRACT(…, '$')",
  },
  {
    name: 'MEMBER OF',
    sql: /\bMEMBER OF *\(/i,
    error: near(String.raw`OF *\(`),
    portable: 'JSON_CONTAINS',
  },
  {
    name: 'a row alias before ON DUPLICATE KEY UPDATE',
    sql: /\)\s+AS \w+\s+ON DUPLICATE KEY/i,
    error: near(String.raw`AS \S+\s+ON DUPLICATE`),
    portable: 'VALUES(column)',
  },
  {
    name: 'FOR SHARE',
    sql: /\bFOR SHARE\b/,
    error: near(String.raw`SHARE\b`),
    portable: 'LOCK IN SHARE MODE',
  },
  {
    name: 'FOR UPDATE OF',
    sql: /\bFOR UPDATE OF\b/,
    error: near('OF [^(]'),
    portable: 'FOR UPDATE',
  },
  {
    name: 'a LATERAL subquery',
    sql: /\bJOIN LATERAL\b/i,
    error: near(String.raw`\(\s*SELECT\b`),
    portable: "a correlated subquery (in Drizzle, mode: 'planetscale')",
  },
  {
    name: 'an index on an expression',
    sql: /\b(?:INDEX|KEY) [\w`]+ (?:ON [\w`]+ ?)?\(\(/i,
    error: near(String.raw`\(\(?\w+\(`),
    portable: 'an index on a generated column',
  },
  {
    name: 'UUID_TO_BIN or BIN_TO_UUID',
    sql: /\b(?:UUID_TO_BIN|BIN_TO_UUID)\(/i,
    error: /(?:FUNCTION \S+|Function or expression '\W?)(?:UUID_TO_BIN|BIN_TO_UUID)/i,
    portable: 'UNHEX and HEX',
  },
  {
    name: 'REGEXP_LIKE or ANY_VALUE',
    sql: /\b(?:REGEXP_LIKE|ANY_VALUE)\(/i,
    error: /FUNCTION \S+\.(?:REGEXP_LIKE|ANY_VALUE) does not exist/i,
    portable: 'REGEXP or MIN',
  },
];

const adviceFor = ({ name, portable }: MysqlFeature): string =>
  `Only MySQL has ${name}, and the simulation runs MariaDB. Write ${portable}, which both accept, or give \`prepare\` or \`replace\` a copy that does.`;

/** Returns advice if SQL, or source code with SQL, uses such syntax. */
export function findMysqlSyntax(text: string): string | undefined {
  const feature = MYSQL_FEATURES.find(({ sql }) => sql.test(text));
  return feature && adviceFor(feature);
}

/** Returns advice if MariaDB's error is due to such syntax. */
export function explainMysqlError(output: string): string | undefined {
  const feature = MYSQL_FEATURES.find(({ error }) => error.test(output));
  return feature && adviceFor(feature);
}
