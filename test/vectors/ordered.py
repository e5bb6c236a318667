#!/usr/bin/env python3
"""Writes ordered.json: golden vectors for the formats of src/protocols/grpc/ordered/README.md, computed without Basalt's own code.

Run as `python3 test/vectors/ordered.py > test/vectors/ordered.json`. The formats are frozen: new lines may be added, but a changed
line means that existing rows can no longer be read. Bytes are written in hex.
"""
import json
import struct

u16 = lambda value: struct.pack(">H", value)
u32 = lambda value: struct.pack(">I", value)
u64 = lambda value: struct.pack(">Q", value)
MASK = 0xFFFFFFFF
rotated = lambda value, bits: (value << bits | value >> 32 - bits) & MASK
escaped = lambda key: key.replace(b"\0", b"\0\xff") + b"\0\1"
inverted = lambda time: u64(~time & 0xFFFFFFFFFFFFFFFF)
packed = lambda *strings: b"".join(bytes([len(each)]) + each for each in strings)


def murmur3(data, state=0x62736C74):
    """For a whole number of words."""
    for (word,) in struct.iter_unpack("<I", data):
        state ^= rotated(word * 0xCC9E2D51 & MASK, 15) * 0x1B873593 & MASK
        state = rotated(state, 13) * 5 + 0xE6546B64 & MASK
    state ^= len(data)
    state = (state ^ state >> 16) * 0x85EBCA6B & MASK
    state = (state ^ state >> 13) * 0xC2B2AE35 & MASK
    return state ^ state >> 16


KEY = b"k\0\xff"
EARLY = 0x019B76DAA8000005
LATE = 0x019B76DAF001FFFE
VECTORS = {
    "headKey": b"\x20" + KEY,
    "versionKey": b"\x21" + escaped(KEY) + inverted(EARLY),
    "markerKey": b"\x21" + escaped(KEY) + inverted(0),
    "intentKey": b"\x22" + KEY,
    "transactionKey": b"\x23" + u16(murmur3(u64(EARLY)) % 16384) + u64(EARLY),
    "horizonKey": b"\x24" + u32(7) + b"\1",
    "lastTimestampKey": b"\x24" + u32(1) + b"\2",
    "longValueKey": b"\x25" + escaped(KEY) + u64(EARLY),
    "deleted": b"\1" + u64(LATE) + b"\0",
    "short": b"\1" + u64(LATE) + b"\1v",
    "long": b"\1" + u64(LATE) + b"\2" + u64(EARLY) + u32(1 << 24),
    "intent": b"\1" + u64(EARLY) + u64(LATE) + b"\1v",
    "open": b"\1\0" + packed(b"app", KEY, b"b"),
    "committed": b"\1\1" + packed(b"app"),
    "rolledBack": b"\1\2" + packed(b""),
    "horizon": b"\1" + u64(LATE) + u64(5 << 32 | 9),
    "lastTimestamp": b"\1" + u64(LATE),
    "putInput": b"\1" + packed(KEY, b"1", b"v"),
    "getInput": b"\1" + packed(KEY, b"12", u64(EARLY), b"1"),
    "pageInput": b"\1" + packed(b"a", b"", u64(EARLY), b"0", b"1", b"0", b"10", b"14"),
    "pageOutput": b"\1" + packed(b"read", b"1", KEY, b"v", b"1", b"a", KEY),
    "preWriteInput": b"\1" + packed(u64(EARLY), b"app", b"30000", b"2", KEY, b"1", b"v", b"b", b"0"),
    "commitInput": b"\1" + packed(u64(EARLY), b"app", b"1", KEY),
    "rollbackInput": b"\1" + packed(u64(EARLY), b"1", b"app"),
    "verdict": b"\1" + packed(b"obstructed", b"1", KEY, b"newer"),
}
print(json.dumps({name: value.hex() for name, value in VECTORS.items()}, indent=2))
