"""The CPU time, wake-ups and memory of server processes."""

import contextlib
import time
from pathlib import Path

from .rig import Figures, Rig


def cpu_seconds(pids: list[int]) -> float:
    # The id that clock_getcpuclockid(3) returns. /proc counts only hundredths of a second.
    return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids)


def machine_ticks() -> tuple[int, int]:
    """The ticks of all cores, and those in which a hypervisor did not run a core that had work."""
    ticks = [int(field) for field in Path("/proc/stat").read_text().split()[1:9]]
    return sum(ticks), ticks[7]


def largest_resident_mib(pids: list[int]) -> float:
    """Without mapped files, whose pages belong to the page cache."""
    def kib(pid: int) -> int:
        lines = Path(f"/proc/{pid}/status").read_text().splitlines()
        return sum(int(line.split()[1]) for line in lines if line.startswith(("RssAnon:", "RssShmem:")))

    return max(map(kib, pids)) / 1024


def wake_ups(pids: list[int]) -> dict[Path, int]:
    """How often each thread has blocked."""
    counts = {}
    for status in (status for pid in pids for status in Path(f"/proc/{pid}/task").glob("*/status")):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has exited
            counts[status] = int(status.read_text().split("\nvoluntary_ctxt_switches:")[1].split()[0])
    return counts


def idle(rig: Rig, pids: list[int]) -> Figures:
    """The cost per second of all processes together, once elections have ended and Raft groups hibernate."""
    time.sleep(4 + rig.seconds(6))
    before, meter, seconds = wake_ups(pids), CpuMeter(pids), rig.seconds(10)
    time.sleep(seconds)
    return {"cpu_ms": 1e3 * meter.seconds / seconds,
            "wake_ups": sum(count - before.get(thread, 0) for thread, count in wake_ups(pids).items()) / seconds}


class CpuMeter:
    """Measures from its creation on."""

    def __init__(self, pids: list[int]) -> None:
        self._pids = pids
        self._ticks = machine_ticks()
        self._seconds = cpu_seconds(pids)

    @property
    def seconds(self) -> float:
        return cpu_seconds(self._pids) - self._seconds

    def figures(self, records: float) -> Figures:
        if not self._pids:
            return {}
        total, stolen = (now - before for now, before in zip(machine_ticks(), self._ticks, strict=True))
        return {"cpu_us": 1e6 * self.seconds / records, "steal_percent": 100 * stolen / max(1, total)}
