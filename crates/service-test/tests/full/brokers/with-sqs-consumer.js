// A consumer of the queue QUEUE with sqs-consumer, or with the argument `service` a service. BATCH takes ten at a time.
import { SendMessageCommand, SQSClient } from "@aws-sdk/client-sqs";
import { Consumer } from "sqs-consumer";
import { handle, servePayments } from "./wallet.js";

process.env.AWS_EC2_METADATA_DISABLED = "true";
const { BATCH, QUEUE = "credits", SQS_URL } = process.env;
const queueUrl = `${SQS_URL}/000000000000/${QUEUE}`;
const credentials = { accessKeyId: "dummy", secretAccessKey: "dummy" };
const sqs = new SQSClient({ endpoint: SQS_URL, region: "us-east-1", credentials });

async function handleMessage(message) {
  await handle(JSON.parse(message.Body));
  return message;
}

async function handleMessageBatch(messages) {
  for (const message of messages) await handleMessage(message);
  return messages;
}

if (process.argv[2] === "service") {
  servePayments((body) => sqs.send(new SendMessageCommand({ QueueUrl: queueUrl, MessageBody: body })));
} else {
  const handler = BATCH ? { handleMessageBatch, batchSize: 10 } : { handleMessage };
  const consumer = Consumer.create({ queueUrl, sqs, ...handler });
  consumer.on("error", console.error);
  consumer.on("processing_error", console.error);
  consumer.start();
}
