"""What groups cost between rare writes, and how fast they detect a failure then."""

import random
import re
import statistics
import time
import urllib.request
from collections.abc import Callable

from brokers import Process, wait_for

from .clients import SPREAD
from .deployment import Deployment
from .rig import Figures, child
from .usage import CpuMeter

PARTITIONS, FAULTS = 12, 7
# Long enough for the metadata quorum to become idle.
CALM_SECONDS = 2
# A shorter pause would count as a stall, and lengthen the next election timeouts.
OUTAGE_SECONDS = 3.2
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def between_writes(brokers: Deployment) -> Figures:
    """Each of 1,000 partitions gets a record, and the second that follows is measured."""
    def cpu_ms(seconds: float) -> float:
        meter = CpuMeter(brokers.pids)
        time.sleep(seconds)
        return 1e3 * meter.seconds / seconds

    def after_writes() -> float:
        brokers.load("produce", topic, "-n 1000 -s 10 --spread")
        time.sleep(0.2)
        return cpu_ms(1)

    topic = brokers.topic(1000, "rare")
    between = statistics.median([after_writes() for _ in range(10)][3:])
    time.sleep(25)  # until the logs' files are closed
    return {"cpu_ms": between, "asleep_cpu_ms": statistics.median(cpu_ms(1) for _ in range(7))}


def leaderships(broker: Process) -> tuple[int, int]:
    """Of partitions, and of the metadata quorum."""
    with HTTP.open(f"http://{broker.config['http.bind']}/metrics", timeout=10) as response:
        page = response.read().decode()

    def gauge(name: str) -> int:
        return sum(int(float(value)) for value in re.findall(rf"^{name}(?:{{.*}})? (\S+)", page, re.MULTILINE))

    return gauge("broker_replication_leaders"), gauge("broker_metadata_leader")


def milliseconds_until(brokers: list[Process], wanted: tuple[int, int], started: float) -> list[float]:
    """Until these brokers together have the wanted leaderships of each kind."""
    times: dict[int, float] = {}

    def are_reached() -> bool:
        counts = [leaderships(broker) for broker in brokers]
        for kind in 0, 1:
            if sum(each[kind] for each in counts) == wanted[kind]:
                times.setdefault(kind, 1e3 * (time.monotonic() - started))
        return len(times) == 2

    wait_for("the leaderships to move", 30, are_reached, 0.01)
    return [times[0], times[1]]


def detection(brokers: Deployment) -> Figures:
    """Each partition gets a record per second. The victim leads the metadata quorum, and some partitions."""
    def strike(fault: Callable[[Process, list[Process]], list[float]]) -> list[float]:
        brokers.wait_in_sync(topic)
        everyone = list(brokers.cluster.brokers.values())
        wait_for("every broker to lead partitions", 60, lambda: all(leaderships(each)[0] > 2 for each in everyone))
        time.sleep(CALM_SECONDS + random.random())
        victim = next(broker for broker in everyone if leaderships(broker)[1])
        times = fault(victim, [broker for broker in everyone if broker is not victim])
        for broker in everyone:
            broker.wait_ready()
        return times

    def kill(victim: Process, others: list[Process]) -> list[float]:
        started = time.monotonic()
        victim.kill()
        times = milliseconds_until(others, (PARTITIONS, 1), started)
        victim.start()
        return times

    def freeze(frozen: list[Process], watched: list[Process], wanted: tuple[int, int]) -> list[float]:
        started = time.monotonic()
        for broker in frozen:
            broker.pause()
        try:
            times = milliseconds_until(watched, wanted, started)
            time.sleep(max(0, started + OUTAGE_SECONDS - time.monotonic()))
            return times
        finally:
            for broker in frozen:
                broker.resume()

    faults: dict[str, Callable[[Process, list[Process]], list[float]]] = {
        "kill": kill,
        "silent": lambda victim, others: freeze([victim], others, (PARTITIONS, 1)),
        "cut_off": lambda victim, others: freeze(others, [victim], (0, 0))}
    topic, figures = brokers.topic(PARTITIONS, "detection"), {}
    with child(*brokers.client("paced", topic, f"-r {PARTITIONS} -d 3600 --spread {SPREAD}")):
        for name, fault in faults.items():
            partitions, metadata = zip(*(strike(fault) for _ in range(FAULTS)), strict=True)
            figures |= {f"{name}_ms": statistics.median(partitions), f"{name}_metadata_ms": statistics.median(metadata)}
    return figures
