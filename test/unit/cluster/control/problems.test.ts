// Health is red whenever a client can be refused, and names a next step that can work.
import { TroubleKind, problemsOf, worstOf } from "../../../../src/cluster/control/index";
import type { JudgedNode, JudgedShard } from "../../../../src/cluster/control/health/problems";
import { CrashCount } from "../../../../src/server/assembly/crash-count";
import { ManualTime } from "./manual-time";

function judge(nodes: Record<number, Partial<JudgedNode>>, shard: Partial<JudgedShard> = {}) {
  const problems = problemsOf({
    nodes: [1, 2, 3].map((node) => ({ node, state: "up", isShort: false, troubles: [], ...nodes[node] })),
    shards: [{ shard: 1, health: "healthy", refusal: undefined, replicas: [1, 2, 3], ...shard }],
  });
  return { state: worstOf(problems), steps: problems.map(({ nextStep }) => nextStep).join(" ") };
}

const troubled = (kind: TroubleKind, value = 0) => ({ troubles: [{ kind, value }] });

test.each<[string, Parameters<typeof judge>, string, RegExp]>([
  ["nothing", [{}], "healthy", /^$/],
  ["an unknown trouble of a later release", [{ 1: troubled(99 as TroubleKind) }], "healthy", /^$/],
  [
    "a node that is down",
    [{ 3: { state: "silent" }, 1: troubled(TroubleKind.unreachable, 3) }, { health: "degraded" }],
    "degraded",
    /raft remove 3/,
  ],
  ["a crash loop, while the node is up", [{ 3: troubled(TroubleKind.crashes, 2) }], "unhealthy", /its log/],
  [
    "a crash loop, while it is down",
    [{ 3: { state: "silent", ...troubled(TroubleKind.crashes, 2) } }],
    "unhealthy",
    /its log/,
  ],
  ["a read-only shard", [{}, { refusal: "readOnly" }], "unhealthy", /"active"/],
  ["one short disk", [{ 2: { isShort: true } }], "degraded", /enlarge/],
  ["a shard without space", [{}, { refusal: "noSpace" }], "unhealthy", /enlarge/],
  ["two nodes without a way", [{ 2: troubled(TroubleKind.unreachable, 1) }], "unhealthy", /1 and 2/],
  ["a repair", [{ 2: troubled(TroubleKind.repairing) }], "degraded", /its disk/],
  ["damage without another copy", [{ 2: troubled(TroubleKind.unrepairable) }], "unhealthy", /restore/],
])("%s", (_, given, state, steps) => {
  expect(judge(...given)).toEqual({ state, steps: expect.stringMatching(steps) });
});

test("without a majority, the next step is a recovery and not a removal", () => {
  const { state, steps } = judge({ 2: { state: "lost" }, 3: { state: "lost" } }, { health: "unhealthy" });
  expect(state).toBe("unhealthy");
  expect(steps).toMatch(
    /Start nodes 2, 3 again.*were replaced.*lost for good and no other node serves.*basalt recover/,
  );
  expect(steps).not.toContain("raft remove");
});

test("two early crashes in a row are a loop, until a process runs steadily or stops cleanly", () => {
  const records = new Map<string, string>();
  const storage = {
    readMetadata: (name: string) => records.get(name),
    writeMetadata: (name: string, value: string) => void records.set(name, value),
  };
  const start = () => {
    const time = new ManualTime();
    const count = new CrashCount(storage, time);
    count.start();
    return { count, time };
  };
  expect([start(), start(), start()].map(({ count }) => count.ofLoop)).toEqual([0, 0, 2]);
  expect(records.get("early-ends")).toBe("\x01\x03");
  const { count, time } = start();
  time.pass(30_000);
  expect([count.ofLoop, start().count.ofLoop]).toEqual([0, 0]);
  start().count.clear();
  expect(start().count.ofLoop).toBe(0);
});
