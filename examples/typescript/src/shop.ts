// The shop's handlers. Each works when it runs alone, but the first four have a bug.

import { pool, transaction } from './database.js';
import { charge, publish } from './outside.js';
import type { Reply } from './server.js';

export type Order = { id: string; product: string };
/** The whole state of a shipment. The carrier raises `version` with each change. */
export type ShipmentEvent = { orderId: string; status: string; version: number };

/** Sells one item, if there is one. Tested by oversell.toml. */
export function placeOrder(order: Order): Promise<Reply> {
  return transaction(async (client) => {
    const { rows: [stock] } = await client.query<{ amount: number }>(
      'select amount from stock where product = $1',
      [order.product],
    );
    if (!stock || stock.amount < 1) return { status: 409, body: { error: 'sold out' } };
    await client.query('update stock set amount = amount - 1 where product = $1', [order.product]);
    await client.query('insert into orders (id, product) values ($1, $2)', [order.id, order.product]);
    return { status: 201 };
  });
}

/** Stores the state that the carrier's webhook reports. Tested by out-of-order.toml. */
export async function trackShipment(event: ShipmentEvent): Promise<Reply> {
  await pool.query(
    `insert into shipments (order_id, status, version) values ($1, $2, $3)
     on conflict (order_id) do update set status = excluded.status, version = excluded.version`,
    [event.orderId, event.status, event.version],
  );
  return { status: 200 };
}

/** Charges the customer, unless the request is a retry. Tested by double-charge.toml. */
export async function pay(key: string, { amount }: { amount: number }): Promise<Reply> {
  const { rows: [paid] } = await pool.query<{ charge_id: string }>(
    'select charge_id from payments where key = $1',
    [key],
  );
  if (paid) return { status: 201, body: { chargeId: paid.charge_id } };
  const chargeId = await charge(amount);
  await pool.query('insert into payments (key, amount, charge_id) values ($1, $2, $3)', [key, amount, chargeId]);
  return { status: 201, body: { chargeId } };
}

/** Cancels an order, and publishes an event for the refund. Tested by dual-write.toml. */
export async function cancelOrder({ id }: { id: string }): Promise<Reply> {
  const cancelled = await pool.query(
    `update orders set status = 'cancelled' where id = $1 and status = 'placed'`,
    [id],
  );
  if (cancelled.rowCount === 1) await publish({ orderId: id, status: 'cancelled' });
  return { status: 200 };
}

/** Marks an order as dispatched, unless it was cancelled. */
export async function dispatchOrder({ id }: { id: string }): Promise<Reply> {
  await pool.query(`update orders set status = 'dispatched' where id = $1 and status = 'placed'`, [id]);
  return { status: 200 };
}
