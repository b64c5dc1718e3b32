/**
 * Appends 1, 2, 3… to its own list in a database, and reads the list's length back after each write and each failure.
 * Every row has a time and a random value from the server, so that runs differ if those do.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { observe } from 'ironfleet/observe';

const { KIND, HOSTNAME: owner, READ_FROM = 'db' } = process.env;
const TIMEOUT_MS = 1_000;

const CONNECT = {
  async postgres(host) {
    const { default: pg } = await import('pg');
    const client = new pg.Client({ host, user: 'postgres' }).on('error', () => {});
    await client.connect();
    return {
      append: (n) =>
        client.query(
          `insert into items values ($1, $2, concat(now(), random(), gen_random_uuid(), pg_backend_pid()))
           on conflict do nothing`,
          [owner, n],
        ),
      read: async () => (await client.query('select * from items where owner = $1', [owner])).rows,
      close: () => client.connection.stream.destroy(),
    };
  },
  async mariadb(host) {
    const { createConnection } = await import('mysql2/promise');
    const client = await createConnection({ host, user: 'root', password: 'any', database: 'app' });
    client.on('error', () => {});
    return {
      append: (n) =>
        client.execute(
          'insert ignore into items values (?, ?, concat(now(6), rand(), uuid(), connection_id()))',
          [owner, n],
        ),
      read: async () => (await client.query('select * from items where owner = ?', [owner]))[0],
      close: () => client.destroy(),
    };
  },
  async redis(host) {
    const { Redis } = await import('ioredis');
    const client = new Redis({ host, lazyConnect: true, retryStrategy: null }).on(
      'error',
      () => {},
    );
    await client.connect();
    const script = `return redis.call('hset', KEYS[1], ARGV[1], redis.call('time')[2] .. (redis.call('hrandfield', KEYS[1]) or ''))`;
    return {
      append: (n) => client.eval(script, 1, owner, n),
      read: () => client.hvals(owner),
      close: () => client.disconnect(),
    };
  },
};

function inTime(work) {
  let timer;
  const timeout = new Promise((_, reject) => {
    timer = setTimeout(reject, TIMEOUT_MS, new Error('timeout'));
  });
  return Promise.race([work, timeout]).finally(() => clearTimeout(timer));
}

for (let next = 1; ; await sleep(100)) {
  let [writer, reader] = [];
  try {
    writer = await inTime(CONNECT[KIND]('db'));
    reader = READ_FROM === 'db' ? writer : await inTime(CONNECT[KIND](READ_FROM));
    for (;;) {
      observe('read', (await inTime(reader.read())).length);
      await sleep(150);
      await inTime(writer.append(next));
      observe('acknowledged', next++);
    }
  } catch (error) {
    console.log(error.message);
    writer?.close();
    reader?.close();
  }
}
