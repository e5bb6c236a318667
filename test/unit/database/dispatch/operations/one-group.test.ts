// Operations whose rows lie in one group, on its leader.
import { ELEMENT_MAX_BYTES, loaded } from "../../../../../src/database/kv/index";
import type { Steps } from "../../../../../src/database/kv/index";
import { Space, notInMemory } from "../../../../../src/storage/engine/index";
import { ELECTION_MS, TICK_MS } from "../../../raft/host/host-cluster";
import {
  OperationCluster,
  getting,
  headOf,
  headsOf,
  operationOf,
  putHead,
  putting,
  valuesOf,
} from "./operation-cluster";

/** Holds group 1 with a long write, until the result is called. */
function holdGroup(cluster: OperationCluster): () => void {
  let end = (): void => undefined;
  function* steps(): Steps {
    yield (resume) => {
      end = resume;
    };
  }
  cluster.evaluator(1).longWrites.run(steps, () => undefined);
  return () => end();
}

test("a write is answered when it is committed, and reads do not see it before", () => {
  const cluster = new OperationCluster();
  const before = cluster.evaluator(1).committedIndex;
  const write = cluster.start(1, putting({ a: "1" }));
  expect(write.outcome).toBeUndefined();
  expect(cluster.start(1, getting("a")).outcome).toMatchObject({ kind: "done", value: [null] });
  expect(cluster.outcomeOf(write)).toEqual({ kind: "done", value: undefined, index: before + 1 });
  expect(valuesOf(cluster.run(1, getting("a")))).toEqual(["1"]);
});

test("a failed condition waits for the commit of the row that it has read", () => {
  const cluster = new OperationCluster();
  cluster.start(1, putting({ a: "1" }));
  const isFree = operationOf("write", headsOf("a"), function* (rows) {
    return (yield* loaded(() => rows.get(headOf("a")))) === null;
  });
  const call = cluster.start(1, isFree);
  expect(call.outcome).toBeUndefined();
  expect(cluster.outcomeOf(call)).toMatchObject({ kind: "done", value: false });
});

test("a row that is not in memory is loaded, and the operation runs again", () => {
  const cluster = new OperationCluster();
  cluster.run(1, putting({ a: "1" }));
  cluster.handOver(1, 1, 2);
  const { storage } = cluster.redis.node(2).host;
  jest.spyOn(storage, "get").mockReturnValueOnce(notInMemory);
  expect(valuesOf(cluster.run(2, getting("a")))).toEqual(["1"]);
  expect(cluster.evaluator(2, 1).statistics.loadsTotal).toBe(1);
});

test("without a lease, a strong read waits for a quorum, and an eventual one does not", () => {
  const cluster = new OperationCluster();
  jest.spyOn(cluster.evaluator(1), "isCurrent", "get").mockReturnValue(false);
  expect(cluster.start(1, getting("a"), { consistency: "eventual" }).outcome?.kind).toBe("done");
  const strong = cluster.start(1, getting("a"));
  expect(strong.outcome).toBeUndefined();
  expect(cluster.outcomeOf(strong)?.kind).toBe("done");
});

test("a write waits for a long write, and a read does not", () => {
  const cluster = new OperationCluster();
  const release = holdGroup(cluster);
  const write = cluster.start(1, putting({ a: "1" }));
  expect(valuesOf(cluster.run(1, getting("a")))).toEqual([null]);
  expect(write.outcome).toBeUndefined();
  release();
  expect(cluster.outcomeOf(write)?.kind).toBe("done");
});

test("a write waits while too many bytes are in flight", () => {
  const cluster = new OperationCluster();
  cluster.start(1, putting({ a: "x".repeat(2 << 20) }));
  const write = cluster.start(1, putting({ a2: "1" }));
  expect(cluster.evaluator(1).statistics.congestionsTotal).toBe(1);
  expect(cluster.outcomeOf(write)?.kind).toBe("done");
});

test("a write whose key has moved while it waited runs in the new group", () => {
  const cluster = new OperationCluster();
  cluster.handOver(2, 2, 1);
  const release = holdGroup(cluster);
  const write = cluster.start(1, putting({ a: "1" }));
  cluster.moved.set("a", 2);
  release();
  expect(cluster.outcomeOf(write)?.kind).toBe("done");
  cluster.redis.pass(TICK_MS);
  const { storage } = cluster.redis.node(1).host;
  expect([1, 2].map((group) => storage.get(group, headOf("a"), "anywhere") !== null)).toEqual([false, true]);
});

test("a write that times out or is cancelled while it waits never runs", () => {
  const cluster = new OperationCluster();
  const release = holdGroup(cluster);
  const late = cluster.start(1, putting({ a: "1" }), { timeoutMs: TICK_MS });
  const cancelled = cluster.start(1, putting({ a2: "1" }));
  cancelled.cancel();
  expect(cluster.outcomeOf(late)).toEqual({ kind: "notRun", reason: "timeout" });
  release();
  cluster.redis.pass(ELECTION_MS);
  expect(valuesOf(cluster.run(1, getting("a", "a2")))).toEqual([null, null]);
  expect(cancelled.outcome).toBeUndefined();
  expect(cluster.runners.get(1)!.counts).toEqual(
    new Map([
      [
        "write",
        new Map([
          ["timeout", 1],
          ["cancelled", 1],
        ]),
      ],
      ["read", new Map([["done", 1]])],
    ]),
  );
});

test("a write that times out after it was proposed is unknown", () => {
  const cluster = new OperationCluster();
  cluster.redis.hosts.isolate(1);
  const write = cluster.start(1, putting({ a: "1" }), { timeoutMs: TICK_MS });
  expect(cluster.outcomeOf(write)).toEqual({ kind: "unknown" });
});

test("while disks are short, writes are refused, but removals and reads run", () => {
  const cluster = new OperationCluster();
  cluster.run(1, putting({ a: "1" }));
  cluster.redis.node(1).disk.isShort = true;
  expect(cluster.start(1, putting({ a: "2" })).outcome).toEqual({ kind: "notRun", reason: "noSpace" });
  cluster.run(1, { ...putting({}), kind: "remove", run: (rows) => loaded(() => rows.delete(headOf("a"))) });
  expect(valuesOf(cluster.run(1, getting("a")))).toEqual([null]);
});

test("a row has room for a value of 16 MiB, and a write with a much longer one changes nothing", () => {
  const cluster = new OperationCluster();
  const tooLarge = cluster.start(1, putting({ a: "1", a2: "x".repeat(ELEMENT_MAX_BYTES + 1024) }));
  expect(tooLarge.outcome).toEqual({ kind: "notRun", reason: "tooLarge" });
  cluster.run(1, putting({ a2: "x".repeat(ELEMENT_MAX_BYTES) }));
  expect(cluster.run(1, getting("a", "a2")).map((head) => head?.value.length)).toEqual([
    undefined,
    ELEMENT_MAX_BYTES,
  ]);
});

test("an operation that throws leaves nothing behind", () => {
  const cluster = new OperationCluster();
  const failing = operationOf("write", headsOf("a"), function* (rows) {
    putHead(rows, "a", "1");
    yield "pause";
    throw new Error("a damaged row");
  });
  expect(() => cluster.start(1, failing)).toThrow("a damaged row");
  cluster.run(1, putting({ a2: "1" }));
  expect(valuesOf(cluster.run(1, getting("a")))).toEqual([null]);
});

test("a count whose view is lost with the leadership is tried again", () => {
  const cluster = new OperationCluster();
  const pin = jest
    .spyOn(cluster.evaluator(1).views, "pin")
    .mockImplementationOnce((ready) => ready(undefined));
  const counting = operationOf("read", [{ group: 1 }], function* (rows) {
    return (yield* rows.count([{ space: Space.item, id: 1 }])).counts.length;
  });
  expect([cluster.run(1, counting), pin.mock.calls.length]).toEqual([1, 2]);
});
