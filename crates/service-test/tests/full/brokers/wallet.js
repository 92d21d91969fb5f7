// What the Node consumers do with a message, as HANDLER chooses, and the service that publishes payments.
import { createServer } from "node:http";
import pg from "pg";

export const { ACK = "last", HANDLER = "add" } = process.env;
export const pool = new pg.Pool();

const ADD = "update wallet set balance = balance + $1 where id = 1";
const OVERWRITE = "update wallet set balance = $1 where id = 1";

export async function transaction(work) {
  const client = await pool.connect();
  await client.query("begin");
  await work(client);
  await client.query("commit");
  client.release();
}

const handlers = {
  add: ({ amount }) => pool.query(ADD, [amount]),
  "add once": ({ id, amount }) =>
    transaction(async (client) => {
      const added = await client.query("insert into inbox values ($1) on conflict do nothing", [id]);
      if (added.rowCount > 0) await client.query(ADD, [amount]);
    }),
  "add if paid": async ({ id, amount }) => {
    const payment = await pool.query("select from payment where id = $1", [id]);
    if (payment.rowCount > 0) await pool.query(ADD, [amount]);
  },
  "read and write": async ({ amount }) => {
    const { rows } = await pool.query("select balance from wallet where id = 1");
    await pool.query(OVERWRITE, [rows[0].balance + amount]);
  },
  overwrite: ({ amount }) => pool.query(OVERWRITE, [amount]),
  "overwrite if newer": ({ amount }) => pool.query(`${OVERWRITE} and balance < $1`, [amount]),
};

export const handle = handlers[HANDLER];

// /early publishes before the commit, and /late after it.
export function servePayments(publish) {
  const credit = JSON.stringify({ id: "m1", amount: 1 });
  createServer(async (request, response) => {
    await transaction(async (client) => {
      await client.query("insert into payment values ('m1') on conflict do nothing");
      if (request.url === "/early") await publish(credit);
    });
    if (request.url === "/late") await publish(credit);
    response.end();
  }).listen(Number(process.env.PORT), "127.0.0.1");
}
