/** An API with Express and pg. Each POST has a bug that needs two sessions; REPAIRED=1 repairs them. */
import express from 'express';
import pg from 'pg';

const isRepaired = process.env.REPAIRED === '1';
const pool = new pg.Pool({ connectionString: 'postgres://postgres@db/postgres' });
pool.on('error', () => {}).on('connect', (client) => client.on('error', () => {}));

const SERIALIZATION_FAILURE = '40001';

async function transaction(level, work) {
  const client = await pool.connect();
  try {
    await client.query(`begin isolation level ${level}`);
    const result = await work(async (...query) => (await client.query(...query)).rows);
    await client.query('commit');
    client.release();
    return result;
  } catch (error) {
    client.release(error);
    if (error.code === SERIALIZATION_FAILURE) return transaction(level, work);
    throw error;
  }
}

const app = express();

app.get('/balance', async (_, response) => {
  const { rows } = await pool.query('select balance from accounts where id = 1');
  response.json(rows[0].balance);
});

// A lost update.
app.post('/deposit', async (_, response) => {
  await transaction('read committed', async (sql) => {
    const lock = isRepaired ? ' for update' : '';
    const [{ balance }] = await sql(`select balance from accounts where id = 1${lock}`);
    await sql('update accounts set balance = $1 where id = 1', [balance + 1]);
  });
  response.sendStatus(200);
});

// Write skew: a doctor may leave if another one is on call.
app.post('/leave/:name', async ({ params: { name } }, response) => {
  const may = await transaction(isRepaired ? 'serializable' : 'repeatable read', async (sql) => {
    const others = await sql('select name from doctors where on_call and name <> $1', [name]);
    if (others.length > 0) await sql('update doctors set on_call = false where name = $1', [name]);
    return others.length > 0;
  });
  response.sendStatus(may ? 200 : 409);
});

// A deadlock.
app.post('/transfer/:from/:to', async ({ params: { from, to } }, response) => {
  await transaction('read committed', async (sql) => {
    if (isRepaired) await sql('select id from accounts order by id for update');
    await sql('update accounts set balance = balance - 1 where id = $1', [from]);
    await sql('update accounts set balance = balance + 1 where id = $1', [to]);
  });
  response.sendStatus(200);
});

// Check, then insert.
app.post('/signup/:email', async ({ params: { email } }, response) => {
  const isNew = await transaction('read committed', async (sql) => {
    if (isRepaired) await sql('select pg_advisory_xact_lock(hashtext($1))', [email]);
    const found = await sql('select email from users where email = $1', [email]);
    if (found.length === 0) await sql('insert into users values ($1)', [email]);
    return found.length === 0;
  });
  response.sendStatus(isNew ? 201 : 409);
});

app.use((error, _request, response, _next) => response.status(500).send(error.message));
app.listen(80);
