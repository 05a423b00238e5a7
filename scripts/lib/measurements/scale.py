"""Measures how the cost of a cluster grows with its partitions, which have three replicas each.

  scripts/bench scale 3000 30000 --no-roll --executable dist/broker

Starts a new cluster for each size, and prints the wall time and the CPU time of all brokers for each step:

  creation   topics of 1,000 partitions, one after the other, until all have leaders
  failover   from SIGKILL of the metadata leader until all partitions have leaders, and those that it led have
             acknowledged a write
  restart    from its start until it is ready and all replicas are in sync

It also measures one more topic, health, a metrics scrape and idle brokers. "Until idle" includes the work that follows
a step. A table then compares the last size with the first. The scrub and the return of leaderships to preferred
replicas are off. The data is deleted on exit.
"""

import argparse
import os
import statistics
import subprocess
import tempfile
import time
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from brokers import BROKER, Cluster, ClusterError, build, wait_for
from comparison.usage import cpu_seconds, largest_resident_mib

from . import kafka_requests
from .kafka_requests import Leadership, Partition

TIMEOUT = 600
IDLE_TIMEOUT = 40
IDLE_CORES = 0.06
SCRAPE_CACHE_SECONDS = 0.35
# The first scrub and the throttled return of leaderships would overlap different steps at each size.
SETTINGS = {"leader.rebalance.delay.ms": 3_600_000, "log.scrub.interval.ms": 0}


class Scale:
    def __init__(self, cluster: Cluster, partitions: int) -> None:
        self.cluster = cluster
        self.partitions = partitions
        self.figures: dict[str, float] = {}
        self.choose_victim()
        self._cpu: dict[int, float] = {}
        self._topics = 0
        self.timeouts = 0

    def choose_victim(self) -> None:
        self._victim = self.cluster[kafka_requests.controller(self.cluster[1].address)]
        self._survivor = self.cluster[2 if self._victim.number == 1 else 1]

    def record(self, name: str, value: float) -> None:
        self.figures[name] = value
        print(f"{self.partitions} partitions: {name}: {value:.2f}", flush=True)

    def cpu(self) -> float:
        """Includes what killed brokers had used at the previous call."""
        self._cpu.update({pid: cpu_seconds([pid]) for pid in self.cluster.pids})
        return sum(self._cpu.values())

    def cost(self, action: Callable[[], object]) -> tuple[float, float]:
        began, before = time.monotonic(), self.cpu()
        action()
        return time.monotonic() - began, self.cpu() - before

    def step(self, name: str, action: Callable[[], object]) -> None:
        seconds, cpu = self.cost(action)
        self.record(f"{name}, s", seconds)
        self.record(f"{name}, CPU s", cpu)
        self.record(f"{name} until idle, CPU s", cpu + self.cost(self.wait_idle)[1])

    def sample(self, name: str, count: int, action: Callable[[], object], pause: float = 0) -> None:
        costs = []
        for _ in range(count):
            time.sleep(pause)
            costs.append(self.cost(action))
        self.record(f"{name}, median ms", 1000 * statistics.median(seconds for seconds, _ in costs))
        self.record(f"{name}, median CPU ms", 1000 * statistics.median(cpu for _, cpu in costs))

    def cores_per_broker(self, seconds: float) -> float:
        elapsed, cpu = self.cost(lambda: time.sleep(seconds))
        return cpu / elapsed / len(self.cluster.pids)

    def wait_idle(self) -> None:
        if not any(self.cores_per_broker(2) < IDLE_CORES for _ in range(IDLE_TIMEOUT // 2)):
            print(f"{self.partitions} partitions: the brokers are still busy after {IDLE_TIMEOUT} s", flush=True)

    def idle(self, seconds: float) -> None:
        self.record("idle, % of a core per broker", 100 * self.cores_per_broker(seconds))
        self.record("idle, MiB of the largest broker", largest_resident_mib(self.cluster.pids))
        self.record("idle, open files", max(len(os.listdir(f"/proc/{pid}/fd")) for pid in self.cluster.pids))

    def leaderships(self) -> dict[Partition, Leadership]:
        return kafka_requests.leaderships(self._survivor.address)

    def poll(self, what: str, check: Callable[[], bool]) -> None:
        # A check costs more with more partitions, and must not take a growing share of the machine.
        wait_for(what, TIMEOUT, check, pause=max(0.02, self.partitions / 100_000))

    def wait_in_sync(self) -> None:
        def are_in_sync() -> bool:
            found = self.leaderships().values()
            return len(found) >= self.partitions and all(each.leader >= 0 and each.is_in_sync for each in found)

        self.poll("leaders and in-sync replicas of all partitions", are_in_sync)

    def create_topic(self, partitions: int) -> None:
        self._topics += 1
        self.timeouts += not kafka_requests.create_topic(self._survivor.address, f"scale-{self._topics}", partitions)

    def create(self, per_topic: int) -> None:
        slowest = 0.0
        for first in range(0, self.partitions, per_topic):
            began = time.monotonic()
            self.create_topic(min(per_topic, self.partitions - first))
            slowest = max(slowest, time.monotonic() - began)
        self.wait_in_sync()
        self.record("slowest creation, s", slowest)

    def health(self) -> None:
        done = subprocess.run([*self.cluster.launcher, "cluster", "health", "-b", self._survivor.address],
                              capture_output=True, text=True, timeout=TIMEOUT, check=False)
        if done.returncode:
            raise ClusterError(f"the cluster is not healthy:\n{done.stdout}{done.stderr}")

    def scrape(self) -> None:
        with urllib.request.urlopen(f"http://{self._survivor.config['http.bind']}/metrics", timeout=TIMEOUT) as page:
            page.read()

    def fail_over(self) -> None:
        self.choose_victim()
        survivors = [number for number in self.cluster.brokers if number != self._victim.number]
        unwritten = {partition for partition, each in self.leaderships().items() if each.leader not in survivors}

        def write(broker: int, found: dict[Partition, Leadership]) -> set[Partition]:
            led = [partition for partition in unwritten if found[partition].leader == broker]
            return kafka_requests.produce(self.cluster[broker].address, led) if led else set()

        def has_recovered() -> bool:
            found = self.leaderships()
            with ThreadPoolExecutor(len(survivors)) as pool:
                unwritten.difference_update(*pool.map(lambda broker: write(broker, found), survivors))
            return not unwritten and all(each.leader in survivors for each in found.values())

        def kill() -> None:
            self._victim.kill()
            self.poll("new leaders to accept writes", has_recovered)

        self.step("failover", kill)

    def restart(self) -> None:
        self._victim.start()
        self.poll("the restarted broker to be ready", self._victim.is_ready)
        self.wait_in_sync()

    def roll(self) -> None:
        for line in self.cluster.restart_in_turn():
            print(f"{self.partitions} partitions: rolling restart, {line}", flush=True)
        self.wait_idle()
        self.record("controlled shutdown of all, s", self.cost(self.cluster.stop)[0])


def measure(folder: str, partitions: int, options: argparse.Namespace) -> dict[str, float]:
    cluster = Cluster.configure(folder, options.brokers, fresh_ports=True, overrides=SETTINGS)
    cluster.launcher = [os.path.abspath(options.executable or BROKER)]
    try:
        cluster.start()
        scale = Scale(cluster, partitions)
        scale.wait_idle()
        scale.step("creation", lambda: scale.create(options.per_topic))
        scale.idle(options.idle)
        scale.sample("health", 3, scale.health)
        scale.sample("metrics scrape", 5, scale.scrape, SCRAPE_CACHE_SECONDS)
        scale.sample("one more topic", 21, lambda: scale.create_topic(1))
        scale.record("creations that timed out", scale.timeouts)
        scale.fail_over()
        scale.step("restart", scale.restart)
        if not options.no_roll:
            scale.roll()
        return scale.figures
    finally:
        cluster.kill()


def compare(sizes: list[int], runs: list[dict[str, float]]) -> None:
    print(f"\n| partitions | {' | '.join(f'{size:,}' for size in sizes)} | {sizes[-1] / sizes[0]:.1f}× |")
    print("|---" * (len(sizes) + 2) + "|")
    for name, first in runs[0].items():
        growth = f"{runs[-1][name] / first:.1f}×" if first else ""
        print(f"| {name} | {' | '.join(f'{round(run[name], 2):g}' for run in runs)} | {growth} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("partitions", type=int, nargs="*", default=[10_000], help="one or more sizes (10000)")
    parser.add_argument("--brokers", type=int, default=3, help="the number of brokers (3)")
    parser.add_argument("--per-topic", type=int, default=1000, help="the partitions of each topic (1000)")
    parser.add_argument("--executable", default=os.environ.get("BROKER_EXECUTABLE"),
                        help="such as a native build (BROKER_EXECUTABLE, or else a build of this checkout)")
    parser.add_argument("--idle", type=float, default=10, help="seconds to measure idle brokers (10)")
    parser.add_argument("--no-roll", action="store_true", help="skip the final rolling restart and shutdown")
    parser.add_argument("--data", help="the directory for the temporary data")
    options = parser.parse_args()
    if min(*options.partitions, options.per_topic, options.idle) <= 0 or options.brokers < 3:
        parser.error("the partitions, --per-topic and --idle must be positive, and --brokers at least 3")
    if not options.executable:
        build()
    elif not os.path.isfile(options.executable) or not os.access(options.executable, os.X_OK):
        parser.error(f"{options.executable} is not an executable; build one with scripts/package --only native")
    # Deleted only at the end: ext4 can be slow to create files after many were deleted.
    with tempfile.TemporaryDirectory(prefix="broker-scale-", dir=options.data) as folder:
        runs = [measure(f"{folder}/{run}", size, options) for run, size in enumerate(options.partitions)]
    if len(runs) > 1:
        compare(options.partitions, runs)
