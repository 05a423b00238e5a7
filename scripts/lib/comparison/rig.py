"""What the systems under test share: a temporary folder, child processes, sizes and the slow disk."""

import contextlib
import os
import shutil
import signal
import subprocess
import sys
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


@dataclass(frozen=True)
class Rig:
    folder: Path
    scale: float
    paced_seconds: int
    replicas: int
    kills: int
    driver: str
    # For one client, in seconds.
    timeout: int

    def records(self, standard: int) -> int:
        return max(1, round(standard * self.scale / 100)) * 100

    def seconds(self, standard: int) -> int:
        return max(1, round(standard * self.scale))

    def output(self, process: subprocess.Popen[str], text: str = "") -> str:
        try:
            output, errors = process.communicate(text, self.timeout)
        except subprocess.TimeoutExpired:
            # The exception's own text has the command line, which may hold a password.
            raise ClusterError(f"a client did not finish within {self.timeout} s") from None
        if process.returncode:
            raise ClusterError(f"a client exited with {process.returncode}: {(errors or output).strip()[-600:]}")
        return output

    def run(self, *command: object, text: str = "") -> str:
        with child(*command) as process:
            return self.output(process, text)

    def require_space(self, gigabytes: float) -> None:
        if shutil.disk_usage(self.folder).free < gigabytes * 1e9:
            raise ClusterError(f"{self.folder.parent} needs {gigabytes:.1f} GB free; lower --scale or set TMPDIR")

    def prepare(self) -> None:
        for source, *options in (("slow-flush", "-shared", "-fPIC"), ("delay-proxy",)):
            self.run("gcc", "-O2", "-Wall", "-Werror", *options, "-o", self.folder / source,
                     Path(__file__).with_name(f"{source}.c"))
        (self.folder / "flush-delay").write_bytes(bytes(4))

    @property
    def launcher(self) -> list[str]:
        """The prefix of a server's command line that subjects it to slow_disk()."""
        return ["env", f"LD_PRELOAD={self.folder}/slow-flush", f"FLUSH_DELAY_FILE={self.folder}/flush-delay"]

    @contextlib.contextmanager
    def slow_disk(self) -> Iterator[None]:
        with open(self.folder / "flush-delay", "r+b") as file:
            os.pwrite(file.fileno(), (2000).to_bytes(4, sys.byteorder), 0)
            try:
                yield
            finally:
                os.pwrite(file.fileno(), bytes(4), 0)
