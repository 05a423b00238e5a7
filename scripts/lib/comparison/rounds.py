"""Runs the systems in turn, and records every result or failure as it occurs."""

import contextlib
import os
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from chaos import say

from . import deployment, rabbitmq
from .report import number
from .results import ROWS, UNITS, Results
from .rig import Figures, Rig
from .workloads import NOT_IN_BASELINE, WITHOUT_WARM_UP, WORKLOADS


@dataclass
class Rounds:
    rig: Rig
    executables: dict[str, str]
    results: Results
    output: Path

    def run(self, systems: list[str], workloads: list[str], rounds: int, time_limit: float) -> None:
        deadline = time.monotonic() + time_limit
        for index in range(rounds):
            self.results.rounds += 1
            started = time.monotonic()
            for system in reversed(systems) if index % 2 else systems:
                self._turn(system, [name for name in workloads if name != "restart"])
            duration = time.monotonic() - started
            if index == 0 and "restart" in workloads:
                for system in self.executables:
                    self._turn(system, ["restart"])
            if index + 1 < rounds and time.monotonic() + duration > deadline:
                say("stopping: another round would exceed --time-limit")
                return

    def _turn(self, system: str, workloads: list[str]) -> None:
        os.sync()  # so that no system pays for the previous one's writes
        with self._surviving("start", system):
            if system == "rabbitmq":
                self._run_rabbitmq([name for name in workloads if name in rabbitmq.QUEUE_TYPES])
            else:
                self._run_brokers(
                    system, [name for name in workloads if system == "current" or name not in NOT_IN_BASELINE])

    def _run_brokers(self, system: str, pending: list[str]) -> None:
        while pending:
            with deployment.deploy(self.rig, self.executables[system], http_api="http" in pending) as brokers:
                while pending:
                    name = pending.pop(0)
                    with self._surviving(name, system):
                        if name not in WITHOUT_WARM_UP:
                            brokers.warm_up()
                        self._record(name, system, WORKLOADS[name](brokers))
                    if len(brokers.cluster.pids) < 3:
                        break  # the remaining workloads get a new cluster

    def _run_rabbitmq(self, workloads: list[str]) -> None:
        if not workloads:
            return
        with rabbitmq.deploy(self.rig) as cluster:
            for name in workloads:
                for queue_type in rabbitmq.QUEUE_TYPES[name]:
                    with self._surviving(name, queue_type):
                        self._record(name, queue_type, cluster.measure(name, queue_type))
                    os.sync()  # streams leave their writes in the page cache

    def _record(self, workload: str, system: str, figures: Figures) -> None:
        self.results.add(workload, system, figures)
        shown = [f"{number(figures[row.metric])} {UNITS[row.metric]}"
                 for row in ROWS if row.workload == workload and row.metric in figures]
        say(f"round {self.results.rounds}  {system:9}{workload:16}{', '.join(shown)}")

    @contextlib.contextmanager
    def _surviving(self, workload: str, system: str) -> Iterator[None]:
        try:
            yield
        except Exception as error:
            reason = f"{type(error).__name__}: {error}"
            self.results.failures.append({"workload": workload, "system": system, "error": reason})
            say(f"FAILED: {workload} on {system}: {reason}")
        self.results.write(self.output)
