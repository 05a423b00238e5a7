"""Measures the produce and consume pauses that clients see during rolling restarts.

  scripts/bench pauses [ROUNDS]      three "broker serve" processes, ROUNDS (3) full rolling restarts under load
  scripts/bench pauses --metadata N  instead: N times SIGKILL of the metadata leader, and at once a CreateTopics of a
                                     client that is connected with the others

Our SDK and librdkafka write to all partitions of a topic each, one after another at a fixed rate, and read them. For
each partition, the longest pause between two acknowledgements (and between two records read) is measured in three
windows: from a broker's shutdown until a few seconds after it exits; from its start, when it competes for CPU, until
all replicas are in sync; and in steady state, as a baseline. Prints JSON. A partition gets a record every
"spacing_ms", which is included in each pause.

Acknowledgements wait for a flush, so the disk alone can cause a pause. A probe writes and flushes 4 KiB
continuously; "over_50_ms_and_not_the_disk" counts the pauses that are longer than 50 ms even without the time in which
such a flush took more than 10 ms. Each long pause is listed with its start within the window, its slow flush time
and its CPU steal time.
"""

import argparse
import bisect
import json
import math
import os
import shutil
import statistics
import subprocess
import tempfile
import threading
import time

from brokers import BROKER, ROOT, wait_for
from chaos import LOAD, create_topic, fresh_cluster, say

QUIET_SECONDS = 10
SLOW_FLUSH = 0.01
STOPPED_SECONDS = 3
PATIENCE = 60
TOPICS = ("librdkafka", "sdk")
PROBE = os.path.join(ROOT, "tests", "Broker.Benchmarks", "bin", "Release", "net10.0", "Broker.Benchmarks")


class Machine:
    """When the disk under a folder takes long for a small flush, and when the host gives the processors to others."""

    def __init__(self, folder):
        self._slow = []
        self._stolen = []
        self._ended = threading.Event()
        self._file = os.open(os.path.join(folder, "flushed"), os.O_CREAT | os.O_WRONLY)
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def _run(self):
        while not self._ended.wait(0.005):
            begun = time.monotonic()
            os.pwrite(self._file, bytes(4096), 0)
            os.fdatasync(self._file)
            ended = time.monotonic()
            if ended - begun > SLOW_FLUSH:
                self._slow.append((begun, ended))
            self._stolen.append((ended, stolen_seconds()))

    def end(self):
        self._ended.set()
        self._thread.join()
        os.close(self._file)

    def flushing(self, begun, ended):
        """For how long between these the disk did not flush at its usual pace."""
        return sum(max(0, min(to, ended) - max(at, begun)) for at, to in self._slow)

    def stolen(self, begun, ended):
        """For how long between these the processors were not the machine's, all added up."""
        before = bisect.bisect_right(self._stolen, (begun, math.inf)) - 1
        after = bisect.bisect_left(self._stolen, (ended,))
        return self._stolen[after][1] - self._stolen[before][1] if 0 <= before and after < len(self._stolen) else 0


def stolen_seconds():
    with open("/proc/stat", encoding="utf-8") as file:
        return int(file.readline().split()[8]) / os.sysconf("SC_CLK_TCK")


class Pause:
    """The longest between two of the ascending times, from one second before "begun" on. All in milliseconds."""

    def __init__(self, times, begun, ended, machine):
        inside = [at for at in times if begun - 1 <= at <= ended]
        length, at = max(((later - earlier, earlier) for earlier, later in zip(inside, inside[1:])),
                         default=(ended - begun, begun))
        self.length = length * 1000
        self.after = (at - begun) * 1000
        self.flushing = machine.flushing(at, at + length) * 1000
        self.stolen = machine.stolen(at, at + length) * 1000

    def shown(self):
        return {"ms": round(self.length), "began_after_ms": round(self.after),
                "slow_flushes_ms": round(self.flushing), "stolen_ms": round(self.stolen)}


def partitions(cluster):
    """Topic and partition, with who leads and has them. By a small program: the broker's own would make pauses."""
    shown = subprocess.run(["kcat", "-L", "-J", "-b", cluster.bootstrap], stdout=subprocess.PIPE, text=True, check=True)
    return {(topic["topic"], each["partition"]): each
            for topic in json.loads(shown.stdout)["topics"] for each in topic["partitions"]}


def is_whole(cluster):
    return all(each["leader"] > 0 and len(each["isrs"]) == len(each["replicas"])
               for each in partitions(cluster).values())


def restart(cluster, broker):
    """Returns when it was told to stop, when it was started, and when all was well again."""
    stopped = time.monotonic()
    broker.stop()
    time.sleep(STOPPED_SECONDS)
    started = time.monotonic()
    broker.start()
    broker.wait_ready()
    wait_for("all replicas to be in sync", PATIENCE, lambda: is_whole(cluster), 0.2)
    return stopped, started, time.monotonic()


def restart_all(cluster, rounds):
    """Times with what the broker led that was stopped in them, and quiet ones before each with the same."""
    windows = {"stopping": [], "starting": [], "quiet": []}
    time.sleep(QUIET_SECONDS)
    for turn in range(rounds):
        for broker in cluster.brokers.values():
            led = {topic: [] for topic in TOPICS}
            for (topic, index), each in partitions(cluster).items():
                if topic in led and each["leader"] == broker.number:
                    led[topic].append(index)
            quiet = time.monotonic()
            time.sleep(QUIET_SECONDS / 2)
            windows["quiet"].append((quiet, time.monotonic(), led))
            stopped, started, ended = restart(cluster, broker)
            windows["stopping"].append((stopped, started, led))
            windows["starting"].append((started, ended, led))
            say(f"round {turn + 1}, broker {broker.number}: {ended - stopped:.1f} s")
    return windows


def start_clients(cluster, folder, rate, seconds, only):
    common = ["-b", cluster.bootstrap, "-t", "librdkafka"]
    deadline = ["--deadline", str(seconds + 120)]
    commands = {
        "librdkafka writes": [
            LOAD, "paced", *common, *deadline, "-r", str(rate), "-d", str(seconds), "-s", "100", "-i", "--spread",
            "-X", "linger.ms=2", "--times", os.path.join(folder, "librdkafka-acked")],
        "librdkafka reads": [
            LOAD, "consume", *common, *deadline, "-n", str(rate * seconds),
            "--times", os.path.join(folder, "librdkafka-read")],
        "sdk": [PROBE, "pauses", cluster.bootstrap, "sdk", str(rate), str(seconds), folder],
    }
    return {name: subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
            for name, command in commands.items() if name.startswith(only)}


def times_of(folder, name):
    """Partition → times, ascending."""
    found = {}
    with open(os.path.join(folder, name), encoding="utf-8") as file:
        for line in file:
            at, partition = line.split()
            found.setdefault(int(partition), []).append(float(at))
    return {partition: sorted(times) for partition, times in found.items()}


def summary(pauses):
    lengths = sorted(pause.length for pause in pauses)
    at = lambda share: round(lengths[min(len(lengths) - 1, int(share * len(lengths)))])  # noqa: E731
    long = [pause for pause in pauses if pause.length > 50]
    return {"count": len(lengths), "median": round(statistics.median(lengths)), "p90": at(0.9), "worst": at(1),
            "over_50_ms": len(long),
            "over_50_ms_and_not_the_disk": sum(pause.length - pause.flushing > 50 for pause in long),
            "long": [pause.shown() for pause in long]}


def metadata(kills):
    """How long CreateTopics takes that is asked for right after the metadata leader was killed."""
    took, failed = [], []
    with fresh_cluster() as cluster:
        for turn in range(kills):
            shown = subprocess.run([BROKER, "cluster", "voters", "list", "-b", cluster.bootstrap, "--format", "json"],
                                   stdout=subprocess.PIPE, text=True, check=True)
            leader = cluster[json.loads(shown.stdout)["leader"]]
            others = ",".join(each.address for each in cluster.brokers.values() if each is not leader)
            probe = subprocess.Popen(
                [PROBE, "topics", others], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
            probe.stdout.readline()
            leader.kill()
            probe.stdin.write(f"after-kill-{turn}\n")
            probe.stdin.flush()
            milliseconds, failure = probe.stdout.readline().rstrip("\n").split(" ", 1)
            probe.communicate("\n")
            took.append(int(milliseconds))
            failed += [failure] if failure else []
            say(f"{milliseconds} ms {failure}")
            leader.start()
            cluster.wait_ready()
            cluster.wait_whole()
    print(json.dumps({"CreateTopics after SIGKILL of the metadata leader, ms": sorted(took), "failed": failed}))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("rounds", nargs="?", type=int, default=3)
    parser.add_argument("--seconds-per-restart", type=int, default=20,
                        help="the load duration (20); later events are not measured")
    parser.add_argument("--rate", type=int, default=600, help="records per second per client (600)")
    parser.add_argument("--partitions", type=int, default=6, help="partitions per topic (6)")
    parser.add_argument("--only", choices=TOPICS, default="", help="run only this client")
    parser.add_argument("--metadata", type=int, metavar="N")
    arguments = parser.parse_args()
    subprocess.run(["bash", "-c", f". '{ROOT}/scripts/lib/build.sh'; . '{ROOT}/scripts/lib/install.sh'; "
                    "need_packages kcat; "
                    "build_once benchmarks tests/Broker.Benchmarks src tests/Broker.Benchmarks"], check=True)
    if arguments.metadata:
        metadata(arguments.metadata)
        return
    folder = tempfile.mkdtemp(prefix="pauses-")
    with fresh_cluster() as cluster:
        for topic in TOPICS:
            create_topic(cluster, topic, arguments.partitions)
        cluster.wait_whole()
        restarts = arguments.rounds * len(cluster.brokers)
        seconds = restarts * arguments.seconds_per_restart + 2 * QUIET_SECONDS
        machine = Machine(cluster.folder)
        clients = start_clients(cluster, folder, arguments.rate, seconds, arguments.only)
        try:
            windows = restart_all(cluster, arguments.rounds)
            say("waiting for the load to finish")
            ends = {name: (client.communicate()[0], client.returncode) for name, client in clients.items()}
        finally:
            for client in clients.values():
                client.kill()
            machine.end()
    result = {"spacing_ms": round(1000 * arguments.partitions / arguments.rate), "clients": {
        name: (json.loads(text) if text.strip() else None, code) for name, (text, code) in ends.items()}}
    for name in sorted(os.listdir(folder)):
        times = times_of(folder, name)
        over = min(ascending[-1] for ascending in times.values())
        for kind, all_spans in windows.items():
            spans = [span for span in all_spans if span[1] < over]
            topic = name.rsplit("-", 1)[0]
            result[f"{name}, {kind}, partitions that the broker led"] = summary(
                [Pause(times[partition], begun, ended, machine) for begun, ended, led in spans
                 for partition in led[topic]])
            result[f"{name}, {kind}, all partitions"] = summary(
                [Pause(times[partition], begun, ended, machine) for begun, ended, _ in spans
                 for partition in times])
    shutil.rmtree(folder)
    print(json.dumps(result, indent=1))
