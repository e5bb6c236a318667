import { deflateSync, inflateSync } from "node:zlib";
import { TABLE_COPIES } from "../../../../src/protocols/dynamodb/store/rows/table-copies";
import { packTables, unpackTables } from "../../../../src/cluster/control/recovery/shared-copies";
import { replicaIdOf } from "../../../../src/base/primitives/index";
import { RECOVERED_CATALOG, RECOVERY_RECORD } from "../../../../src/cluster/control/recovery/bans";
import { canElect, forcedChange, keptCopy } from "../../../../src/cluster/control/recovery/copy-choice";
import type { Copy } from "../../../../src/cluster/control/recovery/recovery-messages";
import { RecoveryRun, mendedPlace } from "../../../../src/cluster/control/recovery/recovery-run";
import { ConfChangeType } from "../../../../src/raft/core/index";

/** `terms` are pairs of a term and its last index. */
function copy(
  replica: number,
  commitIndex: number,
  terms: [number, number][],
  rest: Partial<Copy> = {},
): Copy {
  return {
    shard: 2,
    term: 9,
    voters: [1, 2, 3, 4, 5],
    outgoingVoters: [],
    isLeader: false,
    isServing: false,
    lastMs: 1,
    epoch: 0,
    highestPartner: 0,
    ownership: "",
    tablesRevision: 0,
    tablesDigest: "",
    sharedDigest: "",
    replica,
    commitIndex,
    terms: terms.map(([term, lastIndex]) => ({ term, lastIndex })),
    ...rest,
  };
}

test("the record of recoveries has its format", () => {
  const record = { isUnfinished: true, finishedMs: 0x0102, bans: [{ node: 3, incarnation: 0x4d }] };
  const bytes = Buffer.from(
    ["01", "01", "000000000102", "0000000000000003", "000000000000004d"].join(""),
    "hex",
  ).toString("latin1");
  expect(RECOVERY_RECORD.encode(record)).toBe(bytes);
  expect(RECOVERY_RECORD.decode(bytes)).toEqual(record);
  expect(() => RECOVERY_RECORD.decode(bytes.slice(0, -1))).toThrow("The record of recoveries");
  expect(RECOVERED_CATALOG.encode(0x0102)).toBe("\x01\0\0\0\0\0\0\x01\x02");
});

test("the newest log is kept, unless it lacks an entry that another copy knows as committed", () => {
  const applied = copy(1, 7, [[2, 7]]);
  expect(keptCopy([applied, copy(2, 5, [[2, 8]])])?.replica).toBe(2);
  expect(
    keptCopy([
      applied,
      copy(2, 5, [
        [2, 6],
        [3, 9],
      ]),
    ])?.replica,
  ).toBe(1);
});

test("a shard can elect only with a majority of both halves of a joint configuration", () => {
  const copies = (rest: Partial<Copy>): Copy[] => [1, 2].map((replica) => copy(replica, 7, [[2, 7]], rest));
  expect(canElect(copies({ voters: [1, 2, 3] }))).toBe(true);
  expect(canElect(copies({ voters: [1, 2, 3], outgoingVoters: [1, 3, 4] }))).toBe(false);
  expect(canElect(copies({ voters: [1, 2, 3, 4] }))).toBe(false);
});

test("the kept copy leaves a joint configuration, gets a vote, and removes lost voters only until it has a majority", () => {
  const changes = (voters: number[], votersOutgoing: number[] = []) =>
    forcedChange({ voters, votersOutgoing, learners: [], learnersNext: [], autoLeave: false }, 1, [1, 2])
      ?.changes;
  expect(changes([1, 2, 3], [3, 4, 5])).toEqual([]);
  expect(changes([2, 3, 4])).toEqual([{ type: ConfChangeType.addNode, nodeId: 1 }]);
  expect(changes([1, 2, 3, 4])).toEqual([{ type: ConfChangeType.removeNode, nodeId: 3 }]);
  expect(changes([1, 2, 4])).toBeUndefined();
});

test("a replica set gets an epoch above the shard's, and a surviving voter", () => {
  const place = { shard: 2, epoch: 2, settledEpoch: 1, voters: [3, 4], learners: [], leaving: [1] };
  const mended = (survivors: number[], kept?: Copy) =>
    mendedPlace({ place, copies: kept ? [kept] : [], kept, fate: "rewound" }, survivors);
  expect(mended([3], copy(3, 7, [[2, 7]], { epoch: 2 }))).toBeUndefined();
  expect(mended([3], copy(3, 7, [[2, 7]], { epoch: 5 }))).toMatchObject({
    epoch: 6,
    voters: [3],
    leaving: [4, 1],
  });
  expect(mended([1], copy(1, 7, [[2, 7]]))).toMatchObject({ epoch: 3, voters: [1], leaving: [3, 4] });
  expect(mended([5])).toMatchObject({ epoch: 3, voters: [replicaIdOf(5, 3)], leaving: [3, 4, 1] });
});

test("a retired copy is listed again, in place of a later replica on its node", () => {
  const place = {
    shard: 2,
    epoch: 3,
    settledEpoch: 2,
    voters: [2, replicaIdOf(1, 3)],
    learners: [],
    leaving: [],
  };
  const copies = [copy(1, 7, [[2, 7]]), copy(2, 5, [[2, 5]])];
  expect(mendedPlace({ place, copies, kept: copies[0], fate: "rewound" }, [1, 2])).toMatchObject({
    epoch: 4,
    voters: [2],
    leaving: [1],
  });
});

test("the definitions of tables travel in their format, and nothing else does", () => {
  const rows = new Map([["\x00\x0f\x02\x00\x00\x00\x07", "\x01"]]);
  const unpacked = (hex: string) => unpackTables(deflateSync(Buffer.from(hex, "hex")), TABLE_COPIES);
  expect(inflateSync(packTables(rows)).toString("hex")).toBe("010107000f02000000070101");
  expect(unpacked("010107000f02000000070101")).toEqual(rows);
  for (const hex of ["020107000f02000000070101", "010107000802000000070101", "010107000f02000000070102"])
    expect(unpacked(hex)).toBe("damaged");
});

test("a run waits for a leader that has lost its majority but still serves, and then forces its shard", async () => {
  const serving = { isLeader: true, isServing: true };
  const second = copy(1, 7, [[2, 7]], { voters: [1, 4, 5], ...serving });
  const self = { node: 1, incarnation: 1, address: "n1" };
  const survey = {
    ...self,
    members: [],
    bans: [],
    isUnfinished: true,
    attempt: "11",
    catalogVersion: 1,
    hasNewestCatalog: true,
    nextShard: 3,
    places: [1, 2].map((shard) => ({ shard, epoch: 0, voters: [], learners: [], leaving: [] })),
    copies: [copy(1, 7, [[2, 7]], { shard: 1, voters: [1], ...serving }), second],
  };
  const calls: string[] = [];
  const ask = async (_: string, name: string) => {
    if (name === "surveyNode") return survey;
    calls.push(name);
    if (name === "forceShard") Object.assign(second, { voters: [1], ...serving });
    return { changes: [], isSettled: true };
  };
  const sleep = async () => {
    if (second.voters.length > 1) Object.assign(second, { isLeader: false, isServing: false });
  };
  const options = { ask, sleep, clock: { monotonicMs: () => 0 }, random: { between: () => 1 } };
  await new RecoveryRun({ survivors: [self], lost: [], shards: [] } as never, options as never).run();
  expect([calls[0], calls.at(-1)]).toEqual(["forceShard", "finishRecovery"]);
});
