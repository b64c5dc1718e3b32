/** Creates the database with which every behaviour starts. */
import { PGlite } from '@electric-sql/pglite';

const db = await PGlite.create('./pgdata');
await db.exec(`
  create table jobs (id int primary key, done boolean default false, leased_until timestamptz default 'epoch');
  insert into jobs select generate_series(1, 5);
`);
// Postgres clears its buffers whenever it starts.
await db.exec("alter system set shared_buffers = '2MB'");
await db.close();
process.exit();
