"""With ROLE=encoder it publishes each JSON credit again in Avro, and with ROLE=billing it credits those."""

import json
import os

import psycopg
from confluent_kafka import Consumer, Producer
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

ROLE = os.environ["ROLE"]
KAFKA = {"bootstrap.servers": os.environ["KAFKA_BROKERS"]}
FIELDS = [{"name": "id", "type": "string"}, {"name": "amount", "type": "int"}]
CONTEXT = SerializationContext("encoded", MessageField.VALUE)

registry = SchemaRegistryClient({"url": os.environ["REGISTRY"]})
encode = AvroSerializer(registry, json.dumps({"type": "record", "name": "Credit", "fields": FIELDS}))
decode = AvroDeserializer(registry)
database = psycopg.connect(os.environ["DATABASE_URL"], autocommit=True)
producer = Producer(KAFKA)
consumer = Consumer(KAFKA | {"group.id": ROLE, "enable.auto.commit": False, "auto.offset.reset": "earliest"})
consumer.subscribe(["credits" if ROLE == "encoder" else "encoded"])

while True:
    message = consumer.poll(1.0)
    if message is None or message.error():
        continue
    if ROLE == "encoder":
        producer.produce("encoded", encode(json.loads(message.value()), CONTEXT))
        producer.flush()
    else:
        database.execute("update wallet set balance = balance + %(amount)s", decode(message.value(), CONTEXT))
    consumer.commit(message, asynchronous=False)
