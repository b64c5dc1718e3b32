/**
 * A job queue: workers take jobs from Postgres, and charge a card for each. There is a bug in the worker.
 *
 *     npm install pg @electric-sql/pglite @electric-sql/pglite-socket
 *     npx ironfleet campaign ./jobs.ts
 */
import { definePrograms } from 'ironfleet/harness';

export default definePrograms({
  name: 'job queue',
  programs: {
    db: { run: './postgres.ts', prepare: './schema.ts' },
    pay: './pay.ts',
    worker: {
      run: './worker.ts',
      count: [2, 3],
      env: { DATABASE_URL: 'postgres://postgres@db/postgres', PAY_URL: 'http://pay' },
      after: 'db',
      crashes: true,
      exit: 'restart',
    },
  },
  spec: {
    initial: [] as number[],
    next: { charged: (paid, { job }) => !paid.includes(job) && [...paid, job] },
  },
  eventually: { 'every job is paid': (paid) => paid.length === 5 },
});
