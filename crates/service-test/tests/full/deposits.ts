// Applies deposits to an account through a job queue. test_queue_libraries.py has the roles and the variables.

import { createServer } from 'node:http';
import pg from 'pg';

export type Job = { id: number };

export type Queue = {
  migrate(): Promise<void>;
  /** With a client, the job is part of that client's transaction. */
  add(job: Job, client?: pg.PoolClient): Promise<void>;
  work(handle: (job: Job) => Promise<void>): Promise<void>;
};

const pool = new pg.Pool();

async function transaction(work: (client: pg.PoolClient) => Promise<void>): Promise<void> {
  const client = await pool.connect();
  await client.query('begin');
  await work(client);
  await client.query('commit');
  client.release();
}

function apply({ id }: Job): Promise<void> {
  return transaction(async (client) => {
    const claim = 'update deposit set is_applied = true where id = $1 and not is_applied returning amount';
    const read = 'select amount from deposit where id = $1';
    const { rows: [deposit] } = await client.query(process.env.BUG === 'repeats' ? read : claim, [id]);
    if (!deposit) return;
    if (process.env.BUG === 'races') {
      const { rows: [account] } = await client.query('select balance from account');
      await client.query('update account set balance = $1', [account.balance + deposit.amount]);
    } else {
      await client.query('update account set balance = balance + $1', [deposit.amount]);
    }
  });
}

function serve(queue: Queue): void {
  createServer(async (_, response) => {
    await transaction(async (client) => {
      const { rows: [job] } = await client.query<Job>('insert into deposit default values returning id');
      await queue.add(job, process.env.BUG === 'queues-early' ? undefined : client);
    });
    response.writeHead(202).end();
  }).listen(Number(process.env.PORT), '127.0.0.1');
}

export async function main(queue: Queue): Promise<void> {
  const [role, jobs] = process.argv.slice(2);
  if (role === 'work') return queue.work(apply);
  if (role === 'serve') return serve(queue);
  await queue.migrate();
  for (let id = 1; id <= Number(jobs); id++) await queue.add({ id });
  process.exit();
}
