#!/usr/bin/env python3
"""Writes feeds.json: golden vectors for the formats of src/database/kv/feeds/ and src/protocols/redis/feeds/, computed without Basalt's own code.

Run as `python3 test/vectors/feeds.py > test/vectors/feeds.json`. The formats are frozen: new lines may be added, but a changed line
means that existing rows can no longer be read. Bytes are written in hex.
"""
import binascii
import json
import struct


def u48(number):
    return number.to_bytes(6, "big")


def text(data):
    assert len(data) < 128
    return bytes([len(data)]) + data


def texts(*words):
    return b"".join(text(word) for word in words)


FEED = u48(1_700_000_000_000) + struct.pack(">H", 1)
VERSION = u48(1_700_000_000_000) + struct.pack(">H", 2)
TIME = 1_700_000_000_500
STREAM = b"basalt:feed:users"
LAST_ID = struct.pack(">QQ", TIME, 9)
FLUSH = texts(b"event", b"flushall")
ENTRY = texts(b"key", b"user:7", b"db", b"3", b"event", b"set", b"type", b"string", b"expires", b"1800000000000", b"value", b"Ada")
CLOCK = u48(TIME) + struct.pack(">H", 4)


def record(kind, body=b""):
    return b"\x01" + u48(TIME) + bytes([kind]) + body


ENTRIES = record(1, text(ENTRY))
vectors = {
    "listKey": b"\x00\x11\x01",
    "list": b"\x01" + VERSION + FEED + struct.pack(">I", 1) + texts(b"users", b"user:*") + struct.pack(">I", 4096) + u48(86_400_000) + u48(2**28),
    "headKey": b"\x33\x01" + FEED,
    "head": b"\x01" + u48(300) + u48(300 + len(ENTRIES)) + b"\x00",
    "recordKey": b"\x33\x02" + FEED + u48(300),
    "entries": ENTRIES,
    "barrier": record(2, text(b"n0") + struct.pack(">HII", 2, 1, 5) + FLUSH),
    "after": record(3, struct.pack(">I", 5) + u48(70_000)),
    "gap": record(4),
    "strandedKey": b"\x33\x03",
    "stranded": b"\x01" + struct.pack(">I", 16),
    "notesKey": b"\x33\x04",
    "notes": b"\x01" + VERSION
    + b"\x01\x03" + texts(b"user:7", b"set", b"string") + struct.pack(">QB", 1_800_000_000_000, 1) + text(b"Ada")
    + b"\x02" + texts(b"", FLUSH)
    + b"\x03",
    "stateKey": b"\x26" + struct.pack(">H", binascii.crc_hqx(STREAM, 0) % 16384) + STREAM,
    "state": b"\x01" + FEED + struct.pack(">I", 1) + u48(9) + LAST_ID + u48(TIME - 100) + struct.pack(">I", 2) + u48(TIME - 50)
    + struct.pack(">HI", 1, 5) + u48(300) + text(b"n0") + u48(340)
    + struct.pack(">H", 1) + LAST_ID + u48(900),
    "delivery": b"\x01" + FEED + text(STREAM) + CLOCK + struct.pack(">I", 5) + u48(300) + b"\x01" + text(ENTRIES),
    "receipt": b"\x01" + CLOCK + u48(340),
}
print(json.dumps({name: value.hex() for name, value in vectors.items()}, indent=2))
