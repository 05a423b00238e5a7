"""Three broker processes of one build, and librdkafka clients for them."""

import contextlib
import json
import shutil
import tempfile
import time
from collections import Counter
from collections.abc import Iterator

from brokers import Cluster
from chaos import LOAD, leader_of

from .rig import Figures, Rig, cpu_seconds

UNBATCHED = "-X batch.num.messages=1 -X linger.ms=0"
SPREAD = "-X linger.ms=0 -X sticky.partitioning.linger.ms=0"


class Deployment:
    def __init__(self, rig: Rig, executable: str, cluster: Cluster) -> None:
        self.rig, self.executable, self.cluster = rig, executable, cluster
        self.written: Counter[str] = Counter()
        self._topics: set[str] = set()
        self._is_warm = False
        started = time.monotonic()
        cluster.start()
        self.start_seconds = time.monotonic() - started
        self._check_running()

    def _check_running(self) -> None:
        # Raises the end of the log of a broker that has exited.
        for broker in self.cluster.brokers.values():
            broker.wait_ready()

    def topic(self, partitions: int, name: str = "shared") -> str:
        topic = f"{name}-{partitions}"
        if topic not in self._topics:
            self.rig.run(*self.client("create", topic, f"--partitions {partitions}"))
            leader_of(self.cluster, topic, partitions - 1)
            self._topics.add(topic)
        return topic

    def client(self, mode: str, topic: str, options: str) -> list[str]:
        return [LOAD, mode, "-b", self.cluster.bootstrap, "-t", topic, "-X", "socket.nagle.disable=true",
                *options.split()]

    def load(self, mode: str, topic: str, options: str, *more: object) -> Figures:
        self._check_running()
        pids = self.cluster.pids
        before = cpu_seconds(pids)
        result: Figures = json.loads(self.rig.run(*self.client(mode, topic, options), *more))
        self.written[topic] += int(result.get("acked", 0))
        return result | {"cpu_us": 1e6 * (cpu_seconds(pids) - before) / (result.get("acked") or result["msgs"])}

    def produce(self, topic: str, records: int, options: str = "") -> Figures:
        return self.load("produce", topic, f"-n {self.rig.records(records)} {options}")

    def paced(self, partitions: int, rate: int, seconds: int = 8) -> Figures:
        return self.load("paced", self.topic(partitions), f"-r {rate} -d {self.rig.seconds(seconds)} {SPREAD}")

    def warm_up(self) -> None:
        if not self._is_warm:
            self._is_warm = True
            self.produce(self.topic(12), 100_000, UNBATCHED)
            self.paced(100, 2000, 15)
            self.produce(self.topic(12), 400_000)


@contextlib.contextmanager
def deploy(rig: Rig, executable: str, http_api: bool) -> Iterator[Deployment]:
    folder = tempfile.mkdtemp(dir=rig.folder)
    settings = {"group.initial.rebalance.delay.ms": 0} | ({"http.api.enable": True} if http_api else {})
    cluster = Cluster.configure(folder, 3, fresh_ports=True, overrides=settings)
    cluster.launcher = [*rig.launcher, executable]
    try:
        yield Deployment(rig, executable, cluster)
    finally:
        cluster.kill()
        shutil.rmtree(folder)
