"""scripts/bench --single: this checkout alone, with allocations and latency histograms, beside its last stored run."""

import datetime
import json
import os
import statistics
import time
import urllib.request

from brokers import ROOT
from chaos import create_topic, fresh_cluster, leader_of, load, say

RESULTS = os.path.join(ROOT, ".build", "bench", "single")
BATCHES = {"defaults": [], "64 KiB batches": ["-X", "batch.size=65536", "-X", "linger.ms=5"]}


class Bench:
    """One run: the cluster, how much is loaded, and what was found."""

    def __init__(self, cluster, scale, only):
        self.cluster, self.scale, self.only = cluster, scale, only
        self.found, self.topics = {}, 0

    def note(self, name, unit, value, limit=None, **details):
        """A figure, and what is due of it."""
        self.found[name] = {"value": round(value, 2), "unit": unit, "due": limit, **details}
        say(f"{name}: {value:.2f} {unit}" + (f" (due: {limit})" if limit else ""))

    def wants(self, name):
        return not self.only or self.only in name

    def topic(self, partitions):
        self.topics += 1
        name = f"bench-{self.topics}"
        create_topic(self.cluster, name, partitions)
        leader_of(self.cluster, name, partitions - 1)
        return name

    def load(self, mode, topic, *arguments):
        pids = ",".join(map(str, self.cluster.pids))
        return load(mode, "-b", self.cluster.bootstrap, "-t", topic, "-p", pids, *arguments)

    def warm_up(self):
        topic = self.topic(12)
        for how in BATCHES.values():
            self.load("produce", topic, "-n", self.scale // 5, *how)
        self.load("consume", topic)

    def throughput(self, partitions):
        where = f"{partitions} partition" + ("s" if partitions > 1 else "")
        for batches, how in BATCHES.items():
            name = f"produce, {where}, {batches}"
            if not self.wants(name):
                continue
            topic = self.topic(partitions)
            result = self.load("produce", topic, "-n", self.scale, *how)
            large = batches == "defaults"
            due = "≥ 70 % of 12 partitions" if partitions > 12 else "≥ 120" if large else "≥ 60"
            self.note(name, "MB/s", result["mb_s"], due, failed=result["failed"])
            cpu = result["broker_cpu_us_per_record"]
            self.note(f"{name}: broker CPU", "µs/record", cpu, "≤ 12" if large else None)
            if large:
                self.consume(topic, where)

    def consume(self, topic, where):
        results = [self.load("consume", topic) for _ in range(3)]
        best = sorted(results, key=lambda each: each["msgs_s"])[1]
        self.note(f"consume, {where}", "records/s", best["msgs_s"], "≥ 500000")
        self.note(f"consume, {where}: broker CPU", "µs/record", best["broker_cpu_us_per_record"])

    def restart(self, partitions, gigabytes):
        """A broker is stopped in order and started again, with nothing in its logs and with much. In a cluster with
        no partitions but these."""
        name = f"restart with {partitions} partitions"
        if not self.wants(name):
            return
        with fresh_cluster() as self.cluster:
            topic = self.topic(partitions)
            self.note(f"{name}, empty: ready after", "s", self.restarted(), "< 2")
            self.load("produce", topic, "-n", gigabytes * 1_000_000_000 // 1024, "--deadline", 900)
            self.note(f"{name} and {gigabytes} GB: ready after", "s", self.restarted(), "< 2")

    def restarted(self):
        broker = self.cluster[1]
        broker.stop()
        begun = time.monotonic()
        broker.start()
        broker.wait_ready()
        return time.monotonic() - begun

    def allocation(self):
        """In a steady state: buffers are pooled, and the pools are filled by the rounds before."""
        name = "allocation per produce request, 64 KiB batches"
        if not self.wants(name):
            return
        topic = self.topic(1)
        leader = leader_of(self.cluster, topic)
        for _ in range(4):
            before = {number: memory(broker) for number, broker in self.cluster.brokers.items()}
            self.load("produce", topic, "-n", self.scale // 2, *BATCHES["64 KiB batches"])
            after = {number: memory(broker) for number, broker in self.cluster.brokers.items()}
        allocated = {number: after[number][0] - before[number][0] for number in before}
        requests = after[leader][1] - before[leader][1]
        self.note(f"{name}: the leader", "B", allocated[leader] / requests, "< 2048")
        self.note(f"{name}: all three brokers", "B", sum(allocated.values()) / requests)

    def latency(self, rate, seconds):
        name = f"latency at {rate}/s"
        if not self.wants(name):
            return
        result = self.load("paced", self.topic(1), "-r", rate, "-d", seconds, "-X", "linger.ms=0", "--histogram")
        self.note(f"{name}, p50", "ms", result["p50_ms"], histogram_ms=result["histogram_ms"])
        self.note(f"{name}, p99", "ms", result["p99_ms"])

    def failover(self, rounds):
        name = "longest gap after kill -9 of the leader"
        if not self.wants(name):
            return
        gaps = []
        for _ in range(rounds):
            topic = self.topic(1)
            leader = self.cluster[leader_of(self.cluster, topic)]
            result = self.load("paced", topic, "-r", 500, "-d", 8, "-X", "linger.ms=0", "--after", 3,
                               "-k", f"kill -9 {leader.pid}")
            gaps.append(result["gap_ms"])
            say(f"gap {result['gap_ms']} ms, {result['failed']} failed")
            leader.start()
            leader.wait_ready()
        self.note(f"{name}, median of {rounds}", "ms", statistics.median(gaps), "< 500", gaps=gaps)
        self.note(f"{name}, worst of {rounds}", "ms", max(gaps), "< 500")


def memory(broker):
    """Bytes that the broker has allocated, and produce requests that it has answered."""
    allocated = requests = 0
    with urllib.request.urlopen(f"http://{broker.config['http.bind']}/metrics", timeout=10) as answer:
        for line in answer.read().decode().splitlines():
            if line.startswith("dotnet_gc_heap_total_allocated_bytes_total"):
                allocated += float(line.rsplit(" ", 1)[1])
            elif line.startswith("broker_request_duration_seconds_count") and 'api="Produce"' in line:
                requests += float(line.rsplit(" ", 1)[1])
    return allocated, requests


def last_run():
    names = sorted(os.listdir(RESULTS)) if os.path.isdir(RESULTS) else []
    names = [name for name in names if name.endswith(".json") and name[0].isdigit()]
    if not names:
        return None
    with open(os.path.join(RESULTS, names[-1]), encoding="utf-8") as file:
        return json.load(file)


def show_comparison(found, before):
    print(f"\n{'':58}{'now':>12}{'before':>12}{'change':>9}")
    for name, figure in found.items():
        old = (before or {}).get("figures", {}).get(name, {}).get("value")
        change = f"{(figure['value'] / old - 1) * 100:+.0f} %" if old else ""
        print(f"{name:58}{figure['value']:12.2f}{old if old is not None else '-':>12}{change:>9} {figure['unit']}")


def measure(arguments, commit, machine):
    scale, seconds, rounds = (100_000, 5, 1) if arguments.quick else (1_000_000, 20, 5)
    with fresh_cluster() as cluster:
        bench = Bench(cluster, scale, arguments.only)
        bench.warm_up()
        bench.throughput(1)
        bench.throughput(12)
        bench.throughput(1000)
        bench.allocation()
        bench.latency(1000, seconds)
        bench.latency(5000, seconds)
        bench.failover(rounds)
    bench.restart(1000, 1 if arguments.quick else 10)
    show_comparison(bench.found, last_run())
    if arguments.quick or arguments.only or arguments.no_store:
        return
    when = datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="seconds")
    stored = {"when": when, "commit": commit, "machine": machine, "command": "scripts/bench --single",
              "note": arguments.note, "figures": bench.found}
    os.makedirs(RESULTS, exist_ok=True)
    name = f"{when[:19].replace(':', '')}.json"
    with open(os.path.join(RESULTS, name), "w", encoding="utf-8") as file:
        json.dump(stored, file, indent=1, ensure_ascii=False)
        file.write("\n")
    print(f"\nstored in {os.path.join(RESULTS, name)}")
