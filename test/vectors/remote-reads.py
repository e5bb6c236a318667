"""Test vectors for the messages about views and feeds, written from their description in src/protocols/redis/README.md.

Run as `python3 test/vectors/remote-reads.py > test/vectors/remote-reads.json`. The format is frozen: lines may be added, but not changed.
"""
import json


def packed(data):
    length, prefix = len(data), b""
    while length >= 0x80:
        prefix += bytes([length & 0x7F | 0x80])
        length >>= 7
    return prefix + bytes([length]) + data


def vector(head, *strings):
    parts = [json.dumps(head, separators=(",", ":"), ensure_ascii=False).encode()] + [text.encode("latin1") for text in strings]
    return {"head": head, "strings": list(strings), "bytes": (b"\x01" + b"".join(map(packed, parts))).hex()}


POINT = {"group": 2, "index": 70, "nowMs": 1767225600000, "term": 3, "operationsTotal": 9}
VECTORS = [
    vector({"view": 1, "kind": "open", "group": 2, "time": "read"}),
    vector({"point": POINT, "databases": list(range(1, 17)), "owned": {"slots": [0, 100], "ordered": ["\xe9"]}}),
    vector({"view": 1, "kind": "scan", "limits": {"maxRows": 2, "maxBytes": 100}}, "\x01\x00", "\x01\xff"),
    vector({"done": True}, "key", "value"),
    vector([1], "value", ""),
    vector(None),
    vector({"group": 2, "feed": 1, "opens": True}),
    vector({"all": True}, "", "key", "author"),
]
print(json.dumps(VECTORS, indent=2))
