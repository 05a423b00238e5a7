"""Routing, confirms, a retry through a dead-letter exchange, tx and direct reply-to with pika. Takes two URLs."""
import sys
from typing import Any

import pika
from pika.exceptions import ChannelClosedByBroker, UnroutableError

first, second = (pika.BlockingConnection(pika.URLParameters(url)) for url in sys.argv[1:])
sender, worker = first.channel(), second.channel()
sender.confirm_delivery()
sender.exchange_declare("pika", "topic", durable=True)
sender.queue_declare("pika.work", durable=True,
                     arguments={"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "pika.wait"})
sender.queue_declare("pika.wait", durable=True, arguments={
    "x-message-ttl": 10, "x-dead-letter-exchange": "pika", "x-dead-letter-routing-key": "job.again"})
sender.queue_bind("pika.work", "pika", "job.#")
deliveries = worker.consume("pika.work")

try:
    sender.basic_publish("pika", "nobody", b"", mandatory=True)
    raise AssertionError("an unroutable message was not returned")
except UnroutableError:
    pass
try:
    first.channel().queue_declare("pika.work")
    raise AssertionError("a different declaration was accepted")
except ChannelClosedByBroker as error:
    assert error.reply_code == 406, error

headers = {"n": 1, "nested": {"list": [True, None, "é"]}}
sender.basic_publish("pika", "job.new", b"retry", pika.BasicProperties(headers=headers, user_id="guest"))
method, properties, body = next(deliveries)
assert (method.exchange, method.routing_key, properties.headers) == ("pika", "job.new", headers), properties
for count in (1, 2):
    worker.basic_reject(method.delivery_tag, requeue=False)
    method, properties, body = next(deliveries)
    deaths = [(death["queue"], death["reason"], death["count"]) for death in properties.headers["x-death"]]
    assert deaths == [("pika.wait", "expired", count), ("pika.work", "rejected", count)], deaths
worker.basic_ack(method.delivery_tag)

transacted = first.channel()
transacted.tx_select()
transacted.basic_publish("pika", "job", b"rolled back")
transacted.tx_rollback()
transacted.basic_publish("pika", "job", b"committed")
transacted.tx_commit()
assert next(deliveries)[2] == b"committed"

replies: list[Any] = []
sender.queue_declare("amq.rabbitmq.reply-to", passive=True)
sender.basic_consume("amq.rabbitmq.reply-to", lambda *delivery: replies.append(delivery[3]), auto_ack=True)
sender.basic_publish("pika", "job", b"ping", pika.BasicProperties(reply_to="amq.rabbitmq.reply-to"))
worker.basic_publish("", next(deliveries)[1].reply_to, b"pong")
while not replies:
    first.process_data_events(1)
assert replies == [b"pong"], replies
first.close()
second.close()
