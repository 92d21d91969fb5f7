// A service, and with the argument `worker` its BullMQ worker, which pays each order once it is committed.
// With `seed`, it places one order.
import { createServer } from "node:http";
import { Queue, Worker } from "bullmq";
import { Redis } from "ioredis";
import pg from "pg";

const connection = new Redis(process.env.REDIS_URL, { maxRetriesPerRequest: null });
const pool = new pg.Pool();

async function pay() {
  const order = await pool.query("select from inbox where id = 'order'");
  if (order.rowCount === 0) return;
  await pool.query(
    process.env.HANDLER === "idempotent"
      ? "insert into note (id) values (1) on conflict do nothing"
      : "insert into note default values",
  );
}

async function order(queue, path) {
  const client = await pool.connect();
  await client.query("begin");
  await client.query("insert into inbox values ('order') on conflict do nothing");
  if (path === "/early") await queue.add("pay", {});
  await client.query("commit");
  client.release();
  if (path === "/late") await queue.add("pay", {});
  if (path === "/delayed") await queue.add("pay", {}, { delay: 60_000 });
}

if (process.argv[2] === "worker") {
  new Worker("payments", pay, { connection });
} else if (process.argv[2] === "seed") {
  await order(new Queue("payments", { connection }), "/late");
  process.exit();
} else {
  const queue = new Queue("payments", { connection });
  await queue.waitUntilReady();
  createServer(async (request, response) => {
    await order(queue, request.url);
    response.end();
  }).listen(Number(process.env.PORT), "127.0.0.1");
}
