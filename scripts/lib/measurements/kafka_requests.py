"""Single Kafka requests, for measurements that must not include a client's startup, backoffs and metadata cache."""

import io
import socket
import struct
import time
from collections import defaultdict
from collections.abc import Iterable
from typing import NamedTuple

from brokers import ClusterError

PRODUCE = (0, 3)
METADATA = (3, 1)
CREATE_TOPICS = (19, 2)
REQUEST_TIMED_OUT = 7
TIMEOUT_MS = 30_000

Partition = tuple[str, int]


class Leadership(NamedTuple):
    leader: int
    is_in_sync: bool


class Response(io.BytesIO):
    def number(self, size: int = 4) -> int:
        return int.from_bytes(self.read(size), "big", signed=True)

    def text(self) -> str:
        return self.read(max(0, self.number(2))).decode()

    def items(self) -> range:
        return range(self.number())

    def count_brokers(self) -> int:
        return len(self.read(4 * self.number())) // 4


def text(value: str) -> bytes:
    return struct.pack(">h", len(value)) + value.encode()


def array(items: list[bytes]) -> bytes:
    return struct.pack(">i", len(items)) + b"".join(items)


def sized(data: bytes) -> bytes:
    return struct.pack(">i", len(data)) + data


def crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def batch_of_one_byte() -> bytes:
    now = int(1000 * time.time())
    checked = struct.pack(">hiqqqhii", 0, 0, now, now, -1, -1, -1, 1) + b"\x0e\0\0\0\x01\x02x\0"
    return bytes(8) + sized(struct.pack(">ibI", -1, 2, crc32c(checked)) + checked)


def send(address: str, api: tuple[int, int], body: bytes) -> Response:
    host, port = address.rsplit(":", 1)
    try:
        with socket.create_connection((host, int(port)), TIMEOUT_MS / 250) as link, link.makefile("rb") as stream:
            link.sendall(sized(struct.pack(">hhi", *api, 0) + text("bench") + body))
            size, _ = struct.unpack(">ii", stream.read(8))
            return Response(stream.read(size - 4))
    except (OSError, struct.error) as error:
        raise ClusterError(f"{address} did not respond to a request of API {api[0]}: {error}") from None


def create_topic(address: str, name: str, partitions: int) -> bool:
    """With three replicas. Returns False if the request timed out before all partitions had leaders."""
    topic = text(name) + struct.pack(">ihii", partitions, 3, 0, 0)
    response = send(address, CREATE_TOPICS, array([topic]) + struct.pack(">i?", TIMEOUT_MS, False))
    response.read(8 + len(text(name)))
    if (error := response.number(2)) not in (0, REQUEST_TIMED_OUT):
        raise ClusterError(f"topic {name} was not created: {response.text()} (error {error})")
    return error == 0


def metadata(address: str, has_topics: bool) -> Response:
    """The response from the controller id on."""
    response = send(address, METADATA, struct.pack(">i", -1 if has_topics else 0))
    for _ in response.items():
        _broker = response.number(), response.text(), response.number(), response.text()
    return response


def controller(address: str) -> int:
    return metadata(address, has_topics=False).number()


def leaderships(address: str) -> dict[Partition, Leadership]:
    response = metadata(address, has_topics=True)
    _controller = response.number()
    found = {}
    for _ in response.items():
        _error, topic, _is_internal = response.number(2), response.text(), response.number(1)
        for _ in response.items():
            index, leader = struct.unpack(">2xii", response.read(10))
            replicas = response.count_brokers()
            found[topic, index] = Leadership(leader, response.count_brokers() == replicas)
    return found


def produce(address: str, partitions: Iterable[Partition]) -> set[Partition]:
    """Writes a record to each partition with acks=all, and returns those that acknowledged it."""
    records = sized(batch_of_one_byte())
    topics = defaultdict(list)
    for topic, index in partitions:
        topics[topic].append(struct.pack(">i", index) + records)
    data = array([text(topic) + array(writes) for topic, writes in topics.items()])
    response = send(address, PRODUCE, struct.pack(">hhi", -1, -1, TIMEOUT_MS) + data)
    acknowledged = set()
    for _ in response.items():
        topic = response.text()
        for _ in response.items():
            index, error = struct.unpack(">ih16x", response.read(22))
            if error == 0:
                acknowledged.add((topic, index))
    return acknowledged
