"""Test vectors for shared requests, written from their description in src/protocols/redis/README.md.

Run as `python3 test/vectors/shared-requests.py > test/vectors/shared-requests.json`. The format is frozen: lines may be added, but not changed.
"""
import json
import struct

# A command, its reply, and whether it has effects.
COMMANDS = [
    (["SET", "\xff\x00", "v" * 300], "+OK\r\n", True),
    (["HDEL", "absent", "field"], ":0\r\n", False),
    (["GETDEL", "\xff\x00"], "$300\r\n" + "v" * 300 + "\r\n", True),
    (["INCR", "counter"], ":1\r\n", True),
]


def command(words):
    return (f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)).encode("latin1")


def records(only_effects):
    return b"".join(
        struct.pack(">BI", position, len(reply)) + reply.encode("latin1")
        for position, (_, reply, has_effects) in enumerate(COMMANDS)
        if has_effects or not only_effects
    ).hex()


print(json.dumps({
    "commands": [words for words, _, _ in COMMANDS],
    "requestOfFormat2": (b"\x02" + b"".join(command(words) for words, _, _ in COMMANDS) + bytes([1, 0, 2, 0, 1]) * len(COMMANDS)).hex(),
    "requestWithRuns": (b"\x02" + command(["GET", "absent"]) + b"".join(command(words) for words, _, _ in COMMANDS) + bytes([0, 0, 2, 0, 1]) + bytes([1, 0, 2, 0, len(COMMANDS)])).hex(),
    "earlyAnswer": (struct.pack(">BI", 0, 5) + b"$-1\r\n").hex(),
    "answerToRun": b"".join(struct.pack(">BI", 1, len(reply)) + reply.encode("latin1") for _, reply, _ in COMMANDS).hex(),
    "partOfTransaction": (bytes([1, 0, 2]) + b"".join(command(words) for words, _, _ in COMMANDS)).hex(),
    "repliesToPart": b"".join(struct.pack(">BI", 0, len(reply)) + reply.encode("latin1") for _, reply, _ in COMMANDS).hex(),
    "answer": records(False),
    "answerToInquiry": records(True),
}, indent=2))
