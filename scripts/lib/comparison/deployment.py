"""Three broker processes of one build: in plaintext, with TLS, with logins, behind a delaying proxy, or on one core."""

import contextlib
import json
import os
import secrets
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from brokers import Cluster, ClusterError, free_ports

from .clients import Clients
from .rig import Rig, child

ROUND_TRIP_MICROSECONDS = 2000
LISTENERS = {"amqp": ["amqp.bind"], "listeners": ["amqp.bind", "schema.registry.bind"]}
# Of the clusters whose clients use TLS.
PEER_PROTOCOLS = {"tls": "SSL", "client-tls": "PLAINTEXT", "login": "SSL"}
USER = "bench"
Config = dict[str, Any]


class Deployment(Clients):
    def __init__(self, rig: Rig, executable: str, cluster: Cluster, settings: list[str]) -> None:
        super().__init__(rig, cluster.bootstrap, settings)
        self.executable, self.cluster = executable, cluster
        started = time.monotonic()
        cluster.start()
        self.start_seconds = time.monotonic() - started
        self.check_running()

    @property
    def pids(self) -> list[int]:
        return list(self.cluster.pids)

    def check_running(self) -> None:
        # Raises the end of the log of a broker that has exited.
        for broker in self.cluster.brokers.values():
            if broker.ended():
                broker.wait_ready()


def unused_ports(configs: list[Config], count: int) -> list[int]:
    """The brokers have not bound their ports yet, so the kernel could offer those again."""
    taken = json.dumps(configs)
    return [port for port in free_ports(count + 20) if f':{port}"' not in taken][:count]


def secure(rig: Rig, executable: str, folder: Path, configs: list[Config], peers: str = "SSL") -> list[str]:
    """Returns the clients' settings."""
    rig.run(executable, "tls", "create", folder, *["--broker", "localhost,127.0.0.1"] * len(configs))
    for config in configs:
        config |= {"listener.security.protocol.map": "client:SSL", "security.inter.broker.protocol": peers,
                   "ssl.keystore.location": f"{folder}/broker-{config['broker.id']}.pem",
                   "ssl.truststore.location": f"{folder}/ca.crt"}
    return ["security.protocol=SSL", f"ssl.ca.location={folder}/ca.crt"]


def login(tls_settings: list[str], user: str, password: str) -> list[str]:
    """Returns a client's settings."""
    return [*(setting for setting in tls_settings if not setting.startswith("security.protocol=")),
            "security.protocol=SASL_SSL", "sasl.mechanism=SCRAM-SHA-256", f"sasl.username={user}",
            f"sasl.password={password}"]


def require_login(folder: Path, configs: list[Config], tls_settings: list[str]) -> Path:
    """Turns on SCRAM and the authorizer. Returns the super user's profile."""
    password, password_file, profile = secrets.token_hex(16), folder / "admin.password", folder / "admin.properties"
    for file, text in (password_file, password), (profile, "\n".join(login(tls_settings, "admin", password))):
        file.touch(0o600)
        file.write_text(text)
    for config in configs:
        config |= {"listener.security.protocol.map": "client:SASL_SSL", "authorizer.class.name": "StandardAuthorizer",
                   "sasl.bootstrap.user": "admin", "sasl.bootstrap.password.file": str(password_file),
                   "super.users": "User:admin"}
    return profile


def add_user(brokers: Deployment, admin_profile: Path, password: str) -> None:
    """Creates the clients' user, whose ACLs cover only the topics and groups with one prefix."""
    brokers.prefix = f"{USER}-"
    as_admin = ["-b", brokers.bootstrap, "--command-config", admin_profile]
    brokers.rig.run(brokers.executable, "user", "set", USER, *as_admin, text=f"{password}\n")
    allow = [brokers.executable, "acl", "add", *as_admin, "--principal", f"User:{USER}", "--prefixed"]
    brokers.rig.run(*allow, "--group", brokers.prefix, "--operation", "Read")
    brokers.rig.run(*allow, "--topic", brokers.prefix, "--operation", "Create", "--operation", "Write",
                    "--operation", "Read")


@contextlib.contextmanager
def delayed(rig: Rig, configs: list[Config]) -> Iterator[None]:
    """Advertises the ports of a proxy to clients and to other brokers."""
    endpoints = [endpoint for config in configs for endpoint in (config["listeners"]["client"], config["peer"])]
    routes = []
    for endpoint, port in zip(endpoints, unused_ports(configs, len(endpoints)), strict=True):
        endpoint["advertised"] = f"127.0.0.1:{port}"
        routes.append(f"{port}:{endpoint['bind'].split(':')[1]}")
    for config in configs:
        config["metadata.voters"] = [f"{each['broker.id']}@{each['peer']['advertised']}" for each in configs]
    with child(rig.folder / "delay-proxy", ROUND_TRIP_MICROSECONDS // 2, *routes) as proxy:
        if not proxy.stdout or proxy.stdout.readline() != "ready\n":
            raise ClusterError(f"the proxy did not start: {proxy.communicate()[1]}")
        yield


@contextlib.contextmanager
def one_core() -> Iterator[None]:
    """Confines the processes that start in the block."""
    cores = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {max(cores)})
    try:
        yield
    finally:
        os.sched_setaffinity(0, cores)


@contextlib.contextmanager
def deploy(rig: Rig, executable: str, kind: str, workloads: list[str]) -> Iterator[Deployment]:
    with contextlib.ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(dir=rig.folder)))
        overrides = {"group.initial.rebalance.delay.ms": 0} | ({"http.api.enable": True} if "http" in workloads else {})
        if kind == "detection":
            overrides["leader.rebalance.delay.ms"] = 1000
        cluster = Cluster.configure(folder, 3, fresh_ports=True, overrides=overrides)
        cluster.launcher = [*rig.launcher, executable]
        configs = [broker.config for broker in cluster.brokers.values()]
        peers = PEER_PROTOCOLS.get(kind)
        settings = secure(rig, executable, folder / "tls", configs, peers) if peers else []
        admin_profile, password = None, secrets.token_hex(16)
        if kind == "login":
            admin_profile, settings = require_login(folder, configs, settings), login(settings, USER, password)
        if kind == "rtt":
            stack.enter_context(delayed(rig, configs))
        if kind == "one-core":
            stack.enter_context(one_core())
        for key in LISTENERS.get(kind, []):
            for config, port in zip(configs, unused_ports(configs, len(configs)), strict=True):
                config[key] = f"127.0.0.1:{port}"
        for broker, config in zip(cluster.brokers.values(), configs, strict=True):
            Path(broker.config_file).write_text(json.dumps(config))
        stack.callback(cluster.kill)
        brokers = Deployment(rig, executable, cluster, settings)
        if admin_profile:
            add_user(brokers, admin_profile, password)
        yield brokers
