"""What groups cost between rare writes, and how fast they detect a failure then."""

import random
import re
import statistics
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path

from brokers import Process, wait_for

from .clients import SPREAD
from .deployment import Deployment
from .rig import Figures, child
from .usage import CpuMeter

PARTITIONS, FAULTS = 12, 5
# Long enough for the metadata quorum to become idle.
CALM_SECONDS = 2
# A shorter pause would count as a stall, and lengthen the next election timeouts.
OUTAGE_SECONDS = 3.2
# For a partition, and for the metadata quorum. Metrics would be too coarse, because a scrape is cached.
ELECTED = ": elected leader in term", "Elected metadata leader in term"
DEPOSED = ": lost leadership in term", "Lost the metadata leadership"
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def between_writes(brokers: Deployment) -> Figures:
    """Each of 1,000 partitions gets a record, and the second that follows is measured."""
    def cpu_ms(seconds: float) -> float:
        meter = CpuMeter(brokers.pids)
        time.sleep(seconds)
        return 1e3 * meter.seconds / seconds

    def after_writes() -> float:
        brokers.load("produce", topic, "-n 1000 -s 24 --spread")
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


def time_fault(inject: Callable[[], None], watched: list[Process], messages: tuple[str, str],
               counts: tuple[int, int]) -> list[float]:
    """The milliseconds until these brokers together have logged each message that often."""
    starts = {Path(broker.log_file): Path(broker.log_file).stat().st_size for broker in watched}
    times: dict[int, float] = {}

    def are_logged() -> bool:
        logged = b"".join(file.read_bytes()[start:] for file, start in starts.items()).decode(errors="replace")
        for kind, message in enumerate(messages):
            if logged.count(message) >= counts[kind]:
                times.setdefault(kind, 1e3 * (time.monotonic() - started))
        return len(times) == len(messages)

    started = time.monotonic()
    inject()
    wait_for("the leaderships to move", 30, are_logged, 0.005)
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
        times = time_fault(victim.kill, others, ELECTED, leaderships(victim))
        victim.start()
        return times

    def freeze(frozen: list[Process], watched: list[Process], messages: tuple[str, str],
               counts: tuple[int, int]) -> list[float]:
        def pause() -> None:
            for broker in frozen:
                broker.pause()

        try:
            times = time_fault(pause, watched, messages, counts)
            time.sleep(max(0, OUTAGE_SECONDS - max(times) / 1e3))
            return times
        finally:
            for broker in frozen:
                broker.resume()

    faults: dict[str, Callable[[Process, list[Process]], list[float]]] = {
        "kill": kill,
        "silent": lambda victim, others: freeze([victim], others, ELECTED, leaderships(victim)),
        "cut_off": lambda victim, others: freeze(others, [victim], DEPOSED, leaderships(victim))}
    topic = brokers.topic(PARTITIONS, "detection")
    figures: Figures = {}
    with child(*brokers.client("paced", topic, f"-r {PARTITIONS} -d 3600 --spread {SPREAD}")):
        for name, fault in faults.items():
            partitions, metadata = zip(*(strike(fault) for _ in range(FAULTS)), strict=True)
            figures |= {f"{name}_ms": statistics.median(partitions), f"{name}_metadata_ms": statistics.median(metadata)}
    return figures
