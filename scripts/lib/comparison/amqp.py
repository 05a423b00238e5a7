"""The AMQP 1.0 load, which is the same for this broker and for RabbitMQ."""

import json

from .rig import Figures, Rig


def end_to_end(rig: Rig, url: str, address: str) -> Figures:
    result: Figures = json.loads(rig.run(rig.driver, "amqp", url, address, rig.records(100_000)))
    return result
