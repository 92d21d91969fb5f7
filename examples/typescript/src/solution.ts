// The shop's handlers with their bugs fixed. Each names its recipe in app/recipes.

import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { pool, transaction } from './database.js';
import { charge, publish } from './outside.js';
import type { Reply } from './server.js';
import type { Order, ShipmentEvent } from './shop.js';

export { dispatchOrder } from './shop.js';

/** Recipe: row-locks. */
export function placeOrder(order: Order): Promise<Reply> {
  return transaction(async (client) => {
    // A second buyer waits here, and then reads what the first one left.
    const { rows: [stock] } = await client.query<{ amount: number }>(
      'select amount from stock where product = $1 for no key update',
      [order.product],
    );
    if (!stock || stock.amount < 1) return { status: 409, body: { error: 'sold out' } };
    await client.query('update stock set amount = amount - 1 where product = $1', [order.product]);
    await client.query('insert into orders (id, product) values ($1, $2)', [order.id, order.product]);
    return { status: 201 };
  });
}

/** Recipe: version-check. */
export async function trackShipment(event: ShipmentEvent): Promise<Reply> {
  // One statement checks and writes, so no other delivery can come between.
  await pool.query(
    `insert into shipments (order_id, status, version) values ($1, $2, $3)
     on conflict (order_id) do update set status = excluded.status, version = excluded.version
     where shipments.version < excluded.version`,
    [event.orderId, event.status, event.version],
  );
  return { status: 200 };
}

/** Recipe: idempotency-keys. */
export async function pay(key: string, { amount }: { amount: number }): Promise<Reply> {
  const fingerprint = createHash('sha256').update(`POST /payments ${amount}`).digest('hex');

  // Claim a new key, or take over the same request from an attempt that died.
  // The provider may forget its key after 24 hours, so stop an hour before that.
  const { rows: [claim] } = await pool.query<{ provider_key: string }>(
    `insert into idempotency_keys as held (key, fingerprint, locked_until)
     values ($1, $2, now() + interval '30 seconds')
     on conflict (key) do update set locked_until = excluded.locked_until
     where held.response is null and held.locked_until <= now() and held.fingerprint = excluded.fingerprint
       and held.created_at > now() - interval '23 hours'
     returning provider_key`,
    [key, fingerprint],
  );

  if (claim) {
    // Every attempt sends the same key, so a takeover does not charge again.
    const chargeId = await charge(amount, claim.provider_key);
    await transaction(async (client) => {
      // A slow attempt and its successor can both get here. The first one wins.
      const finished = await client.query(
        'update idempotency_keys set response = $1 where key = $2 and response is null',
        [{ chargeId }, key],
      );
      if (finished.rowCount === 0) return;
      await client.query('insert into payments (key, amount, charge_id) values ($1, $2, $3)', [key, amount, chargeId]);
    });
  }

  const { rows: [stored] } = await pool.query<{ fingerprint: string; response: object | null }>(
    'select fingerprint, response from idempotency_keys where key = $1',
    [key],
  );
  if (stored?.fingerprint !== fingerprint) return { status: 422, body: { error: 'the key belongs to another request' } };
  if (!stored.response) return { status: 409, body: { error: 'in progress; try again later' } };
  return { status: 201, body: stored.response };
}

/** Recipe: outbox. The change and its event commit together. */
export function cancelOrder({ id }: { id: string }): Promise<Reply> {
  return transaction(async (client) => {
    const cancelled = await client.query(
      `update orders set status = 'cancelled' where id = $1 and status = 'placed'`,
      [id],
    );
    if (cancelled.rowCount === 1) {
      await client.query('insert into outbox (payload) values ($1)', [{ orderId: id, status: 'cancelled' }]);
    }
    return { status: 200 };
  });
}

/** Publishes one event, if there is one. Each order has only one, so relays may overtake each other. */
function relay(): Promise<boolean> {
  return transaction(async (client) => {
    const { rows: [event] } = await client.query<{ payload: object }>(
      `delete from outbox where id = (select id from outbox order by id limit 1 for update skip locked)
       returning payload`,
    );
    // A crash or an error rolls the delete back, and the event is sent again.
    if (event) await publish(event.payload);
    return event !== undefined;
  });
}

async function relayForever(): Promise<never> {
  for (;;) {
    const hasPublished = await relay().catch(console.error);
    if (!hasPublished) await sleep(Number(process.env.RELAY_INTERVAL_MS ?? 1000));
  }
}

if (process.env.BROKER_URL) void relayForever();
