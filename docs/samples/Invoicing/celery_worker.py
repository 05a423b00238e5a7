#!/usr/bin/python3
"""A Celery worker that appends the id of each order to the file $INVOICES, or invoices.txt."""

import argparse
import os
import sys
import time

from celery import Celery

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--send", action="store_true", help="instead, send a task for each id on standard input")
parser.add_argument("--bug", choices=["early-ack"])
options = parser.parse_args()

app = Celery("invoicing", broker=os.environ.get("BROKER_AMQP_URLS", "amqp://localhost").split(","))
app.conf.broker_transport_options = {"confirm_publish": True}

# Bug: by default, Celery acknowledges a task before it runs, so a crash loses the running tasks.
if not options.bug:
    app.conf.update(task_acks_late=True, task_reject_on_worker_lost=True)


def invoice(order: int) -> None:
    time.sleep(0.1)  # Stands for a call to a tax service.
    with open(os.environ.get("INVOICES", "invoices.txt"), "a") as invoices:
        invoices.write(f"{order}\n")


task = app.task(invoice, name="invoice")
if options.send:
    for line in sys.stdin:
        task.delay(int(line))
else:
    # Celery's mingle step ends the worker if a single connection attempt times out.
    app.worker_main(["worker", "--concurrency=4", "--without-mingle"])
