"""The broker's workloads, in the order in which they run on a cluster. Sizes are for --scale 1."""

import contextlib
import http.client
import json
import random
import statistics
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from brokers import ClusterError, wait_for
from chaos import leader_of

from .deployment import UNBATCHED, Deployment
from .rig import RECORD_BYTES, Figures, child, cpu_seconds, largest_resident_mib

SMALL_BATCHES = "-X batch.size=16384"
JAVA_DEFAULTS = f"-i --spread {SMALL_BATCHES} -X max.in.flight=5 -X linger.ms=5 -X queue.buffering.max.kbytes=32768"


def java_like(brokers: Deployment) -> Figures:
    # Timed from the first acknowledgement: librdkafka waits up to a second or two before it requests a producer id.
    result = brokers.produce(brokers.topic(12), 150_000, JAVA_DEFAULTS)
    return {"msgs_s": result["msgs_s_after_first"], "cpu_us": result["cpu_us"]}


def read(brokers: Deployment, partitions: int) -> Figures:
    topic, records = brokers.topic(partitions), brokers.rig.records(1_000_000)
    if brokers.written[topic] < records:
        brokers.load("produce", topic, f"-n {records - brokers.written[topic]}")
    brokers.load("consume", topic, f"-n {brokers.rig.records(300_000)}")
    result = brokers.load("consume", topic, f"-n {records}")
    return result | {"msgs_s": result["msgs_s_after_first"]}


def compressed(brokers: Deployment, codec: str) -> Figures:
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


def end_to_end(brokers: Deployment) -> Figures:
    """From each record's scheduled send time to its arrival in each of three groups, after a second of warm-up."""
    rig, rate, partitions = brokers.rig, 1000, 12
    topic, seconds = brokers.topic(partitions, "groups"), 1 + rig.seconds(8)
    files = [rig.folder / f"end-to-end-{group}" for group in range(3)]
    options = f"--subscribe -n {rate * seconds} --deadline {rig.timeout} -X enable.auto.commit=true"
    with contextlib.ExitStack() as stack:
        consumers = [stack.enter_context(child(
            *brokers.client("consume", topic, f"{options} -X group.id={file.name}"), "--times", file))
            for file in files]
        if not all(consumer.stderr and "ready\n" in consumer.stderr for consumer in consumers):
            raise ClusterError("a consumer did not join its group")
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


def transactions(brokers: Deployment) -> Figures:
    brokers.produce(brokers.topic(1), 10_000, "--transaction 100")
    return brokers.produce(brokers.topic(1), 40_000, "--transaction 100")


def commits(brokers: Deployment) -> Figures:
    # Joining 64 groups waits for the coordinators. The first second of commits is a warm-up.
    output = brokers.rig.run(brokers.rig.driver, "groups", brokers.cluster.bootstrap, 64, 1, brokers.topic(1),
                             text=f"commit 1\ncommit {brokers.rig.seconds(5)}\n")
    return {"commits_s": float(output.split()[-1])}


def more_partitions(brokers: Deployment) -> Figures:
    few, many = (brokers.produce(brokers.topic(count), 400_000)["cpu_us"] for count in (12, 120))
    return {"growth": many / few}


def more_connections(brokers: Deployment) -> Figures:
    def cost(producers: int) -> float:
        each = brokers.rig.records(6000) * 30 // producers
        command = brokers.client("produce", brokers.topic(12), f"-n {each} {SMALL_BATCHES}")
        before = cpu_seconds(brokers.cluster.pids)
        with contextlib.ExitStack() as stack:
            for producer in [stack.enter_context(child(*command)) for _ in range(producers)]:
                brokers.rig.output(producer)
        return cpu_seconds(brokers.cluster.pids) - before

    few, many = cost(3), cost(30)
    return {"growth": many / few}


def more_retained(brokers: Deployment) -> Figures:
    topic = brokers.topic(1, "retained")
    _, small, _, large = (brokers.produce(topic, units * 80_000)["cpu_us"] for units in (1, 1, 8, 1))
    return {"growth": large / small}


def slow_disk(brokers: Deployment, workload: str) -> Figures:
    with brokers.rig.slow_disk():
        return WORKLOADS[workload](brokers)


def queue(brokers: Deployment) -> Figures:
    output = brokers.rig.run(
        brokers.executable, "perf", "end-to-end", brokers.topic(1, "queue"), "--queue", "-b", brokers.cluster.bootstrap,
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


def failover(brokers: Deployment) -> Figures:
    topic = brokers.topic(1, "failover")
    leader = brokers.cluster[leader_of(brokers.cluster, topic)]
    command = brokers.client("paced", topic, "-r 1000 -d 2 --after 1 -X linger.ms=0")
    return {"gap_ms": json.loads(brokers.rig.run(*command, "-k", f"kill -9 {leader.pid}"))["gap_ms"]}


def restart(brokers: Deployment) -> Figures:
    for first in range(0, brokers.rig.replicas, 1000):
        brokers.topic(min(1000, brokers.rig.replicas - first), f"idle-{first}")
    brokers.cluster.wait_whole()
    time.sleep(brokers.rig.seconds(10))  # until the groups hibernate
    broker = brokers.cluster[1]
    broker.kill()
    time.sleep(brokers.rig.seconds(10))  # until the others have taken over
    started = time.monotonic()
    broker.start()
    wait_for("the restarted broker", 180, broker.is_ready)
    return {"seconds": time.monotonic() - started}


WORKLOADS: dict[str, Callable[[Deployment], Figures]] = {
    "start": lambda brokers: {"seconds": brokers.start_seconds},
    "cold": lambda brokers: brokers.produce(brokers.topic(1), 400_000),
    "bulk-1": lambda brokers: brokers.produce(brokers.topic(1), 800_000),
    "bulk-12": lambda brokers: brokers.produce(brokers.topic(12), 800_000),
    "batch-16k": lambda brokers: brokers.produce(brokers.topic(12), 200_000, SMALL_BATCHES),
    "unbatched": lambda brokers: brokers.produce(brokers.topic(12), 60_000, UNBATCHED),
    "java-like": java_like,
    "paced-1": lambda brokers: brokers.paced(1, 1000),
    "paced-100": lambda brokers: brokers.paced(100, 2000),
    "read-1": lambda brokers: read(brokers, 1),
    "read-12": lambda brokers: read(brokers, 12),
    "memory": lambda brokers: {"mib": largest_resident_mib(brokers.cluster.pids)},
    "lz4": lambda brokers: compressed(brokers, "lz4"),
    "zstd": lambda brokers: compressed(brokers, "zstd"),
    "http": http_produce,
    "slow-paced-1": lambda brokers: slow_disk(brokers, "paced-1"),
    "slow-paced-100": lambda brokers: slow_disk(brokers, "paced-100"),
    "slow-batch-16k": lambda brokers: slow_disk(brokers, "batch-16k"),
    "commits": commits,
    "end-to-end": end_to_end,
    "transactions": transactions,
    "connections-10x": more_connections,
    "retained-10x": more_retained,
    "partitions-10x": more_partitions,
    "queue": queue,
    "failover": failover,  # leaves a broker down
    "restart": restart,  # runs once, on a cluster of its own
}
WITHOUT_WARM_UP = {"start", "cold", "restart"}
NOT_IN_BASELINE = {"http", "queue"}
