/**
 * An API with Express and PostgreSQL, which must be installed. There is a lost update in it.
 *
 *     npm install express pg
 *     npx ironfleet campaign ./bank.ts
 */
import { definePrograms, postgres } from 'ironfleet/harness';

export default definePrograms({
  name: 'bank',
  programs: {
    db: postgres({ prepare: './schema.sql' }),
    api: { run: './api.mjs', env: { DATABASE_URL: 'postgres://postgres@db/postgres' } },
  },
  requests: {
    to: 'http://api:3000',
    concurrent: ['POST /deposit'],
    after: ['GET /balance'],
  },
});
