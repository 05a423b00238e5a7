#!/usr/bin/python3
"""Writes an Avro invoice for each Avro order, with the schemas in the registry."""

import functools
import io
import itertools
import json
import os
import struct
import time
import urllib.request
from typing import Any

import avro.io
import avro.schema
from confluent_kafka import Consumer, Producer

from invoicing import CONSUMER, PRODUCER, batches, commit, start

REGISTRIES = itertools.cycle(os.environ.get("BROKER_REGISTRY_URLS", "http://localhost:8081").split(","))
HEADER = struct.Struct(">bI")
INVOICE = json.dumps({
    "type": "record",
    "name": "Invoice",
    "fields": [{"name": "id", "type": "long"}, {"name": "tax", "type": "int"}],
})


def registry(path: str, body: dict[str, str] | None = None) -> Any:
    data = json.dumps(body).encode() if body else None
    while True:
        request = urllib.request.Request(next(REGISTRIES) + path, data, {"Content-Type": "application/json"})
        try:
            with urllib.request.urlopen(request, timeout=5) as response:
                return json.load(response)
        except OSError as error:
            print(f"retrying {path}: {error}", flush=True)
            time.sleep(0.5)


@functools.cache
def schema(schema_id: int) -> Any:
    return avro.schema.parse(registry(f"/schemas/ids/{schema_id}")["schema"])


def decode(value: bytes) -> Any:
    reader = avro.io.DatumReader(schema(HEADER.unpack_from(value)[1]))
    return reader.read(avro.io.BinaryDecoder(io.BytesIO(value[HEADER.size:])))


def encode(schema_id: int, datum: dict[str, int]) -> bytes:
    output = io.BytesIO()
    avro.io.DatumWriter(schema(schema_id)).write(datum, avro.io.BinaryEncoder(output))
    return HEADER.pack(0, schema_id) + output.getvalue()


has_bug = start(__doc__, "no-flush")
invoice_schema = registry("/subjects/invoices-value/versions", {"schema": INVOICE})["id"]
consumer, producer = Consumer(CONSUMER), Producer(PRODUCER)
for records in batches(consumer):
    for record in records:
        order = decode(record.value())
        invoice = {"id": order["id"], "tax": order["cents"] // 5}
        producer.produce("invoices", encode(invoice_schema, invoice), record.key())
    if has_bug:
        producer.poll(0)  # Bug: produce() only queues a record, and poll() does not wait for it.
    else:
        producer.flush()
    commit(consumer)
producer.flush()
consumer.close()
