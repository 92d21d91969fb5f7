// A receiver of webhooks that verifies them with their makers' own libraries.

import { Webhook } from 'standardwebhooks';
import Stripe from 'stripe';
import { type Reply, serve } from './http.js';
import { pool } from './pg-driver.js';

const secret = process.env.WEBHOOK_SECRET ?? '';

async function receive(verify: () => string): Promise<Reply> {
  let id: string;
  try {
    id = verify();
  } catch (error) {
    return { status: 401, body: { error: String(error).split('\n')[0] } };
  }
  await pool.query('insert into inbox values ($1) on conflict do nothing', [id]);
  return { status: 200 };
}

serve({
  '/stripe': ({ text, headers }) =>
    receive(() => Stripe.webhooks.constructEvent(text, headers['stripe-signature'] ?? '', secret).id),
  '/standard-webhooks': ({ text, headers }) =>
    receive(() => {
      new Webhook(secret).verify(text, headers);
      return headers['webhook-id'] ?? '';
    }),
});
