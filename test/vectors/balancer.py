#!/usr/bin/env python3
"""Writes balancer.json: golden vectors for the formats of src/cluster/control/balancer/README.md, computed without Basalt's own code.

Run as `python3 test/vectors/balancer.py > test/vectors/balancer.json`. The formats are frozen: lines may be added, but not changed.
"""
import json


def varint(value):
    return bytes([value]) if value < 0x80 else bytes([value & 0x7F | 0x80]) + varint(value >> 7)


def vector(head, names, rows):
    data = head + b"".join(varint(value) for row in rows for value in row)
    return {"hex": data.hex(), "items": [dict(zip(names, row)) for row in rows]}


print(json.dumps({
    "settings": [
        {"mode": "on", **vector(b"\x01\x01", (), [])},
        {"mode": "off", **vector(b"\x01\x02", ("node", "incarnation"), [(4, 2**47 - 1), (300, 5)])},
        {"mode": "on", "leaderZone": "eu-1a", **vector(b"\x02\x05eu-1a\x01", ("node", "incarnation"), [(4, 9)])},
    ],
    "failovers": vector(b"\x01", ("atMs", "shard", "term", "from", "to", "leaderlessMs"), [(1767225600000, 1, 3, 1, 2, 640), (1767225600001, 4000, 2**33, 300, 9, 1)]),
    "orders": vector(b"\x19\x01", ("group", "term", "to"), [(2, 7, 3), (4000, 2**33, 300)]),
}, indent=2))
