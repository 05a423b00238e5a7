#!/usr/bin/python3
"""Stores an invoice in PostgreSQL for each order. PGHOST and the other libpq variables select the database."""

import json

import psycopg2
from confluent_kafka import Consumer

from invoicing import CONSUMER, batches, commit, start

# Bug: without the constraint, an order that is delivered again gets a second invoice.
constraint = "" if start(__doc__, "no-unique-key") else "UNIQUE"

database = psycopg2.connect("")
with database, database.cursor() as cursor:
    cursor.execute(f"CREATE TABLE IF NOT EXISTS invoices (number serial PRIMARY KEY, order_id bigint {constraint})")

consumer = Consumer(CONSUMER)
for orders in batches(consumer):
    ids = [json.loads(order.value())["id"] for order in orders]
    with database, database.cursor() as cursor:
        cursor.execute("INSERT INTO invoices (order_id) SELECT unnest(%s) ON CONFLICT DO NOTHING", [ids])
    commit(consumer)
consumer.close()
