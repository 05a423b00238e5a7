"""Consumer groups of one member each, which read a topic while it is written."""

import contextlib
import subprocess

from brokers import ClusterError

from .clients import Clients
from .rig import child


def join_groups(stack: contextlib.ExitStack, commands: list[list[str]]) -> list[subprocess.Popen[str]]:
    """Starts consumers, and waits until they have reached the end of their topic."""
    consumers = [stack.enter_context(child(*command)) for command in commands]
    if not all(consumer.stderr and "ready\n" in consumer.stderr for consumer in consumers):
        raise ClusterError("a consumer did not join its group")
    return consumers


def group_members(brokers: Clients, topic: str, groups: int, records: int) -> list[list[str]]:
    options = f"--subscribe -n {records} --deadline {brokers.rig.timeout} -X enable.auto.commit=true"
    return [brokers.client("consume", topic, f"{options} -X group.id={topic}-{group}") for group in range(groups)]
