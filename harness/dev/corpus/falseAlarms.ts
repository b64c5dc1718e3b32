/**
 * # Correct backends that an exact comparison of outcomes refuses
 *
 * Their concurrent outcomes differ from the serial ones in ways that applications accept. Some pass only after
 * lines are added to their `requests`, which `needs` lists.
 */
import { serverWith } from '../testing/backends.ts';
import type { Corpus } from './backend.ts';

const LATER_READS: Corpus = {
  'a page and its total are read separately': {
    module: 'const posts = [];',
    routes: `{
      '/write'() {
        posts.push({ id: randomUUID(), title: 'Hello' });
        return [201];
      },
      async '/posts'() {
        const items = posts.slice(0, 10);
        await sleep(10);
        return [200, { items, total: posts.length, hasMore: posts.length > items.length }];
      },
    }`,
    requests: { concurrent: ['GET /posts', 'POST /write'] },
    orders: 8,
    needs: ["ignore: ['GET /posts.body.items', 'GET /posts.body.hasMore']"],
  },

  'a count and a list are read after the write': {
    module: 'const comments = [];',
    routes: `{
      async '/comment'() {
        const id = randomUUID();
        comments.push({ id, created: new Date() });
        await sleep(10);
        return [201, { id, count: comments.length, comments }];
      },
    }`,
    requests: { concurrent: ['POST /comment'] },
    orders: 6,
    needs: ["ignore: ['POST /comment.body.count', 'POST /comment.body.comments']"],
  },

  'a balance is read after a deposit or a withdrawal': {
    module: 'let balance = 1000;',
    routes: `{
      async '/add'(request) {
        balance += Number(queryOf(request).amount);
        await sleep(10);
        return [200, { balance }];
      },
      '/balance': () => [200, { balance }],
    }`,
    requests: {
      concurrent: ['POST /add?amount=5', 'POST /add?amount=-3'],
      after: ['GET /balance'],
    },
    needs: ["ignore: ['POST /add.body.balance']"],
  },

  'the last writer wins, and each reloads the record': {
    module: 'let profile;',
    routes: `{
      async '/save'(request) {
        const edited = { theme: queryOf(request).theme, etag: randomHex(8), updated: new Date() };
        await sleep(10);
        profile = edited;
        await sleep(10);
        return [200, profile];
      },
      '/profile': () => [200, profile],
    }`,
    requests: {
      concurrent: ['PUT /save?theme=dark', 'PUT /save?theme=light'],
      after: ['GET /profile'],
    },
    orders: 8,
    needs: [
      "ignore: ['PUT /save.body.etag']",
      "ignore: ['PUT /save.body.etag', 'PUT /save.body.theme']",
    ],
  },
};

const GENERATED_VALUES: Corpus = {
  'conflicts leave gaps in a sequence': {
    schema: `create table tags (id serial primary key, name text unique);
      create table photos (id serial primary key, tag int references tags, width int default 2);`,
    routes: `{
      async '/photos'() {
        const [found] = await sql("select id from tags where name = 'sea'");
        if (!found) await sql("insert into tags (name) values ('sea') on conflict do nothing");
        return [201, await sql('insert into photos (tag) select id from tags returning *')];
      },
      '/tags': async () => [201, await sql("insert into tags (name) values ('sky') returning *")],
    }`,
    requests: { concurrent: ['POST /photos'], after: ['POST /tags'] },
  },

  'MariaDB upserts with auto-increment ids and times in seconds': {
    database: 'mariadb',
    schema: `create table devices (id serial, name varchar(20) unique, pings int default 1,
        created timestamp default now(), updated timestamp default now() on update now());
      create table pings (id serial, device bigint, trace char(36), received datetime default now());`,
    routes: `{
      async '/ping'() {
        await sql("insert into devices (name) values ('door') on duplicate key update pings = pings + 1");
        const [device] = await sql('select * from devices');
        const { insertId } = await sql('insert into pings (device, trace) values (?, uuid())', device.id);
        return [201, { id: insertId, device }];
      },
    }`,
    requests: { concurrent: ['POST /ping'] },
    orders: 0,
    needs: ["ignore: ['POST /ping.body.device.pings']"],
  },

  'the times of creation and update are equal by chance': {
    module: 'let draft;',
    routes: `{
      async '/autosave'() {
        const now = new Date();
        await sleep(10);
        draft ??= { created_at: now, createdSeconds: epochSeconds() };
        Object.assign(draft, { updated_at: now, updatedSeconds: epochSeconds(), lastModified: now.toUTCString() });
        return [200, draft];
      },
      '/draft': () => [200, draft],
    }`,
    requests: { concurrent: ['PUT /autosave'], after: ['GET /draft'] },
  },

  'JWTs of one second are equal': {
    module: `const encode = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
      const sign = (text) => createHmac('sha256', 'secret').update(text).digest('base64url');`,
    routes: `{
      async '/login'() {
        const iat = epochSeconds();
        const claims = encode({ alg: 'HS256' }) + '.' + encode({ sub: 'ann', iat, exp: iat + 900 });
        const token = claims + '.' + sign(claims);
        await redis.rpush('fingerprints:ann', sign(token));
        return [200, { token, expiresIn: 900 }];
      },
    }`,
    requests: { setup: ['POST /login'], concurrent: ['POST /login'] },
    needs: ["ignore: ['cache.fingerprints:ann.value']"],
  },

  'a taken slug gets a random suffix': {
    module: 'const articles = new Map();',
    routes: `{
      async '/publish'() {
        const id = randomUUID();
        await sleep(10);
        const slug = articles.has('news') ? 'news-' + randomInt(36 ** 5).toString(36) : 'news';
        articles.set(slug, { id, slug });
        return [201, { id, slug, url: '/articles/' + slug }];
      },
      '/articles': () => [200, [...articles.values()]],
    }`,
    requests: { concurrent: ['POST /publish'], after: ['GET /articles'] },
  },

  'random codes have few values': {
    module: 'const codes = [];',
    routes: `{
      async '/join'() {
        const variant = ['control', 'treatment'][randomInt(2)];
        await sleep(10);
        const code = randomInt(10, 100);
        codes.push({ code });
        return [201, { variant, code, avatar: randomInt(4) }];
      },
      '/codes': () => [200, codes],
    }`,
    requests: { concurrent: ['POST /join'], after: ['GET /codes'] },
    orders: 8,
  },

  'a body has durations': {
    module: 'let renderer = Promise.resolve();',
    routes: `{
      async '/render'() {
        const start = Date.now();
        renderer = renderer.then(() => sleep(20));
        await renderer;
        const took = Date.now() - start;
        return [200, { pages: 3, took, message: 'Rendered in ' + took + ' ms', uptime: process.uptime() }];
      },
    }`,
    requests: { concurrent: ['POST /render'] },
    needs: ["ignore: ['POST /render.body.took', 'POST /render.body.message']"],
  },

  'lists are sorted by time or UUID, and have a limit': {
    module: `const files = [];
      const firstTwo = (compare) => files.toSorted(compare).slice(0, 2);`,
    routes: `{
      async '/upload'() {
        const created = Date.now();
        await sleep(10);
        const file = { id: randomUUID(), created };
        files.push(file);
        return [201, file];
      },
      '/newest': () => [200, firstTwo((a, b) => b.created - a.created)],
      '/files'() {
        const items = firstTwo((a, b) => a.id.localeCompare(b.id));
        return [200, { items, cursor: items.at(-1).id }];
      },
    }`,
    requests: {
      setup: ['POST /upload', 'POST /upload'],
      concurrent: ['POST /upload'],
      after: ['GET /newest', 'GET /files'],
    },
    orders: 6,
  },

  'a history keeps its last three entries': {
    routes: `{
      async '/visit'() {
        const entry = { id: randomUUID(), at: Date.now() };
        await redis.lpush('history:ann', JSON.stringify(entry));
        await redis.ltrim('history:ann', 0, 2);
        return [201, entry];
      },
    }`,
    requests: { setup: ['POST /visit', 'POST /visit'], concurrent: ['POST /visit'] },
  },

  'HTML has a CSRF token': {
    module: 'const secret = randomHex(16);',
    routes: `{
      async '/form'() {
        const salt = randomBytes(6).toString('base64url');
        await sleep(10);
        const token = salt + '-' + createHmac('sha1', secret).update(salt).digest('base64');
        const page = "<form><input name=csrf value='" + token + "'></form><footer>" + new Date().toUTCString() + '</footer>';
        return [200, page, { 'content-type': 'text/html' }];
      },
    }`,
    requests: { concurrent: ['GET /form'], after: ['GET /form'] },
  },
};

const EXPIRING_KEYS: Corpus = {
  'a cache may be stale for ten seconds after an invalidation': {
    module: 'let price = 10;',
    routes: `{
      async '/price'() {
        const cached = await redis.get('price:7');
        if (cached !== null) return [200, { ...JSON.parse(cached), cached: true }];
        const loaded = { price };
        await sleep(10);
        await redis.setex('price:7', 10, JSON.stringify(loaded));
        return [200, { ...loaded, cached: false }];
      },
      async '/raise'() {
        price++;
        await redis.del('price:7');
        return [200];
      },
    }`,
    requests: { concurrent: ['GET /price', 'POST /raise'] },
    orders: 12,
    needs: [
      "ignore: ['GET /price.body.cached']",
      "ignore: ['GET /price.body.cached', 'cache.price:*']",
    ],
  },

  'a lock has a TTL, and its release is published': {
    module: `const UNLOCK = "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end";`,
    routes: `{
      async '/invoice'() {
        const owner = randomUUID();
        if (!(await redis.set('lock:invoices', owner, 'EX', 30, 'NX'))) return [423];
        const number = Number(await redis.get('invoices')) + 1;
        await redis.set('invoices', number);
        await redis.eval(UNLOCK, 1, 'lock:invoices', owner);
        await redis.publish('unlocked', owner);
        return [201, { number }];
      },
    }`,
    requests: { concurrent: ['POST /invoice'], retryable: [423] },
  },

  'a rate limit has fixed windows': {
    routes: `{
      async '/quote'() {
        const key = 'rate:ann:' + Math.floor(epochSeconds() / 10);
        const used = await redis.incr(key);
        if (used === 1) await redis.expire(key, 10);
        const resetMs = await redis.pttl(key);
        return used > 5 ? [429, { resetMs }] : [200, { remaining: 5 - used, resetMs }];
      },
    }`,
    requests: { concurrent: ['GET /quote'] },
  },

  'a rate limit is a token bucket': {
    module: `const TAKE = \`local now = tonumber(ARGV[1])
      local saved = redis.call('hmget', KEYS[1], 'tokens', 'at')
      local tokens = math.min(8, (saved[1] or 8) + math.max(0, now - (saved[2] or now)) / 500)
      if tokens < 1 then return -1 end
      redis.call('hset', KEYS[1], 'tokens', tokens - 1, 'at', now)
      redis.call('expire', KEYS[1], 30)
      return tokens - 1\`;`,
    routes: `{
      async '/send'() {
        const remaining = await redis.eval(TAKE, 1, 'bucket:ann', Date.now());
        if (remaining < 0) return [429];
        await redis.incr('sent');
        return [200, { remaining }];
      },
    }`,
    requests: { concurrent: ['POST /send'] },
  },

  'sessions have a rolling expiry': {
    module: `const save = (id, session) =>
      redis.setex('session:' + id, 1800, JSON.stringify({ ...session, seen: new Date() }));`,
    routes: `{
      async '/login'() {
        const id = randomHex(16);
        await save(id, { user: 'ann', csrf: randomHex(8) });
        return [200, {}, { 'set-cookie': 'sid=' + id }];
      },
      async '/me'(request) {
        const [, id] = request.headers.cookie.split('=');
        const session = JSON.parse(await redis.get('session:' + id));
        await save(id, session);
        return [200, session];
      },
    }`,
    requests: { setup: ['POST /login'], concurrent: ['GET /me', 'POST /login'] },
    orders: 0,
  },
};

const LOAD: Corpus = {
  'a server sheds load with 503': {
    module: `let active = 0;
      const reports = [];`,
    routes: `{
      async '/report'() {
        if (active >= 8) return [503, { error: 'busy' }];
        active++;
        await sleep(50);
        active--;
        return [201, { number: reports.push(randomUUID()) }];
      },
      '/reports': () => [200, reports],
    }`,
    requests: { concurrent: ['POST /report'], after: ['GET /reports'] },
  },

  'optimistic locking gives up after four attempts': {
    module: `let version = 0;
      let received = 0;`,
    routes: `{
      async '/edit'() {
        received++;
        for (let attempt = 0; attempt < 4; attempt++) {
          const loaded = version;
          await sleep(10);
          if (version === loaded) return [200, { version: ++version }];
        }
        return [409];
      },
      '/statistics': () => [200, { version, received }],
    }`,
    requests: { concurrent: ['POST /edit'], after: ['GET /statistics'] },
    needs: ["retryable: [409], ignore: ['GET /statistics.body.received']"],
  },

  'a serializable transaction gives up after four attempts': {
    schema: `create table wallets (id int primary key, balance int);
      create table entries (id serial primary key, balance int, created timestamptz default now());
      insert into wallets values (1, 100);`,
    module: `const SERIALIZATION_FAILURE = '40001';
      async function spend(sql) {
        const [entry] = await sql('insert into entries (balance) select balance - 1 from wallets returning *');
        await sql('update wallets set balance = $1', entry.balance);
        return [201, entry];
      }`,
    routes: `{
      async '/spend'() {
        for (let attempt = 0; attempt < 4; attempt++) {
          try {
            return await transaction(spend, 'isolation level serializable');
          } catch (error) {
            if (error.code !== SERIALIZATION_FAILURE) throw error;
          }
        }
        return [500];
      },
    }`,
    requests: { concurrent: ['POST /spend'] },
    orders: 0,
    needs: ['retryable: [500]'],
  },

  'reindexing is debounced': {
    programs: { search: serverWith("{ '/reindex': () => [200] }") },
    module: 'let timer;',
    routes: `{
      '/edit'() {
        clearTimeout(timer);
        timer = setTimeout(() => post('http://search/reindex'), 200);
        return [202];
      },
    }`,
    requests: { concurrent: ['POST /edit'] },
    // A call that is saved cannot be told from one that is lost.
    needs: ["ignore: ['search.POST /reindex']"],
  },

  'writes and their notifications are batched': {
    module: `const pending = [];
      async function flush() {
        const { length } = pending.splice(0);
        await redis.multi().incrby('clicks', length).incr('flushes').publish('clicked', length).exec();
      }`,
    routes: `{
      '/click'() {
        if (pending.push(Date.now()) === 1) setTimeout(flush, 200);
        return [202];
      },
    }`,
    requests: { concurrent: ['POST /click'] },
    // A stored count of batches cannot be told from a lost update.
    needs: ["ignore: ['cache.flushes.value']"],
    orders: 20,
  },

  'overlapping requests share a single flight over TCP': {
    programs: {
      rates: `import net from 'node:net';
        net.createServer((socket) => socket.once('data', () => socket.end('1.25'))).listen(7000);`,
    },
    module: `import net from 'node:net';
      let flight;
      async function load() {
        const socket = net.connect(7000, 'rates');
        socket.write('RATE EUR\\n');
        const rate = Number((await socket.toArray()).join(''));
        flight = undefined;
        return { rate, snapshot: randomUUID(), loaded: new Date() };
      }`,
    routes: "{ '/rate': async () => [200, await (flight ??= load())] }",
    requests: { concurrent: ['GET /rate'] },
    needs: ["ignore: ['GET /rate.body.snapshot']"],
  },

  'BullMQ needs longer than `settle` for a burst': {
    module: `import { Queue, Worker } from 'bullmq';
      const queue = new Queue('thumbnails', { connection: redis });
      async function resize({ data }) {
        await sleep(100);
        await redis.sadd('resized', data.image);
      }
      new Worker('thumbnails', resize, { connection: redis });`,
    routes: `{
      async '/images'() {
        const job = await queue.add('resize', { image: randomUUID() });
        return [202, { job: job.id, ...job.data }];
      },
    }`,
    requests: { concurrent: ['POST /images'] },
    orders: 0,
  },
};

export const FALSE_ALARMS: Corpus = {
  ...LATER_READS,
  ...GENERATED_VALUES,
  ...EXPIRING_KEYS,
  ...LOAD,
};
