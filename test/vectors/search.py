"""Test vectors for search, written from their description in src/database/search/README.md.

Run as `python3 test/vectors/search.py > test/vectors/search.json`. The format is frozen: lines may be added, but not changed.
"""
import json
import struct


def compact(value):
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)


def message(head, *strings):
    parts = [compact(head).encode()] + [text.encode("latin1") for text in strings]
    assert all(len(part) < 0x80 for part in parts)
    return {"head": head, "strings": list(strings), "bytes": (b"\x01" + b"".join(bytes([len(part)]) + part for part in parts)).hex()}


def crc32c(start, data):
    crc = start ^ 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ 0x82F63B78 if crc & 1 else crc >> 1
    return crc ^ 0xFFFFFFFF


def block(word, texts):
    """The documents have the ids 1, 2 and so on. All numbers are below 128, so each varint is one byte."""
    heads, positions, previous = [], [], 0
    for id, words in enumerate((text.split() for text in texts), 1):
        own = [at for at, each in enumerate(words, 1) if each == word]
        if own:
            heads += [id - previous, 2 * len(words) + (len(own) > 1)] + ([len(own)] if len(own) > 1 else [])
            positions += own
            previous = id
    return bytes([len(heads)] + heads + positions).hex()


def record(numbers, id, slot):
    """Of a vector of at most 16 numbers of the type INT8, for the cosine."""
    start = bytes(numbers).ljust(16, b"\0") + struct.pack("<Qf", id, sum(each * each for each in numbers) ** -0.5)
    return (start + struct.pack("<I", crc32c(slot + 1, start))).hex()


TEXTS = ["old king", "queen", "king king dead"]
ID = "019b76daa8000001"
INDEXES = [{"id": ID, "name": "b\xfc", "words": ["SCHEMA", "a", "TEXT"], "aliases": ["shop"], "synonyms": [["g", ["boy", "lad"]]]}]
ALTERED = [{**INDEXES[0], "id": "019b76daa9000000", "words": ["SCHEMA", "a", "TEXT", "b", "TAG"], "earlier": [[ID, 3]]}]
WORDS = [["names", ["ann", "zo\xeb"]]]
print(json.dumps({
    "list": {"key": "0010", "indexes": INDEXES, "bytes": (b"\x01" + compact({"indexes": INDEXES}).encode("latin1")).hex()},
    "dictionaries": {"key": "001001", "all": WORDS, "bytes": (b"\x01" + compact({"dictionaries": WORDS}).encode("latin1")).hex()},
    "questions": [
        message({"kind": "search", "timeoutMs": 500, "readable": ["b:*"], "group": 2, "isOnly": False}, "shop", "king", "NOCONTENT"),
        message({"kind": "cursor", "id": 4194305, "count": 10}, "shop", "default"),
        message({"kind": "aggregate", "knowsLists": True, "page": compact({"rows": 9, "bytes": 99, "after": [7, "k"]}), "group": 1}, "shop", "*"),
    ],
    "answers": [
        message({"index": ID, "owned": {"slots": [0, 100], "ordered": []}}, '["novel"]'),
        message({"index": ID, "failure": {"code": "SEARCH_TIMEOUT", "message": "Timeout limit was reached"}}),
        message({"cursor": 0}, '[["price",12]]\n'),
    ],
    "altered": {"indexes": ALTERED, "bytes": (b"\x01" + compact({"indexes": ALTERED}).encode("latin1")).hex()},
    "postings": {"texts": TEXTS, "token": "  wking", "bytes": block("king", TEXTS)},
    "vector": {"numbers": [3, 4], "bytes": record([3, 4], 1, 0)},
}, indent=2))
