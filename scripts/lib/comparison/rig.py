"""What the systems under test share: a temporary folder, child processes, sizes and the slow disk."""

import contextlib
import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from brokers import ClusterError

Figures = dict[str, float]
RECORD_BYTES = 1024


@contextlib.contextmanager
def child(*command: object, **options: Any) -> Iterator[subprocess.Popen[str]]:
    """A process that is killed, with its descendants, when the block ends."""
    options = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE, **options}
    with subprocess.Popen([str(part) for part in command], text=True, process_group=0, **options) as process:
        try:
            yield process
        finally:
            if process.returncode is None:
                os.killpg(process.pid, signal.SIGKILL)


def cpu_seconds(pids: list[int]) -> float:
    # The id that clock_getcpuclockid(3) returns. /proc counts only hundredths of a second.
    return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids)


def largest_resident_mib(pids: list[int]) -> float:
    pages = max(int(Path(f"/proc/{pid}/statm").read_text().split()[1]) for pid in pids)
    return pages * os.sysconf("SC_PAGE_SIZE") / 2**20


@dataclass
class Rig:
    folder: Path
    scale: float
    replicas: int
    driver: str

    @property
    def timeout(self) -> int:
        """For one client, in seconds."""
        return round(30 + 60 * self.scale)

    def records(self, standard: int) -> int:
        return max(1, round(standard * self.scale / 100)) * 100

    def seconds(self, standard: int) -> int:
        return max(1, round(standard * self.scale))

    def output(self, process: subprocess.Popen[str], text: str = "") -> str:
        output, errors = process.communicate(text, self.timeout)
        if process.returncode:
            raise ClusterError(f"a client exited with {process.returncode}: {(errors or output).strip()[:600]}")
        return output

    def run(self, *command: object, text: str = "") -> str:
        with child(*command) as process:
            return self.output(process, text)

    def prepare_disk(self) -> None:
        source = Path(__file__).with_name("slow-flush.c")
        self.run("gcc", "-O2", "-Wall", "-Werror", "-shared", "-fPIC", "-o", self.folder / "slow-flush.so", source)
        (self.folder / "flush-delay").write_bytes(bytes(4))

    @property
    def launcher(self) -> list[str]:
        """The prefix of a server's command line that subjects it to slow_disk()."""
        return ["env", f"LD_PRELOAD={self.folder}/slow-flush.so", f"FLUSH_DELAY_FILE={self.folder}/flush-delay"]

    @contextlib.contextmanager
    def slow_disk(self) -> Iterator[None]:
        with open(self.folder / "flush-delay", "r+b") as file:
            os.pwrite(file.fileno(), (2000).to_bytes(4, sys.byteorder), 0)
            try:
                yield
            finally:
                os.pwrite(file.fileno(), bytes(4), 0)
