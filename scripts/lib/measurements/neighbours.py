"""Measures how the CPU time of each common operation changes when one kind of idle resource beside it, such as
topics, groups, bindings, ACLs or teams, grows a hundredfold. Exits with 1 if a cost more than doubles although its
response stays the same."""

import argparse
import os
import subprocess
import sys

from brokers import ROOT
from comparison import programs
from measurements.sdk import BUILD, PROGRAM


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/bench neighbours", description=__doc__)
    parser.add_argument("--executable", metavar="FILE", help="the broker (the native build of this checkout)")
    parser.add_argument("--only", default="", metavar="NAMES",
                        help="comma-separated rows and columns, or their prefixes, such as create,fetch,acls (all)")
    options = parser.parse_args()
    if options.executable and not (os.path.isfile(options.executable) and os.access(options.executable, os.X_OK)):
        parser.error(f"{options.executable} is not an executable file")
    subprocess.run(["bash", "-ec", BUILD], cwd=ROOT, check=True)
    executable = os.path.abspath(options.executable) if options.executable else programs.current()
    only = [name for name in options.only.split(",") if name]
    sys.exit(subprocess.run([PROGRAM, "neighbours", executable, *only], check=False).returncode)
