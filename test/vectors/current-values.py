#!/usr/bin/env python3
"""Writes current-values.json: values and dump files of Redis 8.8 and Valkey 9.1, and what the servers say they hold.

Run `python3 test/vectors/current-values.py REDIS-SERVER VALKEY-SERVER > test/vectors/current-values.json` with the paths of
the two programs. Streams have the same lines as in redis-values.py.
"""
import json
import os
import socket
import subprocess
import sys
import tempfile
import time

values, files = [], []


def reply():
    line = server.readline()[:-2]
    kind, rest = line[:1], line[1:]
    if kind == b"-":
        raise SystemExit(f"The server refused: {rest.decode()}")
    if kind == b"$":
        return None if rest == b"-1" else server.read(int(rest) + 2)[:-2].decode("latin1")
    return [reply() for _ in range(int(rest))] if kind == b"*" else rest.decode()


def call(command):
    server.write(command.encode() + b"\r\n")
    server.flush()
    return reply()


def pairs(items):
    return dict(zip(items[::2], items[1::2]))


def hash_strings(key):
    expiry = lambda field: str(max(0, int(call(f"HPEXPIRETIME {key} FIELDS 1 {field}")[0])))
    return [text for field, value in pairs(call(f"HGETALL {key}")).items() for text in (field, value, expiry(field))]


def stream_strings(key):
    info = pairs(call(f"XINFO STREAM {key} FULL COUNT 0"))
    lines = [" ".join([id_, *fields]) for id_, fields in info["entries"]]
    lines.append(" ".join([info["last-generated-id"], info["max-deleted-entry-id"], info["entries-added"]]))
    for group in map(pairs, info["groups"]):
        lines.append(" ".join(["group", group["name"], group["last-delivered-id"], group["entries-read"] or "unknown"]))
        lines += [" ".join(["pending", *delivery]) for delivery in group["pending"]]
        lines += [" ".join(["consumer", each["name"], each["seen-time"]]) for each in map(pairs, group["consumers"])]
        # Basalt gives released entries to a consumer with the empty name.
        if any(consumer == "" for _, consumer, *_ in group["pending"]):
            lines.append("consumer  0")
    return lines


def dumped(name, key, *commands):
    for command in commands:
        call(command.replace("@", key))
    kind, payload = call(f"TYPE {key}"), call(f"DUMP {key}").encode("latin1")
    strings = hash_strings(key) if kind == "hash" else stream_strings(key)
    values.append({"name": f"{name}, of {maker}", "type": payload[0], "kind": kind, "payload": payload.hex(), "strings": strings})


EXPIRIES = ["HPEXPIREAT @ 4000000000000 FIELDS 1 a", "HPEXPIREAT @ 4100000000123 FIELDS 1 c"]
STREAM = ["XADD @ 1-1 a b", "XADD @ 1-2 a c", "XADD @ 2-0 d e", "XGROUP CREATE @ g 0", "XREADGROUP GROUP g ada STREAMS @ >"]

for maker, program in (("Redis 8.8", sys.argv[1]), ("Valkey 9.1", sys.argv[2])):
    with tempfile.TemporaryDirectory() as folder:
        path = os.path.join(folder, "socket")
        child = subprocess.Popen([program, "--port", "0", "--unixsocket", path, "--dir", folder, "--save", ""], stdout=subprocess.DEVNULL)
        try:
            while not os.path.exists(path):
                time.sleep(0.1)
            link = socket.socket(socket.AF_UNIX)
            link.connect(path)
            server = link.makefile("rwb")
            dumped("a small hash with expiring fields", "small", "HSET @ a 1 b two c 3", *EXPIRIES)
            dumped("a large hash with expiring fields", "large", f"HSET @ a 1 b {'two' * 30} c 3", *EXPIRIES)
            dumped("a stream with a group", "stream", *STREAM)
            if maker.startswith("Redis"):
                dumped("a stream with released entries", "released", *STREAM, "XNACK @ g FAIL IDS 2 2-0 1-1")
                dumped("a stream with producers", "produced", "XADD @ IDMP p one * a b", "XADD @ IDMP p two * a b", "XADD @ IDMP q one * a b")
                call("ARSET array 5 12 1.5 abcdefghijklmnop x")
                call("ARINSERT ring a b")
                call("VADD vectors VALUES 2 1 1 element")
            call("SET string value PXAT 4000000000000")
            call("SAVE")
            with open(os.path.join(folder, "dump.rdb"), "rb") as file:
                files.append({"name": maker, "bytes": file.read().hex(), "keys": sorted(call("KEYS *"))})
        finally:
            child.terminate()
            child.wait()

rows = lambda items: ",\n".join(" " + json.dumps(item) for item in items)
print('{"values": [\n' + rows(values) + '\n], "files": [\n' + rows(files) + "\n]}")
