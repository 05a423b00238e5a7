"""The samples of one or more runs, and their JSON file."""

import json
import statistics
from dataclasses import asdict, dataclass, field
from pathlib import Path

from brokers import ClusterError

from .figures import ROWS, SYSTEMS, UNITS, Row, rows_of
from .rig import Figures

RUN_FIELDS = ("when", "commit", "machine", "command", "note", "version")


@dataclass
class Results:
    # Of the latest run.
    when: str = ""
    commit: str = ""
    machine: str = ""
    command: str = ""
    note: str = ""
    rounds: int = 0
    # By "workload/system/metric", one value per round.
    samples: dict[str, list[float]] = field(default_factory=dict)
    failures: list[dict[str, str]] = field(default_factory=list)
    # By "workload/system", the run that measured it.
    runs: dict[str, dict[str, str]] = field(default_factory=dict)
    # The checkout's version in the latest run.
    version: str = ""

    @staticmethod
    def read(path: Path) -> "Results":
        try:
            stored = json.loads(path.read_text(encoding="utf-8"))
            del stored["figures"]
            results = Results(samples=stored.pop("samples"), **stored)
        except (OSError, ValueError, KeyError, TypeError) as error:
            raise ClusterError(f"{path} does not hold the results of a comparison: {error}") from None
        for key in results.samples:
            results.runs.setdefault(key.rsplit("/", 1)[0], results._run)
        return results

    @property
    def _run(self) -> dict[str, str]:
        return {name: getattr(self, name) for name in RUN_FIELDS}

    def write(self, path: Path) -> None:
        figures = {row.name: {"value": value, "unit": UNITS[row.metric]}
                   for row in ROWS if (value := self.median(row)) is not None}
        path.parent.mkdir(parents=True, exist_ok=True)
        replace_text(path, json.dumps(asdict(self) | {"figures": figures}, indent=1, ensure_ascii=False) + "\n")

    def add(self, workload: str, system: str, figures: Figures) -> None:
        self.runs[f"{workload}/{system}"] = self._run
        for row in rows_of(workload):
            if row.metric in figures:
                self.samples.setdefault(f"{workload}/{system}/{row.metric}", []).append(round(figures[row.metric], 3))

    def fail(self, workload: str, system: str, error: str) -> None:
        self.runs[f"{workload}/{system}"] = self._run
        self.failures.append({"workload": workload, "system": system, "error": error})

    def merged_over(self, earlier: "Results") -> "Results":
        """These results, and the earlier ones of every other workload and system."""
        return Results(
            self.when, self.commit, self.machine, self.command, self.note, self.rounds,
            {key: values for key, values in earlier.samples.items() if key.rsplit("/", 1)[0] not in self.runs}
            | self.samples,
            [each for each in earlier.failures if f"{each['workload']}/{each['system']}" not in self.runs]
            + self.failures,
            earlier.runs | self.runs, self.version)

    def for_users(self) -> "Results":
        """Without the baseline, and without error messages, which name paths and hosts."""
        return Results(
            self.when, self.commit, self.machine, self.command, self.note, self.rounds,
            {key: values for key, values in self.samples.items() if key.split("/")[1] != "baseline"},
            [each | {"error": ""} for each in self.failures if each["system"] != "baseline"],
            {key: run for key, run in self.runs.items() if key.split("/")[1] != "baseline"}, self.version)

    def values(self, row: Row, system: str = "current") -> list[float]:
        return self.samples.get(f"{row.workload}/{system}/{row.metric}", [])

    def median(self, row: Row, system: str = "current") -> float | None:
        values = self.values(row, system)
        return statistics.median(values) if values else None

    def ratio(self, row: Row) -> float | None:
        value, reference = self.median(row), row.reference
        if value is None or reference is None:
            return value
        system, _, workload = reference.partition(" ")
        if system not in SYSTEMS:
            system, workload = "current", reference
        other = self.median(Row(workload or row.workload, row.metric), system)
        return value / other if other else None

    def is_met(self, row: Row) -> bool | None:
        ratio = self.ratio(row)
        if ratio is None or row.target is None:
            return None
        return ratio >= row.target if row.is_rate else ratio <= row.target


def replace_text(path: Path, text: str) -> None:
    """An interrupt leaves the old file or the new one."""
    if path.is_symlink() or (path.exists() and not path.is_file()):  # such as /dev/null, which must not be replaced
        path.write_text(text, encoding="utf-8")
        return
    temporary = path.with_name(f".{path.name}.new")
    try:
        temporary.write_text(text, encoding="utf-8")
        temporary.replace(path)
    finally:
        temporary.unlink(missing_ok=True)
