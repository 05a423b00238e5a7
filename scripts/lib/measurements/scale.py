"""Measures the cost of many idle partitions: three "broker serve" processes, replication factor 3.

  scripts/bench scale [PARTITIONS] [--idle SECONDS] [--data DIR]

Creates PARTITIONS (10,000) in topics of 1,000 each, so that each broker holds as many replicas, and prints a line for
each figure: creation, memory, open files and CPU time of the idle brokers, the time until all partitions have
leaders again after one broker was killed with SIGKILL, the time of its start, and a rolling restart of all. The data
is deleted on exit.
"""

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time

from brokers import BROKER, Cluster, ClusterError, build, wait_for

PER_TOPIC = 1000
PATIENCE = 600
QUIET = 0.10
REST = 30
TICKS = os.sysconf("SC_CLK_TCK")
MIB = 1 << 20


def cpu_seconds(pid):
    with open(f"/proc/{pid}/stat", encoding="utf-8") as file:
        fields = file.read().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / TICKS


def memory(pid):
    """Of the process alone, in bytes: without what it shares, and without pages of files."""
    with open(f"/proc/{pid}/status", encoding="utf-8") as file:
        return 1024 * next(int(line.split()[1]) for line in file if line.startswith("RssAnon:"))


def open_files(pid):
    return len(os.listdir(f"/proc/{pid}/fd"))


class Scale:
    def __init__(self, cluster, partitions):
        self.cluster = cluster
        self.partitions = partitions

    def say(self, what):
        print(f"{self.partitions} partitions: {what}", flush=True)

    def timed(self, what, act):
        spent = {broker.number: cpu_seconds(broker.pid) for broker in self.cluster.brokers.values() if broker.pid}
        begun = time.monotonic()
        act()
        seconds = time.monotonic() - begun
        alive = [broker for broker in self.cluster.brokers.values() if broker.pid]
        cpu = sum(cpu_seconds(broker.pid) - spent.get(broker.number, 0) for broker in alive)
        self.say(f"{what}: {seconds:.1f} s, {cpu:.1f} s of CPU time of all brokers")

    def ask(self, *arguments):
        """The executable's answer; None when it has none."""
        done = subprocess.run([BROKER, *arguments, "-b", self.cluster.bootstrap], capture_output=True, text=True,
                              check=False)
        return done.stdout if done.returncode == 0 else None

    def are_led(self):
        status = self.ask("cluster", "status", "--format", "json")
        found = json.loads(status) if status else {}
        return found.get("partitions", 0) >= self.partitions and found.get("leaderless") == 0

    def wait_led(self):
        wait_for("leaders of all partitions", PATIENCE, self.are_led, pause=0.1)

    def create(self):
        for first in range(0, self.partitions, PER_TOPIC):
            count = min(PER_TOPIC, self.partitions - first)
            if self.ask("topic", "create", f"scale-{first // PER_TOPIC}", "-p", str(count), "-r", "3") is None:
                raise ClusterError(f"topic {first // PER_TOPIC} was not created")
        self.wait_led()

    def look(self, what, empty):
        for broker in self.cluster.brokers.values():
            grown = memory(broker.pid) - empty[broker.number]
            self.say(f"{what}, broker {broker.number}: {memory(broker.pid) / MIB:.0f} MiB, "
                     f"{grown / self.partitions / 1024:.1f} KiB for each replica; {open_files(broker.pid)} open files")

    def settle(self):
        """Waits until no broker has much to do."""
        begun = time.monotonic()
        wait_for("quiet brokers", PATIENCE, lambda: max(self.shares(3)) < QUIET)
        self.say(f"quiet after {time.monotonic() - begun:.0f} s")
        time.sleep(REST)  # what many elections leave behind takes some per cent of a core for so long

    def shares(self, seconds):
        """Of a core, of each broker."""
        before = {broker.number: cpu_seconds(broker.pid) for broker in self.cluster.brokers.values()}
        time.sleep(seconds)
        return [(cpu_seconds(broker.pid) - before[broker.number]) / seconds
                for broker in self.cluster.brokers.values()]

    def idle(self, what, seconds):
        for broker, share in zip(self.cluster.brokers.values(), self.shares(seconds)):
            self.say(f"{what}, broker {broker.number}: {share:.2%} of a core")

    def kill(self):
        self.cluster[1].kill()
        self.wait_led()

    def restart(self):
        self.cluster[1].start()
        self.cluster[1].wait_ready()

    def roll(self):
        for line in self.cluster.restart_in_turn():
            self.say(f"rolling restart, {line}")


def run(folder, arguments):
    build()
    cluster = Cluster.configure(folder, 3, fresh_ports=True)
    try:
        cluster.start()
        scale = Scale(cluster, arguments.partitions)
        scale.settle()
        scale.idle("empty", arguments.idle)
        empty = {broker.number: memory(broker.pid) for broker in cluster.brokers.values()}
        scale.timed("created, all have leaders", scale.create)
        scale.settle()
        scale.look("idle", empty)
        scale.idle("idle", arguments.idle)
        scale.timed("leaders again after SIGKILL of broker 1", scale.kill)
        scale.timed("broker 1 started again, ready", scale.restart)
        scale.settle()
        scale.look("idle again", empty)
        scale.idle("idle again", arguments.idle)
        scale.roll()
        scale.settle()
        begun = time.monotonic()
        cluster.stop()
        scale.say(f"controlled shutdown of all: {time.monotonic() - begun:.1f} s")
    finally:
        cluster.kill()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("partitions", type=int, nargs="?", default=10_000)
    parser.add_argument("--idle", type=float, default=10)
    parser.add_argument("--data")
    arguments = parser.parse_args()
    folder = tempfile.mkdtemp(prefix="broker-scale-", dir=arguments.data)
    try:
        run(folder, arguments)
    except ClusterError as error:
        sys.exit(f"scale: {error}")
    finally:
        shutil.rmtree(folder, ignore_errors=True)
