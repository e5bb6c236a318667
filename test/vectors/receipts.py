#!/usr/bin/env python3
"""Writes receipts.json: golden vectors for the formats of src/database/dispatch/README.md, computed without Basalt's own code.

Run as `python3 test/vectors/receipts.py > test/vectors/receipts.json`. The formats are frozen: new lines may be added, but a changed line
means that existing rows can no longer be read. Bytes are written in hex.
"""
import json
import struct


def varint(value):
    return bytes([value]) if value < 0x80 else bytes([value & 0x7F | 0x80]) + varint(value >> 7)


def receipts(node, process, number, *given):
    value = b"\x01"
    for id, position, database, reply in given:
        value += varint(id) + varint(position) + varint(database) + varint(len(reply)) + reply
    names = ("id", "position", "database", "reply")
    row = {"node": node, "process": process, "number": number}
    row["receipts"] = [dict(zip(names, (*each[:3], each[3].decode("latin1")))) for each in given]
    return {"key": (b"\x31\x01" + struct.pack(">QQI", node, process, number)).hex(), "value": value.hex(), "row": row}


def floors(node, *given):
    value = b"\x01" + b"".join(struct.pack(">QQ", *each) for each in given)
    row = {"node": node, "floors": [{"process": process, "id": id} for process, id in given]}
    return {"key": (b"\x31\x02" + struct.pack(">Q", node)).hex(), "value": value.hex(), "row": row}


print(json.dumps([
    receipts(2, 7, 0, (1, 0, 0, b"+OK\r\n")),
    receipts(300, 2**47 - 1, 2**32 - 1, (2**40, 127, 0, b"$1\r\n\xff\r\n"), (2**40, 128, 15, b":" + b"1" * 130 + b"\r\n")),
    floors(2, (7, 1)),
    floors(300, (2**47 - 1, 2**40), (5, 128)),
], indent=2))
