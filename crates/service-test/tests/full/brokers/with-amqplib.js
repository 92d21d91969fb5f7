// A consumer with amqplib, or with an argument a service or an outbox relay.
//
// BIND is an exchange's type and a binding key. The consumer fails on the message FAILS, and then does ON_FAILURE.
import { setTimeout } from "node:timers/promises";
import amqp from "amqplib";
import { ACK, handle, pool, servePayments } from "./wallet.js";

const { AMQP_URL, BIND, CONFIRMS, FAILS, ON_FAILURE, QUEUE = "credits" } = process.env;
const connection = await amqp.connect(AMQP_URL);
const channel = await (CONFIRMS ? connection.createConfirmChannel() : connection.createChannel());

await channel.assertExchange("failed", "fanout");
await channel.assertQueue(QUEUE, ON_FAILURE === "dead letter" ? { deadLetterExchange: "failed" } : {});
if (QUEUE === "dead") await channel.bindQueue(QUEUE, "failed", "");
if (BIND) {
  const [type, key = ""] = BIND.split(" ");
  await channel.assertExchange("events", type);
  await channel.bindQueue(QUEUE, "events", key);
}

async function publish(body) {
  channel.sendToQueue(QUEUE, Buffer.from(body), { persistent: true });
  if (CONFIRMS) await channel.waitForConfirms();
}

async function relay() {
  for (;;) {
    const { rows } = await pool.query("select id from outbox where not is_sent order by id limit 1");
    for (const event of rows) {
      await publish(JSON.stringify(event));
      await pool.query("update outbox set is_sent = true where id = $1", [event.id]);
    }
    await setTimeout(20);
  }
}

async function onMessage(message) {
  const credit = JSON.parse(message.content);
  if (credit.id === FAILS && !message.fields.redelivered) {
    channel.nack(message, false, ON_FAILURE === "requeue");
    return;
  }
  if (ACK === "first") channel.ack(message);
  await handle(credit);
  if (ACK === "last") channel.ack(message);
}

if (process.argv[2] === "service") {
  servePayments(publish);
} else if (process.argv[2] === "relay") {
  await relay();
} else {
  if (process.env.PREFETCH) await channel.prefetch(Number(process.env.PREFETCH));
  await channel.consume(QUEUE, onMessage, { noAck: ACK === "auto" });
}
