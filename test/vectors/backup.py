#!/usr/bin/env python3
"""Writes backup.json: the files of a small backup as src/cluster/control/backups/README.md describes them, computed without Basalt's own code.

Run as `python3 test/vectors/backup.py > test/vectors/backup.json`. The format is frozen: every later release must restore this backup.
"""
import hashlib
import json
import struct

P1, P2, P3, P4, P5 = 2654435761, 2246822519, 3266489917, 668265263, 374761393
MASK = 2**32 - 1


def rotated(value, bits):
    return ((value & MASK) << bits | (value & MASK) >> 32 - bits) & MASK


def xxhash32(data):
    striped = len(data) // 16 * 16
    lanes = [P1 + P2, P2, 0, -P1]
    for at in range(0, striped, 16):
        lanes = [rotated(lane + word * P2, 13) * P1 for lane, word in zip(lanes, struct.unpack_from("<4I", data, at))]
    value = (sum(map(rotated, lanes, (1, 7, 12, 18))) if striped else P5) + len(data)
    worded = len(data) // 4 * 4
    for at in range(striped, worded, 4):
        value = rotated(value + struct.unpack_from("<I", data, at)[0] * P3, 17) * P4
    for byte in data[worded:]:
        value = rotated(value + byte * P5, 11) * P1
    for bits, prime in (15, P2), (13, P3), (16, 1):
        value &= MASK
        value = (value ^ value >> bits) * prime
    return value & MASK


def frame(*rows):
    puts = b"".join(bytes([0, len(key)]) + key + bytes([len(value)]) + value for key, value in rows)
    return struct.pack(">III", len(puts), len(rows), xxhash32(puts)) + puts


def entry(name):
    return {"name": name, "bytes": len(files[name]), "sha256": hashlib.sha256(files[name]).hexdigest()}


def compact(value):
    return json.dumps(value, separators=(",", ":"))


script = b"return 7"
files = {
    "shared.rows": frame((b"\0\x0a" + hashlib.sha1(script).hexdigest().encode(), b"\x01" + script)),
    # SET foo bar, in database 3.
    "shard-1.rows": frame((bytes.fromhex("10 00000003 2f96 510e80b3 666f6f"), bytes.fromhex("01 01 00 00 019b76daa8000005 03 626172"))),
}
shard = {**entry("shard-1.rows"), "keys": {"slots": [0, 16384], "ordered": [""]}, "facts": ""}
backup = {"id": "vector", "level": 4, "clockMs": 1767225600000, "clockCounter": 5, "shared": entry("shared.rows"), "shards": [shard]}
files["manifest.json"] = compact({"format": 1, "sha256": hashlib.sha256(compact(backup).encode()).hexdigest(), "backup": backup}).encode()
restore = {"move": 3, "attempt": 2, "phase": "loading", "backup": "vector"}
print(json.dumps({
    "files": {name: content.hex() for name, content in files.items()},
    "restore": {"row": restore, "hex": (b"\x01" + compact(restore).encode()).hex()},
}, indent=2))
