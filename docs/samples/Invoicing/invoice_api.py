#!/usr/bin/python3
"""Saves an invoice in PostgreSQL for each POST /ID, and publishes it. Listens on $API_SOCKET, or api.sock."""

import http.server
import json
import os
import pathlib
import socketserver
import threading

import psycopg2
from confluent_kafka import Producer

from database import transaction
from invoicing import PRODUCER, start, stopping


def save(invoice: str, sent: bool = False) -> None:
    with transaction() as cursor:
        cursor.execute("INSERT INTO invoices VALUES (%s, %s) ON CONFLICT DO NOTHING", [invoice, sent])


def publish(invoices: list[str]) -> None:
    for invoice in invoices:
        producer.produce("invoices", json.dumps({"id": invoice}))
    producer.flush()


def relay() -> None:
    """The table is its own outbox: a row counts as sent only after the brokers have stored its record."""
    with transaction() as cursor:
        cursor.execute("UPDATE invoices SET sent = true WHERE NOT sent RETURNING id")
        publish([invoice for (invoice,) in cursor.fetchall()])


class Api(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        invoice = self.path.removeprefix("/")
        if bug == "publish-first":
            publish([invoice])  # Bug: if the save fails, consumers get an invoice that does not exist.
            save(invoice, sent=True)
            self.confirm()
        elif bug == "confirm-first":
            self.confirm()  # Bug: if the save fails, the caller does not know that it must try again.
            save(invoice)
        else:
            save(invoice)
            self.confirm()

    def confirm(self) -> None:
        self.send_response_only(204)
        self.end_headers()


bug = start(__doc__, "publish-first", "confirm-first")
producer = Producer(PRODUCER)
with transaction() as setup:
    setup.execute("CREATE TABLE IF NOT EXISTS invoices (id text PRIMARY KEY, sent boolean)")

socket = pathlib.Path(os.environ.get("API_SOCKET", "api.sock"))
socket.unlink(missing_ok=True)
with socketserver.ThreadingUnixStreamServer(str(socket), Api) as server:
    threading.Thread(target=server.serve_forever, daemon=True).start()
    while not stopping.wait(0.1):
        try:
            relay()
        except psycopg2.Error as error:
            print(f"cannot read the outbox: {error}", flush=True)
    server.shutdown()
