/** # Backends whose rejected requests leave something behind */
import type { Corpus, CorpusBackend } from './backend.ts';

const SCHEMA = `create table carts (version int); insert into carts values (0);
  create table coupons (code int); insert into coupons select generate_series(1, 40);
  create table payments (id serial, amount int, made timestamptz default now());`;

/** The loser of an optimistic lock gets 409. `early` runs before the lock, and `late` only for its winner. */
const checkout = (early: string, late = ''): CorpusBackend => ({
  schema: SCHEMA,
  routes: `{
    async '/checkout'() {
      const [{ version }] = await sql('select version from carts');
      ${early};
      const saved = await sql('update carts set version = version + 1 where version = $1 returning 1', version);
      if (saved.length === 0) return [409];
      ${late};
      return [200];
    },
  }`,
  requests: { concurrent: ['POST /checkout'], retryable: [409] },
  orders: 0,
});

const racyCheckout = (effect: string): CorpusBackend =>
  checkout(`if (RACY) await ${effect}`, `if (!RACY) await ${effect}`);

export const REJECTION_RACES: Corpus = {
  'a retryable request deletes a coupon': racyCheckout(
    "sql('delete from coupons where code = (select code from coupons order by 1 limit 1 for update skip locked)')",
  ),

  'a retryable request uses up a Redis quota': racyCheckout("redis.decr('quota')"),

  'a retryable request adds a payment': racyCheckout(
    "sql('insert into payments (amount) values (10)')",
  ),

  'requests beyond a quota are billed': {
    routes: `{
      async '/convert'() {
        if ((await redis.llen('conversions')) >= 5) return [429];
        if (RACY) await redis.incr('billed');
        const used = await redis.rpush('conversions', 1);
        await redis.ltrim('conversions', 0, 4);
        if (used > 5) return [429];
        if (!RACY) await redis.incr('billed');
        return [200];
      },
    }`,
    requests: { concurrent: ['POST /convert'] },
    orders: 0,
  },
};

export const HARMLESS_REJECTIONS: Corpus = {
  'retryable requests are logged in a Redis list': {
    ...checkout("await redis.rpush('log', JSON.stringify({ path: '/checkout', at: Date.now() }))"),
    needs: ["ignore: ['cache.log.value']"],
  },

  'retryable requests count towards a rate limit': {
    ...checkout("await redis.multi().incr('rate:ann').expire('rate:ann', 50).exec()"),
    needs: ["ignore: ['cache.rate:ann.value']"],
  },
};
