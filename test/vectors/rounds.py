#!/usr/bin/env python3
"""Writes rounds.json: golden vectors for the formats of src/database/kv/rounds/README.md, computed without Basalt's own code.

Run as `python3 test/vectors/rounds.py > test/vectors/rounds.json`. The formats are frozen: new lines may be added, but a changed line
means that existing rows can no longer be read. Bytes are written in hex.
"""
import json
import struct


def leader_epoch(term, since_ms):
    return struct.pack(">Q", term) + since_ms.to_bytes(6, "big"), {"term": term, "sinceMs": since_ms}


def name(group, epoch, sequence):
    return struct.pack(">I", group) + epoch[0] + struct.pack(">Q", sequence), {"group": group, "leaderEpoch": epoch[1], "sequence": sequence}


def head(epoch, sequence, operation_count, pieces, groups, *partners):
    value = struct.pack(">BQIII", 1, sequence, operation_count, pieces, len(partners)) + b"".join(each[0] for each in partners)
    value += struct.pack(f">I{len(groups)}I", len(groups), *groups)
    fields = {"sequence": sequence, "operationCount": operation_count, "pieces": pieces, "partners": [each[1] for each in partners], "groups": groups}
    return {"key": (b"\x32\x01" + epoch[0]).hex(), "value": value.hex(), "leaderEpoch": epoch[1], "head": fields}


partner = name(2, leader_epoch(7, 1798550000000), 41)
far_partner = name(2**32 - 1, leader_epoch(2**53 - 1, 2**48 - 1), 2**53 - 1)
print(json.dumps({
    "heads": [head(leader_epoch(3, 1798549000000), 12, 0, 0, [2]), head(leader_epoch(2**40, 1), 2**33, 70000, 3, [5, 2, 2**32 - 1], partner, far_partner)],
    "pieces": [{"number": number, "key": (b"\x32\x02" + struct.pack(">I", number)).hex()} for number in (0, 258)],
    "question": {"bytes": (b"\x01" + partner[0]).hex(), "part": partner[1]},
    "answer": {"bytes": (b"\x01\x01" + (1798550000123).to_bytes(6, "big") + struct.pack(">H", 9)).hex(),
               "answer": {"isLogged": True, "clock": {"ms": 1798550000123, "counter": 9}}},
}, indent=2))
