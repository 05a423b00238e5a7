"""Topics and librdkafka clients on a cluster that speaks the Kafka protocol."""

import json
from collections import Counter
from collections.abc import Sequence
from typing import Any

from brokers import wait_for
from chaos import LOAD

from .rig import Figures, Rig
from .usage import CpuMeter

UNBATCHED = "-X batch.num.messages=1 -X linger.ms=0"
SPREAD = "-X linger.ms=0 -X sticky.partitioning.linger.ms=0"


class Clients:
    # Starts the name of every topic, group and transactional id.
    prefix = ""
    topic_configs: Sequence[str] = ()

    def __init__(self, rig: Rig, bootstrap: str, settings: Sequence[str]) -> None:
        self.rig, self.bootstrap = rig, bootstrap
        self.written: Counter[str] = Counter()
        self.topics: list[str] = []
        self._settings = [part for setting in settings for part in ("-X", setting)]
        self._is_warm = False

    @property
    def pids(self) -> list[int]:
        """Empty if the brokers' processes are unknown."""
        return []

    def check_running(self) -> None:
        """Raises if a broker is known to have exited."""

    def topic(self, partitions: int, name: str = "shared") -> str:
        topic = f"{self.prefix}{name}-{partitions}"
        if topic not in self.topics:
            configs = [part for config in self.topic_configs for part in ("--config", config)]
            self.rig.run(*self.client("create", topic, f"--partitions {partitions}"), *configs)
            self.topics.append(topic)
            self.wait_in_sync(topic)
        return topic

    def wait_in_sync(self, topic: str) -> int:
        """Waits until each partition has a leader and three replicas in sync. Returns the first one's leader."""
        def in_sync() -> list[dict[str, Any]]:
            metadata = self.rig.run("kcat", "-L", "-J", "-m", 10, "-b", self.bootstrap, "-t", topic, *self._settings)
            partitions: list[dict[str, Any]] = json.loads(metadata)["topics"][0]["partitions"]
            return partitions if all(each["leader"] >= 0 and len(each["isrs"]) == 3 for each in partitions) else []

        return int(wait_for(f"the replicas of {topic} to be in sync", self.rig.timeout, in_sync, 0.1)[0]["leader"])

    def client(self, mode: str, topic: str, options: str) -> list[str]:
        group = ["-X", f"group.id={self.prefix}load"] if mode == "consume" else []
        return [LOAD, mode, "-b", self.bootstrap, "-t", topic, "-X", "socket.nagle.disable=true", *group,
                *self._settings, *options.split()]

    def load(self, mode: str, topic: str, options: str, *more: object) -> Figures:
        self.check_running()
        meter = CpuMeter(self.pids)
        result: Figures = json.loads(self.rig.run(*self.client(mode, topic, options), *more))
        self.written[topic] += int(result.get("acked", 0))
        return result | meter.figures(result.get("acked") or result["msgs"])

    def produce(self, topic: str, records: int, options: str = "") -> Figures:
        return self.load("produce", topic, f"-n {self.rig.records(records)} {options}")

    def fill(self, topic: str, records: int) -> None:
        if self.written[topic] < records:
            self.load("produce", topic, f"-n {records - self.written[topic]}")

    def paced(self, partitions: int, rate: int) -> Figures:
        topic = self.topic(partitions)
        if not self.written[topic]:
            self.load("paced", topic, f"-r {rate} -d 1 --spread -X linger.ms=0")
        return self.load("paced", topic, f"-r {rate} -d {self.rig.paced_seconds} {SPREAD}")

    def warm_up(self) -> None:
        if not self._is_warm:
            self._is_warm = True
            self.produce(self.topic(12), 100_000, UNBATCHED)
            self.produce(self.topic(12), 200_000)
