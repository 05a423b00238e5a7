"""Measures the cost of queues on three brokers with the heap of a 1 GiB container, and on three RabbitMQ nodes.

Prints the time of one creation and the CPU time of all nodes, first in an empty cluster and then beside QUEUES others,
and the memory, open files and CPU time of the idle nodes. BROKER_EXECUTABLE replaces the native build of this checkout.
"""

import argparse
import http.client
import json
import os
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from brokers import Cluster, ClusterError
from comparison import amqp091, programs, rabbitmq
from comparison.rig import Rig
from comparison.usage import cpu_seconds, largest_resident_mib

HEAP_OF_1_GIB = "0x30000000"
SAMPLE = 100
CLIENTS = 32
TIMEOUT = 60


def create_queues(address: str, names: Iterable[str]) -> None:
    connection = http.client.HTTPConnection(address, timeout=TIMEOUT)
    for name in names:
        connection.request("POST", "/api/v1/queues", json.dumps({"name": name}), {"Content-Type": "application/json"})
        response = connection.getresponse()
        body = response.read().decode()
        if response.status >= 300:
            raise ClusterError(f"queue {name} was not created: {body}")
    connection.close()


def declare_quorum_queues(port: int, names: Iterable[str]) -> None:
    with amqp091.connect(port) as connection:
        for name in names:
            connection.declare_quorum_queue(name)


def measure(system: str, pids: list[int], create: Callable[[Iterable[str]], None], options: argparse.Namespace) -> None:
    def report(what: str, action: Callable[[], int]) -> None:
        began, before = time.monotonic(), cpu_seconds(pids)
        count = action()
        seconds, cpu = time.monotonic() - began, cpu_seconds(pids) - before
        print(f"{system}, {what}: {count / seconds:.0f}/s, {1000 * seconds / count:.1f} ms and "
              f"{1000 * cpu / count:.1f} ms of CPU time each", flush=True)

    def sample(prefix: str) -> int:
        create(f"{prefix}-{number}" for number in range(SAMPLE))
        return SAMPLE

    def idle(what: str) -> None:
        time.sleep(options.idle)
        before = cpu_seconds(pids)
        time.sleep(options.idle)
        share = (cpu_seconds(pids) - before) / options.idle / len(pids)
        files = max(len(os.listdir(f"/proc/{pid}/fd")) for pid in pids)
        print(f"{system}, idle {what}: {share:.1%} of a core, {largest_resident_mib(pids):.0f} MiB and {files} open "
              "files per node", flush=True)

    def fill() -> int:
        deadline = time.monotonic() + options.seconds

        def names(client: int) -> Iterable[str]:
            for number in range(client, options.queues, CLIENTS):
                if time.monotonic() < deadline:
                    created.append(number)
                    yield f"queue-{number}"

        with ThreadPoolExecutor(CLIENTS) as pool:
            list(pool.map(create, map(names, range(CLIENTS))))
        return len(created)

    created: list[int] = []
    sample("warm")
    idle(f"with {SAMPLE} queues")
    report("creation", lambda: sample("first"))
    report("repeated creation", lambda: sample("first"))
    report(f"creation by {CLIENTS} clients", fill)
    idle(f"with {len(created) + 2 * SAMPLE} queues")
    report(f"creation beside {len(created) + 2 * SAMPLE}", lambda: sample("last"))


def measure_brokers(folder: Path, options: argparse.Namespace) -> None:
    cluster = Cluster.configure(folder, 3, fresh_ports=True, overrides={"http.api.enable": True, "num.partitions": 1})
    executable = programs.current()
    cluster.launcher = ["env", f"DOTNET_GCHeapHardLimit={HEAP_OF_1_GIB}", executable]
    try:
        cluster.start()
        measure("broker", cluster.pids, lambda names: create_queues(cluster[1].config["http.bind"], names), options)
        subprocess.run([executable, "cluster", "health", "-b", cluster.bootstrap], timeout=TIMEOUT, check=True)
    except subprocess.SubprocessError as error:
        raise ClusterError(f"the cluster is not healthy: {error}") from None
    finally:
        cluster.kill()


def measure_rabbitmq(folder: Path, options: argparse.Namespace) -> None:
    rig = Rig(folder, scale=1, paced_seconds=0, replicas=3, kills=0, driver="", timeout=TIMEOUT)
    rig.prepare()
    with rabbitmq.deploy(rig, programs.rabbitmq(options.rabbitmq)) as cluster:
        measure("RabbitMQ", cluster.pids, lambda names: declare_quorum_queues(cluster.port, names), options)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("queues", type=int, nargs="?", default=10_000, help="the number of queues to add (10000)")
    parser.add_argument("--seconds", type=float, default=300, help="stop adding queues to a system after this (300)")
    parser.add_argument("--idle", type=float, default=15, help="seconds to settle, and to measure idle nodes (15)")
    parser.add_argument("--only", choices=["broker", "rabbitmq"], help="one of the two systems")
    parser.add_argument("--rabbitmq", type=Path, help="a conda environment with rabbitmq-server")
    options = parser.parse_args()
    if min(options.queues, options.seconds, options.idle) <= 0:
        parser.error("QUEUES, --seconds and --idle must be positive")
    for system, run in (("broker", measure_brokers), ("rabbitmq", measure_rabbitmq)):
        if options.only in (None, system):
            with tempfile.TemporaryDirectory(prefix="broker-queues-") as folder:
                run(Path(folder), options)
