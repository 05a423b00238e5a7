"""The broker's workloads, in the order in which they run on a cluster. Sizes are for --scale 1."""

import contextlib
import http.client
import json
import os
import random
import statistics
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from brokers import ClusterError, wait_for

from . import amqp, amqp091
from .clients import UNBATCHED, Clients
from .consumers import group_members, join_groups
from .deployment import Deployment
from .failover import failover
from .hibernation import between_writes, detection
from .production import production
from .rig import RECORD_BYTES, Figures, child
from .usage import CpuMeter, idle, largest_resident_mib

Workload = Callable[[Deployment], Figures]
SMALL_BATCHES = "-X batch.size=16384"
JAVA_DEFAULTS = f"-i --spread {SMALL_BATCHES} -X max.in.flight=5 -X linger.ms=5 -X queue.buffering.max.kbytes=32768"


def java_like(brokers: Clients) -> Figures:
    # Timed from the first acknowledgement: librdkafka waits up to a second or two before it requests a producer id.
    result = brokers.produce(brokers.topic(12), 150_000, JAVA_DEFAULTS)
    return result | {"msgs_s": result["msgs_s_after_first"]}


def read(brokers: Clients, partitions: int) -> Figures:
    topic, records = brokers.topic(partitions), brokers.rig.records(1_000_000)
    brokers.fill(topic, records)
    if partitions == 1:
        brokers.load("consume", topic, f"-n {brokers.rig.records(300_000)}")
    result = brokers.load("consume", topic, f"-n {records}")
    return result | {"msgs_s": result["msgs_s_after_first"]}


def read_recent(brokers: Clients) -> Figures:
    """A new topic's first consumer, which starts when the producer has finished."""
    topic, records = brokers.topic(12, "recent"), brokers.rig.records(1_000_000)
    # The first consumer creates the offsets topic, which must not be measured.
    brokers.rig.run(*brokers.client("consume", brokers.topic(12), "--subscribe -n 1"))
    brokers.fill(topic, records)
    result = brokers.load("consume", topic, f"-n {records}")
    return result | {"msgs_s": result["msgs_s_after_first"]}


def read_small(brokers: Clients) -> Figures:
    topic = brokers.topic(12, "small")
    if not brokers.written[topic]:
        PORTABLE["small-12"](brokers)
    result = brokers.load("consume", topic, f"-n {brokers.written[topic]}")
    return result | {"msgs_s": result["msgs_s_after_first"]}


def mixed(brokers: Clients) -> Figures:
    """Small writes, which start half a second after 50 MB/s to other partitions and end before those."""
    rig, small = brokers.rig, brokers.topic(1)
    rate = 50_000_000 // RECORD_BYTES
    with child(*brokers.client("paced", brokers.topic(12, "other"), f"-r {rate} -d {rig.paced_seconds + 1}")) as other:
        time.sleep(0.5)
        result = brokers.load("paced", small, f"-r 500 -d {rig.paced_seconds} -X linger.ms=0")
        return result | {"other_mb_s": json.loads(rig.output(other))["mb_s"]}


def bulk_live(brokers: Clients) -> Figures:
    """The CPU time covers writing and reading each record. The rate ends when the consumer has the last one."""
    rig, topic, records = brokers.rig, brokers.topic(12, "tailed"), brokers.rig.records(800_000)
    with contextlib.ExitStack() as stack:
        (consumer,) = join_groups(stack, group_members(brokers, topic, 1, records))
        meter = CpuMeter(brokers.pids)
        produced = brokers.load("produce", topic, f"-n {records}")["mb_s"]
        consumed = json.loads(rig.output(consumer))["msgs_s_after_first"] * RECORD_BYTES / 1e6
        return {"mb_s": min(produced, consumed)} | meter.figures(records)


def ten_groups_live(brokers: Clients) -> Figures:
    rig, rate = brokers.rig, 10_000
    topic, records = brokers.topic(12, "live"), rate * rig.seconds(5)
    with contextlib.ExitStack() as stack:
        consumers = join_groups(stack, group_members(brokers, topic, 10, records))
        meter = CpuMeter(brokers.pids)
        brokers.load("paced", topic, f"-r {rate} -d {rig.seconds(5)}")
        for consumer in consumers:
            rig.output(consumer)
        return meter.figures(10 * records)


def ten_groups(brokers: Clients) -> Figures:
    rig, topic, records = brokers.rig, brokers.topic(12, "backlog"), brokers.rig.records(400_000)
    brokers.fill(topic, records)
    # This creates the offsets topic. A group of an earlier workload would wait for its last member's session timeout.
    rig.run(*brokers.client("consume", topic, f"--subscribe -n 1 -X group.id={brokers.prefix}first"))
    meter = CpuMeter(brokers.pids)
    with contextlib.ExitStack() as stack:
        consumers = [stack.enter_context(child(*command)) for command in group_members(brokers, topic, 10, records)]
        slowest = min(json.loads(rig.output(consumer))["msgs_s_after_first"] for consumer in consumers)
    return {"msgs_s": 10 * slowest} | meter.figures(10 * records)


def compressed(brokers: Clients, codec: str) -> Figures:
    content = brokers.rig.folder / "orders.json"
    if not content.exists():
        draw = random.Random(1)
        block = json.dumps([
            {"order": order, "customer": f"customer-{draw.randrange(10_000)}", "cents": draw.randrange(100_000),
             "status": draw.choice(["new", "paid", "shipped"])} for order in range(50_000)]).encode()
        size = brokers.rig.records(200_000) * RECORD_BYTES
        with content.open("wb") as file:
            file.writelines(block[:size - at] for at in range(0, size, len(block)))
    return brokers.load("produce", brokers.topic(12), f"-X compression.type={codec}", "--content", content)


def end_to_end(brokers: Clients) -> Figures:
    """From each record's scheduled send time to its arrival in each of three groups, after a second of warm-up."""
    rig, rate, partitions = brokers.rig, 1000, 12
    topic, seconds = brokers.topic(partitions, "groups"), 1 + rig.paced_seconds
    files = [rig.folder / f"end-to-end-{group}" for group in range(3)]
    members = group_members(brokers, topic, len(files), rate * seconds)
    with contextlib.ExitStack() as stack:
        consumers = join_groups(
            stack, [[*member, "--times", str(file)] for member, file in zip(members, files, strict=True)])
        started = brokers.load("paced", topic, f"-r {rate} -d {seconds} --spread -X linger.ms=0")["started"]
        for consumer in consumers:
            rig.output(consumer)
    latencies = []
    for file in files:
        offsets: Counter[str] = Counter()
        for arrival, partition in map(str.split, file.read_text().splitlines()):
            record = offsets[partition] * partitions + int(partition)
            offsets[partition] += 1
            if record >= rate:
                latencies.append(1e3 * (float(arrival) - started - record / rate))
    percentiles = statistics.quantiles(latencies, n=100)
    return {"p50_ms": percentiles[49], "p99_ms": percentiles[98]}


def transactions(brokers: Clients, records: int) -> Figures:
    brokers.produce(brokers.topic(1), records // 4, "--transaction 100")
    return brokers.produce(brokers.topic(1), records, "--transaction 100")


def commits(brokers: Deployment) -> Figures:
    # Joining 64 groups waits for the coordinators. The first second of commits is a warm-up.
    output = brokers.rig.run(brokers.rig.driver, "groups", brokers.bootstrap, 64, 1, brokers.topic(1),
                             text=f"commit 1\ncommit {brokers.rig.seconds(5)}\n")
    return {"commits_s": float(output.split()[-1])}


def more_partitions(brokers: Clients) -> Figures:
    few, many = (brokers.produce(brokers.topic(count), 400_000)["cpu_us"] for count in (12, 120))
    return {"growth": many / few}


def more_connections(brokers: Clients) -> Figures:
    def cost(producers: int) -> float:
        each = brokers.rig.records(6000) * 30 // producers
        command = brokers.client("produce", brokers.topic(12), f"-n {each} {SMALL_BATCHES}")
        meter = CpuMeter(brokers.pids)
        with contextlib.ExitStack() as stack:
            for producer in [stack.enter_context(child(*command)) for _ in range(producers)]:
                brokers.rig.output(producer)
        return meter.seconds

    few, many = cost(3), cost(30)
    return {"growth": many / few}


def more_retained(brokers: Clients) -> Figures:
    topic = brokers.topic(1, "retained")
    _, small, _, large = (brokers.produce(topic, units * 80_000)["cpu_us"] for units in (1, 1, 8, 1))
    return {"growth": large / small}


def slow_disk(brokers: Deployment, workload: str) -> Figures:
    with brokers.rig.slow_disk():
        return PORTABLE[workload](brokers)


def queue(brokers: Deployment) -> Figures:
    output = brokers.rig.run(
        brokers.executable, "perf", "end-to-end", brokers.topic(1, "queue"), "--queue", "-b", brokers.bootstrap,
        "-n", brokers.rig.records(600_000), "-s", "1KiB", "--report-interval", 0, "--format", "json")
    return {"msgs_s": json.loads(output)["groups"][0]["recordsPerSecond"]}


def http_produce(brokers: Deployment) -> Figures:
    batch, path = 500, f"/api/v1/topics/{brokers.topic(12)}/records"
    addresses = 2 * [broker.config["http.bind"] for broker in brokers.cluster.brokers.values()]
    requests = max(1, brokers.rig.records(400_000) // batch // len(addresses))
    draw = random.Random(1)
    body = json.dumps({"records": [{"value": draw.randbytes(RECORD_BYTES // 2).hex()} for _ in range(batch)]}).encode()

    def post(address: str, count: int) -> None:
        with contextlib.closing(http.client.HTTPConnection(address, timeout=brokers.rig.timeout)) as connection:
            for _ in range(count):
                connection.request("POST", path, body, {"Content-Type": "application/json"})
                response = connection.getresponse()
                text = response.read()
                if response.status not in (200, 201) or text.count(b'"offset"') != batch:
                    raise ClusterError(f"POST {path} returned {response.status}: {text[:300]!r}")

    for address in addresses:
        post(address, 1)
    started = time.monotonic()
    with ThreadPoolExecutor(len(addresses)) as pool:
        list(pool.map(lambda address: post(address, requests), addresses))
    return {"mb_s": len(addresses) * requests * batch * RECORD_BYTES / 1e6 / (time.monotonic() - started)}


def amqp_queue(brokers: Deployment) -> Figures:
    brokers.rig.run(brokers.executable, "queue", "create", "jobs", "-p", 1, "-r", 3, "-b", brokers.bootstrap)
    leader = brokers.cluster[brokers.wait_in_sync("jobs")]
    return amqp.end_to_end(brokers.rig, f"amqp://{leader.config['amqp.bind']}", "jobs")


def idle_clients(brokers: Deployment) -> Figures:
    with amqp091.idle_consumers(int(brokers.cluster[1].config["amqp.bind"].split(":")[1])):
        return idle(brokers.rig, brokers.pids)


def start(brokers: Deployment) -> Figures:
    return {"seconds": brokers.start_seconds, "mib": largest_resident_mib(brokers.pids),
            "file_mb": os.path.getsize(brokers.executable) / 1e6}


def restart(brokers: Deployment) -> Figures:
    def idle_percent() -> float:
        time.sleep(4 + brokers.rig.seconds(6))  # for the elections, and until the groups hibernate
        meter, seconds = CpuMeter(brokers.pids), brokers.rig.seconds(4)
        time.sleep(seconds)
        return 100 * meter.seconds / seconds / len(brokers.pids)

    for first in range(0, brokers.rig.replicas, 1000):
        brokers.topic(min(1000, brokers.rig.replicas - first), f"idle-{first}")
    figures = {"replicas": brokers.rig.replicas, "idle_percent": idle_percent(),
               "mib": largest_resident_mib(brokers.pids)}
    broker = brokers.cluster[1]
    broker.kill()
    figures["degraded_percent"] = idle_percent()
    started = time.monotonic()
    broker.start()
    wait_for("the restarted broker", 180, broker.is_ready)
    return figures | {"seconds": time.monotonic() - started}


# These need only the Kafka protocol.
PORTABLE: dict[str, Callable[[Clients], Figures]] = {
    "bulk-1": lambda brokers: brokers.produce(brokers.topic(1), 800_000),
    "bulk-12": lambda brokers: brokers.produce(brokers.topic(12), 800_000),
    "batch-16k": lambda brokers: brokers.produce(brokers.topic(12), 200_000, SMALL_BATCHES),
    "unbatched": lambda brokers: brokers.produce(brokers.topic(12), 60_000, UNBATCHED),
    "java-like": java_like,
    "trickle": lambda brokers: brokers.paced(1, 100),
    "paced-1": lambda brokers: brokers.paced(1, 1000),
    "paced-100": lambda brokers: brokers.paced(100, 2000),
    "read-1": lambda brokers: read(brokers, 1),
    "read-12": lambda brokers: read(brokers, 12),
    "memory": lambda brokers: {"mib": largest_resident_mib(brokers.pids)},
    "bulk-12-live": bulk_live,
    "read-recent-12": read_recent,
    "small-12": lambda brokers: brokers.produce(brokers.topic(12, "small"), 2_000_000, "-s 100"),
    "small-read-12": read_small,
    "mixed": mixed,
    "groups-10": ten_groups,
    "groups-10-live": ten_groups_live,
    "end-to-end": end_to_end,
    "transactions": lambda brokers: transactions(brokers, 40_000),
    "lz4": lambda brokers: compressed(brokers, "lz4"),
    "zstd": lambda brokers: compressed(brokers, "zstd"),
    "connections-10x": more_connections,
    "retained-10x": more_retained,
    "partitions-10x": more_partitions,
    "paced-1000": lambda brokers: brokers.paced(1000, 2000),
}
# These need only the Kafka protocol too, but their clients must log in over TLS.
NEED_LOGIN: dict[str, Callable[[Clients], Figures]] = {"production": production}
NEED_PIDS = {"memory", "groups-10-live", "connections-10x", "retained-10x", "partitions-10x"}


def variants(kind: str, *names: str) -> dict[str, Workload]:
    return {f"{kind}-{name}": PORTABLE[name] for name in names}


# By kind of cluster. Each kind gets a new one.
CLUSTERS: dict[str, dict[str, Workload]] = {
    "plain": {"start": start, "cold": lambda brokers: brokers.produce(brokers.topic(1), 400_000), **PORTABLE},
    "client-tls": variants("client-tls", "bulk-12"),
    "tls": variants("tls", "bulk-12", "paced-1", "paced-100", "read-12", "mixed", "paced-1000"),
    "login": {**NEED_LOGIN},
    "rtt": {**variants("rtt", "bulk-12", "paced-1"), "rtt-transactions": lambda brokers: transactions(brokers, 10_000)},
    "one-core": variants("one-core", "bulk-12", "unbatched", "read-12"),
    "other": {
        "http": http_produce,
        "queue": queue,
        "commits": commits,
        "slow-paced-1": lambda brokers: slow_disk(brokers, "paced-1"),
        "slow-paced-100": lambda brokers: slow_disk(brokers, "paced-100"),
        "slow-batch-16k": lambda brokers: slow_disk(brokers, "batch-16k"),
    },
    "idle": {"idle": lambda brokers: idle(brokers.rig, brokers.pids)},
    "listeners": {"idle-clients": idle_clients},
    "amqp": {"amqp": amqp_queue},
    "failover": {"failover": failover},
    "between-writes": {"between-writes": between_writes},
    "detection": {"detection": detection},
    "restart": {"restart": restart},
}
WORKLOADS = [name for workloads in CLUSTERS.values() for name in workloads]
WITHOUT_WARM_UP = {"start", "cold", "idle", "idle-clients", "production", "amqp", "failover", "between-writes",
                   "detection", "restart"}
FIRST_ROUND_ONLY = {"failover", "detection", "restart"}
