"""URLS CA_FILE LEDGER: publishes and consumes until LEDGER.stop exists, and reconnects as a pika application must."""
import itertools
import os
import ssl
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pika

URLS, CA_FILE, LEDGER = sys.argv[1:]
numbers = itertools.count()


def parameters(url: str) -> pika.URLParameters:
    result = pika.URLParameters(url)
    result.ssl_options = pika.SSLOptions(ssl.create_default_context(cafile=CA_FILE))
    return result


def record(name: str, body: bytes) -> None:
    with open(f"{LEDGER}.{name}", "ab") as file:
        file.write(body + b"\n")


def publish(channel: Any) -> None:
    channel.confirm_delivery()
    while not os.path.exists(f"{LEDGER}.pause"):
        body = str(next(numbers)).encode()
        channel.basic_publish("", "work", body, pika.BasicProperties(delivery_mode=2), mandatory=True)
        record("confirmed", body)
        time.sleep(0.02)


def consume(channel: Any) -> None:
    for method, _, body in channel.consume("work", inactivity_timeout=0.2):
        if os.path.exists(f"{LEDGER}.stop"):
            return
        if method:
            record("handled", body)
            channel.basic_ack(method.delivery_tag)


def run(work: Callable[[Any], None]) -> None:
    while not os.path.exists(f"{LEDGER}.stop"):
        try:
            with pika.BlockingConnection([parameters(url) for url in URLS.split(",")]) as connection:
                channel = connection.channel()
                channel.queue_declare("work", durable=True)
                work(channel)
                return
        except (pika.exceptions.AMQPError, OSError):
            time.sleep(0.2)


with ThreadPoolExecutor() as pool:
    list(pool.map(run, [publish, consume]))
