"""Demonstrates load leveling: a shop receives orders faster than it can process payments.

  scripts/demo-orders [--orders N] [--rate R]

Starts three brokers of its own, and three programs with a stock Kafka client:

  order service     accepts a burst of orders without waiting for the other services
  payment service   three instances that share the orders (point to point), each at its own slow pace;
                    one of them is killed while processing
  analytics         gets every order as well (publish/subscribe)

It then checks that every order was paid exactly once, and cleans up. It takes less than a minute.
The programs are short, and worth reading: scripts/lib/orders/*_service.py
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
import threading
import time

HERE = os.path.dirname(os.path.realpath(__file__))
sys.path.insert(0, os.path.dirname(HERE))
from brokers import wait_for  # noqa: E402
from chaos import CheckFailed, create_topic, fresh_cluster, leader_of, run  # noqa: E402
from confluent_kafka import OFFSET_BEGINNING, Consumer, TopicPartition  # noqa: E402

PARTITIONS, INSTANCES, VICTIM = 6, 3, 2
BAR = 34
COLOURS = sys.stdout.isatty() and "NO_COLOR" not in os.environ


def paint(colour, text):
    return f"\033[{colour}m{text}\033[0m" if COLOURS else text


def tell(mark, text, colour="1"):
    print(paint(colour, f"  {mark} {text}"), flush=True)


class Service:
    """A program of the shop. It prints a number now and then; the last one counts."""

    def __init__(self, name, script, *arguments):
        self.name, self.count, self.told_at, self.errors = name, 0, [], tempfile.TemporaryFile()
        self.process = subprocess.Popen(
            [sys.executable, os.path.join(HERE, f"{script}_service.py"), *map(str, arguments)],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=self.errors, text=True)
        self.reading = threading.Thread(target=self.read, daemon=True)
        self.reading.start()

    def read(self):
        for line in self.process.stdout:
            self.told_at.append(time.monotonic())
            self.count = int(line)

    def wait_for_more(self):
        """Until it tells of something new."""
        told = len(self.told_at)
        wait_for(f"{self.name} to go on", 60, lambda: self.check() or len(self.told_at) > told, 0.005)

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.reading.join()

    def check(self):
        """None, if all is well."""
        if self.process.poll():
            self.errors.seek(0)
            raise CheckFailed(f"{self.name} exited unexpectedly:\n{self.errors.read().decode(errors='replace')}")


class Ledger:
    """All payments, as anybody sees them who asks for committed records only; or all that were ever written."""

    def __init__(self, bootstrap, isolation="read_committed"):
        self.payments, self.at_end = [], set()
        self.consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "ledger", "enable.auto.commit": False,
                                  "isolation.level": isolation, "enable.partition.eof": True, "log_level": 0})
        self.consumer.assign([TopicPartition("payments", each, OFFSET_BEGINNING) for each in range(PARTITIONS)])

    def read(self, seconds):
        """What comes within this time."""
        deadline = time.monotonic() + seconds
        while (left := deadline - time.monotonic()) > 0:
            for message in self.consumer.consume(500, min(left, 0.1)):
                if message.error():
                    self.at_end.add(message.partition())
                else:
                    self.payments.append(json.loads(message.value()))

    def read_all(self):
        while len(self.at_end) < PARTITIONS:
            self.read(0.1)
        self.consumer.close()
        return self.payments


class Shop:
    """The services at work, and one line a second that says how far they are."""

    def __init__(self, bootstrap, orders, rate):
        self.orders, self.rate = orders, rate
        self.ledger = Ledger(bootstrap)
        self.analytics = Service("analytics", "analytics", bootstrap)
        names = {number: f"payment-{number}" for number in range(1, INSTANCES + 1)}
        self.payment = {number: Service(name, "payment", bootstrap, name, rate) for number, name in names.items()}
        for service in [self.analytics, *self.payment.values()]:
            wait_for(f"{service.name} to begin", 60, lambda service=service: service.check() or service.told_at)
        self.started = time.monotonic()
        self.order = Service("the order service", "order", bootstrap, orders)

    @property
    def services(self):
        return [self.order, self.analytics, *self.payment.values()]

    @property
    def paid(self):
        return len(self.ledger.payments)

    def work(self):
        """One second of it."""
        before, began = self.paid, time.monotonic()
        self.ledger.read(1)
        for service in self.services:
            service.check()
        waiting = max(0, self.order.count - self.paid)
        bar = "█" * -(-waiting * BAR // self.orders)
        speed = (self.paid - before) / (time.monotonic() - began)
        print(f"{time.monotonic() - self.started:5.0f} s {self.order.count:9,} {self.analytics.count:10,}"
              f" {self.paid:7,} {speed:6.0f}/s {waiting:8,} {paint('33', bar)}", flush=True)

    def lose_one(self):
        victim = self.payment.pop(VICTIM)
        victim.wait_for_more()
        time.sleep(0.3)  # so it has begun the next ones
        victim.kill()
        tell("✗", f"{victim.name} is killed (SIGKILL) while processing. The others will take over.", "31")

    def run(self, seconds):
        print("\n   time   ordered  analytics    paid    speed  waiting to be paid")
        deadline = time.monotonic() + seconds
        while self.paid < self.orders or self.analytics.count < self.orders:
            self.work()
            if VICTIM in self.payment and self.paid > self.orders / 4:
                self.lose_one()
            if time.monotonic() > deadline:
                raise CheckFailed(f"after {seconds:.0f} s {self.orders - self.paid} orders are still not paid")
        return time.monotonic() - self.started

    def close(self):
        for service in self.services:
            service.kill()
        self.ledger.consumer.close()


def judge(bootstrap, shop, seconds):
    """Every order that was taken, against every payment that is there."""
    wanted = read_orders(bootstrap)
    paid = Ledger(bootstrap).read_all()
    written = Ledger(bootstrap, "read_uncommitted").read_all()
    amounts = {payment["order"]: payment["cents"] for payment in paid}
    twice, missing = len(paid) - len(amounts), len(wanted.keys() - amounts.keys())
    print()
    burst = shop.order.told_at[-1] - shop.order.told_at[0]
    tell("•", f"{shop.orders:,} orders were taken in {burst:.1f} s and paid in {seconds:.0f} s: the rest waited in the "
              "log, and no service was overloaded.", "0")
    if len(written) > len(paid):
        tell("•", f"{len(written) - len(paid)} payments were begun and not committed when payment-{VICTIM} died. They "
                  "were aborted and retried.", "0")
    if twice or missing or amounts != wanted:
        raise CheckFailed(f"{missing} orders were not paid, {twice} payments are duplicates")
    tell("✓", f"Every order was paid, and none twice: {sum(amounts.values()) / 100:,.2f} € for {len(paid):,} orders.",
         "32")
    tell("✓", f"Analytics got all {shop.analytics.count:,} orders too.", "32")


def read_orders(bootstrap):
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": "ledger", "enable.partition.eof": True,
                         "log_level": 0})
    consumer.assign([TopicPartition("orders", each, OFFSET_BEGINNING) for each in range(PARTITIONS)])
    orders, ends = {}, 0
    while ends < PARTITIONS:
        for message in consumer.consume(500, 0.1):
            if message.error():
                ends += 1
            else:
                order = json.loads(message.value())
                orders[order["order"]] = order["cents"]
    consumer.close()
    return orders


def main():
    parser = argparse.ArgumentParser(
        prog="scripts/demo-orders", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--orders", type=int, default=2000, metavar="N", help="the number of orders (2000)")
    parser.add_argument("--rate", type=float, default=40, metavar="R", help="payments per second per instance (40)")
    arguments = parser.parse_args()
    if arguments.orders < 1 or arguments.rate <= 0:
        parser.error("--orders and --rate must be positive")
    print("Starting three brokers (building first if the source has changed) ...", flush=True)
    # A member that died is missed after 3 s instead of 6, so that nobody has to wait for the end of a demonstration.
    settings = {"group.min.session.timeout.ms": 3000,
                "group.initial.rebalance.delay.ms": 500}
    with fresh_cluster(overrides=settings) as cluster:
        for topic in ("orders", "payments"):
            create_topic(cluster, topic, PARTITIONS)
            leader_of(cluster, topic, PARTITIONS - 1)
        shop = Shop(cluster.bootstrap, arguments.orders, arguments.rate)
        tell("•", f"{arguments.orders:,} orders come at once. {INSTANCES} payment instances share them, each can pay "
                  f"{arguments.rate:g} a second. Analytics gets them too.", "0")
        try:
            seconds = shop.run(60 + 3 * arguments.orders / (arguments.rate * (INSTANCES - 1)))
            judge(cluster.bootstrap, shop, seconds)
        finally:
            shop.close()


run(main)
