#!/usr/bin/env python3
"""Writes replicas.json: golden vectors for the formats of src/cluster/control/replicas/README.md, computed without Basalt's own code.

Run as `python3 test/vectors/replicas.py > test/vectors/replicas.json`. The formats are frozen: lines may be added, but not changed.
"""
import json
from struct import pack

HELD = [(2, 0, True), (70000, 258, False)]

print(json.dumps({
    "number": {"hex": pack(">BI", 1, 258).hex(), "value": 258},
    "newcomers": {"hex": (b"\x01" + pack(">?II", True, 2, 70000)).hex(), "isComplete": True, "groups": [2, 70000]},
    "held": {
        "hex": (b"\x01" + b"".join(pack(">II?", *entry) for entry in HELD)).hex(),
        "entries": [[group, {"generation": generation, "isRetired": retired}] for group, generation, retired in HELD],
    },
    "confirmation": {"hex": pack(">BII", 0x14, 70000, 258).hex(), "group": 70000, "epoch": 258},
    "question": {"hex": pack(">BII", 1, 3, 70000).hex(), "asked": 3, "emptied": 70000},
}, indent=2))
