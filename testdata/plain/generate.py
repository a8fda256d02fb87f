"""Writes the logs, shop.binpb and expected.json. Run it in this directory, after:

    pip install fastavro==1.16.0 grpcio-tools==1.86.1 protobuf==7.37.1
"""
import io
import json
import pathlib
import struct
import sys
import tempfile

import fastavro
import grpc_tools
from google.protobuf.json_format import MessageToDict
from grpc_tools import protoc

TIME = 1798160184624


def varint(n):
    out = io.BytesIO()
    fastavro.schemaless_writer(out, "long", n)  # Kafka's records have the same zigzag encoding
    return out.getvalue()


def sized(data):
    return varint(-1) if data is None else varint(len(data)) + data


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ (0x82F63B78 * (crc & 1))
    return crc ^ 0xFFFFFFFF


def write_log(partition, records):
    """Writes the pairs of key and value as one batch."""
    checked = struct.pack(">hiqqqhii", 0, len(records) - 1, TIME, TIME, -1, -1, -1, len(records))
    for offset, (key, value) in enumerate(records):
        checked += sized(b"\0\0" + varint(offset) + sized(key) + sized(value) + b"\0")
    log = pathlib.Path(partition, "00000000000000000000.log")
    log.parent.mkdir(exist_ok=True)
    log.write_bytes(struct.pack(">qiibI", 0, len(checked) + 9, 0, 2, crc32c(checked)) + checked)


def write_orders():
    schema = json.loads(pathlib.Path("order.avsc").read_text())
    records, expected = [], []
    for i, (coupon, item, status) in enumerate([(None, "lamp", "NEW"), ("XMAS", "rug", "PAID"), (None, "Gästebett", "SENT")]):
        out = io.BytesIO()
        fastavro.schemaless_writer(out, schema, {"coupon": coupon, "item": item, "status": status, "placed": TIME + i})
        records.append((b"order-%d" % i, out.getvalue()))
        value = fastavro.schemaless_reader(io.BytesIO(out.getvalue()), schema)
        value["placed"] = value["placed"].isoformat(timespec="milliseconds").replace("+00:00", "Z")
        expected.append({"key": None, "value": value})
    write_log("orders-0", records + [(b"order-0", None)])
    return expected + [{"key": None, "value": None}]


def write_payments():
    with tempfile.TemporaryDirectory() as generated:
        flags = ["-Iprotos", f"-I{grpc_tools.__path__[0]}/_proto", "--python_out=" + generated, "--include_imports", "-oshop.binpb"]
        assert protoc.main(["protoc", *flags, "shop/v1/payment.proto", "common/money.proto"]) == 0
        sys.path.insert(0, generated)
        from shop.v1.payment_pb2 import Payment
    values = [
        Payment(amount={"currency": "EUR", "cents": 1999}, paid={"seconds": TIME // 1000}, tags=["card", "gift"]),
        Payment(amount={"currency": "CHF", "cents": -500}),
        Payment(),
        None,
    ]
    pairs = [(Payment.Key(order=4711 + i), value) for i, value in enumerate(values)]

    def as_bytes(message):
        return None if message is None else message.SerializeToString()

    def as_json(message):
        return None if message is None else MessageToDict(message, always_print_fields_with_no_presence=True, preserving_proto_field_name=True)

    write_log("payments-0", [(as_bytes(key), as_bytes(value)) for key, value in pairs])
    return [{"key": as_json(key), "value": as_json(value)} for key, value in pairs]


expected = {"orders-0": write_orders(), "payments-0": write_payments()}
pathlib.Path("expected.json").write_text(json.dumps(expected, indent=1) + "\n")
