"""A Celery application. BROKER_URL has the brokers; the argument is worker, calls, or a file that ends a stream.

With LEDGER set, it uses confirms and late acknowledgements, and its tasks append their numbers to that file.
"""
import itertools
import os
import sys
import time
from typing import Any

from celery import Celery

LEDGER = os.environ.get("LEDGER", "")
app = Celery("shop", broker=os.environ["BROKER_URL"], backend=None if LEDGER else "rpc://")
if LEDGER:
    app.conf.update(broker_transport_options={"confirm_publish": True}, task_acks_late=True)


@app.task(name="add")
def add(left: int, right: int) -> int:
    return left + right


@app.task(name="flaky", bind=True)
def flaky(task: Any) -> int:
    if task.request.retries < 2:
        raise task.retry(countdown=0.1)
    return task.request.retries


@app.task(name="record")
def record(number: int, suffix: str = "") -> None:
    with open(LEDGER + suffix, "a") as ledger:
        ledger.write(f"{number}\n")


def call_tasks() -> None:
    # The worker holds these unacknowledged, and raises its prefetch for each.
    for _ in range(20):
        add.apply_async((0, 0), countdown=3600)
    results = [add.delay(number, 1) for number in range(10)]
    assert [result.get() for result in results] == list(range(1, 11))
    assert (add.s(1, 2) | add.s(3))().get() == 6
    assert flaky.delay().get() == 2
    while not (replies := app.control.ping(timeout=5, limit=1)):
        pass
    assert replies == [{"one@test": {"ok": "pong"}}], replies


def stream(stop_file: str) -> None:
    for number in itertools.takewhile(lambda _: not os.path.exists(stop_file), itertools.count()):
        try:
            record.delay(number)
            record(number, ".confirmed")
        except Exception as error:
            print(f"task {number} was not confirmed: {error!r}", file=sys.stderr)
        time.sleep(0.05)


if sys.argv[1] == "worker":
    app.worker_main(["worker", "--concurrency=1", "--hostname=one@test"])
elif sys.argv[1] == "calls":
    call_tasks()
else:
    stream(sys.argv[1])
