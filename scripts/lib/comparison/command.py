"""The comparison's command line, and the programs that it needs."""

import argparse
import datetime
import math
import os
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path

from brokers import ROOT, ClusterError

from . import report
from .results import Results
from .rig import Rig
from .rounds import Rounds
from .workloads import WORKLOADS

SYSTEMS = ["current", "baseline", "rabbitmq"]
GIGABYTES_AT_FULL_SCALE = 20


def selection(known: list[str]) -> Callable[[str], list[str]]:
    def names(text: str) -> list[str]:
        wanted = [name.strip() for name in text.split(",")]
        for name in wanted:
            if name not in known:
                raise argparse.ArgumentTypeError(f"unknown name '{name}'; choose from {', '.join(known)}")
        return [name for name in known if name in wanted]
    return names


def positive(parse: Callable[[str], float]) -> Callable[[str], float]:
    def number(text: str) -> float:
        if not 0 < parse(text) < math.inf:
            raise argparse.ArgumentTypeError(f"{text} is not a positive number")
        return parse(text)
    return number


def executable(text: str) -> str:
    if not os.path.isfile(text) or not os.access(text, os.X_OK):
        raise argparse.ArgumentTypeError(f"{text} is not an executable file")
    return os.path.abspath(text)


def add_arguments(parser: argparse.ArgumentParser) -> list[argparse.Action]:
    add = parser.add_argument_group("comparison").add_argument
    return [
        add("--workloads", type=selection(list(WORKLOADS)), default=list(WORKLOADS), metavar="NAME,...",
            help=f"default: {', '.join(WORKLOADS)}"),
        add("--systems", type=selection(SYSTEMS), default=SYSTEMS, metavar="NAME,...",
            help=f"default: {', '.join(SYSTEMS)}"),
        add("--rounds", type=positive(int), default=3, metavar="N", help="default: 3"),
        add("--scale", type=positive(float), default=1, metavar="FACTOR", help="multiplies sizes and durations"),
        add("--replicas", type=positive(int), default=10_000, metavar="N", help="for restart; default: 10000"),
        add("--time-limit", type=positive(float), default=math.inf, metavar="SECONDS",
            help="start no further round that would end later"),
        add("--current", type=executable, metavar="FILE", help="default: $BROKER_EXECUTABLE, or a new native build"),
        add("--baseline", type=executable, metavar="FILE", help="default: built by scripts/previous-release"),
        add("--driver", type=executable, metavar="FILE", help="a prebuilt tests/Broker.Benchmarks"),
        add("--output", type=Path, default=Path(ROOT, ".build/bench.json"), metavar="FILE",
            help="the JSON results, updated after each workload; default: .build/bench.json"),
        add("--report", type=Path, metavar="FILE", help="measure nothing; write the table and chart of these results"),
    ]


def shell(script: str) -> str:
    done = subprocess.run(["bash", "-ec", f". scripts/lib/build.sh; . scripts/lib/install.sh; {script}", "bench"],
                          cwd=ROOT, stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode:
        raise ClusterError(f"could not prepare the run: {script}")
    return done.stdout.strip()


def broker_executable(system: str) -> str:
    if system == "baseline":
        return f"{shell('scripts/previous-release')}/src/Broker.Cli/bin/Release/net10.0/broker"
    if given := os.environ.get("BROKER_EXECUTABLE"):
        return os.path.abspath(given)
    shell("scripts/package --only native --output .build/bench")
    return f"{ROOT}/.build/bench/broker"


def measure(options: argparse.Namespace, results: Results) -> None:
    needed = GIGABYTES_AT_FULL_SCALE * options.scale
    if shutil.disk_usage(tempfile.gettempdir()).free < needed * 1e9:
        raise ClusterError(f"{tempfile.gettempdir()} needs {needed:g} GB free; lower --scale or set TMPDIR")
    shell("command -v kcat || need_packages kcat; scripts/load --help")
    if "rabbitmq" in options.systems:
        shell("need_rabbitmq")
    if not options.driver and ("rabbitmq" in options.systems or "commits" in options.workloads):
        shell("build_once benchmarks tests/Broker.Benchmarks src tests/Broker.Benchmarks")
    driver = options.driver or f"{ROOT}/tests/Broker.Benchmarks/bin/Release/net10.0/Broker.Benchmarks"
    executables = {system: getattr(options, system) or broker_executable(system)
                   for system in options.systems if system != "rabbitmq"}
    for stop in (signal.SIGTERM, signal.SIGHUP):
        if signal.getsignal(stop) != signal.SIG_IGN:
            signal.signal(stop, signal.default_int_handler)
    with tempfile.TemporaryDirectory(prefix="broker-bench-") as folder:
        rig = Rig(Path(folder), options.scale, options.replicas, driver)
        rig.prepare_disk()
        Rounds(rig, executables, results, options.output).run(
            options.systems, options.workloads, options.rounds, options.time_limit)


def compare(options: argparse.Namespace, commit: str, machine: str) -> int:
    """Returns the exit code, 1 if a workload failed. A missed target is not a failure."""
    if options.report:
        try:
            results = Results.read(options.report)
        except (OSError, ValueError, KeyError, TypeError) as error:
            raise ClusterError(f"{options.report} is not the --output of a comparison: {error}") from None
    else:
        when = datetime.datetime.now(datetime.UTC).isoformat(timespec="seconds")
        command = f"scripts/bench --scale {options.scale:g} --replicas {options.replicas}"
        results = Results(when, commit, machine, command, options.note)
        try:
            results.write(options.output)
        except OSError as error:
            raise ClusterError(f"cannot write --output: {error}") from None
        print(f"Writing results to {options.output}", flush=True)
        measure(options, results)
    print(f"\n{report.table(results)}\n")
    for failure in results.failures:
        print("FAILED: {workload} on {system}: {error}".format(**failure))
    is_complete = options.workloads == list(WORKLOADS) and options.systems == SYSTEMS
    if is_complete and results.samples and not options.no_store:
        report.publish(results)
        print("Updated docs/benchmarks.md and docs/benchmarks/")
    return 1 if results.failures else 0
