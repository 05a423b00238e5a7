"""Compares batched HTTP produce with the Kafka listener on three temporary brokers. See docs/develop/http-api.md."""

import argparse
import http.client
import json
import os
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

from brokers import BROKER
from chaos import CheckFailed, fresh_cluster

RECORD_BYTES = 1024
BATCH = 500
CONNECTIONS = 8
TOPIC = "bench"


def send(address: str, method: str, path: str, body: object = None, times: int = 1) -> None:
    data = None if body is None else json.dumps(body).encode()
    with closing(http.client.HTTPConnection(address, timeout=60)) as connection:
        for _ in range(times):
            connection.request(method, f"/api/v1/{path}", data, {"Content-Type": "application/json"})
            response = connection.getresponse()
            text = response.read()
            if response.status >= http.HTTPStatus.BAD_REQUEST:
                raise CheckFailed(text[:500].decode(errors="replace"))


def http_rate(address: str, records: int) -> float:
    body = {"records": [{"value": os.urandom(RECORD_BYTES // 2).hex()} for _ in range(BATCH)]}
    requests = max(1, records // BATCH // CONNECTIONS)
    start = time.monotonic()
    with ThreadPoolExecutor(CONNECTIONS) as pool:
        list(pool.map(lambda _: send(address, "POST", f"topics/{TOPIC}/records", body, requests), range(CONNECTIONS)))
    return requests * CONNECTIONS * BATCH / (time.monotonic() - start)


def kafka_rate(bootstrap: str, records: int) -> float:
    command = [BROKER, "perf", "produce", TOPIC, "-b", bootstrap, "--count", str(records),
               "--record-size", str(RECORD_BYTES), "--warmup", "1s", "--format", "json"]
    return float(json.loads(subprocess.check_output(command))["produce"]["recordsPerSecond"])


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/bench http", description=__doc__)
    parser.add_argument("--records", type=int, default=500_000, help="records per protocol and round (500000)")
    parser.add_argument("--rounds", type=int, default=3, help="rounds (3)")
    options = parser.parse_args()
    if options.records < 1 or options.rounds < 1:
        parser.error("--records and --rounds must be positive")
    with fresh_cluster(overrides={"http.api.enable": True}) as cluster:
        address = cluster[1].config["http.bind"]
        for _ in range(options.rounds):
            send(address, "POST", "topics", {"name": TOPIC, "partitions": 3})
            kafka = kafka_rate(cluster.bootstrap, options.records)
            http_rate(address, options.records // 5)
            over_http = http_rate(address, options.records)
            print(f"Kafka {kafka:,.0f} records/s, HTTP {over_http:,.0f} records/s: {over_http / kafka:.0%}", flush=True)
            send(address, "DELETE", f"topics/{TOPIC}")
