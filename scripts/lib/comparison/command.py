"""The comparison's command line."""

import argparse
import datetime
import fnmatch
import math
import os
import platform
import shlex
import signal
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path

from brokers import ROOT, ClusterError

from . import programs, rabbitmq, report
from .kafka import Kafka
from .results import Results
from .rig import Rig
from .rounds import Rounds
from .workloads import WORKLOADS

BUILDS = {"current": programs.current, "baseline": programs.baseline}
SYSTEMS = [*BUILDS, "rabbitmq", "kafka"]
NEED_DRIVER = {"commits", "amqp", "failover"}
# The largest cluster, with its three replicas. Each cluster is deleted before the next one starts.
GIGABYTES_AT_FULL_SCALE = 31


def selection(known: list[str]) -> Callable[[str], list[str]]:
    def names(text: str) -> list[str]:
        patterns = [pattern.strip() for pattern in text.split(",")]
        for pattern in patterns:
            if not fnmatch.filter(known, pattern):
                raise argparse.ArgumentTypeError(f"unknown name '{pattern}'; choose from {', '.join(known)}")
        return [name for name in known if any(fnmatch.fnmatch(name, pattern) for pattern in patterns)]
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


def processes(text: str) -> list[int]:
    for pid in text.split(","):
        if not pid.isdecimal() or not os.path.exists(f"/proc/{pid}"):
            raise argparse.ArgumentTypeError(f"'{pid}' is not the id of a process on this machine")
    return [int(pid) for pid in text.split(",")]


def setting(text: str) -> str:
    if "=" not in text:
        raise argparse.ArgumentTypeError("expected KEY=VALUE")
    return text


def add_arguments(parser: argparse.ArgumentParser) -> list[argparse.Action]:
    add = parser.add_argument_group("comparison").add_argument
    return [
        add("--workloads", type=selection(WORKLOADS), default=WORKLOADS, metavar="NAME,...",
            help=f"names or patterns such as 'tls-*'; default: {', '.join(WORKLOADS)}"),
        add("--skip", type=selection(WORKLOADS), default=[], metavar="NAME,...", help="workloads to leave out"),
        add("--systems", type=selection(SYSTEMS), metavar="NAME,...",
            help="default: current, baseline, rabbitmq, and kafka if --kafka is given"),
        add("--rounds", type=positive(int), default=3, metavar="N", help="default: 3"),
        add("--scale", type=positive(float), default=1, metavar="FACTOR", help="multiplies sizes and durations"),
        add("--seconds", type=positive(int), metavar="N", help="of each latency measurement; default: 8 × --scale"),
        add("--kills", type=positive(int), default=30, metavar="N", help="for failover; default: 30"),
        add("--replicas", type=positive(int), default=10_000, metavar="N", help="for restart; default: 10000"),
        add("--time-limit", type=positive(float), default=math.inf, metavar="SECONDS",
            help="start no further round that would end later"),
        add("--current", type=executable, metavar="FILE", help="default: $BROKER_EXECUTABLE, or a new native build"),
        add("--baseline", type=executable, metavar="FILE", help="default: a native build of release 1.4.0"),
        add("--driver", type=executable, metavar="FILE", help="a prebuilt tests/Broker.Benchmarks"),
        add("--rabbitmq", type=Path, metavar="DIR",
            help=f"a conda environment with {programs.RABBITMQ}; default: installed with micromamba"),
        add("--kafka", metavar="HOST:PORT,...", help="a running cluster of at least three brokers"),
        add("--kafka-pids", type=processes, default=[], metavar="PID,...",
            help="its brokers, if they run on this machine: adds CPU time and memory"),
        add("--kafka-client-config", type=setting, action="append", default=[], metavar="KEY=VALUE",
            help="a librdkafka setting, such as security.protocol=SSL; repeatable"),
        add("--kafka-topic-config", type=setting, action="append", default=[], metavar="KEY=VALUE",
            help="a config of the new topics, such as flush.messages=1; repeatable"),
        add("--output", type=Path, default=Path(ROOT, ".build/bench.json"), metavar="FILE",
            help="the JSON results, with the baseline's; default: .build/bench.json"),
        add("--report", type=Path, metavar="FILE", help="measure nothing; print these results and update the page"),
    ]


def commit() -> str:
    def git(*arguments: str) -> str:
        return subprocess.run(["git", "-C", ROOT, *arguments], capture_output=True, text=True, check=False).stdout

    # Only src counts, because a run changes docs.
    return (git("rev-parse", "--short=8", "HEAD").strip() or "unknown") + ("-dirty" * bool(git("status", "-s", "src")))


def version() -> str:
    return Path(ROOT, "Directory.Build.props").read_text(encoding="utf-8").split("<Version>")[1].split("<")[0]


def machine() -> str:
    gibibytes = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") >> 30
    return f"{os.cpu_count()} cores, {gibibytes} GiB, Linux {platform.release().split('-')[0]}"


def recorded_command(options: argparse.Namespace) -> str:
    """The options that affect the figures. Addresses and client configs are private."""
    seconds = ["--seconds", str(options.seconds)] if options.seconds else []
    configs = [part for config in options.kafka_topic_config for part in ("--kafka-topic-config", config)]
    return shlex.join(["scripts/bench", "--scale", f"{options.scale:g}", *seconds, *configs])


def measure(options: argparse.Namespace, results: Results, save: Callable[[], None]) -> None:
    systems = options.systems or [system for system in SYSTEMS if system != "kafka" or options.kafka]
    workloads = [name for name in options.workloads if name not in options.skip]
    if ("kafka" in systems) != bool(options.kafka):
        raise ClusterError("--kafka HOST:PORT,... and the system kafka must be given together")
    if not workloads:
        raise ClusterError("--skip leaves no workload")
    has_rabbitmq = "rabbitmq" in systems and any(name in rabbitmq.QUEUE_TYPES for name in workloads)
    prefix = programs.rabbitmq(options.rabbitmq) if has_rabbitmq else None
    kafka = options.kafka and Kafka(
        options.kafka, options.kafka_pids, options.kafka_client_config, options.kafka_topic_config)
    programs.clients()
    executables = {system: getattr(options, system) or build() for system, build in BUILDS.items() if system in systems}
    needs_driver = has_rabbitmq or (executables and NEED_DRIVER.intersection(workloads))
    driver = options.driver or (programs.driver() if needs_driver else "")
    for stop in (signal.SIGTERM, signal.SIGHUP):
        if signal.getsignal(stop) != signal.SIG_IGN:
            signal.signal(stop, signal.default_int_handler)
    with tempfile.TemporaryDirectory(prefix="broker-bench-") as folder:
        seconds = options.seconds or max(1, round(8 * options.scale))
        rig = Rig(Path(folder), options.scale, seconds, options.replicas, options.kills, driver,
                  timeout=round(20 + 30 * options.scale + seconds))
        if executables or has_rabbitmq:
            rig.require_space(GIGABYTES_AT_FULL_SCALE * options.scale + 0.15 * seconds + 1)
        rig.prepare()
        Rounds(rig, executables, prefix, kafka, results, save).run(workloads, options.rounds, options.time_limit)


def show(results: Results) -> None:
    print(f"\n{report.terminal_table(results)}\n")
    for failure in results.failures:
        print("FAILED: {workload} on {system}: {error}".format(**failure))


def compare(options: argparse.Namespace) -> int:
    """Returns the exit code, 1 if a workload failed. A missed target is not a failure."""
    def publish() -> None:
        if results.for_users().runs and not options.no_store:
            report.publish(results)

    def save() -> None:
        results.merged_over(earlier).write(options.output)
        publish()

    if options.report:
        results = Results.read(options.report)
        publish()
        show(results)
        return 1 if results.failures else 0
    earlier = Results.read(options.output) if options.output.exists() and options.output.stat().st_size else Results()
    when = datetime.datetime.now(datetime.UTC).isoformat(timespec="seconds")
    results = Results(when, commit(), machine(), recorded_command(options), options.note, version=version())
    try:
        save()
    except OSError as error:
        raise ClusterError(f"cannot write --output: {error}") from None
    page = "" if options.no_store else " and docs/reference/benchmarks.md"
    print(f"Writing results to {options.output}{page}", flush=True)
    try:
        measure(options, results, save)
    finally:
        if results.runs:
            show(results.merged_over(earlier))
    return 1 if results.failures else 0
