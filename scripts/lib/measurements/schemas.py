"""Measures the cost of schema validation, and the memory of many schema versions. See docs/develop/schemas.md."""

import argparse
import http.client
import json
import os
import random
import statistics
import subprocess
import time
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

from brokers import ROOT, Cluster, free_ports
from chaos import CheckFailed, fresh_cluster

LOAD = os.path.join(ROOT, "scripts", "load")
RECORD_BYTES = 1024
LINES = 20
CONNECTIONS = 32
SCHEMA_FIELDS = 16
HEAP_OF_512_MIB = "0x18000000"
WORDS = ["account", "amount", "billing", "city", "code", "count", "created", "currency", "customer", "discount",
         "email", "item", "name", "order", "payment", "price", "product", "region", "shipping", "status", "tax"]

AVRO = {"type": "record", "name": "Order", "fields": [
    {"name": "id", "type": "long"},
    {"name": "lines", "type": {"type": "array", "items": {"type": "record", "name": "Line", "fields": [
        {"name": "product", "type": "string"}, {"name": "count", "type": "int"},
        {"name": "price", "type": "double"}]}}},
    {"name": "note", "type": "string"}]}
PROTOBUF = """syntax = "proto3";
message Order { int64 id = 1; repeated Line lines = 2; string note = 3; }
message Line { string product = 1; int32 count = 2; double price = 3; }"""
JSON = {"type": "object", "required": ["id", "lines"], "additionalProperties": False, "properties": {
    "id": {"type": "integer"},
    "lines": {"type": "array", "items": {
        "type": "object", "required": ["product", "count", "price"], "additionalProperties": False, "properties": {
            "product": {"type": "string"}, "count": {"type": "integer"}, "price": {"type": "number"}}}},
    "note": {"type": "string"}}}
SCHEMAS = {"AVRO": json.dumps(AVRO), "PROTOBUF": PROTOBUF, "JSON": json.dumps(JSON)}
LEVELS = ["none", "id", "payload"]


def varint(number: int) -> bytes:
    return bytes([number]) if number < 1 << 7 else bytes([number & 0x7F | 0x80]) + varint(number >> 7)


def record(kind: str, schema_id: int) -> bytes:
    """An order of RECORD_BYTES with 62 values. Its note, whose length takes two bytes, fills it."""
    product, price = b"product-0123456789ab", bytes(8)
    head = bytes(1) + schema_id.to_bytes(4, "big")
    if kind == "JSON":
        lines = b",".join([b'{"product":"p-0123","count":3,"price":9.95}'] * LINES)
        return (head + b'{"id":1073741824,"lines":[' + lines + b'],"note":"').ljust(RECORD_BYTES - 2, b"n") + b'"}'
    if kind == "AVRO":
        line = varint(2 * len(product)) + product + varint(6) + price
        head += varint(2 << 30) + varint(2 * LINES) + line * LINES + bytes(1)
    else:
        line = b"\x0a" + varint(len(product)) + product + b"\x10\x03\x19" + price
        head += b"\x00\x08" + varint(1 << 30) + (b"\x12" + varint(len(line)) + line) * LINES + b"\x1a"
    note = RECORD_BYTES - len(head) - 2
    return head + varint(2 * note if kind == "AVRO" else note) + b"n" * note


def call(address: str, requests: Iterable[tuple[str, str, object]]) -> list[bytes]:
    """Sends (method, path, body) on one connection."""
    bodies = []
    with closing(http.client.HTTPConnection(address, timeout=60)) as connection:
        for method, path, body in requests:
            connection.request(method, path, None if body is None else json.dumps(body).encode())
            response = connection.getresponse()
            bodies.append(response.read())
            if response.status != http.HTTPStatus.OK:
                raise CheckFailed(f"{method} {path}: {bodies[-1][:500].decode(errors='replace')}")
    return bodies


def produce(bootstrap: str, topic: str, content: str, pids: list[int]) -> tuple[float, float]:
    """Records per second, and the brokers' CPU time per record."""
    result = json.loads(subprocess.check_output(
        [LOAD, "produce", "-b", bootstrap, "-t", topic, "-i", "--spread", "--content", content,
         "-p", ",".join(map(str, pids))]))
    subprocess.run([LOAD, "delete", "-b", bootstrap, "-t", topic], check=True, stdout=subprocess.DEVNULL)
    return float(result["msgs_s"]), float(result["broker_cpu_us_per_record"])


def throughput(kinds: Iterable[str], records: int, rounds: int) -> None:
    with fresh_cluster() as cluster:
        address = restart_with_registry(cluster)[0]
        content = os.path.join(cluster.folder, "records")
        for kind in kinds:
            results: dict[str, list[tuple[float, float]]] = {level: [] for level in LEVELS}
            # The order rotates, so that no level always runs after the same one.
            topics = [(f"{kind}-{level}-{turn}", level) for turn in range(rounds + 1)
                      for level in LEVELS[turn % len(LEVELS):] + LEVELS[:turn % len(LEVELS)]]
            body = {"schemaType": kind, "schema": SCHEMAS[kind]}
            added = call(address, [("POST", f"/subjects/{topic}-value/versions", body) for topic, _ in topics])
            with open(content, "wb") as file:
                file.writelines([record(kind, json.loads(added[0])["id"])] * records)
            for topic, level in topics:
                subprocess.run([LOAD, "create", "-b", cluster.bootstrap, "-t", topic, "--partitions", "3", "--config",
                                f"broker.value.schema.validation={level}"], check=True, stdout=subprocess.DEVNULL)
                results[level].append(produce(cluster.bootstrap, topic, content, cluster.pids))
            # The first round warms up.
            rates = {level: statistics.median(rate for rate, _ in runs[1:]) for level, runs in results.items()}
            for level, runs in results.items():
                print(f"{kind} {level}: {rates[level]:,.0f} records/s ({min(runs[1:])[0]:,.0f} to "
                      f"{max(runs[1:])[0]:,.0f}), {rates[level] / rates['none']:.2f}x, "
                      f"{statistics.median(cpu for _, cpu in runs[1:]):.2f} us of broker CPU each", flush=True)


def schema(subject: int, version: int) -> str:
    """About 1 KiB. Each version replaces one optional field, so it is compatible with the last."""
    chosen = random.Random(subject)
    names = [f"{chosen.choice(WORDS)}_{chosen.choice(WORDS)}_{index}" for index in range(SCHEMA_FIELDS)]
    fields = [{"name": name, "type": ["null", chosen.choice(["string", "long", "double"])], "default": None}
              for name in [*names[1:], f"{names[0]}_v{version}"]]
    return json.dumps({"type": "record", "name": f"Event{subject}", "namespace": "com.example", "fields": fields})


def peak_mib(pid: int) -> int:
    with open(f"/proc/{pid}/status", encoding="utf-8") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("VmHWM:")) >> 10


def memory(versions: int, brokers: int) -> None:
    os.environ["DOTNET_GCHeapHardLimit"] = HEAP_OF_512_MIB
    subjects = max(1, versions // 10)
    with fresh_cluster(brokers) as cluster:
        addresses = restart_with_registry(cluster)
        start = time.monotonic()
        with ThreadPoolExecutor(CONNECTIONS) as pool:
            list(pool.map(lambda client: len(call(addresses[client % brokers], (
                ("POST", f"/subjects/topic-{subject}-value/versions", {"schema": schema(subject, version)})
                for subject in range(client, subjects, CONNECTIONS) for version in range(10)))), range(CONNECTIONS)))
        print(f"{subjects * 10:,} versions in {time.monotonic() - start:.0f} s, with a heap limit of 384 MiB: "
              f"peak RSS {max(map(peak_mib, cluster.pids))} MiB", flush=True)
        address = restart_with_registry(cluster)[0]
        start = time.monotonic()
        listed = len(json.loads(call(address, [("GET", "/subjects", None)])[0]))
        if listed != subjects:
            raise CheckFailed(f"{listed} of {subjects} subjects remain after a restart")
        seconds = time.monotonic() - start
        metrics = call(cluster[1].config["http.bind"], [("GET", "/metrics", None)])[0].decode().splitlines()
        used = next(float(line.split()[1]) for line in metrics if line.startswith("broker_schema_registry_used"))
        print(f"after a restart: loaded in {seconds:.1f} s, estimated at {used / (1 << 20):.0f} MiB, "
              f"peak RSS {peak_mib(cluster[1].pid)} MiB", flush=True)


def restart_with_registry(cluster: Cluster) -> list[str]:
    """Returns the registry's address on each broker."""
    cluster.stop()
    addresses = [f"127.0.0.1:{port}" for port in free_ports(len(cluster.brokers))]
    for broker, address in zip(cluster.brokers.values(), addresses, strict=True):
        broker.start([f"schema.registry.bind={address}"])
    cluster.wait_ready()
    return addresses


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/bench schemas", description=__doc__)
    parser.add_argument("--only", choices=["throughput", "memory"], help="one of the two measurements")
    parser.add_argument("--format", action="append", type=str.upper, choices=SCHEMAS,
                        help="a format for the throughput; may be repeated (all)")
    parser.add_argument("--records", type=int, default=500_000, help="records of 1 KiB per run (500000)")
    parser.add_argument("--rounds", type=int, default=5, help="rounds, after one to warm up (5)")
    parser.add_argument("--versions", type=int, default=100_000, help="schema versions, ten per subject (100000)")
    parser.add_argument("--brokers", type=int, default=3, help="brokers for the memory measurement (3)")
    options = parser.parse_args()
    if min(options.records, options.rounds, options.versions, options.brokers) < 1:
        parser.error("the numbers must be positive")
    if options.only != "memory":
        throughput(options.format or SCHEMAS, options.records, options.rounds)
    if options.only != "throughput":
        memory(options.versions, options.brokers)
