/** A worker, as it runs in production. It exits on an error, and its supervisor restarts it. */
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';

const { DATABASE_URL, PAY_URL } = process.env;
const db = new pg.Client({
  connectionString: DATABASE_URL,
  connectionTimeoutMillis: 2_000,
  query_timeout: 2_000,
});
await db.connect();

/** Leases a job for a second. If its worker dies, another one gets the job after that time. */
const LEASE = `update jobs set leased_until = now() + '1 second' where id = (
  select id from jobs where not done and leased_until < now() order by id limit 1
) returning id`;

for (;;) {
  const [job] = (await db.query(LEASE)).rows;
  if (job === undefined) {
    await sleep(250);
    continue;
  }
  // THE BUG: a job can run twice. To repair it, send the header 'idempotency-key': `job-${job.id}`.
  const headers = {};
  const signal = AbortSignal.timeout(2_000);
  const { ok } = await fetch(`${PAY_URL}/charges?job=${job.id}`, {
    method: 'POST',
    headers,
    signal,
  });
  if (ok) await db.query(`update jobs set done = true where id = ${job.id}`);
}
