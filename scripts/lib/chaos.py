"""What the measurements share: a temporary cluster, the load driver and the leaders."""

import contextlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time

from brokers import ROOT, Cluster, ClusterError, build, wait_for

LOAD = os.path.join(ROOT, "scripts", "load")
started = time.monotonic()


class CheckFailed(Exception):
    """A promise that was not kept."""


def say(text):
    print(f"{time.monotonic() - started:7.1f} s  {text}", flush=True)


def load(*arguments):
    """Runs the load driver to its end; returns its result, whatever its exit code."""
    done = subprocess.run([LOAD, *map(str, arguments)], stdout=subprocess.PIPE, text=True, check=False)
    if not done.stdout.strip():
        raise ClusterError(f"the load driver gave no result: {' '.join(map(str, arguments))}")
    return json.loads(done.stdout)


def create_topic(cluster, topic, partitions, **configs):
    settings = [part for name, value in configs.items() for part in ("--config", f"{name}={value}")]
    made = subprocess.run([LOAD, "create", "-b", cluster.bootstrap, "-t", topic, "--partitions", str(partitions),
                           *settings], stdout=subprocess.PIPE, text=True, check=False)
    if made.returncode != 0:
        raise ClusterError(f"topic {topic} could not be created")


def leaders(cluster, topic):
    """Partition → broker, as kcat shows it; -1 where there is none."""
    shown = subprocess.run(["kcat", "-L", "-J", "-b", cluster.bootstrap, "-t", topic, "-m", "10"],
                           stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True, check=False)
    if shown.returncode != 0:
        return {}
    topics = json.loads(shown.stdout)["topics"]
    return {each["partition"]: each["leader"] for each in topics[0]["partitions"]}


def leader_of(cluster, topic, partition=0):
    def look():
        leader = leaders(cluster, topic).get(partition, -1)
        return leader if leader in cluster.brokers and cluster[leader].state() == "running" else None
    return wait_for(f"a leader of {topic}-{partition}", 30, look)


@contextlib.contextmanager
def fresh_cluster(count=3, overrides=None):
    """A cluster of its own in a temporary folder, which is kept when something went wrong."""
    build()
    folder = tempfile.mkdtemp(prefix="chaos-")
    cluster = Cluster.configure(folder, count, fresh_ports=True, overrides=overrides)
    failed = True
    try:
        cluster.start()
        yield cluster
        failed = False
    finally:
        for broker in cluster.brokers.values():
            if broker.pid is not None:
                broker.kill()
        if failed:
            say(f"logs and data are kept in {folder}")
        else:
            shutil.rmtree(folder)


def run(main):
    """Runs a script's main and turns what it throws into an exit code and a line."""
    try:
        main()
    except (ClusterError, CheckFailed) as error:
        say(f"FAILED: {error}")
        sys.exit(1)
    except KeyboardInterrupt:
        sys.exit(130)
