// Trimming very many elements deletes the rows of their tree by ranges.
import { SeededRandom } from "../../../../../../src/base/primitives/index";
import { Space } from "../../../../../../src/storage/engine/index";
import { RedisNode } from "../../redis-node";
import type { CommandClient } from "../../redis-node";

type Words = readonly (string | number)[];

const ELEMENTS = String.fromCharCode(Space.element);
const COUNT = 3000;
/** Each has a leaf of its own. */
const VALUES = Array.from({ length: COUNT }, (_, at) => `${at}`.padEnd(480, "x"));
const entryOf = (at: number): unknown => [`${at + 1}-0`, ["f", VALUES[at]]];

function scene(...setup: Words[]): { node: RedisNode; client: CommandClient; ranges: jest.SpyInstance } {
  const node = new RedisNode();
  const client = node.connect();
  client.pipeline(...setup);
  const ranges = jest.spyOn(
    Object.getPrototypeOf(node.kv.evaluator.session) as RedisNode["kv"]["evaluator"]["session"],
    "deleteGarbage",
  );
  return { node, client, ranges };
}

function restarted({ kv }: RedisNode): CommandClient {
  kv.evaluator.leadership.following();
  kv.storage.crash(new SeededRandom(1), { unsynced: "lost" });
  return new RedisNode({ disk: kv.disk }).connect();
}

const ADDS = VALUES.map((value, at): Words => ["XADD", "k", `${at + 1}-0`, "f", value]);

test.each<Words[]>([
  [["XTRIM", "k", "MAXLEN", 10]],
  [["XADD", "k", "MINID", COUNT - 9, `${COUNT + 1}-0`, "f", "v"]],
])("%j leaves only the rows of the last entries, and those of the groups", (words) => {
  const { node, client, ranges } = scene(...ADDS, ["XGROUP", "CREATE", "k", "g", 0]);
  client.call("XREADGROUP", "GROUP", "g", "c", "COUNT", 2, "STREAMS", "k", ">");
  client.call(...words);
  expect(ranges).toHaveBeenCalled();
  const left = Array.from({ length: 10 }, (_, at) => entryOf(COUNT - 10 + at));
  expect(client.call("XRANGE", "k", "-", COUNT)).toEqual(left);
  expect(client.call("XPENDING", "k", "g")).toEqual([2, "1-0", "2-0", [["c", "2"]]]);
  node.turn();
  expect(node.rows(ELEMENTS).length).toBeLessThan(25);
  expect(restarted(node).call("XRANGE", "k", "-", COUNT)).toEqual(left);
});

test("a range spares the leaves that were added between its numbers", () => {
  const pushes = [0, 1, 2].flatMap((part): Words[] => [
    ["RPUSH", "k", ...VALUES.slice(part * 1000, (part + 1) * 1000)],
    ["LPUSH", "k", VALUES[part]!, VALUES[part + 3]!],
  ]);
  const { node, client, ranges } = scene(...pushes);
  const kept = client.call("LRANGE", "k", 0, 6);
  client.call("LTRIM", "k", 0, 6);
  expect(ranges.mock.calls.length).toBeGreaterThan(1);
  node.turn();
  expect(node.rows(ELEMENTS).length).toBeLessThan(15);
  expect(restarted(node).call("LRANGE", "k", 0, -1)).toEqual(kept);
});

test("later commands of a transaction see the trim, also in a copy", () => {
  const { client, ranges } = scene(["RPUSH", "k", ...VALUES]);
  const commands: Words[] = [
    ["LSET", "k", 1500, "held"],
    ["LTRIM", "k", -2, -1],
    ["COPY", "k", "to"],
    ["LPUSH", "to", "new"],
    ["LRANGE", "to", 0, -1],
  ];
  const replies = client.pipeline(["MULTI"], ...commands, ["EXEC"]).at(-1);
  expect(ranges).toHaveBeenCalled();
  expect(replies).toEqual(["OK", "OK", 1, 3, ["new", ...VALUES.slice(-2)]]);
  expect(client.call("MEMORY", "USAGE", "to", "SAMPLES", 0)).toBeLessThan(3000);
});
