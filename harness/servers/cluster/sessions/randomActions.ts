/** # Random requests and Redis commands */
import type { Random } from '../../../simulator/random.ts';
import type { Condition, LibraryAction, Operation } from './actions.ts';
import { PREFIXES, SERVER_PASSWORD, SESSION_KEYS, USERS } from './history.ts';
import { SCRIPTS } from './redisCommands.ts';
import { MALFORMED } from './redisSession.ts';
import { isInRange } from './rights.ts';

const YEAR_MS = 365 * 86_400_000;
const LONG_TTLS = [1, 2, 3].map((years) => years * YEAR_MS);
const TTLS = [...LONG_TTLS, 30, 300];
const DATES = [2001, 2050, 2060, 2070].map((year) => Date.UTC(year, 0));

const inUnits = (times: readonly number[], ms: number): string =>
  times.map((time) => Math.ceil(time / ms)).join('|');

/** `$name` is one of the alternatives of a rule, and `;` separates commands. A repeated alternative is more frequent. */
const GRAMMAR: Readonly<Record<string, string>> = {
  keys: '$key|$key $key|$key $key $key',
  pairs: '$key $value|$key $value $key $value|$key $value $key $value $key $value',
  seconds: inUnits(TTLS, 1_000),
  ms: inUnits(TTLS, 1),
  date: inUnits(DATES, 1_000),
  dateMs: inUnits(DATES, 1),
  expiry: 'EX $seconds|PX $ms|PX $ms|EXAT $date|PXAT $dateMs',
  if: '||NX|XX|$compare',
  compare: 'IFEQ token|IFNE token',
  get: '|GET',
  when: '||NX|XX|GT|LT',
  amount: '2|3|-5|7|x|9223372036854775807',
  glob: '*|a*|a/*|a/s*|b*|a/?|*n|[ab]|a/s',
  read:
    'GET $key|GET $key|GET $key|MGET $keys|MGET $keys|STRLEN $key|EXISTS $keys|GETRANGE $key 1 2|GETRANGE $key -2 -1'
    + '|TYPE $key|MEMORY USAGE $key|DBSIZE|TTL $key|PTTL $key|EXPIRETIME $key|PEXPIRETIME $key|GETEX $key',
  write:
    'SET $key $value|SET $key $value|SET $key $value $if $get|SET $key $value $if $get $expiry'
    + '|SET $key $value $if $get KEEPTTL|SETEX $key $seconds $value|PSETEX $key $ms $value|GETSET $key $value'
    + '|SETNX $key $value|MSET $pairs|MSETNX $pairs|GETDEL $key|DEL $keys|UNLINK $keys|APPEND $key $value'
    + '|INCR $key|INCR $key|DECR $key|INCRBY $key $amount|DECRBY $key $amount'
    + '|DELEX $key $compare|DELIFEQ $key token',
  timer:
    'EXPIRE $key $seconds $when|PEXPIRE $key $ms $when|EXPIREAT $key $date $when|PEXPIREAT $key $dateMs $when'
    + '|PERSIST $key|GETEX $key $expiry|GETEX $key PERSIST|EVALSHA $script|SET $key token PX $ms;EVALSHA $script',
  script: `${SCRIPTS.release} 1 $key token|${SCRIPTS.reacquire} 1 $key token $ms|${SCRIPTS.extend} 1 $key token $ms 1`,
  local:
    'PING|PING $value|ECHO $value|TIME|CONFIG GET databases|COMMAND INFO get|UNWATCH|EVAL return 0|EVALSHA 0 0'
    + `|SCRIPT EXISTS 0 ${SCRIPTS.release}|SET $key $value NX XX`,
  list: 'KEYS $glob|SCAN 0 COUNT 1 MATCH $glob|SCAN 0 COUNT 2 MATCH $glob',
  odd: `${MALFORMED.join('|')}|MULTI;DISCARD|EXEC|DISCARD|WATCH $key|KEYS $glob|INFO server|CLIENT LIST`,
  command: '$read|$read|$read|$write|$write|$write|$write|$timer|$timer;PTTL $key|$local|$local',
  commands:
    '$command|$command;$command|$command;$command;$command;$command|$command;$failing;$command',
  failing: 'INCR $key|SET $key token;INCR $key|APPEND $key x;DECR $key;GET $key',
  body: '$commands|$commands|$commands|$commands|$commands;$odd;$command|$local|$read;$read|',
  end: 'EXEC|EXEC|EXEC|EXEC|EXEC|EXEC|DISCARD|DISCARD;MULTI;$command;EXEC|EXEC;MULTI;$command;EXEC',
  watch:
    '|||WATCH $keys|WATCH $key;$read|WATCH $keys;$write|WATCH $key;$write;WATCH $keys|WATCH $key;$write;UNWATCH',
  transaction: '$watch;MULTI;$body;$end',
  user: [...USERS, ...USERS, 'default'].join('|'),
  password: `one|one|one|one|two|${SERVER_PASSWORD}`,
  login: 'AUTH $user $password|HELLO 3 AUTH $user $password',
  // A server sends these one after the other, so some still wait when a later login is done.
  backlog: 'SETNX $key $value;$read;DBSIZE;$write;MULTI;$command;EXEC;GET $key;DBSIZE',
  switch:
    '$transaction;$write;$transaction;$read;$login;$read;$write|$backlog;$commands;$login;$commands'
    + '|$backlog;$backlog;$read;AUTH $user one;$read;$write|$backlog;$write;AUTH $user one;MSET $pairs',
  guard:
    'WATCH $key|WATCH $keys|WATCH $keys|$write|$write|$timer|$read|UNWATCH|$odd|MULTI;$end|MULTI;$odd;$end|SELECT 1;WATCH $key;SELECT 0',
  guarded:
    'WATCH $keys;$guard;$guard;MULTI;$body;$end|WATCH $keys;SET $key $value;$guard;MULTI;$command;EXEC|$guard;$guard;$guard;$guard;MULTI;$command;EXEC',
  session:
    '$commands;$login;$commands|WATCH $key;$login;MULTI;$command;EXEC|HELLO 2|HELLO 3'
    + '|RESET;$command|$watch;MULTI;$write;RESET;$login;EXEC|SELECT 1;DEL $key;MULTI;$write;EXEC;SELECT 0|$write;QUIT'
    + '|CLIENT GETNAME;CLIENT SETNAME $value;CLIENT GETNAME|CLIENT LIST|CLIENT INFO|INFO server|$odd',
  work: '$transaction|$transaction|$transaction|$transaction|$commands|$commands|$write|$read|$list|$list|$session|$switch|$guarded|$guarded',
  channel: '__keyspace@0__:$key|__keyspace@0__:$key|__keyevent@0__:$event',
  event: 'set|set|del|expired',
  pattern: '__keyspace@0__:*|__keyspace@0__:a*|__keyevent@0__:*|__key*',
  subscribe: 'SUBSCRIBE $channel $channel|PSUBSCRIBE $pattern|PSUBSCRIBE $pattern',
  unsubscribe: 'UNSUBSCRIBE|PUNSUBSCRIBE|UNSUBSCRIBE $channel|PUNSUBSCRIBE $pattern',
  listen:
    '$subscribe|$subscribe|$subscribe|$unsubscribe|UNSUBSCRIBE;PUNSUBSCRIBE|QUIT|$unsubscribe;$subscribe|UNSUBSCRIBE;PUNSUBSCRIBE;$subscribe'
    + '|PING;$command|$login|RESET;$login;$subscribe|$subscribe;$subscribe;$unsubscribe|$subscribe;$unsubscribe|PSUBSCRIBE $pattern $pattern',
};

/** The rules on which a scenario may concentrate. */
export const FOCUSES = [
  'work',
  'transaction',
  'guarded',
  'switch',
  'session',
  'commands',
  'list',
  'listen',
  'listen',
] as const;
export type Focus = (typeof FOCUSES)[number];

/** Generators with equal seeds make the same requests, apart from the values that they write. */
export class ActionGenerator {
  readonly #random: Random;
  readonly #nextId: () => number;
  /** Most requests of an action concern one key, so that they depend on each other. */
  readonly #hotKey: string;

  constructor(random: Random, nextId: () => number) {
    this.#random = random;
    this.#nextId = nextId;
    this.#hotKey = random.pick(SESSION_KEYS);
  }

  #key(): string {
    return this.#random.happens(0.6) ? this.#hotKey : this.#random.pick(SESSION_KEYS);
  }

  #value(): string {
    const id = this.#nextId();
    if (this.#random.happens(0.05)) return `v${id}`.padEnd(this.#random.pick([201, 601]), '.');
    return this.#random.pick([`${id}`, `${id}`, `${id}`, `v${id}`, 'token']);
  }

  #expand(rule: string): string {
    if (rule === 'key') return this.#key();
    if (rule === 'value') return this.#value();
    const choice = this.#random.pick((GRAMMAR[rule] ?? '').split('|'));
    return choice.replace(/\$(\w+)/g, (_, name) => this.#expand(name));
  }

  commands(rule: Focus | 'subscribe'): string[][] {
    return this.#expand(rule)
      .split(';')
      .filter(Boolean)
      .map((command) => command.trim().split(/ +/));
  }

  #operation(): Operation {
    const random = this.#random;
    const key = this.#key();
    return random.pick<Operation>([
      { type: random.pick(['get', 'length', 'ttl'] as const), key },
      { type: random.pick(['get', 'delete', 'persist'] as const), key },
      { type: 'set', key, value: random.happens(0.1) ? '' : this.#value() },
      { type: random.pick(['append', 'replace'] as const), key, value: this.#value() },
      { type: 'add', key, amount: random.pick([1, -3]) },
      { type: 'expire', key, ttl: random.pick(TTLS) },
    ]);
  }

  #condition(): Condition {
    const random = this.#random;
    const key = this.#key();
    const ttl = random.pick(LONG_TTLS) - YEAR_MS / 2;
    return random.pick<Condition>([
      { type: random.pick(['exists', 'missing'] as const), key },
      { type: 'is', key, value: random.pick(['token', '']) },
      { type: random.pick(['expiresWithin', 'outlasts'] as const), key, ttl },
    ]);
  }

  #range(): LibraryAction {
    const random = this.#random;
    const prefix = this.#random.pick(PREFIXES);
    const [from, to] = [this.#key(), this.#key()].map((key) =>
      random.happens(0.3) ? key : undefined,
    );
    const hasKeys = SESSION_KEYS.some((key) => isInRange(key, { prefix, from, to }));
    return {
      type: 'range',
      prefix,
      keysOnly: random.happens(0.3),
      ...(hasKeys && { ...(from && { from }), ...(to && { to }) }),
      ...(random.happens(0.3) && { limit: 1 + random.below(4) }),
    };
  }

  /** Writes that cannot fail. Several long values make a store with a small budget forget changes at once. */
  writes(): LibraryAction {
    const [count, bytes] = this.#random.happens(0.35) ? [1 + this.#random.below(6), 600] : [1, 0];
    const operations = Array.from(
      { length: count },
      () => ({ type: 'set', key: this.#key(), value: this.#value().padEnd(bytes, '.') }) as const,
    );
    return { type: 'transaction', conditions: [], operations, otherwise: [] };
  }

  watch(): LibraryAction {
    const random = this.#random;
    return { type: 'changes', prefix: random.pick(PREFIXES), back: random.pick([0, 0, 2, 10]) };
  }

  request(): LibraryAction {
    const random = this.#random;
    const some = <Item>(max: number, create: () => Item): Item[] =>
      Array.from({ length: random.below(max + 1) }, create);
    if (random.happens(0.3))
      return {
        type: 'transaction',
        conditions: some(2, () => this.#condition()),
        operations: some(4, () => this.#operation()),
        otherwise: some(2, () => this.#operation()),
      };
    const name = random.pick(USERS);
    if (random.happens(0.1))
      return random.pick<LibraryAction>([
        { type: 'as', user: name, key: this.#key() },
        { type: 'grant', name, prefix: '', access: 'write' },
        { type: 'users' },
      ]);
    return random.pick([this.#operation(), this.#operation(), this.#range(), this.watch()]);
  }
}
