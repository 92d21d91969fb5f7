// A service with the driver postgres.js, which prepares and describes each statement and pipelines them.

import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import postgres from 'postgres';
import { type Query, routesOf, sqlstate } from './driver.js';
import { serve } from './http.js';

const url = process.env.DATABASE_URL ?? '';
const pool = postgres(url);

function queryOn(sql: Pick<postgres.Sql, 'unsafe'>): Query {
  return (statement, parameters) => sql.unsafe(statement, parameters as never[], { prepare: true });
}

async function tour(): Promise<unknown> {
  const sql = postgres(url, { max: 1 });
  const insert = (id: number): Promise<unknown> => sql`insert into note values (${id}, 'text') returning id`.catch(sqlstate);
  const seen: Record<string, unknown> = {};
  seen.inserted = await insert(1);
  seen.duplicate = await insert(1);
  seen.deferred = await sql`insert into note values (${9}, 'orphan', ${99})`.catch(sqlstate);
  seen.syntax = await sql`selec ${1}`.catch(sqlstate);
  seen.pipelined = await Promise.all([insert(5), insert(5), insert(6)]);
  seen.several = await sql`insert into note values (2, 'two'); select count(*) from note`.simple();
  seen.severalFailed = await sql`insert into note values (8, 'undone'); select 1 / 0`.simple().catch(sqlstate);
  const batches: unknown[] = [];
  for await (const rows of sql`select id from note order by id`.cursor(3)) batches.push(rows);
  seen.batches = batches;
  await pipeline(Readable.from(['3\tthree\n', '4\tfour\n']), await sql`copy note (id, body) from stdin`.writable());
  seen.copied = await text(await sql`copy (select * from note order by id) to stdout`.readable());

  // A request that arrives before the statement has no effect, and a query sends only one.
  while (!seen.cancelled) {
    const query = sql`select pg_sleep(2) from stock`.execute();
    const sleeping = query.then(() => undefined, sqlstate);
    await sleep(100);
    query.cancel();
    seen.cancelled = await sleeping;
  }
  await sql.end();
  return seen;
}

serve(
  routesOf({
    query: queryOn(pool),
    transaction: (isolation, work) => pool.begin(`isolation level ${isolation}`, (sql) => work(queryOn(sql))),
    tour,
  }),
);
