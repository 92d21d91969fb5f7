import type { Pool } from 'pg';
import { transaction } from '../transaction.js';

type Message = { id: string; customer: string; amount: number };

/** Adds a message's amount to a balance once, however often it is delivered. */
export async function handle(
  pool: Pool,
  message: Message,
  ack: () => Promise<void>,
): Promise<void> {
  await transaction(pool, async (client) => {
    // A concurrent duplicate waits here until the first delivery has ended.
    const inserted = await client.query(
      `insert into inbox (consumer, message_id) values ('billing', $1)
       on conflict do nothing`,
      [message.id],
    );
    if (inserted.rowCount === 0) return;

    // The effect commits together with the inbox row, or neither does.
    await client.query(
      `insert into balances (customer, amount) values ($1, $2)
       on conflict (customer) do update
       set amount = balances.amount + excluded.amount`,
      [message.customer, message.amount],
    );
  });
  // Only after the commit, and for duplicates too.
  await ack();
}
