// Above READ COMMITTED, call a handler again if it fails with SQLSTATE 40001.
import type { Pool } from 'pg';

/**
 * Calls a step's service: true if done, false if refused. Throws if unsure.
 * The service must act once for each key, and repeat its first answer.
 */
type Call = (step: string, orderId: string, key: string) => Promise<boolean>;

/** The next state after each step. Shipping cannot be undone, so it is last. */
const STEPS: Record<string, { done: string; refused: string }> = {
  reserve: { done: 'charge', refused: 'cancelled' },
  charge: { done: 'ship', refused: 'release' },
  ship: { done: 'completed', refused: 'refund' },
  // Compensations, in reverse order.
  refund: { done: 'release', refused: 'needs-attention' },
  release: { done: 'cancelled', refused: 'needs-attention' },
};

/** Starts or resumes an order's saga, and returns how it ended. */
export async function run(pool: Pool, orderId: string, call: Call): Promise<string> {
  await pool.query(
    `insert into sagas (order_id, state) values ($1, 'reserve')
     on conflict do nothing`,
    [orderId],
  );
  for (;;) {
    // A service may forget a key after 24 hours, so a person must finish an old step.
    const { rows: [saga] } = await pool.query<{ state: string }>(
      `select case
         when state not in ('completed', 'cancelled')
           and updated_at < now() - interval '23 hours' then 'needs-attention'
         else state
       end as state
       from sagas where order_id = $1`,
      [orderId],
    );
    if (!saga) throw new Error('the saga was deleted');
    const next = STEPS[saga.state];
    if (!next) return saga.state;

    // A timeout throws and leaves the state, so the step is retried with this key.
    const key = orderId + ':' + saga.state;
    const isDone = await call(saga.state, orderId, key);

    // If another coordinator has moved on, this changes nothing.
    await pool.query(
      `update sagas set state = $1, updated_at = now()
       where order_id = $2 and state = $3`,
      [isDone ? next.done : next.refused, orderId, saga.state],
    );
  }
}

/** The sagas that have stopped half way. Call `run` for each, on a timer. */
export async function stalled(pool: Pool): Promise<string[]> {
  const { rows } = await pool.query<{ order_id: string }>(
    `select order_id from sagas
     where state not in ('completed', 'cancelled', 'needs-attention')
       and updated_at < now() - interval '1 minute'`,
  );
  return rows.map((row) => row.order_id);
}
