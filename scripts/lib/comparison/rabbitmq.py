"""A private three-node cluster of RabbitMQ on loopback, and the workloads that it can run."""

import contextlib
import json
import os
import secrets
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

from brokers import ClusterError, free_ports, wait_for

from . import amqp, amqp091
from .rig import Figures, Rig, child
from .usage import idle

LOOPBACK_ONLY = "-kernel inet_dist_use_interface {127,0,0,1}"
BOTH = ["stream", "quorum"]
# In the order in which they run: idle needs an empty cluster, and failover leaves a node down.
QUEUE_TYPES = {"idle": ["quorum"], "idle-clients": ["quorum"], "bulk-1": BOTH, "paced-1": BOTH, "read-1": BOTH,
               "slow-paced-1": ["quorum"], "queue": ["quorum"], "amqp": ["quorum"], "failover": ["quorum"]}


class Node:
    def __init__(self, home: Path, number: int, ports: list[int]) -> None:
        self.name, self.folder = f"bench{number}@localhost", home / str(number)
        self.amqp, self.stream, self.distribution = ports
        self.log = self.folder / "output.log"

    def configure(self, seed: "Node") -> list[str]:
        """Writes the node's files, and returns its environment."""
        self.folder.mkdir()
        settings = {"listeners.tcp.1": f"127.0.0.1:{self.amqp}", "stream.listeners.tcp.1": f"127.0.0.1:{self.stream}",
                    "stream.advertised_host": "127.0.0.1", "stream.advertised_port": self.stream}
        if seed is not self:
            settings |= {"cluster_formation.peer_discovery_backend": "classic_config",
                         "cluster_formation.classic_config.nodes.1": seed.name,
                         "cluster_formation.classic_config.nodes.2": self.name}
        (self.folder / "rabbitmq.conf").write_text("".join(f"{key} = {value}\n" for key, value in settings.items()))
        (self.folder / "plugins").write_text("[rabbitmq_stream].\n")
        paths = {"CONFIG_FILE": "rabbitmq.conf", "CONFIG_FILES": "conf.d", "ADVANCED_CONFIG_FILE": "advanced.config",
                 "CONF_ENV_FILE": "env.conf", "ENABLED_PLUGINS_FILE": "plugins", "MNESIA_BASE": "data",
                 "LOG_BASE": "logs", "PID_FILE": "pid"}
        return [*(f"RABBITMQ_{key}={self.folder / path}" for key, path in paths.items()), "RABBITMQ_LOGS=-",
                f"RABBITMQ_NODENAME={self.name}", f"RABBITMQ_DIST_PORT={self.distribution}",
                f"RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS={LOOPBACK_ONLY}"]

    def wait_for_log(self, text: str) -> None:
        def is_logged() -> bool:
            log = self.log.read_text()
            if "BOOT FAILED" in log:
                raise ClusterError(f"RabbitMQ did not start: {log[log.index('BOOT FAILED'):][:600]}")
            return text in log

        wait_for(f'RabbitMQ to log "{text}"', 60, is_logged)


class RabbitCluster:
    def __init__(self, rig: Rig, nodes: list[Node], control: list[str]) -> None:
        self._rig, self._nodes, self._control = rig, nodes, control
        self._bulk: dict[str, Figures] = {}

    @property
    def pids(self) -> list[int]:
        return [int((node.folder / "pid").read_text()) for node in self._nodes]

    @property
    def port(self) -> int:
        """The first node's AMQP port."""
        return self._nodes[0].amqp

    def measure(self, workload: str, queue_type: str) -> Figures:
        rig = self._rig
        if workload in ("idle", "idle-clients"):
            with amqp091.idle_consumers(self.port) if workload == "idle-clients" else contextlib.nullcontext():
                return idle(rig, self.pids)
        records = rig.records(800_000 if queue_type == "stream" else 60_000)
        if workload in ("bulk-1", "read-1"):
            if queue_type not in self._bulk:
                self._bulk[queue_type] = self._load(queue_type, "bulk", records)
            bulk = self._bulk[queue_type]
            return {"mb_s": bulk["mb_s"]} if workload == "bulk-1" else {"msgs_s": bulk["read_s"]}
        if workload == "queue":
            return self._load(queue_type, "end-to-end", records)
        if workload == "failover":
            return self._load(queue_type, "failover", 2000) | {"kills": 1}
        if workload == "amqp":
            self._declare_quorum_queue("jobs")
            return amqp.end_to_end(rig, f"amqp://guest:guest@127.0.0.1:{self._nodes[0].amqp}", "/queues/jobs")
        with rig.slow_disk() if workload == "slow-paced-1" else contextlib.nullcontext():
            return self._load(queue_type, "paced", 1000 * rig.paced_seconds)

    def _declare_quorum_queue(self, name: str) -> None:
        """AMQP 1.0 has no standard way to declare a queue. The first node becomes its leader."""
        members = self._rig.run(*self._control, "eval", f"""
            {{new, Queue}} = rabbit_amqqueue:declare(rabbit_misc:r(<<"/">>, queue, <<"{name}">>), true, false,
                [{{<<"x-queue-type">>, longstr, <<"quorum">>}}], none, <<"guest">>),
            length(maps:get(nodes, amqqueue:get_type_state(Queue))).""").strip()
        if members != "3":
            raise ClusterError(f"the quorum queue has {members} members instead of 3")

    def _load(self, queue_type: str, mode: str, records: int) -> Figures:
        leader = self._nodes[0]
        port = leader.stream if queue_type == "stream" else leader.amqp
        # Without tiered compilation, the short-lived client runs optimized code from the start.
        result: Figures = json.loads(self._rig.run(
            "env", "DOTNET_TieredCompilation=0", self._rig.driver, "rabbitmq", queue_type, mode, records, port,
            self._nodes[1].amqp if mode == "failover" else port, int((leader.folder / "pid").read_text())))
        return result


@contextlib.contextmanager
def deploy(rig: Rig, prefix: Path) -> Iterator[RabbitCluster]:
    """The prefix is a conda environment with rabbitmq-server."""
    programs = prefix / "lib/rabbitmq/sbin"
    with contextlib.ExitStack() as stack:
        home = Path(stack.enter_context(tempfile.TemporaryDirectory(dir=rig.folder, ignore_cleanup_errors=True)))
        (home / ".erlang.cookie").touch(0o600)
        (home / ".erlang.cookie").write_text(secrets.token_hex())
        mapper, *ports = free_ports(10)
        shared = [*rig.launcher, f"PATH={prefix}/bin:{os.environ['PATH']}", f"HOME={home}", f"ERL_EPMD_PORT={mapper}",
                  "ERL_EPMD_ADDRESS=127.0.0.1"]
        stack.enter_context(child(*shared, "epmd"))
        seed, *others = nodes = [Node(home, number, ports[number::3]) for number in range(3)]
        for starting in ([seed], others):
            for node in starting:
                environment = node.configure(seed)
                log = stack.enter_context(node.log.open("w"))
                stack.enter_context(child(*shared, *environment, programs / "rabbitmq-server",
                                          cwd=home, stdout=log, stderr=subprocess.STDOUT))
            for node in starting:
                node.wait_for_log("Server startup complete")
        for node in others:
            seed.wait_for_log(f"rabbit on node {node.name} up")
        yield RabbitCluster(rig, nodes, [*shared, f"RABBITMQ_CTL_ERL_ARGS={LOOPBACK_ONLY}",
                                         f"{programs}/rabbitmqctl", "-n", seed.name])
