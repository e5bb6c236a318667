"""Test vectors for quick reads, written from their description in src/adapters/redis/README.md.

Run as `python3 test/vectors/quick-reads.py > test/vectors/quick-reads.json`. The format is frozen: lines may be added, but not changed.
"""
import json
import struct

# A database, a key, and the leader's value. None: the key is absent. False: it is declined.
READS = [(0, "key", "value"), (3, "\xff\x00", ""), (0, "", None), (0, "list", False), (15, "k" * 300, "v" * 300)]


def question(database, key, _):
    return struct.pack(">BH", database, len(key)) + key.encode("latin1")


def answer(_, __, value):
    if value is False or value is None:
        return struct.pack(">H", 0 if value is False else 1)
    return struct.pack(">H", len(value) + 2) + value.encode("latin1")


print(json.dumps({
    "reads": READS,
    "question": (b"\x01" + b"".join(question(*read) for read in READS)).hex(),
    "answer": b"".join(answer(*read) for read in READS).hex(),
}, indent=2))
