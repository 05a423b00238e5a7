"""Compares the .NET SDK with Confluent.Kafka on three temporary broker processes."""

import argparse
import os
import subprocess

from brokers import ROOT
from chaos import fresh_cluster

PROGRAM = os.path.join(ROOT, "tests/Broker.Benchmarks/bin/Release/net10.0/Broker.Benchmarks")
BUILD = ". scripts/lib/build.sh; build_once benchmarks tests/Broker.Benchmarks src tests/Broker.Benchmarks"


def measure(*arguments: object) -> None:
    subprocess.run([PROGRAM, "sdk", *map(str, arguments)], check=True)


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/bench sdk", description=__doc__)
    parser.add_argument("--records", type=int, default=500_000, help="records per client and round (500000)")
    parser.add_argument("--kills", type=int, default=3, help="leaders to kill (3)")
    options = parser.parse_args()
    if options.records < 1 or options.kills < 0:
        parser.error("--records must be positive, and --kills must not be negative")
    subprocess.run(["bash", "-ec", BUILD], cwd=ROOT, check=True)
    measure("start")
    measure("pipeline")
    measure("handlers")
    settings = {"group.initial.rebalance.delay.ms": 0}
    with fresh_cluster(overrides=settings) as cluster:
        measure("throughput", cluster.bootstrap, options.records)
        measure("idle", cluster.bootstrap)
        brokers = [cluster[number] for number in sorted(cluster.brokers)]
        for _ in range(options.kills):
            for broker in brokers:
                if broker.pid is None:
                    broker.start()
                    broker.wait_ready()
            measure("failover", cluster.bootstrap, *(broker.pid for broker in brokers))
