"""Measures the cost of many consumer groups: three "broker serve" processes, and members that heartbeat every 3 s.

  scripts/bench groups [GROUPS] [MEMBERS]   1,000 groups of 10 members each, every member on a connection of its own

Prints the time until all members have an assignment, memory per member, offset commits per second and per core,
and the time until all groups are stable again
after the broker that coordinates a third of them was killed with SIGKILL.
"""

import argparse
import os
import subprocess
import time

from brokers import ROOT
from chaos import create_topic, fresh_cluster

LOAD = os.path.join(ROOT, "tests", "Broker.Benchmarks", "bin", "Release", "net10.0", "Broker.Benchmarks")
COMMIT_SECONDS = 10
TICKS = os.sysconf("SC_CLK_TCK")


def cpu_seconds(cluster):
    total = 0
    for pid in cluster.pids:
        with open(f"/proc/{pid}/stat", encoding="utf-8") as file:
            fields = file.read().rsplit(")", 1)[1].split()
        total += (int(fields[11]) + int(fields[12])) / TICKS
    return total


def memory(cluster):
    """Of the processes alone: without pages of files."""
    total = 0
    for pid in cluster.pids:
        with open(f"/proc/{pid}/status", encoding="utf-8") as file:
            total += 1024 * next(int(line.split()[1]) for line in file if line.startswith("RssAnon:"))
    return total


class Groups:
    def __init__(self, cluster, groups, members):
        self.cluster = cluster
        self.load = subprocess.Popen([LOAD, "groups", cluster.bootstrap, str(groups), str(members), "work"],
                                     stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def ask(self, line=None):
        """What it says next, as numbers."""
        if line:
            self.load.stdin.write(line + "\n")
            self.load.stdin.flush()
        return [float(number) for number in self.load.stdout.readline().split()[1:]]

    def measure(self, members):
        before, spent = memory(self.cluster), cpu_seconds(self.cluster)
        seconds, _ = self.ask()
        print(f"all {members:,} members assigned after {seconds:.1f} s, "
              f"{cpu_seconds(self.cluster) - spent:.1f} s of CPU time", flush=True)
        time.sleep(5)
        print(f"memory: {(memory(self.cluster) - before) / members / 1024:.1f} KiB for each member", flush=True)

    def lose_broker(self):
        self.cluster[1].kill()
        seconds, joins = self.ask("again")
        print(f"all groups stable after SIGKILL of a broker: {seconds:.1f} s; {joins:.0f} rejoined",
              flush=True)

    def commit(self):
        begun, spent = time.monotonic(), cpu_seconds(self.cluster)
        rate, = self.ask(f"commit {COMMIT_SECONDS}")
        cores = (cpu_seconds(self.cluster) - spent) / (time.monotonic() - begun)
        print(f"offset commits: {rate:,.0f} per second, {rate / cores:,.0f} per broker core", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("groups", nargs="?", type=int, default=1000)
    parser.add_argument("members", nargs="?", type=int, default=10)
    arguments = parser.parse_args()
    subprocess.run(["dotnet", "build", os.path.join(ROOT, "tests", "Broker.Benchmarks"), "-c", "Release", "-v", "q",
                    "-nologo"], check=True, stdout=subprocess.DEVNULL)
    with fresh_cluster(overrides={"max.connections.per.ip": 100_000, "max.connections": 100_000}) as cluster:
        create_topic(cluster, "work", 1)
        groups = Groups(cluster, arguments.groups, arguments.members)
        try:
            groups.measure(arguments.groups * arguments.members)
            groups.commit()
            groups.lose_broker()
        finally:
            groups.load.kill()
            groups.load.wait()
