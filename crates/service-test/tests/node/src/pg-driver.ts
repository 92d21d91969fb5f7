// The driver pg. A statement without parameters uses the simple protocol.

import { once } from 'node:events';
import { connect } from 'node:net';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { from as copyFrom, to as copyTo } from 'pg-copy-streams';
import { type Driver, sqlstate } from './driver.js';

const CANCEL_REQUEST_CODE = 80877102;

export const pool = new pg.Pool({
  connectionString: process.env.DATABASE_URL,
  max: Number(process.env.POOL_SIZE ?? 10),
  maxUses: Number(process.env.POOL_USES ?? Infinity),
});
pool.on('error', (error) => console.warn('lost an idle connection:', error.message));

/** pg has no public call for a CancelRequest. */
async function cancel(client: pg.Client): Promise<void> {
  const { processID, secretKey } = client as unknown as { processID: number; secretKey: number };
  const frame = Buffer.alloc(16);
  [frame.length, CANCEL_REQUEST_CODE, processID, secretKey].forEach((field, index) => frame.writeInt32BE(field, 4 * index));
  const socket = connect(client.port, client.host);
  socket.write(frame);
  await once(socket.resume(), 'close');
}

async function tour(): Promise<unknown> {
  const client = new pg.Client(process.env.DATABASE_URL);
  await client.connect();
  const insert = 'insert into note values ($1, $2) returning id';
  const seen: Record<string, unknown> = {};
  seen.inserted = (await client.query({ name: 'insert', text: insert, values: [1, 'one'] })).rows;
  seen.duplicate = await client.query({ name: 'insert', text: insert, values: [1, 'again'] }).catch(sqlstate);
  seen.deferred = await client.query('insert into note values ($1, $2, $3)', [9, 'orphan', 99]).catch(sqlstate);
  seen.syntax = await client.query('selec $1', [1]).catch(sqlstate);
  const several = await client.query("insert into note values (2, 'two'); select count(*) from note");
  seen.several = (several as unknown as pg.QueryResult[]).map(({ command, rows }) => [command, rows]);
  seen.severalFailed = await client.query("insert into note values (8, 'undone'); select 1 / 0").catch(sqlstate);
  await pipeline(Readable.from(['3\tthree\n', '4\tfour\n']), client.query(copyFrom('copy note (id, body) from stdin')));
  seen.copied = await text(client.query(copyTo('copy (select * from note order by id) to stdout')));
  seen.large = (await client.query("select repeat('x', 300000) as large from note")).rows.map((row) => row.large.length);

  const sleeping = client.query('select pg_sleep(60) from note').catch(sqlstate);
  // A request that arrives before the statement has no effect.
  while (!(seen.cancelled = await Promise.race([sleeping, sleep(50)]))) await cancel(client);
  await client.end();
  return seen;
}

export const driver: Driver = {
  // Several statements in one string have a result each.
  query: async (sql, parameters) => [await pool.query(sql, parameters)].flat().flatMap((result) => result.rows),
  async transaction(isolation, work) {
    const client = await pool.connect();
    try {
      await client.query(`begin isolation level ${isolation}`);
      const reply = await work(async (sql, parameters) => (await client.query(sql, parameters)).rows);
      await client.query('commit');
      return reply;
    } catch (error) {
      await client.query('rollback');
      throw error;
    } finally {
      client.release();
    }
  },
  tour,
};
