// A relay that publishes with the client in CLIENT, whose settings are the JSON object in SETTINGS.
//
// ON_FAILURE says what follows a failed publish: "ignore" marks the row as sent, "skip" goes on with the next row,
// and "retry" polls again.
import { setTimeout } from "node:timers/promises";
import amqp from "amqplib";
import kafkajs from "kafkajs";
import { pool } from "./wallet.js";

const { BROKER, CLIENT, ON_FAILURE, SETTINGS } = process.env;

async function withKafkajs(retry) {
  const producer = new kafkajs.Kafka({ brokers: [BROKER], retry }).producer({ retry });
  await producer.connect();
  return (value) => producer.send({ topic: "events", messages: [{ key: "order", value }] });
}

// Waits up to `seconds` for a stopped broker, and gives up on any other error of the connection.
async function openChannel(seconds) {
  const deadline = Date.now() + 1000 * seconds;
  for (;;) {
    try {
      const connection = await amqp.connect(BROKER);
      connection.on("error", console.error);
      return await connection.createConfirmChannel();
    } catch (error) {
      if (error.code !== "ECONNREFUSED" || Date.now() > deadline) throw error;
      await setTimeout(200);
    }
  }
}

async function withAmqplib({ seconds = Infinity, resendsNacked = false }) {
  let channel = await openChannel(seconds);
  return async (body) => {
    const deadline = Date.now() + 1000 * seconds;
    for (;;) {
      try {
        channel.sendToQueue("events", Buffer.from(body));
        return await channel.waitForConfirms();
      } catch (error) {
        if ((error.message.includes("nacked") && !resendsNacked) || Date.now() > deadline) throw error;
        channel = await openChannel(seconds);
      }
    }
  };
}

const publish = await { kafkajs: withKafkajs, amqplib: withAmqplib }[CLIENT](JSON.parse(SETTINGS));
for (;;) {
  await setTimeout(20);
  const { rows } = await pool.query("select id from outbox where not is_sent order by id");
  for (const { id } of rows) {
    try {
      await publish(String(id));
    } catch (error) {
      console.log("the publish failed:", error.message);
      if (ON_FAILURE === "skip") continue;
      if (ON_FAILURE === "retry") break;
    }
    await pool.query("update outbox set is_sent = true where id = $1", [id]);
  }
}
