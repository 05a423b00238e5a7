"""Measures tiered storage on three temporary brokers: producing, cold reads, and adding a replica."""

import argparse
import http.client
import json
import os
import re
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from brokers import BROKER, Cluster, wait_for
from chaos import CheckFailed, fresh_cluster

from measurements.object_server import ObjectServer, object_server

MIB = 1 << 20
RECORDS_PER_MIB = 1024
TIERED = ("-c", "remote.storage.enable=true")
LIMIT = 600


@dataclass
class Rig:
    cluster: Cluster
    server: ObjectServer

    def run(self, *arguments: object) -> str:
        return subprocess.check_output([BROKER, *map(str, arguments), "-b", self.cluster.bootstrap], text=True)

    def query(self, *arguments: object) -> Any:
        return json.loads(self.run(*arguments, "--format", "json"))

    def produce(self, topic: str, mib: int) -> float:
        """Returns the seconds that it took."""
        done = self.query("perf", "produce", topic, "--count", mib * RECORDS_PER_MIB, "--report-interval", 0)
        return float(done["produce"]["seconds"])

    def partitions(self, topic: str) -> Any:
        return self.query("topic", "describe", topic)["partitions"]

    def wait_uploaded(self, topic: str, mib: int) -> None:
        wait_for("the uploads", LIMIT, lambda: mib * RECORDS_PER_MIB <= sum(
            max(0, partition["pendingUpload"] or 0) for partition in self.partitions(topic)), 0.2)

    def wait_evicted(self, topic: str, local_mib: int) -> None:
        """For a topic with one partition, on a cluster with no other records."""
        wait_for("the eviction", LIMIT, lambda: all(
            size_of(Path(broker.data, "topics")) <= local_mib * MIB for broker in self.cluster.brokers.values()), 0.2)

    def cpu_seconds(self) -> float:
        fields = [Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split() for pid in self.cluster.pids]
        return sum(int(each[11]) + int(each[12]) for each in fields) / os.sysconf("SC_CLK_TCK")


def size_of(folder: Path) -> int:
    listed = subprocess.run(["du", "-sb", folder], capture_output=True, text=True, check=False).stdout
    return int(listed.split()[0]) if listed else 0


@contextmanager
def start(options: argparse.Namespace, store: str) -> Iterator[Rig]:
    with tempfile.TemporaryDirectory(prefix="store-", dir=options.store) as folder, \
            object_server(Path(folder)) as server:
        settings = {
            "remote.storage.url": "s3://bucket" if store == "s3" else Path(folder).resolve().as_uri(),
            "remote.storage.endpoint": f"http://127.0.0.1:{server.server_port}",
            "remote.storage.s3.region": "us-east-1",
            "remote.storage.s3.access.key": "dummy",
            "remote.storage.s3.secret.key": "dummy",
            "remote.log.upload.interval.ms": 500,
            "remote.log.delete.delay.ms": 0,
            "remote.log.manager.task.interval.ms": 1000,
            "log.retention.check.interval.ms": 500,
            "backup.enable": options.backup,
            "balancer.enable": False,
        }
        with fresh_cluster(overrides=settings) as cluster:
            yield Rig(cluster, server)


def write_cost(options: argparse.Namespace) -> float:
    """The CPU seconds that it takes to write the data to the store's directory, with no broker involved."""
    block = os.urandom(MIB)
    with tempfile.TemporaryFile(dir=options.store, buffering=0) as file:
        began = time.process_time()
        for _ in range(options.mib):
            file.write(block)
        os.fdatasync(file.fileno())
        return time.process_time() - began


def measure_produce(options: argparse.Namespace) -> None:
    for store in ("directory", "s3"):
        ratios, adjusted = [], []
        with start(options, store) as rig:
            for number in range(options.rounds):
                seconds, line = {}, []
                for name, configs in (("off", ()), ("on", TIERED))[::1 if number % 2 else -1]:
                    topic = f"{name}-{number}"
                    rig.run("topic", "create", topic, "-p", 3, *configs)
                    cpu, own = rig.cpu_seconds(), time.process_time()
                    seconds[name] = rig.produce(topic, options.mib)
                    line.append(f"{name} {options.mib / seconds[name]:.0f} MiB/s")
                    if configs:
                        cost = time.process_time() - own
                        uploaded = sum(max(0, each["pendingUpload"] or 0) for each in rig.partitions(topic))
                        share = uploaded / RECORDS_PER_MIB / options.mib
                        rig.wait_uploaded(topic, options.mib)
                        line[-1] += f" ({share:.0%} uploaded by the end)"
                    line[-1] += f", brokers {(rig.cpu_seconds() - cpu) / options.mib / RECORDS_PER_MIB * 1e6:.1f} µs"
                    rig.run("topic", "delete", topic)
                if store == "directory":
                    cost = write_cost(options) * share
                ratios.append(seconds["off"] / seconds["on"])
                adjusted.append(seconds["off"] / (seconds["on"] - cost / (os.cpu_count() or 1)))
                print(f"produce, {store}: {'; '.join(sorted(line))}", flush=True)
        print(f"produce, {store}: median ratio {statistics.median(ratios):.2f}; "
              f"{statistics.median(adjusted):.2f} less the store's CPU time, spread over all cores", flush=True)


def download(server: ObjectServer, connections: int, part: int) -> float:
    """Downloads all records' objects in parts, and returns MiB/s."""
    sizes = server.sizes("topics/")
    parts = iter([(key, first) for key, size in sizes.items() for first in range(0, size, part)])

    def work(_: int) -> int:
        buffer, total = bytearray(part), 0
        with closing(http.client.HTTPConnection("127.0.0.1", server.server_port, timeout=60)) as connection:
            for key, first in parts:
                connection.request("GET", f"/bucket/{key}", headers={"Range": f"bytes={first}-{first + part - 1}"})
                response = connection.getresponse()
                total += response.readinto(buffer)
                response.read()
        return total

    began = time.monotonic()
    with ThreadPoolExecutor(connections) as pool:
        return sum(pool.map(work, range(connections))) / MIB / (time.monotonic() - began)


def measure_read(options: argparse.Namespace) -> None:
    with start(options, "s3") as rig:
        rig.run("topic", "create", "cold", "-p", 1, *TIERED, "-c", "local.retention.bytes=0")
        rig.produce("cold", options.mib)
        rig.wait_uploaded("cold", options.mib)
        rig.wait_evicted("cold", 32)
        remote = rig.partitions("cold")[0]["localStart"]
        if not remote:
            raise CheckFailed("nothing was evicted; raise --mib")
        rig.server.latency = 0.05
        for _ in range(options.rounds):
            # A restart empties the cache.
            rig.cluster.stop()
            rig.cluster.start()
            rig.cluster.wait_whole()
            done = rig.query("perf", "consume", "cold", "--count", remote, "--report-interval", 0)
            rate = done["groups"][0]["mibPerSecond"]
            small, large = download(rig.server, 32, MIB), download(rig.server, 10, 8 * MIB)
            print(f"cold read at 50 ms: {rate:.0f} MiB/s; 32 downloads of 1 MiB {small:.0f} MiB/s "
                  f"({rate / small:.2f}); 10 of 8 MiB {large:.0f} MiB/s ({rate / large:.2f})", flush=True)


def measure_replica(options: argparse.Namespace) -> None:
    local = max(16, options.mib // 8)
    for mib in (options.mib // 2, options.mib * 5):
        with start(options, "directory") as rig:
            rig.run("topic", "create", "history", "-p", 1, "-r", 1, *TIERED, "-c", "min.insync.replicas=1",
                    "-c", f"local.retention.bytes={local * MIB}")
            rig.produce("history", mib)
            rig.wait_uploaded("history", mib)
            rig.wait_evicted("history", 2 * local + 32)
            leader = rig.partitions("history")[0]["leader"]
            added = leader % 3 + 1

            # Memory is compared after a restart, which drops the buffers of the load.
            rig.cluster.stop()
            rig.cluster.start()
            rig.cluster.wait_whole()
            began = time.monotonic()
            rig.run("cluster", "reassign", "history/0", "--replicas", f"{leader},{added}")
            wait_for("the new replica", LIMIT, lambda: not rig.query("cluster", "reassignments"))
            seconds = time.monotonic() - began
            status = Path(f"/proc/{rig.cluster[leader].pid}/status").read_text()
            memory = int(re.findall(r"RssAnon:\s*(\d+)", status)[0]) / 1024
            copied = size_of(Path(rig.cluster[added].data, "topics")) / MIB
            print(f"history {mib} MiB: a new replica copied {copied:.0f} MiB in {seconds:.2f} s; "
                  f"the leader uses {memory:.0f} MiB", flush=True)


WORKLOADS = {"produce": measure_produce, "read": measure_read, "replica": measure_replica}


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/bench tiering", description=__doc__)
    parser.add_argument("--only", choices=WORKLOADS, help="one workload")
    parser.add_argument("--mib", type=int, default=512, help="MiB per round; replicas use half and five times it (512)")
    parser.add_argument("--rounds", type=int, default=3, help="rounds (3)")
    parser.add_argument("--store", help="the directory in which objects are kept (the temporary directory)")
    parser.add_argument("--backup", action="store_true", help="leave continuous backup on")
    options = parser.parse_args()
    if options.mib < 64 or options.rounds < 1:
        parser.error("--mib must be at least 64, and --rounds positive")
    os.environ["AWS_EC2_METADATA_DISABLED"] = "true"
    for name, measure in WORKLOADS.items():
        if options.only in (None, name):
            measure(options)
