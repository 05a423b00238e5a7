#!/usr/bin/python3
"""Creates invoices in PostgreSQL, and publishes those that are not marked as sent."""

import json

import psycopg2
from confluent_kafka import Producer

from invoicing import PRODUCER, start, stopping

has_bug = start(__doc__, "marked-first")
database, producer = psycopg2.connect(""), Producer(PRODUCER)
cursor = database.cursor()
cursor.execute("CREATE TABLE IF NOT EXISTS invoices (id uuid PRIMARY KEY, sent boolean)")
while not stopping.wait(0.1):
    cursor.execute("INSERT INTO invoices VALUES (gen_random_uuid(), false)")
    database.commit()

    cursor.execute("UPDATE invoices SET sent = true WHERE NOT sent RETURNING id")
    for (invoice,) in cursor.fetchall():
        producer.produce("invoices", json.dumps({"id": invoice}))
    if has_bug:
        database.commit()  # Bug: the rows count as sent before the brokers have stored them.
    producer.flush()
    database.commit()
