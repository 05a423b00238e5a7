"""Runs the systems in turn, and records every result or failure as it occurs."""

import contextlib
import os
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

from chaos import say

from . import deployment, kafka, rabbitmq
from .figures import UNITS, rows_of
from .report import number
from .results import Results
from .rig import Figures, Rig
from .workloads import CLUSTERS, FIRST_ROUND_ONLY, NEED_LOGIN, NEED_PIDS, PORTABLE, WITHOUT_WARM_UP


@dataclass
class Rounds:
    rig: Rig
    executables: dict[str, str]
    rabbitmq_prefix: Path | None
    kafka_cluster: kafka.Kafka | None
    results: Results
    save: Callable[[], None]

    def run(self, workloads: list[str], rounds: int, time_limit: float) -> None:
        deadline = time.monotonic() + time_limit
        for index in range(rounds):
            self.results.rounds += 1
            started = time.monotonic()
            self._run_builds([name for name in workloads if name not in FIRST_ROUND_ONLY], reverse=index % 2 == 1)
            if self.rabbitmq_prefix:
                self._run_rabbitmq(self.rabbitmq_prefix, workloads)
            if self.kafka_cluster:
                self._run_kafka(self.kafka_cluster, workloads)
            duration = time.monotonic() - started
            if index == 0:
                self._run_builds([name for name in workloads if name in FIRST_ROUND_ONLY], reverse=False)
            if index + 1 < rounds and time.monotonic() + duration > deadline:
                say("stopping: another round would exceed --time-limit")
                return

    def _run_builds(self, workloads: list[str], reverse: bool) -> None:
        for kind, offered in CLUSTERS.items():
            for system in reversed(self.executables) if reverse else self.executables:
                pending = [(name, system) for name in offered if name in workloads]
                while pending:
                    self._run_cluster(kind, self.executables[system], pending)

    def _run_cluster(self, kind: str, executable: str, pending: list[tuple[str, str]]) -> None:
        names = [name for name, _ in pending]
        with self._cluster(pending), deployment.deploy(self.rig, executable, kind, names) as brokers:
            while pending and len(brokers.pids) == 3:  # otherwise the remaining workloads get a new cluster
                name, system = pending.pop(0)
                with self._workload(name, system):
                    if name not in WITHOUT_WARM_UP:
                        brokers.warm_up()
                    self._record(name, system, CLUSTERS[kind][name](brokers))

    def _run_rabbitmq(self, prefix: Path, workloads: list[str]) -> None:
        pending = [(name, queue_type) for name, types in rabbitmq.QUEUE_TYPES.items() if name in workloads
                   for queue_type in types]
        if not pending:
            return
        with self._cluster(pending), rabbitmq.deploy(self.rig, prefix) as cluster:
            while pending:
                name, queue_type = pending.pop(0)
                with self._workload(name, queue_type):
                    self._record(name, queue_type, cluster.measure(name, queue_type))
                os.sync()  # streams leave their writes in the page cache

    def _run_kafka(self, cluster: kafka.Kafka, workloads: list[str]) -> None:
        offered = PORTABLE | (NEED_LOGIN if cluster.has_login else {})
        for name in workloads:
            if name in NEED_LOGIN and not cluster.has_login:
                say(f"skipping {name} on kafka: it needs --kafka-client-config security.protocol=SASL_SSL")
        pending = [(name, "kafka") for name in offered
                   if name in workloads and (cluster.pids or name not in NEED_PIDS)]
        if not pending:
            return
        with self._cluster(pending), kafka.connect(self.rig, cluster) as clients:
            while pending:
                name, system = pending.pop(0)
                with self._workload(name, system):
                    if name not in WITHOUT_WARM_UP:
                        clients.warm_up()
                    self._record(name, system, offered[name](clients))

    def _record(self, workload: str, system: str, figures: Figures) -> None:
        self.results.add(workload, system, figures)
        shown = [f"{number(figures[row.metric])} {UNITS[row.metric]}"
                 for row in rows_of(workload) if row.metric in figures]
        say(f"round {self.results.rounds}  {system:9}{workload:19}{'; '.join(shown)}")

    @contextlib.contextmanager
    def _cluster(self, pending: list[tuple[str, str]]) -> Iterator[None]:
        """If the cluster fails, so do the workloads that wait for it."""
        os.sync()  # so that no system pays for the previous one's writes
        try:
            yield
        except Exception as error:
            say(f"FAILED: the cluster: {type(error).__name__}: {error}")
            while pending:
                self.results.fail(*pending.pop(0), f"its cluster failed: {error}".splitlines()[0])
            self.save()

    @contextlib.contextmanager
    def _workload(self, workload: str, system: str) -> Iterator[None]:
        try:
            yield
        except Exception as error:
            reason = f"{type(error).__name__}: {error}"
            self.results.fail(workload, system, reason)
            say(f"FAILED: {workload} on {system}: {reason}")
        self.save()
