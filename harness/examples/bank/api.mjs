/** One of two concurrent deposits can be lost. To fix that, add `for update` to the select of the deposit. */
import express from 'express';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const app = express();

app.post('/deposit', async (_, response) => {
  const db = await pool.connect();
  await db.query('begin');
  const { rows } = await db.query('select balance from accounts where id = 1');
  await db.query('update accounts set balance = $1 where id = 1', [rows[0].balance + 10]);
  await db.query('commit');
  db.release();
  response.sendStatus(200);
});

app.get('/balance', async (_, response) => {
  const { rows } = await pool.query('select balance from accounts where id = 1');
  response.json(rows[0].balance);
});

app.listen(3000);
