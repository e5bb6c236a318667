// The frozen formats of moves and jobs, as fixed bytes.
import { encodeJobRow, jobKey, readJobs } from "../../../../../src/cluster/control/jobs/job";
import { chunkOfRows, isIntact } from "../../../../../src/cluster/control/moves/chunk";
import {
  CALL_FORMAT,
  MOVED_FORMAT,
  decodeMessage,
  encodeMessage,
} from "../../../../../src/cluster/control/moves/move-messages";
import { OWNERSHIP_ROW } from "../../../../../src/database/kv/index";
import { decodeOwnership, encodeOwnership } from "../../../../../src/database/kv/ownership/ownership-row";
import { KeySet } from "../../../../../src/database/routing/index";

const KEYS = KeySet.ofSlots(7, 9).union(KeySet.ofOrdered("\0a\xff", ""));
const KEYS_JSON = '{"slots":[7,9],"ordered":["\\u0000a\xff"]}';
const NO_KEYS = '{"slots":[],"ordered":[]}';

test("the ownership row", () => {
  const move = { phase: "receiving", keys: KEYS, attempt: 2, chunks: 5 } as const;
  const row = { owned: KeySet.ofSlots(0, 7), garbage: KeySet.EMPTY, lastMove: 3, move };
  const bytes = `\x01{"owned":{"slots":[0,7],"ordered":[]},"garbage":${NO_KEYS},"lastMove":3,"move":{"phase":"receiving","keys":${KEYS_JSON},"attempt":2,"chunks":5}}`;
  expect([OWNERSHIP_ROW, encodeOwnership(row)]).toEqual(["\x00\x20", bytes]);
  expect(decodeOwnership(bytes)).toStrictEqual(row);
  expect(() => decodeOwnership(`\x02${bytes.slice(1)}`)).toThrow("cannot be decoded");
});

test("the rows of jobs", () => {
  const head = '\x01{"nextJob":2,"nextMove":4,"balancerGroups":[5]}';
  const job = `\x01{"id":1,"request":{"kind":"split","shard":2},"origin":"balancer","bytesPerSecond":0,"createdMs":9,"wish":"run","state":"running","legs":[{"source":2,"target":5,"keys":${KEYS_JSON}}],"moved":[],"movedBytes":0,"adds":5}`;
  const read = readJobs({ scan: () => ({ keys: ["\x00\x21", jobKey(1)], values: [head, job], done: true }) });
  expect(jobKey(1)).toBe("\x00\x21\0\0\0\x01");
  expect(read.jobs[0]!.legs).toStrictEqual([{ source: 2, target: 5, keys: KEYS }]);
  expect([read.head, ...read.jobs].map(encodeJobRow)).toEqual([head, job]);
});

test("a chunk, in its request", () => {
  const chunk = chunkOfRows({ keys: ["foo"], values: ["bar"] });
  const head = { group: 2, name: "chunk", request: { move: 1, attempt: 1, number: 0, count: 1 } };
  const bytes =
    '\x01\0\0\0\x50{"group":2,"name":"chunk","request":{"move":1,"attempt":1,"number":0,"count":1}}\0\x03foo\x03bar';
  expect(encodeMessage(CALL_FORMAT, head, chunk.operations).toString("latin1")).toBe(bytes);
  expect(decodeMessage(CALL_FORMAT, Buffer.from(bytes, "latin1"))).toEqual({ head, body: chunk.operations });
  expect([isIntact(chunk), isIntact({ ...chunk, operations: Buffer.from("\0\x03foo\x03baz") })]).toEqual([
    true,
    false,
  ]);
  expect(() => decodeMessage(CALL_FORMAT, Buffer.from(bytes.slice(0, 20), "latin1"))).toThrow(
    "cannot be decoded",
  );
});

test("an announcement", () => {
  const bytes = `\x10\0\0\0\x42{"move":1,"keys":${KEYS_JSON},"group":2}`;
  expect(encodeMessage(MOVED_FORMAT, { move: 1, keys: KEYS, group: 2 }).toString("latin1")).toBe(bytes);
});
