"""LIBRARY ADDRESSES NAME SETTINGS TOPIC:PARTITIONS...: clients that work until standard input closes.

Prints "ok OPERATION KEY" for each success, and "error OPERATION TEXT" for each error that reaches the application.
"""

import itertools
import json
import os
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

import confluent_kafka
import kafka
from proton import Message
from proton.handlers import MessagingHandler
from proton.reactor import Container

LIBRARY, ADDRESSES, NAME = sys.argv[1:4]
SETTINGS = json.loads(sys.argv[4])
PAUSE = 0.5
values = (f"{NAME}-{number}".encode() for number in itertools.count())
lock = threading.Lock()


def next_value() -> bytes:
    with lock:
        return next(values)


def report(operation: str, key: str, error: object = None) -> None:
    os.write(1, (f"error {operation} {error!r}\n" if error else f"ok {operation} {key}\n").encode())


def repeat(operation: str, step: Callable[[], object]) -> None:
    def loop() -> None:
        while True:
            try:
                step()
            except (confluent_kafka.KafkaException, kafka.errors.KafkaError) as error:
                report(operation, "", error)
                time.sleep(PAUSE)

    threading.Thread(target=loop, daemon=True).start()


def rdkafka_producer(topic: str, partitions: range) -> None:
    producer = confluent_kafka.Producer({"bootstrap.servers": ADDRESSES, "enable.idempotence": True, **SETTINGS})

    def delivered(error: object, record: Any) -> None:
        report("write", f"{topic}/{record.partition()}", error)

    def step() -> None:
        for partition in partitions:
            producer.produce(topic, next_value(), partition=partition, on_delivery=delivered)
        time.sleep(PAUSE)
        producer.poll(0)

    repeat("write", step)


def rdkafka_transactor(topic: str, partitions: range, name: str) -> None:
    producer = confluent_kafka.Producer({"bootstrap.servers": ADDRESSES, "transactional.id": name, **SETTINGS})
    producer.init_transactions()

    def step() -> None:
        producer.begin_transaction()
        for partition in partitions:
            producer.produce(topic, next_value(), partition=partition)
        producer.commit_transaction()
        report("transact", f"{topic}/{name}")
        time.sleep(PAUSE)

    repeat("transact", step)


def rdkafka_member(topic: str, group: str) -> None:
    consumer = confluent_kafka.Consumer({
        "bootstrap.servers": ADDRESSES, "group.id": group, "isolation.level": "read_uncommitted",
        "auto.commit.interval.ms": 1000, "on_commit": lambda error, _: error or report("commit", f"{topic}/{group}"),
        **SETTINGS})
    consumer.subscribe([topic])

    def step() -> None:
        for record in consumer.consume(1000, PAUSE):
            report("read", f"{topic}/{group}/{record.partition()}", record.error())

    repeat("read", step)


def pure_producer(topic: str, partitions: range) -> None:
    producer = kafka.KafkaProducer(bootstrap_servers=ADDRESSES, acks="all", retries=1000, **SETTINGS)

    def step() -> None:
        for partition in partitions:
            sent = producer.send(topic, next_value(), partition=partition)
            sent.add_callback(lambda record: report("write", f"{topic}/{record.partition}"))
            sent.add_errback(lambda error: report("write", "", error))
        time.sleep(PAUSE)

    repeat("write", step)


def pure_consumer(topic: str, group: str | None) -> None:
    consumer = kafka.KafkaConsumer(
        topic, bootstrap_servers=ADDRESSES, group_id=group, enable_auto_commit=False, fetch_min_bytes=100_000,
        **SETTINGS)

    def step() -> None:
        batches = consumer.poll(500)
        for each in batches:
            report("read" if group else "read-alone", f"{topic}/{group}/{each.partition}")
        if batches and group:
            consumer.commit()
            report("commit", f"{topic}/{group}")

    repeat("read", step)


class Messenger(MessagingHandler):
    """Sends to a queue and receives from it, through the first address until that fails."""

    def on_start(self, event: Any) -> None:
        self.container = event.container
        self.addresses = itertools.cycle(ADDRESSES.split(","))
        self.connect()
        self.container.schedule(PAUSE, self)

    def on_disconnected(self, event: Any) -> None:
        # This is called twice for each connection.
        if event.connection == self.sender.connection:
            self.connect()

    def connect(self) -> None:
        connection = self.container.connect(next(self.addresses), **SETTINGS)
        self.sender = self.container.create_sender(connection, NAME)
        self.container.create_receiver(connection, NAME)

    def on_timer_task(self, _: Any) -> None:
        if self.sender.credit:
            self.sender.send(Message(next_value(), durable=True))
        self.container.schedule(PAUSE, self)

    def on_accepted(self, _: Any) -> None:
        report("write", "queue")

    def on_message(self, _: Any) -> None:
        report("read", "queue")


def start(topic: str, partitions: range) -> None:
    # Consecutive names have consecutive hashes, so each of three coordinators gets one.
    names = [f"{NAME}-{topic}-{letter}" for letter in "abc"]
    if LIBRARY == "librdkafka":
        rdkafka_producer(topic, partitions)
        for name in names:
            rdkafka_member(topic, name)
            rdkafka_transactor(topic, partitions, name)
    else:
        pure_producer(topic, partitions)
        for group in [None, *names]:
            pure_consumer(topic, group)


def main() -> None:
    if LIBRARY == "proton":
        threading.Thread(target=Container(Messenger()).run, daemon=True).start()
    for argument in sys.argv[5:]:
        topic, count = argument.split(":")
        start(topic, range(int(count)))
    sys.stdin.read()
    os._exit(0)


if __name__ == "__main__":
    main()
