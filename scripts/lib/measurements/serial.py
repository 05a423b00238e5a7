"""Runs three brokers with the settings of a large host, and attributes their CPU time to serial resources: loops,
connections, broker-wide locks and GC pauses. A broker's CPU time divided by that of its busiest resource bounds the
cores that it could use. The bound shows neither cache contention nor waiting for a disk or in a run queue."""

import argparse
import contextlib
import json
import os
import re
import tempfile
import time
import urllib.request
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import asdict, dataclass
from pathlib import Path

from brokers import Cluster, ClusterError
from comparison import programs
from comparison.deployment import secure
from comparison.rig import Rig
from comparison.usage import cpu_seconds

PARTITIONS = 96
CLIENTS = 24
BULK = f"produce bulk --producers {CLIENTS} --linger 100ms --buffer-size 4MiB"
# The arguments of "broker perf", and the most records that one run takes.
WORKLOADS = {
    "bulk": (BULK, 800_000),
    # Each group reads the whole topic, so that all connections of a broker carry the same load.
    "reads": (f"consume reads --groups {CLIENTS}", 400_000),
    "small": (f"produce small --producers {CLIENTS} --keys 9600 --linger 0ms --buffer-size 32KiB --batch-size 2KiB",
              200_000),
    "queues": (f"end-to-end jobs --queue --producers {CLIENTS} --consumers {CLIENTS} --buffer-size 128KiB "
               "--batch-size 16KiB", 300_000),
    "tls": (BULK, 800_000),
    "tls-16k": (f"produce small --producers {CLIENTS} --buffer-size 1MiB --batch-size 16KiB", 400_000),
}
# Threads that run other loops' work. Any idle one takes the next event, so the bound leaves them out.
POOLED = ("network", "pool")
# These are also counted in the loop in which they happen.
NESTED = ("after_flush", "gc", "lock_")
REQUIRED = ("broker_loop_busy_seconds_total", "dotnet_gc_pause_time_seconds_total",
            "dotnet_monitor_lock_contentions_total")
SERIES = re.compile(r'(?m)^(broker_loop_bus\w+|dotnet_gc_pause\w+|dotnet_monitor\w+)(?:\{(.*)\})? (\S+)')
Counters = defaultdict[tuple[str, str], float]


@dataclass(frozen=True)
class Share:
    """Fractions of one broker's CPU time."""
    kind: str
    busiest: float
    total: float


def counters(cluster: Cluster) -> list[Counters]:
    time.sleep(0.4)  # the exporter caches its response for 300 ms
    brokers = []
    for broker in cluster.brokers.values():
        with urllib.request.urlopen(f"http://{broker.config['http.bind']}/metrics", timeout=30) as response:
            text = response.read().decode()
        if missing := [name for name in REQUIRED if name not in text]:
            raise ClusterError(f"this executable does not export {missing[0]}; use a release after 1.1.0")
        values: Counters = defaultdict(float, {("cpu", ""): cpu_seconds([broker.pid])})
        for name, labels, value in SERIES.findall(text):
            values[name, "".join(re.findall(r'kind="(\w+)"', labels))] = float(value)
        brokers.append(values)
    return brokers


def shares(used: list[Counters]) -> list[Share]:
    """For each kind, the figures of the broker on which one resource has the largest share."""
    found = [Share(kind, value / each["cpu", ""], each["broker_loop_busy_seconds_total", kind] / each["cpu", ""])
             for each in used for (name, kind), value in each.items() if name == "broker_loop_busiest_seconds_total"]
    largest = {share.kind: share for share in sorted(found, key=lambda share: share.busiest)}
    return sorted(largest.values(), key=lambda share: -share.busiest)


def report(name: str, records: int, used: list[Counters]) -> dict[str, object]:
    cpu, paused, contentions = (sum(each[key, ""] for each in used) for key in ("cpu", *REQUIRED[1:]))
    kinds = shares(used)
    largest = next(share for share in kinds if share.kind not in POOLED)
    print(f"\n{name}: a bound of {1 / largest.busiest:.1f} cores, set by {largest.kind}\n"
          f"  {cpu:.1f} s CPU, {1e6 * cpu / records:.1f} µs a record; {paused:.2f} s elapsed in GC pauses; "
          f"{contentions:.0f} lock contentions\n  {'resource':20}{'busiest':>8}{'all':>8}")
    for share in sorted(kinds, key=lambda share: share.kind in POOLED):
        if share.busiest >= 0.002:
            note = "  threads, not in the bound" if share.kind in POOLED else "  above 1/16" * (share.busiest > 1 / 16)
            note += "  part of other rows" * share.kind.startswith(NESTED)
            print(f"  {share.kind:20}{share.busiest:8.1%}{share.total:8.1%}{note}")
    busy = {share.kind: sum(each[REQUIRED[0], share.kind] for each in used) for share in kinds}
    in_loops = sum(seconds for kind, seconds in busy.items() if not kind.startswith(POOLED + NESTED))
    print(f"  {'in no loop':28}{1 - (in_loops - busy.get('after_flush', 0)) / cpu:8.1%}", flush=True)
    return {"bound": 1 / largest.busiest, "cpu_us": 1e6 * cpu / records, "shares": [asdict(each) for each in kinds]}


@contextlib.contextmanager
def deploy(options: argparse.Namespace, tls: bool) -> Iterator[tuple[Rig, Cluster]]:
    with tempfile.TemporaryDirectory(prefix="bench-serial-") as folder:
        rig = Rig(Path(folder), scale=1, paced_seconds=0, replicas=0, kills=0, driver="", timeout=120 + options.seconds)
        rig.require_space(8)
        overrides = {"group.initial.rebalance.delay.ms": 0, "host.scaling.enable": True}
        cluster = Cluster.configure(folder, 3, fresh_ports=True, overrides=overrides)
        cluster.launcher = [
            "env", f"DOTNET_PROCESSOR_COUNT={options.cores}", "BROKER_LOOP_CLOCK=cpu", options.executable]
        configs = [broker.config for broker in cluster.brokers.values()]
        settings = secure(rig, options.client, rig.folder / "tls", configs) if tls else ["security.protocol=PLAINTEXT"]
        (rig.folder / "client.properties").write_text("\n".join(settings))
        for broker, config in zip(cluster.brokers.values(), configs, strict=True):
            Path(broker.config_file).write_text(json.dumps(config))
        try:
            cluster.start(options.set)
            yield rig, cluster
        finally:
            cluster.kill()


def measure(options: argparse.Namespace, rig: Rig, cluster: Cluster, name: str) -> dict[str, object]:
    arguments, limit = WORKLOADS[name]

    def perf(command: str, fraction: float) -> int:
        topic = [] if command.startswith("consume") else ["-p", str(PARTITIONS), "-r", "3"]
        duration = [] if name == "reads" else ["-d", f"{options.seconds}s"]
        result = json.loads(rig.run(
            options.client, "perf", *command.split(), *topic, *duration,
            "-n", round(limit * fraction), "-b", cluster.bootstrap,
            "--command-config", rig.folder / "client.properties", "--report-interval", 0, "--format", "json"))
        return sum(each["records"] for each in result.get("groups") or [result["produce"]])

    if name == "reads":
        perf(BULK.replace("bulk", "reads"), 1)
    perf(arguments, 0.1)  # creates the topic, its files and the connections between brokers
    before = counters(cluster)
    records = perf(arguments, 1)
    used = [defaultdict(float, {key: value - old[key] for key, value in new.items()})
            for old, new in zip(before, counters(cluster), strict=True)]
    return report(name, records, used)


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/bench serial", description=__doc__)
    parser.add_argument("--executable", type=os.path.abspath, help="default: BROKER_EXECUTABLE, or a new native build")
    parser.add_argument("--client", type=os.path.abspath, help="the executable for the load; default: the same")
    parser.add_argument("--cores", type=int, default=32, help="the cores that the brokers assume (32)")
    parser.add_argument("--seconds", type=int, default=10, help="the most that a workload with writes runs (10)")
    parser.add_argument("--only", nargs="+", choices=list(WORKLOADS), default=list(WORKLOADS), help="some workloads")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a broker setting; repeatable")
    parser.add_argument("--output", type=Path, help="also write the figures to this JSON file")
    options = parser.parse_args()
    if min(options.cores, options.seconds) < 1:
        parser.error("--cores and --seconds must be positive")
    if options.output and not options.output.parent.is_dir():
        parser.error(f"the folder of --output does not exist: {options.output.parent}")
    options.executable = options.executable or programs.current()
    options.client = options.client or options.executable
    for program in (options.executable, options.client):
        if not (os.path.isfile(program) and os.access(program, os.X_OK)):
            parser.error(f"{program} is not an executable file")
    results = {}
    for tls in (False, True):
        if names := [name for name in WORKLOADS if name in options.only and name.startswith("tls") == tls]:
            with deploy(options, tls) as (rig, cluster):
                for name in names:
                    results[name] = measure(options, rig, cluster, name)
                    if options.output:
                        options.output.write_text(json.dumps(results, indent=1) + "\n")
