"""Test vectors for search, written from their description in src/adapters/redis/search/README.md.

Run as `python3 test/vectors/search.py > test/vectors/search.json`. The format is frozen: lines may be added, but not changed.
"""
import json


def compact(value):
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)


def message(head, *strings):
    parts = [compact(head).encode()] + [text.encode("latin1") for text in strings]
    assert all(len(part) < 0x80 for part in parts)
    return {"head": head, "strings": list(strings), "bytes": (b"\x01" + b"".join(bytes([len(part)]) + part for part in parts)).hex()}


ID = "019b76daa8000001"
INDEXES = [{"id": ID, "name": "b\xfc", "words": ["SCHEMA", "a", "TEXT"], "aliases": ["shop"], "synonyms": [["g", ["boy", "lad"]]]}]
WORDS = [["names", ["ann", "zo\xeb"]]]
print(json.dumps({
    "list": {"key": "0010", "indexes": INDEXES, "bytes": (b"\x01" + compact({"indexes": INDEXES}).encode("latin1")).hex()},
    "dictionaries": {"key": "001001", "all": WORDS, "bytes": (b"\x01" + compact({"dictionaries": WORDS}).encode("latin1")).hex()},
    "questions": [
        message({"kind": "search", "timeoutMs": 500, "readable": ["b:*"], "group": 2, "isOnly": False}, "shop", "king", "NOCONTENT"),
        message({"kind": "cursor", "id": 4194305, "count": 10}, "shop", "default"),
    ],
    "answers": [
        message({"index": ID, "owned": {"slots": [0, 100], "ordered": []}}, '["novel"]'),
        message({"index": ID, "failure": {"code": "SEARCH_TIMEOUT", "message": "Timeout limit was reached"}}),
        message({"cursor": 0}, '[["price",12]]\n'),
    ],
}, indent=2))
