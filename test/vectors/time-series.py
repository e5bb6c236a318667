#!/usr/bin/env python3
"""Writes time-series.json: golden vectors for "Time series" in src/storage/engine/README.md, computed without Basalt's own code.

Run as `python3 test/vectors/time-series.py > test/vectors/time-series.json`. The formats are frozen: new lines may be added, but a
changed line means that existing rows can no longer be read. Bytes are written in hex. Keys of the index lack their version.
"""
import binascii
import json
import struct

double = lambda value: struct.pack(">d", value)
packed = lambda *strings: b"".join(bytes([len(each)]) + each for each in strings)


def varint(value):
    return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + varint(value >> 7)


def integers(numbers):
    steps = [number - before for before, number in zip([0] + numbers, numbers)]
    result = b""
    for block in [steps[:1]] * bool(steps) + [steps[at : at + 32] for at in range(1, len(steps), 32)]:
        least = min(block)
        width = (max(block) - least).bit_length()
        result += bytes([(width if width <= 24 else 127) | 128 * (least < 0)]) + varint(abs(least))
        if width > 24:
            result += b"".join(varint(step - least) for step in block)
        else:
            bits = sum(step - least << width * at for at, step in enumerate(block))
            result += bits.to_bytes((width * len(block) + 7) // 8, "little")
    return result


def changed_bytes(values):
    result, before = b"", bytes(8)
    for value in map(double, values):
        changed = [at for at in range(8) if value[at] != before[at]]
        start, end = (changed[0], changed[-1] + 1) if changed else (8, 8)
        result += bytes([start << 4 | end - start]) + value[start:end]
        before = value
    return result


def samples(pairs, form):
    times, values = [time for time, _ in pairs], [value for _, value in pairs]
    if form == 0xFF:
        return b"\xff" + b"".join(map(double, times + values))
    column = changed_bytes(values) if form == 0xFE else integers([round(value * 10**form) for value in values])
    return bytes([form]) + integers(times) + column


def chunk(pairs, form):
    values = [value for _, value in pairs]
    total = 0
    for value in values:
        total += value
    head = varint(len(pairs)) + varint(pairs[0][0]) + varint(pairs[-1][0] - pairs[0][0])
    return head + b"".join(map(double, [total, min(values), max(values), values[0], values[-1]])) + samples(pairs, form)


def series(commands, settings, pairs, form, ends=(), labels=()):
    """`ends` are the positions at which the chunks end. The samples behind them are the tail."""
    parts = [pairs[start:end] for start, end in zip([0, *ends], ends)]
    tail = pairs[ends[-1] if ends else 0 :]
    chunks = [chunk(part, form) for part in parts]
    keys = [b"\1" + struct.pack(">Q", part[-1][0]) for part in parts]
    rows = dict(zip(keys[:-1] + [b"\1" + b"\xff" * 8], chunks))
    if labels:
        rows[b"\xff"] = packed(*labels)
    slot = struct.pack(">H", binascii.crc_hqx(b"k", 0) % 16384)
    index = sorted(b"\x34" + bytes(4) + packed(*labels[at : at + 2]) + b"k" + slot for at in range(0, len(labels), 2))
    letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
    name = sum(letters.index(letter) << 58 - 6 * at for at, letter in enumerate("Basalt-TS"))
    size = lambda n: bytes([n]) if n < 64 else struct.pack(">H", 0x4000 | n)
    in_header = [varint(time - before) + double(value) for (before, _), (time, value) in zip([(0, 0)] + tail, tail)]
    strings = [settings, packed(*labels), *chunks] + ([chunk(tail, form)] if tail else [])
    return dict(
        commands=commands + ["TS.MADD " + " ".join(f"k {time} {value!r}" for time, value in pairs)] * bool(pairs),
        length=len(pairs),
        rest=(settings + varint(len(chunks)) + varint(sum(map(len, chunks))) + b"".join(in_header)).hex(),
        rows={key.hex(): row.hex() for key, row in rows.items()},
        index=[key.hex() for key in index],
        serialized=(b"\7\x81" + struct.pack(">Q", name | 1) + b"".join(b"\5" + size(len(each)) + each for each in strings) + b"\0").hex(),
    )


DEFAULTS = bytes([1, 0, 0, 0]) + varint(0) + varint(4096)
VECTORS = [
    series(["TS.CREATE k LABELS room hall kind heat"], DEFAULTS, [], 0, labels=[b"room", b"hall", b"kind", b"heat"]),
    series(["TS.CREATE k"], DEFAULTS, [(10000, 21.5), (20000, 21.7), (30001, 21.7), (40000, 21.6)], 1),
    series(["TS.CREATE k"], DEFAULTS, [(1, 1 / 3), (2, 1 / 3), (2**40, 2 / 3)], 0xFE),
    series(["TS.CREATE k"], DEFAULTS, [(1000 * at, at * at - 500) for at in range(70)], 0, ends=[64]),
    series(
        ["TS.CREATE k RETENTION 1000 CHUNK_SIZE 48 UNCOMPRESSED DUPLICATE_POLICY SUM IGNORE 3 0.5"],
        bytes([1, 5, 5, 0]) + varint(1000) + varint(48) + varint(3) + double(0.5),
        [(at, at / 2) for at in range(7)],
        0xFF,
        ends=[3, 6],
    ),
    series(
        ["TS.CREATE k", "TS.CREATE hourly", "TS.CREATERULE k hourly AGGREGATION twa 3600000 5"],
        bytes([1, 0, 0, 1]) + varint(0) + varint(4096) + packed(b"hourly") + bytes([12]) + varint(3600000) + bytes([5, 0]),
        [],
        0,
    ),
    series(
        ["TS.CREATE k", "TS.CREATE raw", "TS.CREATERULE raw k AGGREGATION avg 1"],
        bytes([1, 2, 0, 0]) + varint(0) + varint(4096) + packed(b"raw"),
        [],
        0,
    ),
]
print(json.dumps(VECTORS, indent=1))
