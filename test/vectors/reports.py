#!/usr/bin/env python3
"""Writes reports.json: golden vectors for the format of src/cluster/control/reports/README.md, computed without Basalt's own code.

Run as `python3 test/vectors/reports.py > test/vectors/reports.json`. The format is frozen: lines may be added, but not changed.
"""
import json


def varint(value):
    return bytes([value]) if value < 0x80 else bytes([value & 0x7F | 0x80]) + varint(value >> 7)


def varints(*values):
    return b"".join(map(varint, values))


def replica(node, voter, answering, lag):
    return varints(node, voter + 2 * answering, lag), {"node": node, "isVoter": voter, "isAnswering": answering, "lagMs": lag}


def group(id, term, size, rows, leaderless, *replicas):
    value = {"group": id, "term": term, "bytes": size, "rowsPerSecond": rows, "leaderlessMs": leaderless, "replicas": [each[1] for each in replicas]}
    return varints(id, term, size, rows, leaderless, len(replicas)) + b"".join(each[0] for each in replicas), value


def report(node, zone, short, stopping, disk, free, busy, cores, multi, uptime, *groups, router=0, troubles=(), arrivals=None, delays=None, maps=0, rehearsed=False):
    message = bytes([0x18, 1, len(zone)]) + zone.encode() + varints(node, short + 2 * stopping + 4 * (router > 0) + 8 * bool(troubles) + 16 * bool(arrivals) + 32 * bool(delays) + 64 * bool(maps) + 128 * rehearsed, disk, free, busy, cores, multi, uptime, len(groups))
    value = {"node": node, "zone": zone, "isShort": short, "isStopping": stopping, "hasRehearsed": rehearsed, "diskBytes": disk, "freeBytes": free}
    value |= {"busyPercent": busy, "spareCores": cores, "multiKeyPercent": multi, "uptimeSeconds": uptime, "groups": [each[1] for each in groups]}
    message += b"".join(each[0] for each in groups)
    if router:
        message += varint(router)
        value["routerPort"] = router
    if troubles:
        message += varint(len(troubles)) + b"".join(varints(*each) for each in troubles)
        value["troubles"] = [{"kind": kind, "value": number} for kind, number in troubles]
    if arrivals:
        *rates, listed = arrivals
        message += varints(*rates, len(listed)) + b"".join(varints(*each) for each in listed)
        value["arrivals"] = dict(zip(("perSecond", "spanningPerSecond", "routedPerSecond", "unlistedPerSecond"), rates))
        value["arrivals"]["groups"] = [{"group": id, "perSecond": rate} for id, rate in listed]
    if delays:
        message += varints(*delays)
        value["delays"] = dict(zip(("probeMs", "longestMs"), delays))
    if maps:
        message += varint(maps)
        value["mapsShown"] = maps
    return {"message": message.hex(), "report": value}


print(json.dumps([
    report(1, "", False, True, 0, 0, 0, 0, 0, 0),
    report(300, "eu-west-1a", True, False, 2**40, 2**29, 100, 14, 3, 86400,
           group(1, 7, 0, 0, 0, replica(300, True, True, 0)),
           group(4000, 2**33, 17 * 2**30, 250000, 730, replica(300, True, True, 0), replica(2, True, False, 61000), replica(9, False, True, 1000))),
    report(2, "b", False, False, 0, 0, 0, 0, 0, 5, router=8080),
    report(3, "", False, False, 0, 0, 0, 0, 0, 5, router=8080, troubles=[(1, 31536000), (4, 1)]),
    report(4, "", False, False, 0, 0, 90, 0, 0, 5, troubles=[(4, 1)], arrivals=(70000, 300, 20, 2, [(3, 60000), (4000, 9000)])),
    report(5, "", False, False, 0, 0, 0, 0, 0, 5, troubles=[(18, 0)], delays=(40, 3100)),
    report(6, "", False, False, 0, 0, 0, 0, 0, 5, delays=(1, 1), maps=300),
    report(7, "", False, False, 0, 0, 0, 0, 0, 20, rehearsed=True),
], indent=2))
