// The deposits on pg-boss 12, with its default options. ../test_sampled_libraries.py has the roles and the variables.

import pg from 'pg';
import { PgBoss } from 'pg-boss';

const CLAIM = 'update deposit set is_applied = true where id = $1 and not is_applied returning amount';
const READ = 'select amount from deposit where id = $1';

const pool = new pg.Pool();

async function apply(client, id) {
  const { rows: [deposit] } = await client.query(process.env.BUG === 'repeats' ? READ : CLAIM, [id]);
  if (!deposit) return;
  if (process.env.BUG === 'races') {
    const { rows: [account] } = await client.query('select balance from account');
    await client.query('update account set balance = $1', [account.balance + deposit.amount]);
  } else {
    await client.query('update account set balance = balance + $1', [deposit.amount]);
  }
}

const boss = new PgBoss(process.env.DATABASE_URL).on('error', console.error);
await boss.start();
const [role, jobs] = process.argv.slice(2);
if (role === 'set-up') {
  await boss.createQueue('apply');
  for (let id = 1; id <= Number(jobs); id++) await boss.send('apply', { id });
  process.exit();
}
await boss.work('apply', async ([job]) => {
  const client = await pool.connect();
  await client.query('begin');
  await apply(client, job.data.id);
  await client.query('commit');
  client.release();
});
