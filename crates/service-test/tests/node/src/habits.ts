// A service with the habits of real ones: logins, outside calls, background work and state in memory.

import { randomUUID } from 'node:crypto';
import { existsSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { routesOf, runStatements, type Work } from './driver.js';
import { type Reply, serve } from './http.js';
import { driver, pool } from './pg-driver.js';

const POLL_MS = 20;
const BACKOFF_MS = 300;
const REFUND_MS = 300;
const SELL = 'insert into sale (product) values (1)';

function call(path: string, body: unknown): Promise<Response> {
  const headers = { 'Content-Type': 'application/json', 'X-Sender': 'shop' };
  return fetch(`${process.env.OUTSIDE}${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
}

/** Publishes the outbox. With RELAY=lossy, it commits the delete and publishes nothing. */
function relay(): Promise<Reply> {
  return driver.transaction('read committed', async (query) => {
    const events = await query('delete from outbox returning id', []);
    if (process.env.RELAY !== 'lossy') for (const event of events) await call('/events', event);
    return { status: 200 };
  });
}

async function poll(): Promise<never> {
  for (;;) {
    await relay();
    await sleep(POLL_MS);
  }
}

if (process.env.WAKE === 'poll') void poll();
if (process.env.WAKE === 'listen') {
  const listener = new pg.Client(process.env.DATABASE_URL);
  await listener.connect();
  listener.on('notification', () => void relay());
  await listener.query('listen outbox');
  await relay();
}

const PROCESS_TOKEN = randomUUID();
let hasSold = false;

serve({
  ...routesOf(driver),
  '/relay': relay,

  '/later': async (request) => {
    setTimeout(() => void runStatements(driver, request.json()), Number(request.query.get('ms') ?? 5));
    return { status: 202 };
  },

  // Charges if it looks as if it could sell, and refunds later if the sale then fails.
  '/charge-or-refund': async (request) => {
    const work = request.json<Work & { check: string }>();
    if ((await driver.query(work.check, [1])).length === 0) return { status: 409 };
    await call('/charges', {});
    const reply = await runStatements(driver, work);
    if (reply.status !== 201) setTimeout(() => void call('/refunds', {}), REFUND_MS);
    return reply;
  },

  // A restart ends every login.
  '/login-in-memory': async () => ({ status: 200, body: { token: PROCESS_TOKEN } }),
  '/private-in-memory': async ({ headers, json }) =>
    headers.authorization === PROCESS_TOKEN ? runStatements(driver, json()) : { status: 401 },

  // Sends the statements of `together` at once, on several connections.
  '/together': async (request) => {
    const work = request.json<Work & { together: string[] }>();
    const results = await Promise.all(work.together.map((sql) => driver.query(sql, [1])));
    return results.some((rows) => rows.length === 0) ? { status: 409 } : runStatements(driver, work);
  },

  // Stores the provider's answer.
  '/charge': async () => {
    const response = await call('/charges?currency=eur', { amount: 49 });
    await pool.query('insert into note values (default, $1)', [`${response.status} ${await response.text()}`]);
    return { status: 201 };
  },

  '/login': async () => {
    const token = randomUUID();
    await pool.query('insert into inbox values ($1)', [token]);
    const headers = { 'X-Token': token, 'Set-Cookie': `sid=${token}; Path=/; HttpOnly` };
    return { status: 200, body: { user: { token, product: 1 } }, headers };
  },

  // Needs a login's token in all three places, and the product as a number.
  '/private': async ({ headers, query, json }) => {
    const token = query.get('token');
    const known = await driver.query('select from inbox where id = $1', [token]);
    if (known.length === 0 || headers.authorization !== `Bearer ${token}` || headers.cookie !== `sid=${token}`) {
      return { status: 401 };
    }
    const work = json<Work & { product: unknown }>();
    return work.product === 1 ? runStatements(driver, work) : { status: 422 };
  },

  // Puts its secrets everywhere that a report shows.
  '/careless': async ({ headers, text }) => {
    const secrets = `${process.env.API_SECRET} ${headers.authorization} ${text}`;
    console.log(`careless ${secrets}`);
    await pool.query('insert into note values (default, $1) returning body', [secrets]);
    await call('/audit', { secrets });
    await pool.query(SELL);
    return { status: 201, body: { secrets } };
  },

  '/echo': async ({ headers, text }) => {
    await pool.query(SELL);
    return { status: 201, body: { type: headers['content-type'] ?? null, text } };
  },

  // Sells once in the life of the process.
  '/cached': async () => {
    if (!hasSold) await pool.query(SELL);
    hasSold = true;
    return { status: 201 };
  },

  // Sells until a file says that it has. Two overlapping requests both sell, but only before the file exists.
  '/cached-in-file': async () => {
    if (!existsSync('sold')) await pool.query(SELL);
    writeFileSync('sold', '');
    return { status: 201 };
  },

  '/or-exit': async (request) => {
    const reply = await runStatements(driver, request.json()).catch((error) => console.error(`fatal: ${error}`));
    return reply ?? process.exit(7);
  },

  // Pauses only after a conflict, so a request that runs alone never shows the pause.
  '/with-backoff': async (request) => {
    const work = request.json<Work & { retry: string[] }>();
    const first = await runStatements(driver, work);
    if (first.status === 201) return first;
    await sleep(BACKOFF_MS);
    return runStatements(driver, { statements: work.retry });
  },

  '/or-503': (request) => runStatements(driver, request.json()).catch(() => ({ status: 503 })),

  '/noisy': (request) => {
    for (let line = 0; line < 2000; line++) console.log('noise '.repeat(100));
    return runStatements(driver, request.json());
  },

  '/hang': async () => {
    await pool.query(SELL);
    console.log('waiting for the cache');
    writeFileSync('hanging', '');
    return new Promise(() => {});
  },

  '/no-database': async () => ({ status: 201 }),
});
