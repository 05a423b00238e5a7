"""The CPU time and memory of server processes."""

import contextlib
import time
from pathlib import Path

from .rig import Figures


def cpu_seconds(pids: list[int]) -> float:
    # The id that clock_getcpuclockid(3) returns. /proc counts only hundredths of a second.
    return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids)


def thread_ticks(pid: int) -> dict[str, int]:
    ticks = {}
    for thread in Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has exited
            fields = (thread / "stat").read_text().rsplit(")", 1)[1].split()
            ticks[thread.name] = int(fields[11]) + int(fields[12])
    return ticks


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


class CpuMeter:
    """Measures from its creation on."""

    def __init__(self, pids: list[int]) -> None:
        self._pids = pids
        self._threads = {pid: thread_ticks(pid) for pid in pids}
        self._ticks = machine_ticks()
        self._seconds = cpu_seconds(pids)

    @property
    def seconds(self) -> float:
        return cpu_seconds(self._pids) - self._seconds

    def figures(self, records: float) -> Figures:
        if not self._pids:
            return {}
        total, stolen = (now - before for now, before in zip(machine_ticks(), self._ticks, strict=True))
        figures = {"cpu_us": 1e6 * self.seconds / records, "steal_percent": 100 * stolen / max(1, total)}
        busiest = max(([ticks - before.get(thread, 0) for thread, ticks in thread_ticks(pid).items()]
                       for pid, before in self._threads.items()), key=sum)
        return figures | ({"thread_percent": 100 * max(busiest) / sum(busiest)} if sum(busiest) else {})
