"""An S3 server for benchmarks: one bucket in a directory, a fixed latency, and no authentication."""

import os
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qs, quote, unquote, urlsplit


class ObjectServer(ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self, folder: Path) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.folder = folder
        self.latency = 0.0
        self.objects: dict[str, tuple[int, float]] = {}
        self.lock = threading.Lock()

    def file_of(self, key: str) -> Path:
        return self.folder / quote(key, safe="")

    def sizes(self, prefix: str) -> dict[str, int]:
        with self.lock:
            return {key: size for key, (size, _) in self.objects.items() if key.startswith(prefix)}

    def handle_error(self, request: object, client_address: object) -> None:
        """Brokers drop connections when they cancel a download or are killed."""


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: ObjectServer

    @property
    def key(self) -> str:
        return unquote(urlsplit(self.path).path).removeprefix("/bucket").lstrip("/")

    def log_message(self, format: str, *args: object) -> None:
        pass

    def respond(self, status: HTTPStatus, length: int = 0) -> None:
        time.sleep(self.server.latency)
        self.send_response(status)
        self.send_header("Content-Length", str(length))
        self.end_headers()

    def do_PUT(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        temporary = self.server.folder / f".{threading.get_ident()}"
        temporary.write_bytes(body)
        with self.server.lock:
            refused = "If-None-Match" in self.headers and self.key in self.server.objects
            if not refused:
                temporary.rename(self.server.file_of(self.key))
                self.server.objects[self.key] = len(body), time.time()
        self.respond(HTTPStatus.PRECONDITION_FAILED if refused else HTTPStatus.OK)

    def do_DELETE(self) -> None:
        with self.server.lock:
            self.server.objects.pop(self.key, None)
            self.server.file_of(self.key).unlink(missing_ok=True)
        self.respond(HTTPStatus.NO_CONTENT)

    def do_HEAD(self) -> None:
        found = self.server.objects.get(self.key)
        self.respond(HTTPStatus.OK if found else HTTPStatus.NOT_FOUND, found[0] if found else 0)

    def do_GET(self) -> None:
        if not self.key:
            self.send_listing(parse_qs(urlsplit(self.path).query).get("prefix", [""])[0])
            return
        try:
            file = self.server.file_of(self.key).open("rb")
        except FileNotFoundError:
            self.respond(HTTPStatus.NOT_FOUND)
            return
        with file:
            size = os.fstat(file.fileno()).st_size
            first, last = map(int, self.headers.get("Range", f"bytes=0-{size}").removeprefix("bytes=").split("-"))
            length = max(0, min(last + 1, size) - first)
            self.respond(HTTPStatus.PARTIAL_CONTENT if "Range" in self.headers else HTTPStatus.OK, length)
            if length:
                self.connection.sendfile(file, first, length)

    def send_listing(self, prefix: str) -> None:
        with self.server.lock:
            rows = "".join(
                f"<Contents><Key>{key}</Key><Size>{size}</Size>"
                f"<LastModified>{time.strftime('%FT%TZ', time.gmtime(modified))}</LastModified></Contents>"
                for key, (size, modified) in sorted(self.server.objects.items()) if key.startswith(prefix))
        body = f"<ListBucketResult><IsTruncated>false</IsTruncated>{rows}</ListBucketResult>".encode()
        self.respond(HTTPStatus.OK, len(body))
        self.wfile.write(body)


@contextmanager
def object_server(folder: Path) -> Iterator[ObjectServer]:
    with ObjectServer(folder) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()
