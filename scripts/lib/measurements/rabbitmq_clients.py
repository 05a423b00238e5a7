"""Runs RabbitMQ's .NET client against three brokers, and then against three RabbitMQ nodes with quorum queues.

Messages have 1 KiB, and are confirmed and acknowledged. The client connects to the first node, and CPU time is the sum
over all three. Prints the median of the rounds. BROKER_EXECUTABLE replaces the native build of this checkout.
"""

import argparse
import json
import statistics
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

from comparison import deployment, programs, rabbitmq
from comparison.rig import Figures, Rig, child
from comparison.usage import cpu_seconds

# Without tiered compilation, the short-lived client runs optimized code from the start.
OPTIMIZED = ["env", "DOTNET_TieredCompilation=0"]
TIMEOUT = 60


def measure(system: str, rig: Rig, pids: list[int], port: int, rounds: int) -> Figures:
    def load(mode: str, messages: int, figure: str) -> float:
        output = rig.run(*OPTIMIZED, rig.driver, "rabbitmq", "quorum", mode, rig.records(messages), port, port)
        return float(json.loads(output)[figure])

    def cpu_ms(mode: str, standard: int) -> float:
        count = max(1, round(standard * rig.scale))
        with child(*OPTIMIZED, rig.driver, "declarations", mode, count, port) as client:
            assert client.stdout
            client.stdout.readline()
            before = cpu_seconds(pids)
            rig.output(client, "\n")
            return 1000 * (cpu_seconds(pids) - before) / count

    def paced_cpu_us(messages: int) -> float:
        before = cpu_seconds(pids)
        load("paced-consumed", messages, "p99_ms")
        return 1e6 * (cpu_seconds(pids) - before) / rig.records(messages)

    # CPU time comes first, before other queues add their background work.
    workloads: dict[str, Callable[[], float]] = {
        "repeated declaration, CPU ms": lambda: cpu_ms("repeated", 5000),
        "temporary queue with one message, CPU ms": lambda: cpu_ms("temporary", 100),
        "1,000 messages/s, CPU µs per message": lambda: paced_cpu_us(5000),
        "p99 of a confirm at 1,000 messages/s, ms": lambda: load("paced-consumed", 4000, "p99_ms"),
        "one queue, messages/s": lambda: load("end-to-end", 60_000, "msgs_s"),
        "one transient queue, messages/s": lambda: load("transient", 120_000, "msgs_s"),
        "fan-out to ten queues, published messages/s": lambda: load("fan-out", 8000, "msgs_s"),
    }
    figures = {}
    for name, run in workloads.items():
        samples = [run() for _ in range(rounds)]
        print(f"{system}, {name}: {'; '.join(map(text, samples))}", file=sys.stderr, flush=True)
        figures[name] = statistics.median(samples)
    return figures


def text(figure: float) -> str:
    return f"{figure:,.0f}" if figure >= 100 else f"{figure:.3g}"


def measure_brokers(rig: Rig, options: argparse.Namespace) -> Figures:
    with deployment.deploy(rig, programs.current(), "amqp", []) as brokers:
        port = int(brokers.cluster[1].config["amqp.bind"].rpartition(":")[2])
        return measure("broker", rig, brokers.pids, port, options.rounds)


def measure_rabbitmq(rig: Rig, options: argparse.Namespace) -> Figures:
    with rabbitmq.deploy(rig, programs.rabbitmq(options.rabbitmq)) as cluster:
        return measure("RabbitMQ", rig, cluster.pids, cluster.port, options.rounds)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3, help="the runs of each workload (3)")
    parser.add_argument("--scale", type=float, default=1, help="multiplies the size of each workload (1)")
    parser.add_argument("--only", choices=["broker", "rabbitmq"], help="one of the two systems")
    parser.add_argument("--rabbitmq", type=Path, help="a conda environment with rabbitmq-server")
    parser.add_argument("--driver", metavar="FILE", help="a prebuilt tests/Broker.Benchmarks")
    options = parser.parse_args()
    if min(options.rounds, options.scale) <= 0:
        parser.error("--rounds and --scale must be positive")
    driver = options.driver or programs.driver()
    results = []
    for system, run in (("broker", measure_brokers), ("rabbitmq", measure_rabbitmq)):
        if options.only in (None, system):
            with tempfile.TemporaryDirectory(prefix="broker-rabbitmq-") as folder:
                rig = Rig(Path(folder), options.scale, paced_seconds=0, replicas=3, kills=0, driver=driver,
                          timeout=round(TIMEOUT * max(1, options.scale)))
                rig.prepare()
                results.append(run(rig, options))
    if not options.only:
        ours, theirs = results
        print("| | this broker | RabbitMQ | ratio |\n|---|--:|--:|--:|")
        for name, figure in ours.items():
            print(f"| {name} | {text(figure)} | {text(theirs[name])} | {figure / theirs[name]:.2f} |")
