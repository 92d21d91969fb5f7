// A consumer with kafkajs, which commits after each handler, or with the argument `service` a service.
//
// With FORWARD, it publishes each message with that compression instead. PRODUCER is `idempotent` or `transactional`.
import kafkajs from "kafkajs";
import { handle, servePayments } from "./wallet.js";

const { FORWARD, KAFKA_BROKERS, PRODUCER } = process.env;
const kafka = new kafkajs.Kafka({ brokers: KAFKA_BROKERS.split(",") });
const settings = { idempotent: { idempotent: true }, transactional: { idempotent: true, transactionalId: "billing" } };
const producer = kafka.producer(settings[PRODUCER]);

async function forward(value) {
  const record = { topic: "credited", compression: kafkajs.CompressionTypes.GZIP, messages: [{ value }] };
  if (PRODUCER === "transactional") {
    const transaction = await producer.transaction();
    await transaction.send(record);
    await transaction.commit();
  } else {
    await producer.send(record);
  }
}

if (process.argv[2] === "service") {
  await producer.connect();
  servePayments((value) => producer.send({ topic: "credits", messages: [{ key: "wallet", value }] }));
} else {
  if (FORWARD) await producer.connect();
  const consumer = kafka.consumer({ groupId: "billing" });
  await consumer.connect();
  await consumer.subscribe({ topic: "credits" });
  await consumer.run({
    eachMessage: ({ message }) => (FORWARD ? forward(message.value) : handle(JSON.parse(message.value))),
  });
}
