/** A stand-in for a Postgres server: Postgres itself in WebAssembly, behind a socket. */
import { PGlite } from '@electric-sql/pglite';
import { PGLiteSocketServer } from '@electric-sql/pglite-socket';

const db = await PGlite.create('./pgdata');
await new PGLiteSocketServer({ db, host: '0.0.0.0', port: 5432, maxConnections: 100 }).start();
