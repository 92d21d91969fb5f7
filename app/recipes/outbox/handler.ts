import type { Pool, PoolClient } from 'pg';
import { transaction } from '../transaction.js';

/**
 * Returns once the broker has confirmed the event, and throws otherwise.
 * With RabbitMQ, set `mandatory`, and throw if the message is returned:
 * one that reaches no queue is confirmed too.
 */
type Publish = (eventId: string, key: string, payload: unknown) => Promise<void>;

export function placeOrder(pool: Pool, id: string): Promise<void> {
  return transaction(pool, async (client) => {
    const placed = await client.query(
      `insert into orders (id, status) values ($1, 'placed') on conflict do nothing`,
      [id],
    );
    if (placed.rowCount === 1) await addEvent(client, id, 'placed');
  });
}

export function cancelOrder(pool: Pool, id: string): Promise<void> {
  return transaction(pool, async (client) => {
    const cancelled = await client.query(
      `update orders set status = 'cancelled' where id = $1 and status = 'placed'`,
      [id],
    );
    if (cancelled.rowCount === 1) await addEvent(client, id, 'cancelled');
  });
}

/** Call this after writing the order: its row lock keeps its events in order. */
async function addEvent(client: PoolClient, id: string, status: string): Promise<void> {
  await client.query(
    `insert into outbox (key, payload) values ($1, $2)`,
    [id, { orderId: id, status }],
  );
}

/** Publishes one batch and returns its size. Call it in a loop; pause after 0. */
export function relay(pool: Pool, batchSize: number, publish: Publish): Promise<number> {
  type Row = { event_id: string; key: string; payload: unknown };
  return transaction(pool, async (client) => {
    // Takes only the oldest event of each key, so that a relay
    // cannot overtake the one whose rows it skips.
    // The inner limit keeps the query fast when the backlog is long.
    const { rows } = await client.query<Row>(
      `with batch as materialized (
         select id from outbox
         where id = any(array(
           select min(id)
           from (select id, key from outbox order by id limit 10000) oldest
           group by key
         ))
         order by id limit $1
         for update skip locked
       )
       delete from outbox using batch where outbox.id = batch.id
       returning event_id, key, payload`,
      [batchSize],
    );
    // A crash or an error rolls the delete back, and the batch is sent again.
    for (const row of rows) await publish(row.event_id, row.key, row.payload);
    return rows.length;
  });
}
