"""A consumer with aiokafka. With FORWARD, it publishes each message with that compression instead."""

import asyncio
import json
import os

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
from aiokafka.errors import CommitFailedError
from wallet import ACK, connect, handle

BROKERS = os.environ["KAFKA_BROKERS"]
FORWARD = os.environ.get("FORWARD")


async def main() -> None:
    database = connect()
    if FORWARD:
        producer = AIOKafkaProducer(bootstrap_servers=BROKERS, compression_type=FORWARD)
        await producer.start()
    consumer = AIOKafkaConsumer(
        "credits", bootstrap_servers=BROKERS, group_id="billing", enable_auto_commit=ACK == "auto"
    )
    async with consumer:
        async for message in consumer:
            if FORWARD:
                await producer.send_and_wait("credited", message.value)
            else:
                await asyncio.to_thread(handle, database, json.loads(message.value))
            if ACK == "last":
                try:
                    await consumer.commit()
                except CommitFailedError:
                    print("the partition has another owner")


asyncio.run(main())
