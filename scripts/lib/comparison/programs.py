"""Builds or installs the programs of a comparison, unless they are given."""

import os
import shutil
import subprocess
from pathlib import Path

from brokers import ROOT, ClusterError

BASELINE = "e4081672"  # Release 1.4.0.
RABBITMQ = "rabbitmq-server=4.2.5"


def shell(script: str) -> None:
    libraries = "".join(f". scripts/lib/{name}.sh; " for name in ("build", "install", "conda"))
    if subprocess.run(["bash", "-eo", "pipefail", "-c", libraries + script, "bench"], cwd=ROOT, check=False).returncode:
        raise ClusterError(f"could not prepare the run: {script}")


def clients() -> None:
    shell("{ command -v kcat || need_packages kcat; scripts/load --help; } >/dev/null")


def driver() -> str:
    shell("build_once benchmarks tests/Broker.Benchmarks src tests/Broker.Benchmarks")
    return f"{ROOT}/tests/Broker.Benchmarks/bin/Release/net10.0/Broker.Benchmarks"


def current() -> str:
    if given := os.environ.get("BROKER_EXECUTABLE"):
        return os.path.abspath(given)
    shell("scripts/package --only native --output .build/bench")
    return f"{ROOT}/.build/bench/broker"


def baseline() -> str:
    folder = f".build/bench/{BASELINE}"
    if not Path(ROOT, folder, "dist/broker").exists():
        if subprocess.run(["git", "-C", ROOT, "cat-file", "-e", BASELINE], check=False).returncode:
            raise ClusterError(f"commit {BASELINE} is missing; run git fetch --unshallow, or pass --baseline FILE")
        shell(f"mkdir -p {folder}; git archive {BASELINE} | tar x -C {folder}; {folder}/scripts/package --only native")
    return f"{ROOT}/{folder}/dist/broker"


def rabbitmq(given: Path | None) -> Path:
    prefix = given or Path(ROOT, ".build/bench/rabbitmq")
    if not given and shutil.which("micromamba"):
        shell(f'need_conda "$STATE/bench/rabbitmq" {RABBITMQ}')
    if not (prefix / "lib/rabbitmq/sbin/rabbitmq-server").exists():
        raise ClusterError(
            f"RabbitMQ is not installed in {prefix}. Put micromamba on the PATH and omit --rabbitmq, pass --rabbitmq "
            f"with a conda environment that has conda-forge's {RABBITMQ}, or leave it out: --systems current,baseline")
    return prefix.resolve()
