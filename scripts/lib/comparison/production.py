"""The `production` workload: small compressed records with skewed keys, on many partitions, read by ten groups."""

import contextlib
import json
import statistics
import time
from pathlib import Path
from typing import NamedTuple

from brokers import ClusterError

from .clients import Clients
from .consumers import group_members, join_groups
from .rig import Figures, child
from .usage import CpuMeter

PARTITIONS, GROUPS = 1000, 10
# Each record causes a fetch in every group, and librdkafka lists all of a broker's partitions in each fetch.
RECORDS_PER_SECOND = 50
CONTENT = "-s 256 --compressible"
PRODUCER = "-i --keys 10000 -X compression.type=lz4"
# librdkafka's defaults, which scripts/load changes for bulk reads.
CONSUMER = "-X fetch.wait.max.ms=500 -X fetch.message.max.bytes=1048576"


class Event(NamedTuple):
    """A record's acknowledgement, or its arrival in a consumer."""

    time: float
    record: int
    partition: int
    offset: int


def read_trace(file: Path) -> list[Event]:
    return [Event(float(seconds), *map(int, rest)) for seconds, *rest in map(str.split, file.read_text().splitlines())]


def verify(acknowledged: list[Event], received: list[Event], group: int) -> None:
    """The group must receive each record once, at its acknowledged offset, and each partition's records in order."""
    expected = sorted(acknowledged, key=lambda event: (event.partition, event.offset))
    actual = sorted(received, key=lambda event: event.partition)  # stable, so it keeps the order of arrival
    if len(actual) != len(expected):
        raise ClusterError(f"group {group} received {len(actual)} of {len(expected)} records")
    for wanted, found in zip(expected, actual, strict=True):
        if wanted[1:] != found[1:]:
            raise ClusterError(f"group {group} received {found} instead of {wanted}")


def production(brokers: Clients) -> Figures:
    """The figures cover an interval of steady load: after the warm-up, and before the producer's last second."""
    rig, rate, topic = brokers.rig, RECORDS_PER_SECOND, brokers.topic(PARTITIONS, "production")
    warm_up, measured = 2 + rig.seconds(8), 2 * rig.paced_seconds
    seconds = warm_up + measured + 1
    sent, traces = rig.folder / "production-sent", [rig.folder / f"production-{group}" for group in range(GROUPS)]
    options = f"{CONTENT} {CONSUMER} --deadline {rig.timeout + seconds} --trace".split()
    # The first write to a partition is not typical, and many would get theirs only after the warm-up.
    brokers.load("produce", topic, f"-i -n {PARTITIONS} --spread {CONTENT}", "--trace", sent)
    earlier = read_trace(sent)
    members = group_members(brokers, topic, GROUPS, len(earlier) + rate * seconds)
    with contextlib.ExitStack() as stack:
        consumers = join_groups(
            stack, [[*member, *options, str(trace)] for member, trace in zip(members, traces, strict=True)])
        producer = stack.enter_context(
            child(*brokers.client("paced", topic, f"-r {rate} -d {seconds} {CONTENT} {PRODUCER}"), "--trace", sent))
        time.sleep(warm_up)
        begin, meter = time.monotonic(), CpuMeter(brokers.pids)
        time.sleep(measured)
        end = time.monotonic()
        usage = meter.figures(1)
        started = json.loads(rig.output(producer))["started"]
        for consumer in consumers:
            rig.output(consumer)
    if started > begin:
        raise ClusterError(f"the producer did not connect within the warm-up of {warm_up} s")
    acknowledged, groups = read_trace(sent), [read_trace(trace) for trace in traces]
    for group, received in enumerate(groups):
        verify(earlier + acknowledged, received, group)

    def p99_ms(events: list[Event]) -> float:
        times = ((started + event.record / rate, event.time) for event in events if event.time > started)
        latencies: list[float] = [done - due for due, done in times if begin <= due < end]
        return 1e3 * statistics.quantiles(latencies, n=100)[98]

    # Fewer than were sent, if the brokers do not sustain the rate.
    records = sum(begin <= event.time < end for event in acknowledged)
    if not records:
        raise ClusterError(f"no record was acknowledged for {measured} s")
    if usage:
        usage["cpu_us"] /= records
    return usage | {"msgs_s": records / (end - begin), "p99_ms": p99_ms(acknowledged),
                    "end_to_end_p99_ms": p99_ms([event for received in groups for event in received])}
