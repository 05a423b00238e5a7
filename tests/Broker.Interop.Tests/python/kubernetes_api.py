"""Stands in for the Kubernetes API: returns FOLDER/PATH.json, with - for /, to callers that send FOLDER/token."""

import ssl
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

FOLDER = Path(sys.argv[1])


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        file = FOLDER / (self.path.strip("/").replace("/", "-") + ".json")
        if self.headers["Authorization"] != "Bearer " + (FOLDER / "token").read_text():
            status = 401
        else:
            status = 200 if file.exists() else 404
        body = file.read_bytes() if status == 200 else b"{}"
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


server = HTTPServer(("", 443), Handler)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(sys.argv[2])
server.socket = context.wrap_socket(server.socket, server_side=True)
print("listening", flush=True)
server.serve_forever()
