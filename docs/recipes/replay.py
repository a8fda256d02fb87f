#!/usr/bin/env python3
# /// script
# requires-python = ">=3.15"
# dependencies = ["confluent-kafka>=2.17.0"]
# ///
"""Writes the records that kafsck dump -J has exported to an existing topic.

Each record keeps its partition, key, value, headers and timestamp, but gets a new offset.
"""

import argparse
import base64
import json
import sys

from confluent_kafka import KafkaException, Producer

ANY_PARTITION = -1
NO_TIMESTAMP = -1

DEFAULTS = {
    "enable.idempotence": True,  # a retry neither repeats nor reorders records
    "allow.auto.create.topics": False,
    "message.max.bytes": 1_000_000_000,  # leave the limit to the topic
    "partitioner": "murmur2_random",  # Java's, for an export that names no partition
}


def original_bytes(text, encoding):
    match text, encoding:
        case None, _:
            return None
        case str(), None:
            return text.encode()
        case str(), "base64":
            return base64.b64decode(text, validate=True)
    raise ValueError("the record is decoded or formatted, so export it without such flags")


def message(record):
    """Returns the arguments of Producer.produce for one line of the export."""
    if not record.get("checked", True) or record.get("deleted") or record.get("aborted", False) is not False:
        raise ValueError("the record is damaged, deleted or perhaps aborted, so remove either the line or its mark")
    if "key_schema_id" in record or "value_schema_id" in record:
        raise ValueError("the record is decoded, so export it without a schema")
    if record.get("ts") == 0:
        raise ValueError("the client would replace the timestamp 0 with the current time, so change it to 1")
    texts = record.get("headers", [])  # a name, its value, the next name, and so on
    encodings = record.get("headersEncoding", [None] * len(texts))
    parts = list(map(original_bytes, texts, encodings, strict=True))
    names = [name.decode() for name in parts[::2]]
    if any("\0" in name for name in names):
        raise ValueError("the client would cut the name of a header at its zero byte, so rename that header")
    return {
        "partition": ANY_PARTITION if record["partition"] is None else record["partition"],
        "timestamp": record.get("ts", NO_TIMESTAMP),
        "key": original_bytes(record["key"], record.get("keyEncoding")),
        "value": original_bytes(record["payload"], record.get("payloadEncoding")),
        "headers": list(zip(names, parts[1::2], strict=True)),
    }


def messages(export):
    export.seek(0)
    topics = set()
    for number, line in enumerate(export, 1):
        try:
            record = json.loads(line)
            topics.add(record["topic"])
            if len(topics) > 1:
                raise ValueError("the export has several topics, so choose one with --topic")
            yield message(record)
        except (KeyError, ValueError) as error:
            sys.exit(f"{export.name}, line {number}: {error!r}")


def replay(export, topic, settings):
    total = sum(1 for _ in messages(export))  # a bad line must stop the script before it has written anything
    delivered = 0

    def on_delivery(error, _):
        nonlocal delivered
        if error:
            raise KafkaException(error)
        delivered += 1

    producer = Producer(DEFAULTS | settings)
    try:
        for arguments in messages(export):
            while len(producer) >= 500:  # that many records of 2 MB fit into the client's queue
                producer.poll(1)
            producer.produce(topic, on_delivery=on_delivery, **arguments)
        producer.flush()
    except (BufferError, KafkaException) as error:
        sys.exit(f"{topic} may have only a part of the {total} records: {error}")
    print(f"wrote {delivered} records to {topic}", file=sys.stderr)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("export", help="a file with the output of kafsck dump -J")
    parser.add_argument("topic")
    parser.add_argument("settings", nargs="+", metavar="NAME=VALUE", help="librdkafka's settings, such as bootstrap.servers")
    args = parser.parse_args()
    with open(args.export, "rb") as file:
        replay(file, args.topic, dict(setting.partition("=")[::2] for setting in args.settings))
