"""The pauses that the SDK and librdkafka see when the leader of their partition is killed, again and again."""

import contextlib
import itertools
import random
import statistics
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

from brokers import ClusterError, wait_for
from chaos import say

from .deployment import Deployment
from .rig import Figures, child

RATE = 1000
# The kills are seconds apart, so by default librdkafka would carry its reconnect backoff over from one to the next.
# Without a connection to a surviving broker, it waits 250 ms for its next metadata refresh.
LIBRDKAFKA = ("-s 100 -X linger.ms=0 -X retry.backoff.ms=20 -X reconnect.backoff.max.ms=100 "
              "-X enable.sparse.connections=false")
SETTLED_SECONDS = 0.1


@dataclass
class Probe:
    """A paced producer that writes a line "seconds partition" per acknowledgement, in blocks."""

    name: str
    process: subprocess.Popen[str]
    times_file: Path
    log: Path

    def times(self, last_bytes: int | None = None) -> list[float]:
        if not self.times_file.exists():
            return []
        with self.times_file.open("rb") as file:
            file.seek(max(0, self.times_file.stat().st_size - last_bytes) if last_bytes else 0)
            return [float(line.split()[0]) for line in file.read().split(b"\n")[1:-1]]

    def wait_for_acks(self, after: float, timeout: int) -> None:
        def is_acknowledged() -> bool:
            if self.process.poll() is not None:
                raise ClusterError(f"{self.name} exited: {self.log.read_text()[-600:]}")
            return any(at > after for at in self.times(last_bytes=100))

        wait_for(f"acknowledgements to {self.name}", timeout, is_acknowledged)

    def longest_gaps_ms(self, outages: list[tuple[float, float]]) -> list[float]:
        steps = list(itertools.pairwise(self.times()))
        gaps = sorted(1e3 * max(later - earlier for earlier, later in steps if later > start and earlier < end)
                      for start, end in outages)
        say(f"{self.name}, gaps in ms: {' '.join(f'{gap:.0f}' for gap in gaps)}")
        return gaps


def failover(brokers: Deployment) -> Figures:
    rig, topic, folder = brokers.rig, brokers.topic(1, "failover"), Path(brokers.cluster.folder)
    seconds = rig.timeout * (rig.kills + 1)  # the probes are stopped earlier
    commands: dict[str, list[object]] = {
        "sdk": [rig.driver, "pauses", brokers.bootstrap, topic, RATE, seconds, folder],
        "librdkafka": [*brokers.client("paced", topic, f"-r {RATE} -d {seconds} {LIBRDKAFKA}"),
                       "--times", folder / "librdkafka-acked"]}
    with contextlib.ExitStack() as stack:
        probes = []
        for name, command in commands.items():
            log = folder / f"{name}.log"
            process = stack.enter_context(child(*command, stderr=stack.enter_context(log.open("w"))))
            probes.append(Probe(name, process, folder / f"{name}-acked", log))
        # The first kill is a warm-up, in which the SDK's retry path is compiled.
        outages = [kill_leader(brokers, topic, probes) for _ in range(1 + rig.kills)][1:]
        sdk, librdkafka = (probe.longest_gaps_ms(outages) for probe in probes)
    return {"kills": rig.kills, "gap_ms": statistics.median(librdkafka), "worst_gap_ms": max(librdkafka),
            "sdk_gap_ms": statistics.median(sdk), "sdk_worst_gap_ms": max(sdk),
            "sdk_spread": max(sdk) / statistics.median(sdk)}


def kill_leader(brokers: Deployment, topic: str, probes: list[Probe]) -> tuple[float, float]:
    """Returns the span in which to look for the gap. The broker stays down until both producers have recovered."""
    def wait_for_acks(after: float) -> None:
        for probe in probes:
            probe.wait_for_acks(after, brokers.rig.timeout)

    wait_for_acks(time.monotonic())
    time.sleep(random.uniform(0, 0.25))  # out of phase with the clients' timers
    leader = brokers.cluster[brokers.wait_in_sync(topic)]
    killed = time.monotonic()
    leader.kill()
    settled = time.monotonic() + SETTLED_SECONDS
    wait_for_acks(settled)
    leader.start()
    leader.wait_ready()
    brokers.wait_in_sync(topic)
    return killed, settled
