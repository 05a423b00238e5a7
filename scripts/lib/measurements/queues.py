"""Measures ordered groups beside a plain queue on three brokers, and a reply or an urgent message behind a million
on one. Each broker has the heap of a 512 MiB container."""

import argparse
import os
import subprocess

from brokers import ROOT, free_ports
from chaos import fresh_cluster
from measurements.schemas import HEAP_OF_512_MIB
from measurements.sdk import BUILD, PROGRAM


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/bench queues", description=__doc__)
    parser.add_argument("--jobs", type=int, default=300_000, help="jobs per queue and round (300000)")
    parser.add_argument("--only", choices=["rates", "latency"], help="one of the two measurements")
    options = parser.parse_args()
    if options.jobs < 1:
        parser.error("--jobs must be positive")
    subprocess.run(["bash", "-ec", f"{BUILD}; build_broker"], cwd=ROOT, check=True)
    os.environ["DOTNET_GCHeapHardLimit"] = HEAP_OF_512_MIB
    if options.only != "latency":
        with fresh_cluster() as cluster:
            subprocess.run([PROGRAM, "queue-rates", cluster.bootstrap, str(options.jobs)], check=True)
    if options.only != "rates":
        address = f"127.0.0.1:{free_ports(1)[0]}"
        with fresh_cluster(1, {"amqp.bind": address}) as cluster:
            subprocess.run([PROGRAM, "queue-latency", cluster.bootstrap, f"amqp://{address}"], check=True)
            with open(f"/proc/{cluster[1].pid}/status", encoding="ascii") as status:
                peak = next(int(line.split()[1]) for line in status if line.startswith("VmHWM"))
            print(f"peak resident memory: {peak >> 10} MiB")
