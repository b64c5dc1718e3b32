/**
 * # The meaning of the Redis commands that a transaction can queue
 *
 * These follow the documentation of Redis, for the arguments that `randomActions.ts` generates. They do not use the
 * servers' translation into requests.
 */
import {
  constant,
  type Effect,
  type Execution,
  type Expected,
  NO_TTL,
  TOLERANCE_MS,
} from './model.ts';

/** The hashes of redis-py's lock scripts. */
export const SCRIPTS = {
  release: 'c3f8721cbb97f72bc19e972846bd7aaf91901658',
  reacquire: '1cac51482acf5858da00f6d685d68f886cd6b6b2',
  extend: 'a4e8783852e6b949f9ef3a97212805108459a890',
};

type Command = (args: readonly string[], now: number) => Effect;
type Unit = 'EX' | 'PX' | 'EXAT' | 'PXAT';

const NOT_INTEGER = { error: 'ERR value is not an integer' };

const reading = (reads: readonly string[], run: Effect['run']): Effect => ({
  needs: { reads },
  run,
});
const writing = (writes: readonly string[], run: Effect['run']): Effect => ({
  needs: { writes },
  run,
});

type KeyCommand = (store: Execution, key: string, args: readonly string[], now: number) => Expected;

const onKey =
  (access: typeof reading, run: KeyCommand): Command =>
  ([key = '', ...args], now) =>
    access([key], (store) => run(store, key, args, now));

const scaleOf = (unit: string): number => (unit.startsWith('E') ? 1_000 : 1);
const originOf = (unit: string, now: number): number => (unit.endsWith('AT') ? now : 0);

/** The time to live that options such as `EX 5` give, in milliseconds. */
function ttlIn(options: readonly string[], now: number): number | undefined {
  const unit = options.find((word) => /^[EP]X(?:AT)?$/.test(word));
  if (unit === undefined) return undefined;
  return Number(options[options.indexOf(unit) + 1]) * scaleOf(unit) - originOf(unit, now);
}

/** Whether a value meets the option `IFEQ` or `IFNE`, if there is one. */
function compares(value: string | null, options: readonly string[]): boolean {
  const index = options.findIndex((word) => word === 'IFEQ' || word === 'IFNE');
  return index < 0 || (value === options[index + 1]) === (options[index] === 'IFEQ');
}

const set: Command = ([key = '', value = '', ...options], now) => {
  if (options.includes('NX') && options.includes('XX')) return constant({ error: 'ERR syntax' });
  return writing([key], (store) => {
    const old = store.get(key);
    const isSet = !options.includes(old === null ? 'XX' : 'NX') && compares(old, options);
    const ttl = options.includes('KEEPTTL') ? store.ttl(key) : (ttlIn(options, now) ?? NO_TTL);
    if (isSet && ttl > 0) store.set(key, value, ttl);
    else if (isSet) store.delete(key);
    if (options.includes('GET')) return old;
    return isSet ? 'OK' : null;
  });
};

const setAll =
  (onlyIfMissing: boolean): Command =>
  (args) => {
    const keys = args.filter((_, index) => index % 2 === 0);
    return writing(keys, (store) => {
      if (onlyIfMissing && keys.some((key) => store.has(key))) return 0;
      for (const [index, key] of keys.entries()) store.set(key, args[2 * index + 1] ?? '');
      return onlyIfMissing ? 1 : 'OK';
    });
  };

const add =
  (sign: bigint): Command =>
  ([key = '', amount = '1']) =>
    /^-?\d+$/.test(amount)
      ? writing([key], (store) => {
          const sum = store.add(key, sign * BigInt(amount));
          if (sum === 'overflow') return { error: 'ERR increment or decrement would overflow' };
          return sum === 'notNumber' ? NOT_INTEGER : sum;
        })
      : constant(NOT_INTEGER);

const expire = (unit: Unit): Command =>
  onKey(writing, (store, key, [time = '', flag], now) => {
    const ttl = ttlIn([unit, time], now) ?? 0;
    const applies =
      flag === 'GT' || flag === 'LT'
        ? store.expiresWithin(key, ttl) === (flag === 'GT')
        : flag !== (store.ttl(key) === NO_TTL ? 'XX' : 'NX');
    return Number(applies && store.expire(key, ttl));
  });

const timeLeft = (unit: Unit): Command =>
  onKey(reading, (store, key, _, now) => {
    if (store.ttl(key) === NO_TTL) return store.has(key) ? -1 : -2;
    const scale = scaleOf(unit);
    return { near: (store.ttl(key) + originOf(unit, now)) / scale, within: TOLERANCE_MS / scale };
  });

const remove: Command = (keys) =>
  writing(keys, (store) => keys.filter((key) => store.delete(key)).length);

const isScript = (hash = ''): boolean => Object.values(SCRIPTS).includes(hash);

export const QUEUED_COMMANDS: Readonly<Record<string, Command>> = {
  GET: onKey(reading, (store, key) => store.get(key)),
  MGET: (keys) => reading(keys, (store) => keys.map((key) => store.get(key))),
  STRLEN: onKey(reading, (store, key) => store.get(key)?.length ?? 0),
  EXISTS: (keys) => reading(keys, (store) => keys.filter((key) => store.has(key)).length),
  GETRANGE: onKey(reading, (store, key, [start, end]) =>
    (store.get(key) ?? '').slice(Number(start), Number(end) + 1 || undefined),
  ),
  TYPE: onKey(reading, (store, key) => (store.has(key) ? 'string' : 'none')),
  MEMORY: ([, key = '']) =>
    reading([key], (store) => (store.has(key) ? 100 + `${key}${store.get(key)}`.length : null)),
  DBSIZE: () => reading([], ({ state }) => Object.keys(state.entries).length),
  TTL: timeLeft('EX'),
  PTTL: timeLeft('PX'),
  EXPIRETIME: timeLeft('EXAT'),
  PEXPIRETIME: timeLeft('PXAT'),
  SET: set,
  SETEX: ([key = '', time = '', value = ''], now) => set([key, value, 'EX', time], now),
  PSETEX: ([key = '', time = '', value = ''], now) => set([key, value, 'PX', time], now),
  GETSET: (args, now) => set([...args, 'GET'], now),
  SETNX: setAll(true),
  MSETNX: setAll(true),
  MSET: setAll(false),
  EXPIRE: expire('EX'),
  PEXPIRE: expire('PX'),
  EXPIREAT: expire('EXAT'),
  PEXPIREAT: expire('PXAT'),
  PERSIST: onKey(writing, (store, key) => Number(store.persist(key))),
  GETEX: ([key = '', ...options], now) =>
    (options.length > 0 ? writing : reading)([key], (store) => {
      const value = store.get(key);
      if (options.length > 0) store.expire(key, ttlIn(options, now) ?? NO_TTL);
      return value;
    }),
  GETDEL: onKey(writing, (store, key) => {
    const value = store.get(key);
    store.delete(key);
    return value;
  }),
  DEL: remove,
  UNLINK: remove,
  DELEX: onKey(writing, (store, key, options) =>
    Number(compares(store.get(key), options) && store.delete(key)),
  ),
  DELIFEQ: onKey(writing, (store, key, [value]) =>
    Number(store.get(key) === value && store.delete(key)),
  ),
  APPEND: onKey(writing, (store, key, [value = '']) => store.append(key, value)),
  INCR: add(1n),
  INCRBY: add(1n),
  DECR: add(-1n),
  DECRBY: add(-1n),
  EVAL: () => constant({ error: 'ERR unknown script' }),
  EVALSHA: ([hash, , key = '', token, ttl = '0']) =>
    isScript(hash)
      ? writing([key], (store) => {
          const applies = hash !== SCRIPTS.extend || store.ttl(key) !== NO_TTL;
          return Number(applies && store.get(key) === token && store.expire(key, Number(ttl)));
        })
      : constant({ error: 'NOSCRIPT' }),
  SCRIPT: ([, ...hashes]) => constant(hashes.map((hash) => Number(isScript(hash)))),
  PING: ([text = 'PONG']) => constant(text),
  ECHO: ([text = '']) => constant(text),
  UNWATCH: () => constant('OK'),
  TIME: () => constant([/^\d{10}$/, /^\d{1,6}$/]),
  CONFIG: () => constant(['databases', '1']),
  COMMAND: () => constant(/^get,2,readonly,1,1,1,/),
};
