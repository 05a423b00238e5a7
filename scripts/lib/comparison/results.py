"""The samples of a run, their JSON file, and the figures and targets that are reported."""

import json
import statistics
from dataclasses import asdict, dataclass, field
from pathlib import Path

UNITS = {"mb_s": "MB/s", "msgs_s": "records/s", "commits_s": "commits/s", "cpu_us": "CPU µs/record",
         "p50_ms": "p50 ms", "p99_ms": "p99 ms", "gap_ms": "gap ms", "mib": "MiB", "seconds": "s",
         "growth": "× CPU/record"}
SYSTEMS = {"current": "current", "baseline": "baseline", "stream": "RabbitMQ stream", "quorum": "quorum queue"}


@dataclass(frozen=True)
class Row:
    workload: str
    metric: str
    target: float | None = None
    # What the target is a multiple of: a system, another workload of the current build, or nothing.
    reference: str | None = "baseline"

    @property
    def name(self) -> str:
        return f"{self.workload}, {UNITS[self.metric]}"

    @property
    def is_rate(self) -> bool:
        return self.metric.endswith("_s")

    @property
    def target_text(self) -> str:
        if self.target is None:
            return ""
        reference = f"× {SYSTEMS.get(self.reference, self.reference)}" if self.reference else ""
        return f"{'≥' if self.is_rate else '≤'} {self.target:.2g}{reference.removesuffix(' baseline')}"


# A cost counts as flat within the variation between rounds.
FLAT = 1.2
ROWS = [
    Row("bulk-1", "mb_s", 1.5), Row("bulk-1", "cpu_us"),
    Row("bulk-12", "mb_s", 1.5), Row("bulk-12", "cpu_us"),
    Row("cold", "mb_s", 1, "bulk-1"),
    Row("batch-16k", "mb_s", 2),
    Row("unbatched", "msgs_s", 3),
    Row("java-like", "msgs_s", 2),
    Row("lz4", "mb_s"), Row("zstd", "mb_s"),
    Row("paced-1", "cpu_us", 0.4), Row("paced-1", "p50_ms", 0.5), Row("paced-1", "p99_ms", 1, "stream"),
    Row("paced-100", "p50_ms", 0.2), Row("paced-100", "cpu_us"),
    Row("end-to-end", "p50_ms"), Row("end-to-end", "p99_ms"),
    Row("slow-paced-1", "p50_ms"), Row("slow-paced-100", "p50_ms"), Row("slow-batch-16k", "mb_s"),
    Row("read-1", "msgs_s", 2), Row("read-1", "cpu_us", 0.4),
    Row("read-12", "msgs_s", 2), Row("read-12", "cpu_us", 0.4),
    Row("transactions", "msgs_s", 3),
    Row("commits", "commits_s", 3),
    Row("queue", "msgs_s", 5, "quorum"),
    Row("http", "mb_s", 1 / 3, "bulk-12"),
    Row("memory", "mib", 0.3),
    Row("failover", "gap_ms", 1),
    Row("start", "seconds", 0.15),
    Row("restart", "seconds", 0.2),
    Row("partitions-10x", "growth", FLAT, None),
    Row("connections-10x", "growth", FLAT, None),
    Row("retained-10x", "growth", FLAT, None),
]


@dataclass
class Results:
    when: str
    commit: str
    machine: str
    command: str
    note: str
    rounds: int = 0
    # By "workload/system/metric", one value per round.
    samples: dict[str, list[float]] = field(default_factory=dict)
    failures: list[dict[str, str]] = field(default_factory=list)

    @staticmethod
    def read(path: Path) -> "Results":
        stored = json.loads(path.read_text(encoding="utf-8"))
        del stored["figures"]
        return Results(samples=stored.pop("samples"), **stored)

    def write(self, path: Path) -> None:
        figures = {row.name: {"value": value, "unit": UNITS[row.metric], "due": row.target_text or None}
                   for row in ROWS if (value := self.median(row)) is not None}
        path.parent.mkdir(parents=True, exist_ok=True)
        text = json.dumps(asdict(self) | {"figures": figures}, indent=1, ensure_ascii=False)
        path.write_text(text + "\n", encoding="utf-8")

    def add(self, workload: str, system: str, figures: dict[str, float]) -> None:
        for metric in UNITS:
            if metric in figures:
                self.samples.setdefault(f"{workload}/{system}/{metric}", []).append(round(figures[metric], 3))

    def values(self, row: Row, system: str = "current") -> list[float]:
        return self.samples.get(f"{row.workload}/{system}/{row.metric}", [])

    def median(self, row: Row, system: str = "current") -> float | None:
        values = self.values(row, system)
        return statistics.median(values) if values else None

    def ratio(self, row: Row, reference: str | None = "baseline") -> float | None:
        value = self.median(row)
        if value is None or reference is None:
            return value
        other = self.median(row, reference) if reference in SYSTEMS else self.median(Row(reference, row.metric))
        return value / other if other else None

    def is_met(self, row: Row) -> bool | None:
        ratio = self.ratio(row, row.reference)
        if ratio is None or row.target is None:
            return None
        return ratio >= row.target if row.is_rate else ratio <= row.target
