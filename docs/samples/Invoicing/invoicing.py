#!/usr/bin/python3
"""Writes an invoice for each order: in two correct ways, and in others that fail only under faults."""

import argparse
import contextlib
import json
import os
import signal
import threading
import time
from collections.abc import Callable, Iterator

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Message, Producer

BROKERS = {
    "bootstrap.servers": os.environ.get("BROKER_BOOTSTRAP", "localhost:9092"),
    # Leave a dead host within 15 s: see docs/develop/client-timeouts.md.
    "socket.timeout.ms": 4000,
    "socket.connection.setup.timeout.ms": 3000,
}
CONSUMER = BROKERS | {
    "group.id": "invoicing",
    "auto.offset.reset": "earliest",
    "enable.auto.commit": False,
    "coordinator.query.interval.ms": 3000,
}
PRODUCER = BROKERS | {"enable.idempotence": True, "message.timeout.ms": 0}
TRANSACTIONAL = BROKERS | {"transactional.id": f"invoicing-{os.environ.get('CHAOS_INSTANCE', os.uname().nodename)}"}
stopping = threading.Event()


def batches(consumer: Consumer, **callbacks: Callable[..., object]) -> Iterator[list[Message]]:
    """Yields orders until SIGTERM. A batch never spans a rebalance."""
    batch: list[Message] = []
    consumer.subscribe(["orders"], **{"on_revoke": lambda *_: batch.clear(), **callbacks})
    while not stopping.is_set():
        time.sleep(0.1)
        while len(batch) < 500 and (order := consumer.poll(0)) is not None:
            if not order.error():
                batch.append(order)
        if batch:
            yield batch
            batch.clear()


def send(producer: Producer, orders: list[Message]) -> None:
    for order in orders:
        invoice = {"id": json.loads(order.value())["id"], "status": "invoiced"}
        producer.produce("invoices", json.dumps(invoice), order.key())
    producer.poll(0)


def commit(consumer: Consumer) -> None:
    # After a failure, either the next commit covers these offsets or the records are processed again.
    with contextlib.suppress(KafkaException):
        consumer.commit(asynchronous=False)


def relay(consumer: Consumer, producer: Producer, **callbacks: Callable[..., object]) -> None:
    for orders in batches(consumer, **callbacks):
        send(producer, orders)
        producer.flush()
        commit(consumer)


def relay_in_bulk(consumer: Consumer, producer: Producer) -> None:
    """Waits for the acknowledgements and commits only once in 50 batches."""
    for number, orders in enumerate(batches(consumer)):
        send(producer, orders)
        if number % 50 == 0:
            producer.flush()
            commit(consumer)


def transact(after_abort: Callable[[Consumer], None]) -> None:
    consumer, producer = Consumer(CONSUMER), Producer(TRANSACTIONAL)
    producer.init_transactions()
    for orders in batches(consumer):
        producer.begin_transaction()
        try:
            send(producer, orders)
            offsets = consumer.position(consumer.assignment())
            producer.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata())
            producer.commit_transaction()
        except KafkaException:
            producer.abort_transaction()
            after_abort(consumer)


def rewind(consumer: Consumer) -> None:
    committed = consumer.committed(consumer.assignment())
    for partition in committed:
        if partition.offset < 0:
            partition.offset = OFFSET_BEGINNING
        consumer.seek(partition)


def exactly_once() -> None:
    """Correct: the invoices and the group's offsets are committed in one transaction."""
    transact(rewind)


def at_least_once() -> None:
    """Correct: offsets are committed after their invoices are acknowledged."""
    relay(Consumer(CONSUMER), Producer(PRODUCER))


def auto_commit() -> None:
    """Bug: the consumer also commits in the background, whether or not the invoices are stored."""
    relay(Consumer(CONSUMER | {"enable.auto.commit": True}), Producer(PRODUCER))


def buffered_output() -> None:
    """Bug: orders are collected in memory, but their offsets are committed at once."""
    consumer, producer = Consumer(CONSUMER), Producer(PRODUCER)
    collected: list[Message] = []
    for orders in batches(consumer):
        collected += orders
        if len(collected) >= 50:
            send(producer, collected)
            producer.flush()
            collected.clear()
        commit(consumer)
    send(producer, collected)
    producer.flush()


def ignored_error() -> None:
    """Bug: flush() also returns when a write has timed out, and nothing reads the delivery reports."""
    relay(Consumer(CONSUMER), Producer(PRODUCER | {"message.timeout.ms": 5000}))


def expired_write() -> None:
    """Bug: the same with a timeout that only a long outage reaches."""
    relay(Consumer(CONSUMER), Producer(PRODUCER | {"message.timeout.ms": 30000}))


def flush_timeout() -> None:
    """Bug: flush() returns after its timeout, while the invoices are still only in memory."""
    consumer, producer = Consumer(CONSUMER), Producer(PRODUCER)
    for orders in batches(consumer):
        send(producer, orders)
        producer.flush(20)
        commit(consumer)


def latest_offset() -> None:
    """Bug: after a crash before the group's first commit, the consumer skips the orders that are waiting."""
    relay(Consumer(CONSUMER | {"auto.offset.reset": "latest"}), Producer(PRODUCER))


def first_offset() -> None:
    """Bug: the filter for repeated records starts at offset 0 instead of -1, so it drops each partition's first."""
    consumer, producer = Consumer(CONSUMER), Producer(PRODUCER)
    last_sent: dict[int, int] = {}
    for orders in batches(consumer):
        new = [order for order in orders if order.offset() > last_sent.get(order.partition(), 0)]
        send(producer, new)
        producer.flush()
        last_sent |= {order.partition(): order.offset() for order in new}
        commit(consumer)


def commit_on_exit() -> None:
    """Bug: the shutdown commits without a flush."""
    consumer = Consumer(CONSUMER)
    relay_in_bulk(consumer, Producer(PRODUCER))
    commit(consumer)


def unordered_retry() -> None:
    """Bug: without idempotence, a later write can overtake one that is retried."""
    relay_in_bulk(Consumer(CONSUMER), Producer(PRODUCER | {"enable.idempotence": False}))


def crash_on_revoke() -> None:
    """Bug: the callback commits although nothing new was consumed, and does not catch the error."""
    relay(Consumer(CONSUMER), Producer(PRODUCER), on_revoke=lambda consumer, _: consumer.commit(asynchronous=False))


def no_rewind() -> None:
    """Bug: after an abort, the consumer continues after the aborted batch."""
    transact(lambda _: None)


def offsets_outside() -> None:
    """Bug: the offsets are committed after the transaction instead of in it."""
    consumer, producer = Consumer(CONSUMER), Producer(TRANSACTIONAL)
    producer.init_transactions()
    for orders in batches(consumer):
        producer.begin_transaction()
        send(producer, orders)
        producer.commit_transaction()
        commit(consumer)


def start(description: str | None, *bugs: str) -> str | None:
    """For the other services of this folder: handles SIGTERM, and returns the bug that is switched on."""
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("--bug", choices=bugs)
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    bug: str | None = parser.parse_args().bug
    return bug


def main() -> None:
    services = [auto_commit, buffered_output, ignored_error, commit_on_exit, unordered_retry, crash_on_revoke,
                no_rewind, offsets_outside, expired_write, flush_timeout, latest_offset, first_offset]
    bugs = {service.__name__.replace("_", "-"): service for service in services}
    parser = argparse.ArgumentParser(description=__doc__)
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--at-least-once", action="store_true")
    choice.add_argument("--bug", choices=bugs)
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    bugs.get(options.bug, at_least_once if options.at_least_once else exactly_once)()


if __name__ == "__main__":
    main()
