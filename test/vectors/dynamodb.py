#!/usr/bin/env python3
"""Writes dynamodb.json: golden vectors for the formats of src/protocols/dynamodb/store/README.md, computed without Basalt's own code.

Run as `python3 test/vectors/dynamodb.py > test/vectors/dynamodb.json`. The formats are frozen: new lines may be added, but a changed
line means that existing rows can no longer be read. Bytes are written in hex.
"""
import json
import struct
from decimal import Decimal

u16 = lambda value: struct.pack(">H", value)
u32 = lambda value: struct.pack(">I", value)
MASK = 0xFFFFFFFF
rotated = lambda value, bits: (value << bits | value >> 32 - bits) & MASK
part = lambda value: value.replace(b"\0", b"\0\xff") + b"\0\1"
compact = lambda value: json.dumps(value, separators=(",", ":"), ensure_ascii=False).encode()


def murmur3(data, state=0x62736C74):
    for at in range(0, len(data), 4):
        word = int.from_bytes(data[at : at + 4], "little")
        state ^= rotated(word * 0xCC9E2D51 & MASK, 15) * 0x1B873593 & MASK
        if at + 4 <= len(data):
            state = rotated(state, 13) * 5 + 0xE6546B64 & MASK
    state ^= len(data)
    state = (state ^ state >> 16) * 0x85EBCA6B & MASK
    state = (state ^ state >> 13) * 0xC2B2AE35 & MASK
    return state ^ state >> 16


def number(text):
    value = Decimal(text)
    if value == 0:
        return part(b"\2")
    digits = "".join(map(str, value.as_tuple().digits)).rstrip("0")
    exponent = value.adjusted() + 1
    if value > 0:
        return part(bytes([3, 129 + exponent]) + digits.encode())
    return part(bytes([1, 126 - exponent]) + "".join(str(9 - int(digit)) for digit in digits).encode() + b"\xff")


slot = lambda partition: u16(murmur3(partition) >> 18)
placed = lambda partition: slot(partition) + u32(murmur3(partition)) + partition

PK, SK, X = part("é\0".encode()), number("-1.5"), part(b"\0\xff")
ITEM = {"pk": {"S": "é\0"}, "sk": {"N": "-1.5"}, "x": {"B": "AP8="}, "l": {"L": [{"NULL": True}]}}
ITEM_SIZE = (2 + 3) + (2 + 4) + (1 + 2) + (1 + 3 + 1 + 1)
key = lambda partition, *sort: {"partition": [partition], "sort": list(sort)}
pk, sk, x = ({"name": name, "type": kind} for name, kind in (("pk", "S"), ("sk", "N"), ("x", "B")))
CAPACITY = {"readUnits": 5, "writeUnits": 6}
index = lambda name, id, key: {
    **{"name": name, "id": id, "kind": name, "key": key},
    **{"projection": "INCLUDE", "included": ["l"], "capacity": CAPACITY, "isBackfilling": False},
}
TABLE = {
    **{"name": "things", "id": 7, "revision": 3, "createdMs": 1767225600000, "key": key(pk, sk)},
    "indexes": [index("local", 8, key(pk, x)), index("global", 9, key(x, sk))],
    **{"billing": "PROVISIONED", "capacity": CAPACITY, "isProtected": True, "tags": [["ü", "1"]]},
}
VECTORS = {
    "headKey": b"\0\x0f\0",
    "head": b"\1" + u32(9) + u32(3) + u32(1),
    "definitionKey": b"\0\x0f\1things",
    "definition": b"\1" + compact(TABLE),
    "idKey": b"\0\x0f\2" + u32(7),
    "itemKey": b"\x12" + u32(7) + placed(PK) + SK,
    "item": b"\1" + u32(ITEM_SIZE) + compact(ITEM),
    "localEntryKey": b"\x12" + u32(8) + placed(PK) + X + SK,
    "globalEntryKey": b"\x13" + u32(9) + u32(murmur3(X)) + X + SK + PK + SK + slot(PK),
    "tokenKey": b"\x12" + u32(0) + placed(part(b"token")),
    "token": b"\1" + (1767225600000).to_bytes(6, "big") + b"d" * 32,
    "cursorKey": b"\x24" + u32(2) + b"backfill" + u32(9),
    "message": b"\1" + compact([{"table": {"name": "things", "id": 7}, "row": "\x12\xff"}]),
    **{f"number {text}": number(text) for text in ("0", "1.5", "-1.5", "1200", "1E-130", "-9.9E125")},
}
print(json.dumps({name: value.hex() for name, value in VECTORS.items()}, indent=2))
