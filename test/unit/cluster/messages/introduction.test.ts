// Tests introductions: golden bytes, and that peer.proto describes them.
import * as path from "node:path";
import { loadSync } from "protobufjs";
import { decodeIntroduction, encodeIntroduction } from "../../../../src/cluster/messages/index";

const INTRODUCTION = {
  secret: "s",
  node: 2,
  incarnation: 300,
  clusterId: "c1",
  isFounded: true,
  shards: 1,
  highestLevel: 0,
  clusterLevel: 0,
  nextGroup: 0,
  isCallerUnknown: false,
  members: [
    { node: 1, incarnation: 7, address: "", redisAddress: "" },
    { node: 2, incarnation: 300, address: "", redisAddress: "" },
  ],
  nodes: [{ node: 1, incarnation: 7, address: "a:1", redisAddress: "a:2" }],
};

test("golden bytes", () => {
  const text =
    "0803 120173 1802 20ac02 2a026331 3001 3a0408011007 3a05080210ac02 420e08011007 1a03613a31 2203613a32";
  const bytes = Buffer.from(text.replaceAll(" ", ""), "hex");
  expect(encodeIntroduction(INTRODUCTION).toString("hex")).toBe(bytes.toString("hex"));
  expect(decodeIntroduction(bytes)).toEqual({ ...INTRODUCTION, formatVersion: 3 });

  const sharded = { ...INTRODUCTION, shards: 3, members: [], nodes: [] };
  expect(encodeIntroduction(sharded).toString("hex")).toBe("08031201731802" + "20ac022a02633130014803");
  expect(decodeIntroduction(encodeIntroduction(sharded))).toEqual({ ...sharded, formatVersion: 3 });

  const levelled = { ...sharded, highestLevel: 2, clusterLevel: 1 };
  expect(encodeIntroduction(levelled).toString("hex")).toMatch(/480350025801$/);
  expect(decodeIntroduction(encodeIntroduction(levelled))).toEqual({ ...levelled, formatVersion: 3 });
});

const NEWS = {
  nextGroup: 4,
  isCallerUnknown: true,
  objection: {
    incarnation: 7,
    group: 2,
    generation: 1,
    acknowledgedIndex: 300,
    histories: [{ group: 2, milestones: [{ index: 1, term: 1, ms: 1 }], uncommitted: undefined }],
  },
};

test("an objection, and the next group", () => {
  const bytes = encodeIntroduction({ ...INTRODUCTION, ...NEWS });
  expect(bytes.toString("hex")).toMatch(/b2011508071002180120ac022a0a08021206080110011801b80104c00101$/);
  expect(decodeIntroduction(bytes)).toMatchObject(NEWS);
});

test("the schema describes what is written", () => {
  const schema = path.join(__dirname, "../../../../../src/proto/peer.proto");
  const type = loadSync(schema).lookupType("basalt.peer.v1.Introduction");
  const decoded = type.toObject(
    type.decode(
      encodeIntroduction({ ...INTRODUCTION, ...NEWS, shards: 3, highestLevel: 2, clusterLevel: 1 }),
    ),
    {
      longs: Number,
    },
  );
  expect(decoded).toEqual({
    ...INTRODUCTION,
    ...NEWS,
    shards: 3,
    highestLevel: 2,
    clusterLevel: 1,
    formatVersion: 3,
    members: [
      { node: 1, incarnation: 7 },
      { node: 2, incarnation: 300 },
    ],
  });
});

test("bytes that are no introduction are refused", () => {
  expect(() => decodeIntroduction(Buffer.from("3a050801", "hex"))).toThrow();
});
