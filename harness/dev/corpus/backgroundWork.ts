/**
 * # Backends with background work
 *
 * `BACKGROUND_RACES` have races in pollers or workers, which also occur when requests run one at a time.
 * `NEEDED_COPIES` are correct, but need all their workers to run in such a serial run too.
 */
import { serverWith } from '../testing/backends.ts';
import type { Corpus } from './backend.ts';

const OUTBOX = {
  schema: `create table outbox (id serial primary key, sent boolean default false);
    create table workers (id serial, name text, started timestamptz default now());`,
  programs: { mail: serverWith("{ '/send': () => sleep(10).then(() => [202]) }") },
  routes: `{ '/orders': async () => [201, await sql('insert into outbox default values')] }`,
  requests: { concurrent: ['POST /orders'] },
  orders: 1,
};

/** The racy form claims a mail only after sending it. */
const deliver = (work = 'sleep(20)', filter = 'true'): string => `async function deliver() {
    for (const { id } of await sql(\`select id from outbox where not sent and ${filter}\`)) {
      const claim = () => sql('update outbox set sent = true where id = $1 and not sent returning 1', id);
      if (!RACY && (await claim()).length === 0) continue;
      await ${work};
      await fetch('http://mail/send', { method: 'POST' });
      if (RACY) await claim();
    }
  }`;

const orderAnd = (announcement: string): string =>
  `{ '/orders': async () => [201, [await sql('insert into outbox default values'), await ${announcement}]] }`;

export const BACKGROUND_RACES: Corpus = {
  'workers that each register a row poll with setInterval': {
    ...OUTBOX,
    worker: `${deliver()}
      await sql('insert into workers (name) values ($1)', hostname());
      setInterval(deliver, 500);`,
  },

  'workers poll by the wall clock': {
    ...OUTBOX,
    worker: `${deliver("sql('select pg_sleep(0.02)')")}
      const schedule = () => setTimeout(() => deliver().then(schedule), 400 - (Date.now() % 400));
      schedule();`,
  },

  'workers poll with jitter, and work for as long as they wait': {
    ...OUTBOX,
    worker: `${deliver('sleep(100)')}
      async function run() {
        for (;;) {
          await sleep(randomInt(95, 105));
          await deliver();
        }
      }
      run();`,
  },

  'each copy of the server polls': {
    ...OUTBOX,
    count: 2,
    module: `${deliver()} setInterval(deliver, 500);`,
  },

  'the server and its workers poll, and mail is slow': {
    ...OUTBOX,
    programs: { mail: serverWith("{ '/send': () => sleep(300).then(() => [202]) }") },
    module: `${deliver()} setInterval(deliver, 1000);`,
    worker: `${deliver()} if (hostname() === 'worker1') setInterval(deliver, 1000); else setInterval(() => {}, 1000);`,
    requests: { ...OUTBOX.requests, settle: 3000 },
  },

  'a poller overlaps with its own next tick': {
    ...OUTBOX,
    module: `${deliver('sleep(150)')} setInterval(deliver, 100);`,
  },

  'a counter of five seconds loses an update beside a poller': {
    module: 'setInterval(() => redis.ping(), 300);',
    routes: `{
      async '/view'() {
        if (RACY) await redis.setex('views', 5, Number(await redis.get('views')) + 1);
        else await redis.multi().incr('views').expire('views', 5).exec();
        return [200];
      },
    }`,
    requests: { concurrent: ['POST /view'] },
    orders: 0,
  },

  'a cache in memory keeps a stale price for five seconds, beside a health check': {
    module: `let cached;
      let writes = 0;
      setInterval(() => redis.ping(), 1000);`,
    routes: `{
      async '/price'() {
        if (cached?.until > Date.now()) return [200, { price: cached.price }];
        const writesBefore = writes;
        const price = await redis.get('price');
        await redis.get('tax');
        if (RACY || writes === writesBefore) cached = { price, until: Date.now() + 5000 };
        return [200, { price }];
      },
      async '/raise'() {
        await redis.set('price', 20);
        writes++;
        cached = undefined;
        return [200];
      },
    }`,
    requests: { concurrent: ['GET /price', 'POST /raise'], after: ['GET /price'] },
    orders: 12,
  },

  'NOTIFY wakes two workers': {
    ...OUTBOX,
    routes: orderAnd("sql('notify orders')"),
    worker: `${deliver()} await (await connect()).on('notification', deliver).query('listen orders');`,
  },

  'PUBLISH wakes two workers': {
    ...OUTBOX,
    routes: orderAnd("redis.publish('orders', 'new')"),
    worker: `${deliver()} await redis.on('message', deliver).subscribe('orders');`,
  },
};

export const NEEDED_COPIES: Corpus = {
  'each worker has a shard, and both are slow': {
    ...OUTBOX,
    routes: `{ '/orders': async () => [201, await sql('insert into outbox (sent) values (false), (false)')] }`,
    worker: `${deliver('sleep(600)', `id % 2 = \${hostname().at(-1) % 2}`)} setInterval(deliver, 100);`,
  },

  'a poller is in the middle of its work after `settle`': {
    ...OUTBOX,
    worker: `${deliver('sleep(100)')} setInterval(deliver, 1000);`,
  },

  'workers send heartbeats while one has a long job': {
    module: `setInterval(async () => {
        if ((await redis.exists('alive:worker1', 'alive:worker2')) < 2) await redis.set('alert', 'down');
      }, 1000);`,
    routes: `{ '/jobs': () => redis.lpush('jobs', 1).then(() => [202]) }`,
    worker: `const beat = () => redis.set('alive:' + hostname(), 1, 'EX', 2);
      await beat();
      setInterval(beat, 1000);
      for (;;) {
        if (await redis.rpop('jobs')) await sleep(4000).then(() => redis.incr('done'));
        else await sleep(500);
      }`,
    requests: { concurrent: ['POST /jobs'], settle: 10_000 },
    orders: 0,
  },

  'one worker leads, and the other waits for its lock': {
    ...OUTBOX,
    worker: `${deliver()}
      await sleep(50);
      await (await connect()).query('select pg_advisory_lock(1)');
      setInterval(deliver, 300);`,
  },

  'each worker counts every message': {
    routes: `{ '/events': async () => [202, await redis.publish('events', 'new')] }`,
    worker: `const count = () => sleep(30).then(() => redis.hincrby('seen', hostname(), 1));
      await redis.duplicate().on('message', count).subscribe('events');`,
    requests: { concurrent: ['POST /events'] },
  },

  'workers call their peer, with a deadline': {
    routes: `{ '/jobs': async () => [202, await redis.lpush('jobs', 1)] }`,
    worker: `import http from 'node:http';
      http.createServer((_, response) => sleep(10).then(() => response.end())).listen(80);
      const peer = hostname() === 'worker1' ? 'worker2' : 'worker1';
      setInterval(async () => {
        while (await redis.rpop('jobs'))
          await redis.incr((await Promise.race([fetch('http://' + peer), sleep(200)])) ? 'done' : 'late');
      }, 300);`,
    requests: { concurrent: ['POST /jobs'] },
  },

  'a request polls for the result of a worker': {
    routes: `{
      async '/render'() {
        const id = randomUUID();
        await redis.lpush('jobs', id);
        for (let attempt = 0; attempt < 12; attempt++) {
          await sleep(50);
          if (await redis.srem('results', id)) return [200, { number: await redis.incr('rendered') }];
        }
        return [504];
      },
    }`,
    worker: `setInterval(async () => {
        for (let id; (id = await redis.rpop('jobs')); ) await redis.sadd('results', id);
      }, 100);`,
    requests: { concurrent: ['POST /render'] },
  },
};
