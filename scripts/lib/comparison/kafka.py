"""A running Kafka cluster, on which the benchmark uses only topics that it creates."""

import contextlib
import dataclasses
import secrets
from collections.abc import Iterator

from brokers import ClusterError
from chaos import say

from .clients import Clients
from .rig import Rig


@dataclasses.dataclass(frozen=True)
class Kafka:
    bootstrap: str
    pids: list[int]
    client_configs: list[str]
    topic_configs: list[str]

    @property
    def has_login(self) -> bool:
        return "security.protocol=sasl_ssl" in map(str.lower, self.client_configs)


class KafkaClients(Clients):
    def __init__(self, rig: Rig, kafka: Kafka) -> None:
        # The cluster may be far away, or much slower than those that the workloads are sized for.
        super().__init__(dataclasses.replace(rig, timeout=5 * rig.timeout), kafka.bootstrap, kafka.client_configs)
        self.prefix, self.topic_configs, self._pids = f"bench-{secrets.token_hex(4)}-", kafka.topic_configs, kafka.pids

    @property
    def pids(self) -> list[int]:
        return self._pids

    def delete_topics(self) -> None:
        for topic in self.topics:
            try:
                self.rig.run(*self.client("delete", topic, ""))
            except ClusterError as error:
                say(f"delete the topic {topic} manually: {error}")


@contextlib.contextmanager
def connect(rig: Rig, kafka: Kafka) -> Iterator[Clients]:
    clients = KafkaClients(rig, kafka)
    say(f"using topics named {clients.prefix}* on {kafka.bootstrap}")
    try:
        clients.topic(1)  # an unusable cluster fails here, once
        yield clients
    finally:
        clients.delete_topics()
