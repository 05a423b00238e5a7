"""The figures that each workload reports, and the targets that the terminal shows beside them."""

from dataclasses import dataclass

UNITS = {
    "mb_s": "MB/s", "msgs_s": "records/s", "commits_s": "commits/s", "other_mb_s": "MB/s beside it", "cpu_us": "µs CPU",
    "p50_ms": "ms p50", "p99_ms": "ms p99", "end_to_end_p99_ms": "ms p99 end to end", "mib": "MiB", "seconds": "s",
    "file_mb": "MB executable", "growth": "× CPU", "kills": "killed", "gap_ms": "ms median",
    "worst_gap_ms": "ms worst", "sdk_gap_ms": "ms median (SDK)", "sdk_worst_gap_ms": "ms worst (SDK)",
    "sdk_spread": "× worst to median (SDK)", "replicas": "replicas", "idle_percent": "% CPU idle",
    "degraded_percent": "% CPU with a broker down", "steal_percent": "% steal",
    "cpu_ms": "ms CPU/s", "wake_ups": "wake-ups/s", "asleep_cpu_ms": "ms CPU/s asleep",
    "kill_ms": "ms after a kill", "kill_metadata_ms": "ms after a kill (metadata)",
    "silent_ms": "ms after silence", "silent_metadata_ms": "ms after silence (metadata)",
    "cut_off_ms": "ms cut off", "cut_off_metadata_ms": "ms cut off (metadata)",
}
SYSTEMS = {"current": "Broker", "baseline": "baseline", "stream": "RabbitMQ stream", "quorum": "RabbitMQ quorum queue",
           "kafka": "Kafka"}


@dataclass(frozen=True)
class Row:
    workload: str
    metric: str
    target: float | None = None
    # What the figure is compared with: a system, another workload of the current build, "SYSTEM WORKLOAD", or nothing.
    reference: str | None = "baseline"

    @property
    def name(self) -> str:
        return f"{self.workload}, {UNITS[self.metric]}"

    @property
    def is_rate(self) -> bool:
        return self.metric.endswith("_s")

    @property
    def target_text(self) -> str:
        return "" if self.target is None else f"{'≥' if self.is_rate else '≤'} {self.target:.2g}×"


def rows(workload: str, reference: str | None = "baseline", **targets: float | None) -> list[Row]:
    return [Row(workload, metric, target, reference) for metric, target in targets.items()]


# A cost counts as flat within the variation between rounds.
FLAT = 1.2
ROWS = [
    *rows("bulk-1", mb_s=1, cpu_us=1),
    *rows("bulk-12", mb_s=1, cpu_us=1, steal_percent=None),
    *rows("bulk-12-live", mb_s=1),
    *rows("bulk-12-live", "baseline bulk-12", cpu_us=1.3),
    *rows("cold", mb_s=None),
    *rows("small-12", msgs_s=None, cpu_us=None),
    *rows("batch-16k", mb_s=1),
    *rows("unbatched", msgs_s=1, cpu_us=None),
    *rows("java-like", msgs_s=1, cpu_us=0.8),
    *rows("lz4", mb_s=None),
    *rows("zstd", mb_s=None),
    *rows("idle", cpu_ms=0.2, wake_ups=0.2),
    *rows("idle-clients", cpu_ms=0.2, wake_ups=0.2),
    *rows("trickle", p50_ms=1, p99_ms=1, cpu_us=None),
    *rows("paced-1", p50_ms=1, p99_ms=1, cpu_us=0.7, steal_percent=None),
    *rows("paced-100", p50_ms=None, p99_ms=1, cpu_us=1, steal_percent=None),
    *rows("paced-1000", p50_ms=None, p99_ms=None, cpu_us=None),
    *rows("mixed", p50_ms=None, p99_ms=1, other_mb_s=None),
    *rows("end-to-end", p50_ms=None, p99_ms=None),
    *rows("read-1", msgs_s=None, cpu_us=1),
    *rows("read-12", msgs_s=None, cpu_us=0.7),
    *rows("read-recent-12", msgs_s=None, cpu_us=0.7),
    *rows("small-read-12", msgs_s=None, cpu_us=None),
    *rows("groups-10", msgs_s=None, cpu_us=None),
    *rows("groups-10-live", cpu_us=None),
    *rows("transactions", msgs_s=1),
    *rows("commits", commits_s=None),
    *rows("queue", msgs_s=None),
    *rows("amqp", "quorum", msgs_s=3),
    *rows("http", mb_s=None),
    *rows("client-tls-bulk-12", "bulk-12", mb_s=None, cpu_us=1.5),
    *rows("tls-bulk-12", mb_s=None, cpu_us=1),
    *rows("tls-paced-1", "paced-1", p50_ms=None, p99_ms=None, cpu_us=1.2),
    *rows("tls-paced-100", p50_ms=None, p99_ms=None),
    *rows("tls-paced-1000", p50_ms=None, p99_ms=None),
    *rows("tls-mixed", p50_ms=None, p99_ms=None, other_mb_s=None),
    *rows("tls-read-12", "read-12", msgs_s=None, cpu_us=None),
    *rows("production", cpu_us=None, p99_ms=None, end_to_end_p99_ms=None, msgs_s=None, steal_percent=None),
    *rows("rtt-bulk-12", mb_s=None),
    *rows("rtt-paced-1", p50_ms=None, p99_ms=None),
    *rows("rtt-transactions", msgs_s=None),
    *rows("slow-paced-1", p50_ms=None),
    *rows("slow-paced-100", p50_ms=None),
    *rows("slow-batch-16k", mb_s=None),
    *rows("one-core-bulk-12", "bulk-12", mb_s=None, cpu_us=None),
    *rows("one-core-unbatched", "unbatched", msgs_s=None, cpu_us=None),
    *rows("one-core-read-12", "read-12", msgs_s=None, cpu_us=None),
    *rows("partitions-10x", None, growth=FLAT),
    *rows("connections-10x", None, growth=FLAT),
    *rows("retained-10x", None, growth=FLAT),
    *rows("memory", mib=1),
    *rows("start", seconds=None, mib=None, file_mb=None),
    *rows("failover", kills=None, gap_ms=None, worst_gap_ms=None, sdk_gap_ms=None, sdk_worst_gap_ms=None),
    *rows("failover", None, sdk_spread=3),
    *rows("between-writes", cpu_ms=None, asleep_cpu_ms=None),
    *rows("detection", kill_ms=1, kill_metadata_ms=1, silent_ms=1, silent_metadata_ms=1, cut_off_ms=1,
          cut_off_metadata_ms=1),
    *rows("restart", seconds=1, replicas=None, mib=None, idle_percent=None, degraded_percent=None),
]


def rows_of(workload: str) -> list[Row]:
    return [row for row in ROWS if row.workload == workload]
