#!/usr/bin/env python3
"""Computes archive.json from the descriptions in src/storage/archive-files/README.md and src/cluster/control/archive/README.md, without Basalt's code.

    python3 test/vectors/archive.py > test/vectors/archive.json       (it needs Debian's python3-cryptography)
"""
import hashlib
import hmac
import json
import struct

from cryptography.hazmat.primitives.ciphers.aead import AESGCM

KEY = b"0123456789abcdef0123456789abcdef"


def derived(key, purpose):
    return hmac.new(key, purpose, hashlib.sha256).digest()


def sealed(name, frames, key=b"", salt=bytes(16)):
    cipher = AESGCM(derived(key, salt + name.encode()))
    file = b"BASALTAR\x01" + (derived(key, b"id")[:8] if key else bytes(8)) + salt
    for number, frame in enumerate(frames + [b""]):
        nonce = struct.pack(">IQ", 0, number)
        content = cipher.encrypt(nonce, frame, None) if key else frame + cipher.encrypt(nonce, b"", frame)
        file += struct.pack(">I", len(frame)) + content
    return file.hex()


def u48(number):
    return number.to_bytes(6, "big")


def text(string):
    return struct.pack(">H", len(string)) + string.encode()


MS = 1798466587000
# The first entry of term 2, and then `SET foo bar`, as in src/storage/engine/README.md.
PUT = bytes.fromhex("000e10000000002f96510e80b3666f6f1001010000") + u48(MS) + bytes.fromhex("000503626172")
PAYLOAD = struct.pack(">BBQQ", 1, 0, 2, 0) + u48(MS) + struct.pack(">HII", 5, 1, 0) + PUT
ENTRIES = struct.pack(">QBI", 2, 0, 0) + struct.pack(">QBI", 2, 0, len(PAYLOAD)) + PAYLOAD
SEGMENT = f"shard-1/segments/{2:016}-1-{MS}"
SPAN = {"fromMs": MS - 1000, "toMs": MS + 1000, "shards": {"1": {"lastIndex": 2}}}
WINDOW = json.dumps({"cluster": "00112233aabbccdd", "level": 5, "spans": [SPAN]}, separators=(",", ":")).encode()
SETTING = {
    "cluster": "00112233aabbccdd",
    "startedMs": MS,
    "keepMs": 604800000,
    "maxWaitingBytes": 2**30,
    "target": "s3://backups/basalt",
    "endpoint": "",
    "keyFile": "/etc/basalt/archive.key",
}
CHAIN = {"startedMs": MS, "lastIndex": 70, "fromMs": MS + 1, "baseMs": MS + 2, "baseBytes": 4096, "logBytes": 300}

setting_row = b"\x01" + text(SETTING["cluster"]) + u48(MS) + u48(SETTING["keepMs"]) + struct.pack(">Q", 2**30)
setting_row += b"".join(text(SETTING[name]) for name in ("target", "endpoint", "keyFile"))
chain_row = b"\x01" + u48(MS) + struct.pack(">Q", 70) + u48(MS + 1) + u48(MS + 2) + struct.pack(">QQ", 4096, 300)
# Cluster level 6: the same entries in a named history, and its row.
HISTORY = MS - 5000
LINKED = f"shard-1/segments/h{HISTORY:016}-{2:016}-1-{MS}-0-{len(ENTRIES)}"
NAMED_SPAN = {**SPAN, "shards": {"1": {"history": HISTORY, "lastIndex": 2, "lastMs": MS}}}
NAMED_WINDOW = {"cluster": "00112233aabbccdd", "level": 6, "spans": [NAMED_SPAN], "keeper": {"id": "k", "term": 2, "index": 2}}
NAMED_CHAIN = {**CHAIN, "history": HISTORY, "lastMs": MS + 3}
# Cluster level 7: a resting keeper whose archive was stopped, a promoted standby, and a node that a recovery has given up.
FENCED_WINDOW = {
    **NAMED_WINDOW,
    "level": 7,
    "keeper": {**NAMED_WINDOW["keeper"], "restMs": 9000, "hasStopped": True},
    "successor": "c0de",
    "bans": [{"node": 3, "incarnation": MS - 9000}],
}

vectors = {
    "key": KEY.decode(),
    "plain": {"window": sealed("window", [WINDOW]), SEGMENT: sealed(SEGMENT, [ENTRIES])},
    "encrypted": {
        "window": sealed("window", [WINDOW], KEY, b"\x07" * 16),
        SEGMENT: sealed(SEGMENT, [ENTRIES], KEY, b"\x07" * 16),
    },
    "named": {
        "window": sealed("window", [json.dumps(NAMED_WINDOW, separators=(",", ":")).encode()]),
        LINKED: sealed(LINKED, [ENTRIES]),
    },
    "fenced": {"window": sealed("window", [json.dumps(FENCED_WINDOW, separators=(",", ":")).encode()])},
    "unmarkedKey": "003801",
    "setting": {"row": SETTING, "hex": setting_row.hex()},
    "chain": {"row": CHAIN, "hex": chain_row.hex()},
    "namedChain": {"row": NAMED_CHAIN, "hex": (b"\x02" + chain_row[1:] + u48(HISTORY) + u48(MS + 3)).hex()},
}
print(json.dumps(vectors, indent=2))
