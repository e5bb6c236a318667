#!/usr/bin/env python3
"""Writes transactions.json: golden vectors for the formats of src/database/transactions/README.md, computed without Basalt's own code.

Run as `python3 test/vectors/transactions.py > test/vectors/transactions.json`. The formats are frozen: new lines may be added, but a
changed line means that existing records can no longer be read. Bytes are written in hex.
"""
import json
import struct

u8 = lambda value: struct.pack(">B", value)
u16 = lambda value: struct.pack(">H", value)
u32 = lambda value: struct.pack(">I", value)
u64 = lambda value: struct.pack(">Q", value)
hlc = lambda ms, counter: u64(ms << 16 | counter)


def varint(value):
    out = b""
    while value >= 0x80:
        out += bytes([value & 0x7F | 0x80])
        value >>= 7
    return out + bytes([value])


field = lambda data: varint(len(data)) + data

HEADER = b"\x10" + u32(3) + b"\x2f\x96\x51\x0e\x80\xb3foo"
EFFECTS = [
    ({"kind": "put", "key": HEADER.hex(), "value": (b"v" * 200).hex()}, b"\x00" + field(HEADER) + field(b"v" * 200)),
    ({"kind": "delete", "key": HEADER.hex()}, b"\x01" + field(HEADER)),
    ({"kind": "deleteRange", "lower": "1100", "upper": "1101"}, b"\x02" + field(b"\x11\x00") + field(b"\x11\x01")),
    ({"kind": "flush", "databases": [0, 15]}, b"\x03" + field(b"\x00\x0f")),
    ({"kind": "swap", "first": 3, "second": 4}, b"\x04" + field(b"\x03\x04")),
]

vectors = {"effects": [], "prepared": [], "outcomes": [], "floors": []}

vectors["effects"].append({"effects": [], "bytes": ""})
for chosen in [EFFECTS, EFFECTS[3:], EFFECTS[:1]]:
    encoded = b"\x01" + b"".join(data for _, data in chosen)
    vectors["effects"].append({"effects": [effect for effect, _ in chosen], "bytes": encoded.hex()})

for started, node, process, number, age, expires, participants, read, effects in [
    ((1_700_000_000_000, 5), 1, 7, 1, (1_700_000_000_000, 5), 0, [1, 2], [], b"\x01"),
    ((2**48 - 1, 65535), 2**53 - 1, 2**53 - 1, 2**53 - 1, (1, 0), 2**53 - 1, [3, 2**32 - 1], [(0, b""), (15, b"k" * 300)], b""),
]:
    name = hlc(*started) + u64(node) + u64(process) + u64(number)
    value = b"\x01" + hlc(*age) + u64(expires) + u16(len(participants)) + b"".join(map(u32, participants))
    value += u32(len(read)) + b"".join(u8(database) + field(key) for database, key in read) + effects
    attempt = {
        "started": {"ms": started[0], "counter": started[1]}, "node": node, "process": process, "number": number,
        "age": {"ms": age[0], "counter": age[1]},
    }
    keys = [{"database": database, "userKey": key.hex()} for database, key in read]
    vectors["prepared"].append(
        {
            "attempt": attempt, "participants": participants, "read": keys, "expiresMs": expires, "effects": effects.hex(),
            "key": (b"\x30\x01" + name + u32(0)).hex(), "value": value.hex(),
        }
    )
    outcome = b"\x01" + u16(len(participants)) + b"".join(map(u32, participants))
    vectors["outcomes"].append(
        {"attempt": attempt, "unfinished": participants, "key": (b"\x30\x02" + name).hex(), "value": outcome.hex()}
    )
    vectors["floors"].append({"floor": attempt["started"], "key": "3003", "value": (b"\x01" + hlc(*started)).hex()})

print("{")
print(",\n".join(
    f" {json.dumps(name)}: [\n" + ",\n".join(f"  {json.dumps(row)}" for row in rows) + "\n ]" for name, rows in vectors.items()
))
print("}")
