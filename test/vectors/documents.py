#!/usr/bin/env python3
"""Writes documents.json: golden vectors for "JSON documents" and "Filters and sketches" in src/storage/engine/README.md, computed without
Basalt's own code.

Run as `python3 test/vectors/documents.py > test/vectors/documents.json`. The formats are frozen: new lines may be added, but a changed
line means that existing rows can no longer be read. Bytes are written in hex. In commands and rows, `LONG` stands for 17,000 times "x".
"""
import json
import struct

MASK = 0xFFFFFFFF
LONG = b"x" * 17000
PAGE = 512
u16 = lambda value: struct.pack(">H", value)
u32 = lambda value: struct.pack(">I", value)
u48 = lambda value: value.to_bytes(6, "big")
rotated = lambda value, bits: (value << bits & MASK | (value & MASK) >> 32 - bits)
packed = lambda *strings: b"".join(bytes([len(each)]) + each for each in strings)


def mix(word):
    word = (word ^ word >> 16) * 0x85EBCA6B & MASK
    word = (word ^ word >> 13) * 0xC2B2AE35 & MASK
    return word ^ word >> 16


def murmur3(data, state):
    for at in range(0, len(data), 4):
        state ^= rotated(int.from_bytes(data[at : at + 4], "little") * 0xCC9E2D51, 15) * 0x1B873593 & MASK
        if at + 4 <= len(data):
            state = rotated(state, 13) * 5 + 0xE6546B64 & MASK
    return mix(state ^ len(data))


def xxhash32(data):
    """For fewer than 16 bytes, with the seed 0."""
    state, whole = 0x165667B1 + len(data), len(data) // 4 * 4
    for (word,) in struct.iter_unpack("<I", data[:whole]):
        state = rotated(state + word * 0xC2B2AE3D, 17) * 0x27D4EB2F & MASK
    for byte in data[whole:]:
        state = rotated(state + byte * 0x165667B1, 11) * 0x9E3779B1 & MASK
    state = (state ^ state >> 15) * 0x85EBCA77 & MASK
    state = (state ^ state >> 13) * 0xC2B2AE3D & MASK
    return state ^ state >> 16


def h(n, bound=2**32):
    """Of the item "basalt"."""
    return mix(mix(murmur3(b"basalt", 0) + n * 0x9E3779B9 & MASK) ^ xxhash32(b"basalt")) * bound >> 32


def value(commands, kind, encoding, length, rest, rows, module, version, parts):
    """`serialized` is the payload of DUMP without its last ten bytes."""
    letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
    name = sum(letters.index(letter) << 58 - 6 * at for at, letter in enumerate(module))
    size = lambda n: bytes([n]) if n < 64 else u16(0x4000 | n) if n < 16384 else b"\x80" + u32(n)
    serialized = b"\7\x81" + struct.pack(">Q", name | version) + b"".join(b"\5" + size(len(part)) + part for part in parts) + b"\0"
    text = lambda data: data.hex().replace(LONG.hex(), "LONG")
    rows = {text(key): text(row) for key, row in sorted(rows.items())}
    return dict(commands=commands, type=kind, encoding=encoding, length=length, rest=text(rest), rows=rows, serialized=text(serialized))


def sketch(commands, kind, letters, facts, size, changes, texts=()):
    array = bytearray(size)
    for at, data in changes:
        array[at : at + len(data)] = bytes(old | new for old, new in zip(array[at:], data))
    pages = [bytes(array[at : at + PAGE]).rstrip(b"\0") for at in range(0, size, PAGE)] + list(texts)
    rows = {u32(number): page for number, page in enumerate(pages) if page}
    rest = b"\1" + b"".join(struct.pack(">d", fact) for fact in facts)
    parts = [rest] + [key + u16(len(row)) + row for key, row in rows.items()]
    return value(commands, kind, 2, size, rest, rows, "Basalt-" + letters, 1, parts)


def small_document():
    text = '{"a":[1,3.0,1e16],"é":"\\n/"}'.encode()
    return value(['JSON.SET k $ {"a":[1,30e-1,1E+16],"\\u00e9":"\\u000a\\/"}'], 7, 3, len(text), text, {}, "ReJSON-RL", 3, [text])


def large_document():
    string = b'"' + LONG + b'"'
    array = b"[true," + string + b"]"
    text = b'{"a":1,"b":' + array + b"}"
    reference = lambda text, number, root=b"": text[:1] + b"\0" + u48(number) + u32(len(text)) + root
    root = lambda elements: b"\1\1" + u32(2) + bytes([elements])
    tree = lambda number, elements: {u48(number) + u32(0): u16(1) + u32(1) + u32(0), u48(number) + u32(1): packed(*elements)}
    members = [(1, b'"a"', b"1"), (2, b'"b"', reference(array, 2, root(2)))]
    elements = [b"\1" + u48(number) + name + member for number, name, member in members]
    elements += sorted(b"\2" + u32(murmur3(name, 0x62736C74)) + u48(number) for number, name, _ in members)
    rows = {**tree(1, elements), **tree(2, [b"true", reference(string, 3)]), u48(3): string}
    rest = b"\1" + u48(4) + reference(text, 1, root(4))
    return value(['JSON.SET k $ {"a":1,"b":[true,"LONG"]}'], 7, 2, len(text), rest, rows, "ReJSON-RL", 3, [text])


bits = [h(0, 3) * PAGE * 8 + h(n, PAGE * 8) for n in range(1, 9)]
counter = lambda *numbers: struct.pack(f"<{len(numbers)}I", *numbers)
VALUES = [
    small_document(),
    large_document(),
    sketch(["BF.RESERVE k 0.01 1000", "BF.ADD k basalt"], 8, "BF", [0.01, 2, 1000, 3 * PAGE, 8, 1], 3 * PAGE,
           [(bit >> 3, [1 << (bit & 7)]) for bit in bits]),
    sketch(["CF.RESERVE k 2048 BUCKETSIZE 1", "CF.ADD k basalt", "CF.ADD k basalt"], 9, "CF", [2048, 1, 20, 1, 1, 2, 0], 2048,
           [(bucket % 2048, [1 + h(1, 255)]) for bucket in (h(0), h(0) ^ mix(1 + h(1, 255)))]),
    sketch(["CMS.INITBYDIM k 100 3", "CMS.INCRBY k basalt 300"], 10, "CM", [100, 3, 300], 1200,
           [(4 * (100 * row + h(row, 100)), counter(300)) for row in range(3)]),
    sketch(["TOPK.RESERVE k 2 10 3 0.9", "TOPK.INCRBY k basalt 5"], 11, "TK", [2, 10, 3, 0.9, 1], 32 + 240,
           [(16, counter(5, h(0), h(1), 1))] + [(32 + 8 * (10 * row + h(2 + row, 10)), counter(h(0), 5)) for row in range(3)], [b"basalt"]),
    sketch(["TDIGEST.CREATE k COMPRESSION 10", "TDIGEST.ADD k 2.5 -1"], 12, "TD", [10, 0, 2, 0, -1, 2.5, 0], 70 * 16,
           [(0, struct.pack("<4d", 2.5, 1, -1, 1))]),
]
print(json.dumps(VALUES, indent=1))
