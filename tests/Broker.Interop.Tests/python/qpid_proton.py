"""AMQP 1.0 scenarios with Qpid Proton. Each input line names one, and gets a line with its error or null."""
import json
import sys
import time
import traceback
import uuid
from collections.abc import Callable
from typing import Any

from proton import Data, Delivery, Described, Link, Message, Terminus, int32, symbol, timestamp, ubyte, ulong
from proton.reactor import Container, Copy, DurableSubscription, LinkOption, Selector
from proton.utils import BlockingConnection, BlockingReceiver, LinkDetached

TIMEOUT = 60
kept: dict[str, Any] = {}


class SharedSubscription(LinkOption):
    def apply(self, link: Link) -> None:
        link.source.durability = Terminus.DELIVERIES
        link.source.capabilities.put_array(False, Data.SYMBOL)
        link.source.capabilities.enter()
        for name in ("shared", "global"):
            link.source.capabilities.put_symbol(symbol(name))


class AsQueue(LinkOption):
    def apply(self, link: Link) -> None:
        link.source.capabilities.put_symbol(symbol("queue"))


def connect(url: str, container_id: str | None = None) -> BlockingConnection:
    container = Container()
    container.container_id = container_id or str(uuid.uuid4())
    return BlockingConnection(url, timeout=TIMEOUT, container=container)


def take(receiver: BlockingReceiver, count: int) -> list[Message]:
    messages = []
    for _ in range(count):
        messages.append(receiver.receive())
        receiver.accept()
    return messages


def drain(receiver: BlockingReceiver) -> list[Any]:
    receiver.link.drain(100)
    receiver.connection.wait(lambda: receiver.link.credit == 0)
    return [receiver.fetcher.pop().body for _ in range(receiver.fetcher.has_message)]


def refusal(attach: Callable[[], Any]) -> str:
    try:
        attach()
    except LinkDetached as error:
        return error.condition
    raise AssertionError("the link was not refused")


def every_type(urls: list[str], name: str) -> None:
    values = [None, True, ubyte(200), int32(-7), ulong(2**63), 1.5, "é", symbol("s"), b"\xff", uuid.uuid4(),
              timestamp(1000), [1, [2]], {"k": {"j": 1}}, Described(symbol("d"), "v")]
    sent = Message(
        body=[*values, "x" * 200_000], id=uuid.uuid4(), correlation_id=ulong(4), subject="s", priority=9, durable=True,
        group_id="g", group_sequence=3, content_type="a/b", instructions={symbol("x-opt-i"): 1},
        annotations={symbol("x-opt-a"): values}, properties={f"p{i}": value for i, value in enumerate(values[:11])})
    connection = connect(urls[0])
    # Proton gives both links the same name.
    connection.create_sender(name).send(sent)
    [received] = take(connection.create_receiver(name), 1)
    assert received.encode() == sent.encode()
    connection.close()


def outcomes(urls: list[str], name: str) -> None:
    connection = connect(urls[0])
    sender = connection.create_sender(name)
    sender.send(Message("expires", ttl=0.001))
    sender.send(Message("fails", properties={"n": 1}))
    time.sleep(0.1)
    receiver = connection.create_receiver(name)
    assert receiver.receive().body == "fails"
    receiver.release(delivered=False)
    assert receiver.receive().delivery_count == 0
    receiver.fetcher.unsettled[0].local.failed = True
    receiver.settle(Delivery.MODIFIED)
    assert receiver.receive().delivery_count == 1
    receiver.reject()

    browser = connection.create_receiver(f"{name}.dlq", options=[AsQueue(), Copy()])
    dead = {each.body: each.properties for each in take(browser, 2)}
    assert dead["expires"]["broker-dlq-reason"] == "expired", dead
    assert (dead["fails"]["broker-dlq-reason"], dead["fails"]["n"]) == ("rejected", 1), dead

    due = int(time.time() * 1000) + 1000
    sender.send(Message("delayed", annotations={symbol("x-opt-delivery-time"): due}))
    assert take(receiver, 1)[0].body == "delayed"
    assert time.time() * 1000 > due - 500
    assert drain(receiver) == []
    selector = Selector("n = ")
    assert refusal(lambda: connection.create_receiver(name, name="s", options=selector)) == "amqp:invalid-field"
    assert refusal(lambda: connection.create_sender("missing")) == "amqp:not-found"
    connection.close()


def browse(urls: list[str], name: str) -> None:
    connection = connect(urls[1])
    sender = connection.create_sender(name)
    for body in "abc":
        sender.send(Message(body))
    receiver = connection.create_receiver(name)
    assert take(receiver, 1)[0].body == "a"
    receiver.close()
    assert drain(connection.create_receiver(name, name="browser", options=Copy())) == ["b", "c"]
    assert drain(connection.create_receiver(name, name="worker")) == ["b", "c"]
    connection.close()


def subscriptions(urls: list[str], name: str) -> None:
    durable = [DurableSubscription(), Selector("n > 1")]
    first, second, publisher = connect(urls[0], "app"), connect(urls[1], "app"), connect(urls[2])
    sender = publisher.create_sender(name)
    sender.send(Message("before", properties={"n": 9}))
    first.create_receiver(name, name="sub", options=durable)
    assert refusal(lambda: second.create_receiver(name, name="sub", options=durable)) == "amqp:resource-locked"
    first.close()
    second.close()

    plain = publisher.create_receiver(name, name="plain", options=Selector("n < 2"))
    shared = [connect(url).create_receiver(name, name="team", options=SharedSubscription()) for url in urls[:2]]
    for n in range(4):
        sender.send(Message(n, properties={"n": n}))
    assert sorted(each.body for each in take(plain, 2)) == [0, 1]
    assert sorted(each.body for receiver in shared for each in take(receiver, 2)) == [0, 1, 2, 3]
    again = connect(urls[1], "app").create_receiver(name, name="sub", options=durable)
    assert sorted(each.body for each in take(again, 2)) == [2, 3]
    for receiver in [again, plain, *shared]:
        receiver.connection.close()


def request_reply(urls: list[str], name: str) -> None:
    client, server = connect(urls[0]), connect(urls[1])
    replies = client.create_receiver(None, dynamic=True)
    client.create_sender(name).send(Message("ping", reply_to=replies.remote_source.address, correlation_id="7"))
    [request] = take(server.create_receiver(name), 1)
    server.create_sender(None).send(Message("pong", address=request.reply_to, correlation_id=request.correlation_id))
    assert [(each.body, each.correlation_id) for each in take(replies, 1)] == [("pong", "7")]
    server.close()
    client.close()


def before_kill(urls: list[str], name: str) -> None:
    connection = connect(urls[0])
    kept.update(sender=connection.create_sender(name), receiver=connection.create_receiver(name, credit=10))
    for n in range(20):
        kept["sender"].send(Message(n))
    kept["seen"] = {each.body for each in take(kept["receiver"], 5)}


def after_kill(_urls: list[str], _name: str) -> None:
    for n in range(20, 40):
        kept["sender"].send(Message(n))
    while len(kept["seen"]) < 40:
        kept["seen"].add(take(kept["receiver"], 1)[0].body)
    kept["receiver"].connection.close()


for line in sys.stdin:
    order = json.loads(line)
    try:
        globals()[order["verb"]](order["urls"], order["name"])
        print(json.dumps({"error": None}), flush=True)
    except Exception:
        print(json.dumps({"error": traceback.format_exc()}), flush=True)
