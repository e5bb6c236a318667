#!/usr/bin/env python3
"""Writes standby.json: golden vectors for the formats of src/server/standby/README.md, computed without Basalt's own code.

Run as `python3 test/vectors/standby.py > test/vectors/standby.json`. The formats are frozen: new lines may be added, but a changed line
means that existing directories can no longer be read. Bytes are written in hex.
"""
import json
import struct


def u48(number):
    return number.to_bytes(6, "big")


def position(history, index, ms, moment_ms, closed_ms):
    value = b"\x01" + u48(history) + struct.pack(">Q", index) + u48(ms) + u48(moment_ms) + u48(closed_ms)
    return {"key": "003a", "value": value.hex(), "position": {"history": history, "index": index, "ms": ms, "momentMs": moment_ms, "closedMs": closed_ms}}


def role(number, phase, moment_ms, cluster):
    value = bytes([1, number]) + u48(moment_ms) + struct.pack(">H", len(cluster)) + cluster.encode()
    return {"value": value.hex(), "role": {"phase": phase, "momentMs": moment_ms, "cluster": cluster}}


def switch(number, phase, successor):
    value = bytes([1, number]) + u48(1798550060000) + struct.pack(">H", 2) + b"id" + bytes([len(successor)]) + successor.encode()
    return {"key": "003b", "value": value.hex(), "row": {"phase": phase, "attempt": 1798550060000, "cluster": "id", "successor": successor}}


print(json.dumps({
    "positions": [position(1798550000000, 4711, 1798550060123, 1798550060500, 1798550059123), position(0, 2**53 - 1, 0, 2**48 - 1, 0)],
    "idleTimes": {"value": (b"\x01" + u48(1798550060500) + u48(1798550059123)).hex(), "momentMs": 1798550060500, "closedMs": 1798550059123},
    "roles": [role(0, "following", 0, "5f1c0a77d2e3b409"), role(1, "promoting", 1798550060500, ""), role(2, "promoted", 1798550060500, "00")],
    "earlierDatabases": {"key": "003a01", "value": (b"\x01\x04name" + struct.pack(">H", 3) + b"row").hex(), "transaction": "name", "row": "row"},
    "ticket": {"value": (b"\x01" + u48(1798550060000) + u48(1798550060123) + b"\x04c0de").hex(), "attempt": 1798550060000, "stoppedMs": 1798550060123, "ticket": "c0de"},
    "claims": {"value": b"\x01\x04c0de\x02ab".hex(), "tickets": ["c0de", "ab"]},
    "switches": [switch(0, "serving", ""), switch(1, "stopped", ""), switch(2, "handedOver", "c0de")],
    "stoppedWrites": {"value": (b"\x01" + struct.pack(">II", 3, 0)).hex(), "groups": [3, 0]},
}, indent=2))
