// Tests that a cluster is founded once, by all of its first members together.
import { Founding, decodeClusterRecord, encodeClusterRecord } from "../../../../../src/raft/host/index";
import type { ClusterRecord } from "../../../../../src/raft/host/index";
import type { FoundingRefusal } from "../../../../../src/raft/host/identity/founding";

/** A node with its directory. `restart` keeps the directory, `lose` replaces it by an empty one. */
class FirstMember {
  stored: ClusterRecord | undefined;
  founding!: Founding;

  constructor(
    readonly node: number,
    readonly members: readonly number[],
    public incarnation = node * 100,
    readonly shards = 1,
  ) {
    this.restart();
  }

  restart(): void {
    const { node, members, shards, incarnation, stored } = this;
    const sync = (record: ClusterRecord): void => {
      this.stored = decodeClusterRecord(encodeClusterRecord(record));
    };
    this.founding = new Founding({ node, members, shards, incarnation, stored, sync });
  }

  lose(): void {
    this.stored = undefined;
    this.incarnation++;
    this.restart();
  }

  get isFounded(): boolean {
    return this.founding.cluster !== undefined;
  }
}

function hear(one: FirstMember, other: FirstMember): FoundingRefusal | undefined {
  return one.founding.hear(other.founding.introduction);
}

/** Everybody introduces themselves to everybody, `rounds` times. */
function meet(nodes: readonly FirstMember[], rounds = 3): void {
  for (let round = 0; round < rounds; round++) {
    for (const one of nodes) for (const other of nodes) if (one !== other) hear(one, other);
  }
}

function three(): [FirstMember, FirstMember, FirstMember] {
  return [new FirstMember(1, [1, 2, 3]), new FirstMember(2, [1, 2, 3]), new FirstMember(3, [1, 2, 3])];
}

test("a node without others founds its cluster at once", () => {
  expect(new FirstMember(5, [5]).founding.cluster).toMatchObject({ founders: new Map([[5, 500]]) });
});

test("nobody may vote before all first members have met and have synced the same record", () => {
  const [one, two, three_] = three();
  meet([one, two]);
  expect([one.isFounded, two.isFounded]).toEqual([false, false]);
  expect(one.founding.missing).toEqual([3]);

  // Node 1 has met everybody, but has not heard that the others have synced the record.
  hear(one, two);
  hear(one, three_);
  expect(one.stored).toMatchObject({ isFounded: false });
  expect(one.isFounded).toBe(false);

  meet([one, two, three_]);
  const ids = [one, two, three_].map(({ founding }) => founding.cluster?.clusterId);
  expect(new Set(ids).size).toBe(1);
  expect(ids[0]).toMatch(/^[0-9a-f]{16}$/);
});

test("a member that lost its directory cannot found the cluster again, even with a majority that was restarted", () => {
  const [one, two, three_] = three();
  meet([one, two, three_]);
  three_.lose();
  for (const node of [one, two]) node.restart();
  expect(hear(three_, one)).toMatchObject({
    isFinal: true,
    reason: expect.stringContaining("founded with another data directory of node 3") as unknown,
  });
  expect(hear(one, three_)?.reason).toContain("Node 3 has come back with an empty data directory");
  meet([one, two, three_]);
  expect(three_.isFounded).toBe(false);
});

test("if two of three lose their directories, the third keeps them from founding a new cluster", () => {
  const [one, two, three_] = three();
  meet([one, two, three_]);
  one.lose();
  two.lose();
  meet([one, two, three_]);
  expect([one.isFounded, two.isFounded, three_.isFounded]).toEqual([false, false, true]);
});

test("a member that was down at the end of the founding learns of it from the others", () => {
  const [one, two, three_] = three();
  hear(three_, one);
  hear(three_, two);
  // Node 3 has synced the record. It restarts before it hears that the others have, too.
  three_.restart();
  hear(one, two);
  hear(one, three_);
  hear(two, one);
  hear(two, three_);
  hear(one, two);
  expect([one.isFounded, two.isFounded, three_.isFounded]).toEqual([true, true, false]);
  expect(hear(three_, one)).toBeUndefined();
  expect(three_.founding.cluster).toEqual({ ...one.founding.cluster, incarnation: three_.incarnation });
});

test("a directory that is lost before the cluster exists does no harm", () => {
  const [one, two, three_] = three();
  hear(one, two);
  hear(one, three_);
  three_.lose();
  meet([one, two, three_]);
  expect(one.founding.cluster?.founders.get(3)).toBe(301);
  expect(one.founding.cluster?.clusterId).toBe(three_.founding.cluster?.clusterId);
});

test("nodes with different lists of members refuse each other, and a stranger is told to join", () => {
  const [one, two, three_] = three();
  const other = new FirstMember(2, [1, 2]);
  expect(hear(one, other)).toMatchObject({
    isFinal: false,
    reason: expect.stringContaining("1, 2, but this node with 1, 2, 3") as unknown,
  });
  meet([one, two, three_]);
  const stranger = new FirstMember(4, [1, 4]);
  expect(hear(stranger, one)).toMatchObject({
    isFinal: true,
    reason: expect.stringContaining("--join") as unknown,
  });
});

test("members that want different numbers of shards found no cluster", () => {
  const [one, two, three_] = [3, 3, 2].map(
    (shards, at) => new FirstMember(at + 1, [1, 2, 3], at + 1, shards),
  );
  meet([one!, two!, three_!]);
  expect([one, two, three_].map((node) => node?.isFounded)).toEqual([false, false, false]);
  expect(hear(one!, three_!)?.reason).toMatch(
    /Node 3 was started with --shards 2, but this node with --shards 3/,
  );

  const corrected = new FirstMember(3, [1, 2, 3], 3, 3);
  meet([one!, two!, corrected]);
  expect(corrected.founding.cluster).toMatchObject({ shards: 3 });
});

test("the record has a fixed format, and damage is found", () => {
  const record = {
    clusterId: "0123456789abcdef",
    founders: new Map([
      [1, 7],
      [2, 8],
    ]),
    shards: 1,
    incarnation: 9,
    isFounded: true,
  };
  const encoded = encodeClusterRecord(record);
  expect(Buffer.from(encoded, "latin1").toString("hex")).toBe(
    "01010123456789abcdef00000000000000090002" +
      "00000000000000010000000000000007" +
      "00000000000000020000000000000008",
  );
  expect(decodeClusterRecord(encoded)).toEqual(record);

  const sharded = encodeClusterRecord({ ...record, founders: new Map([[1, 7]]), shards: 3 });
  expect(Buffer.from(sharded, "latin1").toString("hex")).toBe(
    "02010123456789abcdef00000000000000090001" + "0003" + "00000000000000010000000000000007",
  );
  expect(decodeClusterRecord(sharded)).toMatchObject({ shards: 3, founders: new Map([[1, 7]]) });

  for (const damaged of [encoded.slice(1), encoded.slice(0, -1), `\x02${encoded.slice(1)}`, ""]) {
    expect(() => decodeClusterRecord(damaged)).toThrow(/remove this node/i);
  }
});
