/** # Correct and wrong service classes, as variations of one shop */
import type { RULES } from '../../services/apps/userClass/rules.ts';

/** Fragments of JavaScript that {@link moduleOf} inserts into the source of a shop that sums each user's orders. */
interface Fragments {
  readonly top?: string;
  /** Runs after validation and before the order is added. */
  readonly handle?: string;
  readonly members?: string;
  readonly codec?: string;
  readonly maxAmount?: string;
  readonly isText?: true;
}

export const moduleOf = (parts: Fragments): string => `import crypto from 'node:crypto';
import fs from 'node:fs';
import v8 from 'node:v8';
import { crc32 } from 'node:zlib';
${parts.top ?? ''}
const json = { serialize: (value) => Buffer.from(JSON.stringify(value)), deserialize: (bytes) => JSON.parse(Buffer.from(bytes)) };
const text = {
  serialize: (order) => Buffer.from(['add', ...Object.values(order)].join(' ')),
  deserialize(bytes) {
    const [, user, item, amount, at] = String(Buffer.from(bytes)).split(' ');
    return { user, item, amount: +amount, at: +at };
  },
};
const wire = ${parts.isText ? 'text' : 'json'}, codec = ${parts.codec ?? 'json'};
export class Shop {
  static serviceName = 'Shop';
  static initialize = () => new Shop([[], {}]);
  static deserialize = (bytes) => new Shop(codec.deserialize(bytes));
  constructor([totals, data]) { this.totals = new Map(totals); this.data = data; }
  serialize() { return codec.serialize([[...this.totals], this.data]); }
  handleRequest(bytes) {
    let order;
    try { order = wire.deserialize(bytes); } catch {}
    return json.serialize(this.add(Object(order), this) ?? null);
  }
  add({ user, item, amount, at, options }, { totals, data }) {
    if (typeof user !== 'string' || typeof item !== 'string' || !Number.isInteger(at)) return 'invalid';
    if (typeof amount !== 'number' || amount < 0 || amount > ${parts.maxAmount ?? '1e4 || !Number.isInteger(amount)'}) return 'invalid';
    ${parts.handle ?? ''};
    return totals.set(user, (totals.get(user) ?? 0) + amount).get(user);
  }
  ${parts.members ?? ''}
}
export const request = ({ id, choose }) => wire.serialize({
  user: choose(['ann', 'bob', 'eve']), item: choose(['tea', 'milk']), amount: choose([1, 2, 5]), at: 1.7e12 + id * 1e3,
  options: { gift: { wrap: true } },
});
`;

const checksumOf = (entry: string, operator = '+'): Fragments => ({
  members: `*checksumInSteps() { return [...this.totals].reduce((sum, [k, v]) => (sum ${operator} crc32(${entry})) >>> 0, 0); }`,
});

/** A string is short for `{ handle: string }`. */
export type ShopVariation = string | Fragments;

// biome-ignore format: one class a line
export const CORRECT: Readonly<Record<string, ShopVariation>> = {
  'the plain shop': '',
  'text requests': { isText: true },
  'a timestamp in a log': 'console.log(new Date().toISOString(), user)',
  'a local time in a log': 'console.error(new Date().toLocaleString(), Date())',
  'a logger like pino': 'fs.writeSync(1, Date.now() + user); process.nextTick(() => {})',
  'a deferred log': 'setImmediate(() => console.log(user)).unref()',
  'a duration metric': { top: 'let ms = 0;', handle: 'const start = performance.now(); ms += performance.now() - start' },
  'a log of slow requests': 'if (process.hrtime(process.hrtime())[0] > 0) console.warn(process.hrtime.bigint())',
  'a time in a field, for a log': 'console.log(Date.now() - this.last); this.last = Date.now()',
  'a busy wait': 'if (totals.size === 0) for (const end = Date.now() + 2; Date.now() < end; );',
  'a module counter': { top: 'let requests = 0;', handle: 'requests++' },
  'a memo cache': { top: 'const memo = new Map();', handle: 'if (!memo.has(item)) memo.set(item, crc32(item)); amount += memo.get(item)' },
  'a trace id': 'console.log(crypto.randomUUID(), crypto.randomBytes(8).toString("hex"))',
  'a sampled log': 'if (Math.random() < 0.01) console.log(Date.now())',
  'a log level': 'if (process.env.LOG_LEVEL !== "silent") console.log(user)',
  "a request's date": 'data.day = new Date(at).toJSON()',
  "a request's date, by Temporal": 'data.day = Temporal.Instant.fromEpochMilliseconds(at % 1e13).add({ hours: 1 })',
  'Temporal in a log': 'console.log(Temporal.Now.plainDateISO("UTC").day, crypto.randomUUIDv7())',
  'explicit locales': 'data.text = [...totals.keys()].sort((a, b) => a.localeCompare(b, "en")) + amount.toLocaleString("de")',
  'prefixed keys': 'data["user:" + user] = item',
  'rejected names': 'if (user in {}) return "reserved"; (data[user] ??= []).push(item)',
  'a sum of checksums': checksumOf('JSON.stringify([k, v])'),
  'a XOR of checksums': { ...checksumOf('JSON.stringify([k, v])', '^'), handle: 'totals.set("bank", (totals.get("bank") ?? 0) - amount)' },
  'v8 for a copy': 'data.last = v8.deserialize(v8.serialize({ item }))',
};

/** Each row has the rule that the class breaks, its variation, and optionally a pattern for the finding's message. */
// biome-ignore format: one class a line
export const WRONG: Readonly<Record<string, readonly [keyof typeof RULES, ShopVariation, RegExp?]>> = {
  'carts in an object': ['throws', '(data[user] ??= []).push(item)'],
  'carts in an object, by text': ['throws', { isText: true, handle: '(data[user] ??= []).push(item)' }],
  'counts in an object': ['inherited', 'data[user] = (data[user] ?? 0) + 1'],
  'nested objects': ['inherited', '(data[user] ??= {})[item] = amount'],
  'merged JSON keys': ['inherited', 'for (const key in Object(options)) Object.assign((data[key] ??= {}), options[key])'],
  'a sum that overflows': ['restored', { maxAmount: 'Number.MAX_VALUE' }],
  'NaN in a text': ['restored', { isText: true, maxAmount: '100' }],
  'a date out of range': ['throws', 'data.day = new Date(at).toISOString()'],
  'an unlimited array': ['throws', { maxAmount: '1e20', handle: 'new Array(Math.floor(amount))' }],
  'an unlimited loop': ['hangs', { maxAmount: '1e20', handle: 'const ids = []; for (let i = 0; i < amount; i++) ids.push(i)' }],
  'a default collation': ['locale', 'data.names = [...totals.keys()].sort((a, b) => a.localeCompare(b))'],
  'a default case': ['locale', 'user = user.toLocaleLowerCase()'],
  'a default number format': ['locale', 'data.text = new Intl.NumberFormat().format(amount)'],
  'a default Temporal format': ['locale', 'data.text = new Temporal.PlainDate(2030, 1, 2).toLocaleString()'],
  'a time zone at load': ['otherProcess', { top: 'const ZONE = Temporal.Now.timeZoneId();', handle: 'data.zone = ZONE' }],
  'a local hour': ['otherProcess', 'data.hour = new Date(at).getHours()'],
  'a checksum of keys': ['weakChecksum', checksumOf('k')],
  'v8 snapshots': ['restored', { codec: 'v8', handle: '(data.prices ??= []).push(amount / 2)' }, /v8\.serialize/],
  'a lost field beside v8': ['restored', { codec: 'v8', handle: 'return this.id = (this.id ?? 0) + 1' }, /lacks a field/],
  'a timestamp beside a log': ['clock', 'console.log(Date.now());\ndata.at = Date.now()', /`Date.now`\n +source .*mjs:30/],
  'a timestamp by Temporal': ['clock', 'data.at = Temporal.Now.instant()', /`Temporal.Now.instant`\n +source .*mjs:29/],
  'a time to live': ['clock', 'this.since ??= Date.now(); if (Date.now() - this.since > 30 * 864e5) totals.clear()'],
  'a time budget': ['clock', 'const start = performance.now(); if (performance.now() - start > 50) return "busy"'],
  'a rate limit outside the snapshot': ['restored', 'const key = user + Math.floor(Date.now() / 6e4); if ((this[key] = (this[key] ?? 0) + 1) > 100) return "later"'],
  'an expiry': ['clock', 'if (amount === 5 && at < Date.now()) return "expired"'],
  'a bonus for fresh orders': ['clock', 'if (Math.abs(Date.now() - at) < 5e3) amount++'],
  'a holiday': ['clock', 'if (new Date().toISOString().includes("-12-25")) amount = 0'],
  'an expiry at a restart': ['clock', { codec: '{ ...json, deserialize: (bytes) => Date.now() > 4e12 ? [[], {}] : json.deserialize(bytes) }' }],
  'a rare prize': ['random', 'if (Math.random() < 1e-9) amount++'],
  'a lucky number': ['random', 'if (crypto.randomInt(1000) === 777) amount++'],
  'a random id': ['random', 'data.id = globalThis.crypto.getRandomValues(new Uint32Array(1))[0]'],
  'a UUID of version 7': ['random', 'data.id = crypto.randomUUIDv7()'],
  'a deferred write': ['async', 'setImmediate(() => { data.last = user; })'],
  'an expiry timer': ['async', 'setTimeout(() => totals.delete(user), 1e3)'],
  'a module counter beside a log': ['deterministic', { top: 'let id = 0;', handle: 'console.log(Date.now()); data.id = ++id' }],
  'an uptime': ['clock', { top: 'const START = Date.now();', handle: 'if (Date.now() - START > 36e5) amount++' }],
  'a cached salt': ['otherProcess', { top: 'let salt;', handle: 'data.salt = salt ??= crypto.randomUUID()' }],
  'a year at load': ['otherProcess', { top: 'const YEAR = new Date().getFullYear();', handle: 'data.year = YEAR' }],
  'a Temporal year at load': ['otherProcess', { top: 'const { year } = Temporal.Now.plainDateISO();', handle: 'data.year = year' }],
  'a collator at load': ['otherProcess', { top: 'const { compare } = new Intl.Collator();', handle: 'data.names = [...totals.keys()].sort(compare)' }],
  'a clock saved at load': ['otherProcess', { top: 'const { now } = Date;', handle: 'this.since ??= now(); if (now() - this.since > 36e5) totals.clear()' }],
};
