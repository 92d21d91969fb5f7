// Above READ COMMITTED, call a handler again if it fails with SQLSTATE 40001.
import { createHash } from 'node:crypto';
import type { Pool } from 'pg';
import { transaction } from '../transaction.js';

type Response = { status: number; chargeId?: string };

/** Charges once for each key. Returns null if declined; throws if unsure. */
type Charge = (key: string, amount: number) => Promise<string | null>;

/** Handles POST /payments. `key` is the client's Idempotency-Key header. */
export async function pay(
  pool: Pool,
  customer: string,
  key: string,
  amount: number,
  charge: Charge,
): Promise<Response> {
  const request = JSON.stringify(['POST /payments', amount]);
  const fingerprint = createHash('sha256').update(request).digest('hex');

  // Claim a new key, or take over the same request from an attempt that died.
  // The provider may forget its key after 24 hours, so stop an hour before that.
  const { rows: [claim] } = await pool.query<{ provider_key: string }>(
    `insert into idempotency_keys as held (customer, key, fingerprint, locked_until)
     values ($1, $2, $3, now() + interval '30 seconds')
     on conflict (customer, key) do update set locked_until = excluded.locked_until
     where held.response is null and held.locked_until <= now()
       and held.fingerprint = excluded.fingerprint
       and held.created_at > now() - interval '23 hours'
     returning provider_key`,
    [customer, key, fingerprint],
  );

  if (claim) {
    // Every attempt sends the same key, so a takeover does not charge again.
    const chargeId = await charge(claim.provider_key, amount);
    const response = chargeId ? { status: 201, chargeId } : { status: 402 };
    await transaction(pool, async (client) => {
      // At a stricter level, error 40001 would leave the charge unrecorded.
      await client.query(`set transaction isolation level read committed`);
      // A slow attempt and its successor can both get here. The first one wins.
      const finished = await client.query(
        `update idempotency_keys set response = $1
         where customer = $2 and key = $3 and response is null`,
        [response, customer, key],
      );
      if (finished.rowCount === 0 || !chargeId) return;
      await client.query(
        `insert into payments (customer, amount, charge_id)
         values ($1, $2, $3)`,
        [customer, amount, chargeId],
      );
    });
  }

  type Stored = { fingerprint: string; response: Response | null };
  const { rows: [stored] } = await pool.query<Stored>(
    `select fingerprint, response from idempotency_keys
     where customer = $1 and key = $2`,
    [customer, key],
  );
  if (stored && stored.fingerprint !== fingerprint) return { status: 422 };
  return stored?.response ?? { status: 409 };
}
