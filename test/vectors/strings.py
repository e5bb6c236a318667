#!/usr/bin/env python3
"""Writes strings.json: the rows of strings with patches, computed from src/storage/engine/README.md without Basalt's own code.

Run as `python3 test/vectors/strings.py > test/vectors/strings.json`. Each case has writes into a new string, and its rows by their
sub-keys. Bytes are written in hex.
"""
import json
import struct

CHUNK, PATCH = 65536, 256


def case(*writes):
    rows = {}
    for offset, value in writes:
        while value:
            number, at = divmod(offset, CHUNK)
            part = value[: min(PATCH, CHUNK - at)]
            key = (struct.pack(">I", number) + b"\0").hex()
            rows[key] = rows.get(key, "") + (struct.pack(">HB", at, len(part) - 1) + part).hex()
            offset, value = offset + len(part), value[len(part) :]
    return {"writes": [[offset, value.hex()] for offset, value in writes], "encoding": 6, "rows": rows}


cases = [
    case((400_000, b"x")),
    case((400_000, b"x"), (400_258, b"\x40"), (400_000, b"yz")),
    case((30_000, bytes(range(256)) + b"\xff")),
    case((200_000, b"end"), (CHUNK - 1, b"ab")),
]
print(json.dumps(cases, indent=1))
