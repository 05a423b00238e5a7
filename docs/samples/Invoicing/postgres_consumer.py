#!/usr/bin/python3
"""Stores an invoice in PostgreSQL for each order."""

import json
import time

import psycopg2
from confluent_kafka import Consumer

from database import transaction
from invoicing import CONSUMER, batches, commit, start


def store(ids: list[int]) -> bool:
    try:
        with transaction() as cursor:
            cursor.execute("INSERT INTO invoices (order_id) SELECT unnest(%s) ON CONFLICT DO NOTHING", [ids])
        return True
    except psycopg2.Error as error:
        print(f"cannot store the orders {ids}: {error}", flush=True)
        return False


bug = start(__doc__, "no-unique-key", "swallowed-error")

# Bug: without the constraint, an order that is delivered again gets a second invoice.
constraint = "" if bug == "no-unique-key" else "UNIQUE"
with transaction() as setup:
    setup.execute(f"CREATE TABLE IF NOT EXISTS invoices (number serial PRIMARY KEY, order_id bigint {constraint})")

consumer = Consumer(CONSUMER)
for orders in batches(consumer):
    order_ids = [json.loads(order.value())["id"] for order in orders]
    if bug == "swallowed-error":
        store(order_ids)  # Bug: a database error is only logged, and the offsets are committed.
    else:
        while not store(order_ids):
            time.sleep(0.5)
    commit(consumer)
consumer.close()
