/**
 * # Races that a lenient comparison of outcomes misses
 *
 * Each backend has the race in its name if `RACY` is true, and is correct otherwise. `backend.ts` has the fields.
 */
import { serverWith } from '../testing/backends.ts';
import type { Corpus } from './backend.ts';

/** Two or three concurrent requests are too few to reach these limits. */
const LIMITS: Corpus = {
  'a stock of six is oversold': {
    schema: `create table products (sku text primary key, stock int);
      create table sales (id uuid default gen_random_uuid(), sku text, sold timestamptz default now());
      insert into products values ('lamp', 6);`,
    routes: `{
      async '/buy'() {
        const [{ stock }] = await sql('select stock from products');
        if (stock <= 0) return [409];
        const taken = await sql('update products set stock = stock - 1 where $1 or stock > 0 returning 1', RACY);
        if (taken.length === 0) return [409];
        return [201, await sql("insert into sales (sku) values ('lamp') returning *")];
      },
    }`,
    requests: { concurrent: ['POST /buy'] },
    orders: 0,
  },

  'more than five guesses are checked, all with status 200': {
    module: 'let failures = 0;',
    routes: `{
      async '/guess'() {
        if (failures >= 5) return [200, { result: 'locked' }];
        if (!RACY) failures++;
        await sleep(50);
        if (RACY) failures++;
        return [200, { result: 'wrong' }];
      },
      '/failures': () => [200, { failures }],
    }`,
    requests: { concurrent: ['POST /guess'], after: ['GET /failures'] },
  },

  'a lockout that counts rejected attempts admits too many': {
    schema: 'create table users (failures int); insert into users values (0);',
    routes: `{
      async '/login'() {
        if ((await sql('select 1 from users where failures >= 5')).length > 0) return [423];
        const [{ failures }] = await sql('update users set failures = failures + 1 returning failures');
        return [failures > 5 && !RACY ? 423 : 200];
      },
    }`,
    requests: { concurrent: ['POST /login'] },
    orders: 0,
    needs: ["ignore: ['db.users.failures']"],
  },

  'a Redis limit of ten is exceeded': {
    routes: `{
      async '/search'() {
        if (Number(await redis.get('searches:ann')) >= 10) return [429];
        const [[, used]] = await redis.multi().incr('searches:ann').expire('searches:ann', 3600).exec();
        if (RACY || used <= 10) return [200];
        await redis.decr('searches:ann');
        return [429];
      },
    }`,
    requests: { concurrent: ['GET /search'] },
    orders: 0,
  },
};

/** The racy form takes the newest order for its own. */
const ORDER_ROUTES = `{
  async '/orders'() {
    const [inserted] = await sql('insert into orders default values returning id');
    const [newest] = await sql('select id from orders order by created desc limit 1');
    await sql("insert into lines values ($1, 'lamp')", (RACY ? newest : inserted).id);
    return [201];
  },
}`;

const GENERATED_VALUES: Corpus = {
  'a child has the wrong parent, with UUIDs': {
    schema: `create table orders (id uuid primary key default gen_random_uuid(), created timestamptz default now());
      create table lines (parent uuid references orders, sku text);`,
    routes: ORDER_ROUTES,
    requests: { concurrent: ['POST /orders'] },
  },

  'a child has the wrong parent, with serial ids': {
    schema: `create table orders (id serial primary key, created timestamptz default now());
      create table lines (parent int references orders, sku text);`,
    routes: ORDER_ROUTES,
    requests: { concurrent: ['POST /orders'] },
  },

  'one voucher is handed out twice': {
    routes: `{
      async '/print'() {
        await redis.rpush('vouchers', Array.from({ length: 8 }, () => randomHex(8)));
        return [201];
      },
      async '/claim'() {
        const first = await redis.lindex('vouchers', 0);
        const removed = await redis.lpop('vouchers');
        return removed === null ? [410] : [200, { voucher: RACY ? first : removed }];
      },
    }`,
    requests: { setup: ['POST /print'], concurrent: ['POST /claim'] },
  },

  'a setting loses an update beside a generated one': {
    schema: `create table settings (name text primary key, value text);
      insert into settings values ('launches', '0');`,
    routes: `{
      '/install': async () => [201, await sql("insert into settings values ('secret', $1)", randomHex(16))],
      '/launch': () => transaction(async (sql) => {
        const [{ value }] = await sql("select value from settings where name = 'launches'" + (RACY ? '' : ' for update'));
        await sql("update settings set value = $1 where name = 'launches'", Number(value) + 1);
        return [200];
      }),
    }`,
    requests: { setup: ['POST /install'], concurrent: ['POST /launch'] },
    orders: 0,
  },

  'a rotated key is restored': {
    routes: `{
      async '/rotate'() {
        await redis.hset('client:1', 'key', 'sk_' + randomHex(16));
        return [200];
      },
      async '/rename'() {
        const client = await redis.hgetall('client:1');
        await redis.hset('client:1', { ...(RACY && client), name: 'billing' });
        return [200];
      },
    }`,
    requests: { setup: ['POST /rotate'], concurrent: ['POST /rename', 'POST /rotate'] },
  },
};

const TIMES: Corpus = {
  'a loan loses an extension, as an ISO date': {
    module: 'let due;',
    routes: `{
      '/borrow'() {
        due = new Date(Date.now() + 14_000 * DAY_SECONDS);
        return [201];
      },
      async '/extend'() {
        const loaded = due;
        await sleep(10);
        due = new Date(Number(RACY ? loaded : due) + 1000 * DAY_SECONDS);
        return [200];
      },
      '/loan': () => [200, { due }],
    }`,
    requests: { setup: ['POST /borrow'], concurrent: ['POST /extend'], after: ['GET /loan'] },
  },

  'a licence loses an extension, in epoch seconds': {
    routes: `{
      '/trial': async () => [201, await redis.hset('licence:1', 'expires', epochSeconds() + DAY_SECONDS)],
      async '/extend'() {
        const expires = Number(await redis.hget('licence:1', 'expires'));
        if (RACY) await redis.hset('licence:1', 'expires', expires + 7 * DAY_SECONDS);
        else await redis.hincrby('licence:1', 'expires', 7 * DAY_SECONDS);
        return [200];
      },
    }`,
    requests: { setup: ['POST /trial'], concurrent: ['POST /extend'] },
    orders: 0,
  },

  'a pass loses an extension, as a Redis TTL': {
    module: `const EXTEND = "redis.call('expire', KEYS[1], redis.call('ttl', KEYS[1]) + ARGV[1])";`,
    routes: `{
      '/pass': async () => [201, await redis.set('pass:1', 'valid', 'EX', DAY_SECONDS)],
      async '/extend'() {
        if (RACY) await redis.expire('pass:1', (await redis.ttl('pass:1')) + DAY_SECONDS);
        else await redis.eval(EXTEND, 1, 'pass:1', DAY_SECONDS);
        return [200];
      },
    }`,
    requests: { setup: ['POST /pass'], concurrent: ['POST /extend'] },
    orders: 0,
  },
};

const RESPONSES: Corpus = {
  'a name is claimed twice, and failure is a member of a GraphQL union': {
    module: 'const names = new Set();',
    routes: `{
      async '/graphql'() {
        const wasTaken = names.has('ann');
        await sleep(10);
        if (RACY ? wasTaken : names.has('ann')) return [200, { data: { claim: { __typename: 'NameTaken', name: 'ann' } } }];
        names.add('ann');
        return [200, { data: { claim: { __typename: 'Profile', name: 'ann' } } }];
      },
    }`,
    requests: { concurrent: ['POST /graphql'] },
  },

  'requests fail only in a burst': {
    module: 'let active = 0;',
    routes: `{
      async '/report'() {
        if (RACY && active >= 8) return [500];
        active++;
        await sleep(50);
        active--;
        return [201];
      },
    }`,
    requests: { concurrent: ['POST /report'] },
  },

  'two requests get the same ticket number': {
    module: 'let issued = 0;',
    routes: `{
      async '/tickets'() {
        const next = issued + 1;
        await sleep(10);
        issued++;
        return [201, { ticket: RACY ? next : issued }];
      },
    }`,
    requests: { concurrent: ['POST /tickets'] },
  },

  "a user gets another's account, of which all is generated": {
    module: `const accounts = {};
      const sharedContext = {};`,
    routes: `{
      '/signup'(request) {
        const account = { id: randomUUID(), apiKey: randomHex(16) };
        accounts[queryOf(request).user] = account;
        return [201, account];
      },
      async '/account'(request) {
        const context = RACY ? sharedContext : {};
        context.user = queryOf(request).user;
        await sleep(10);
        return [200, accounts[context.user]];
      },
    }`,
    requests: {
      setup: ['POST /signup?user=ann', 'POST /signup?user=bob'],
      concurrent: ['GET /account?user=ann', 'GET /account?user=bob'],
    },
  },

  "a page greets another user's name": {
    module: 'const sharedLocals = {};',
    routes: `{
      async '/home'(request) {
        const locals = RACY ? sharedLocals : {};
        locals.user = queryOf(request).user;
        await sleep(10);
        return [200, '<script nonce=' + randomHex(12) + '></script><h1>Hello, ' + locals.user + '</h1>'];
      },
    }`,
    requests: { concurrent: ['GET /home?user=ann', 'GET /home?user=bob'] },
  },
};

const EFFECTS: Corpus = {
  'two polling workers send one mail twice': {
    schema: 'create table outbox (id serial primary key, worker text);',
    programs: { mail: serverWith("{ '/send': () => [202] }") },
    routes: `{ '/orders': async () => [201, await sql('insert into outbox default values')] }`,
    worker: `for (;;) {
        await new Promise((resolve) => setTimeout(resolve, 500));
        for (const { id } of await sql('select id from outbox where worker is null')) {
          const claim = 'update outbox set worker = $1 where id = $2 and ($3 or worker is null) returning 1';
          if ((await sql(claim, hostname(), id, RACY)).length > 0) await fetch('http://mail/send', { method: 'POST' });
        }
      }`,
    requests: { concurrent: ['POST /orders'] },
    needs: ["ignore: ['db.outbox.worker']"],
  },

  'a counter of thirty seconds loses an update': {
    routes: `{
      async '/view'() {
        if (RACY) await redis.setex('views:7', 30, Number(await redis.get('views:7')) + 1);
        else await redis.multi().incr('views:7').expire('views:7', 30).exec();
        return [200];
      },
    }`,
    requests: { concurrent: ['POST /view'] },
    orders: 0,
  },

  'a message is published twice': {
    routes: `{
      async '/close'() {
        if (await redis.sismember('closed', 7)) return [200];
        const isFirst = await redis.sadd('closed', 7);
        if (RACY || isFirst) await redis.publish('auctions', JSON.stringify({ id: randomUUID(), closed: 7, at: Date.now() }));
        return [200];
      },
    }`,
    requests: { concurrent: ['POST /close'] },
  },

  'a label is printed twice over one TCP connection': {
    programs: {
      printer: `import net from 'node:net';
        net.createServer((socket) => socket.on('data', () => socket.write('OK\\n'))).listen(9100);`,
    },
    module: `import { once } from 'node:events';
      import net from 'node:net';
      let printer;
      let isPrinted = false;`,
    routes: `{
      async '/dispatch'() {
        if (isPrinted) return [200];
        if (!RACY) isPrinted = true;
        printer ??= net.connect(9100, 'printer');
        printer.write('PRINT parcel 7 job ' + randomUUID() + '\\n');
        await once(printer, 'data');
        isPrinted = true;
        return [200];
      },
    }`,
    requests: { concurrent: ['POST /dispatch'] },
  },

  'a retryable request sends a refund': {
    programs: { bank: serverWith("{ '/refunds': () => [201] }") },
    module: 'let isCancelled = false;',
    routes: `{
      async '/cancel'() {
        if (isCancelled) return [200];
        await (RACY ? post('http://bank/refunds') : sleep(10));
        if (isCancelled) return [409];
        isCancelled = true;
        if (!RACY) await post('http://bank/refunds');
        return [200];
      },
    }`,
    requests: { concurrent: ['POST /cancel'], retryable: [409] },
  },

  'a retryable request debits an account': {
    schema: `create table accounts (id int primary key, balance int);
      create table carts (id int primary key, version int);
      insert into accounts values (1, 1000);
      insert into carts values (1, 0);`,
    module: "const debit = () => sql('update accounts set balance = balance - 10');",
    routes: `{
      async '/purchase'() {
        const [{ version }] = await sql('select version from carts');
        if (RACY) await debit();
        const saved = await sql('update carts set version = version + 1 where version = $1 returning 1', version);
        if (saved.length === 0) return [409];
        if (!RACY) await debit();
        return [200];
      },
    }`,
    requests: { concurrent: ['POST /purchase'], retryable: [409] },
    orders: 0,
  },

  'a job queue credits a referral twice': {
    module: `async function work(queue) {
        for (;;) {
          const [, referral] = await queue.brpop('referrals', 0);
          if (await redis.sismember('rewarded', referral)) continue;
          await sleep(50);
          const isFirst = await redis.sadd('rewarded', referral);
          if (RACY || isFirst) await redis.incrby('points:ann', 25);
        }
      }
      work(redis.duplicate());
      work(redis.duplicate());`,
    routes: `{
      async '/refer'() {
        await redis.lpush('referrals', 'bob');
        return [202];
      },
    }`,
    requests: { concurrent: ['POST /refer'] },
  },
};

export const RACES: Corpus = { ...LIMITS, ...GENERATED_VALUES, ...TIMES, ...RESPONSES, ...EFFECTS };
