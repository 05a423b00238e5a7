"""Just enough of an AMQP 0-9-1 client to declare queues and to wait for their messages."""

import contextlib
import socket
import struct
from collections.abc import Iterator
from io import BufferedRWPair

from brokers import ClusterError

TIMEOUT = 60


def short(text: str) -> bytes:
    return bytes([len(text)]) + text.encode()


def long(data: bytes) -> bytes:
    return struct.pack(">I", len(data)) + data


class Connection:
    """Has one channel, and no heartbeats."""

    def __init__(self, stream: BufferedRWPair) -> None:
        self._stream = stream
        stream.write(b"AMQP\0\0\x09\x01")
        self._expect(10, 10)
        self._send(0, 10, 11, long(b"") + short("PLAIN") + long(b"\0guest\0guest") + short("en_US"))
        self._send(0, 10, 31, self._expect(10, 30)[:6] + bytes(2))
        self._send(0, 10, 40, short("/") + bytes(2))
        self._expect(10, 41)
        self._send(1, 20, 10, bytes(1))
        self._expect(20, 11)

    def declare_quorum_queue(self, name: str) -> None:
        self._send(1, 50, 10, bytes(2) + short(name) + b"\x02" + long(short("x-queue-type") + b"S" + long(b"quorum")))
        self._expect(50, 11)

    def consume(self, queue: str) -> None:
        self._send(1, 60, 20, bytes(2) + short(queue) + short("") + bytes(1) + long(b""))
        self._expect(60, 21)

    def _send(self, channel: int, kind: int, method: int, arguments: bytes) -> None:
        payload = struct.pack(">HH", kind, method) + arguments
        self._stream.write(struct.pack(">BH", 1, channel) + long(payload) + b"\xce")

    def _expect(self, kind: int, method: int) -> bytes:
        self._stream.flush()
        frame = self._stream.read(struct.unpack(">3xI", self._stream.read(7))[0] + 1)
        if struct.unpack_from(">HH", frame) != (kind, method):
            raise ClusterError(f"the server refused an AMQP request: {frame[:200]!r}")
        return frame[4:-1]


@contextlib.contextmanager
def connect(port: int) -> Iterator[Connection]:
    with socket.create_connection(("127.0.0.1", port), TIMEOUT) as connection, connection.makefile("rwb") as stream:
        yield Connection(stream)


@contextlib.contextmanager
def idle_consumers(port: int, count: int = 10) -> Iterator[None]:
    """Each has its own connection and its own empty queue."""
    with contextlib.ExitStack() as stack:
        for number in range(count):
            connection = stack.enter_context(connect(port))
            connection.declare_quorum_queue(f"idle-{number}")
            connection.consume(f"idle-{number}")
        yield
