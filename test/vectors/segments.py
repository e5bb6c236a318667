"""Writes segments.json from the description in src/storage/engine/README.md: python3 segments.py > segments.json"""
import json
from struct import pack

SECRET, SEGMENT, VALUE = 0x8001020304050607, 1 << 32, b"v" * 70
ADDRESS = SEGMENT + 33


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def batch(*puts):
    """RocksDB's write batch, for keys and values below 128 bytes."""
    rows = pack("<QI", 0, len(puts))
    for family, key, value in puts:
        rows += bytes([5, family] if family else [1]) + bytes([len(key)]) + key + bytes([len(value)]) + value
    return rows


def record(address, previous, body, rows):
    checked = pack(">BQQQII", 1, SECRET, address, previous, len(body), len(rows)) + body + rows
    return checked + pack(">I", crc32c(checked))


first = record(SEGMENT, 0, VALUE, batch(
    (1, pack(">IQ", 7, 9), pack(">BQI", 2, ADDRESS, 70)),
    (0, pack(">I", 0), pack(">BQ", 1, SECRET)),
    (0, pack(">I", 1), pack(">BI", 1, 33)),
    (0, pack(">II", 1, 7), pack(">BQQQ", 1, 8, 9, 70)),
))
end = SEGMENT + len(first)
data = batch(
    (1, b"key", VALUE[:64] + pack(">QBQII", SECRET, 1, ADDRESS, 70, crc32c(VALUE))),
    (0, b"v" + pack(">Q", ADDRESS), pack(">BIII", 1, 33, 70, 3) + b"key"),
)
print(json.dumps({"segment": (first + record(end, end, b"", b"")).hex(), "referenceAndOwner": data.hex()}, indent=2))
