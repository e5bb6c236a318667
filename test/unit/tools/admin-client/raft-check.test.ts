import { BasaltError } from "../../../../src/base/primitives/index";
import { checkReplicas } from "../../../../src/tools/admin-client/raft-check";
import { RaftGroupClient } from "../../../../src/tools/admin-client/raft-group";

/** Nodes with equal replicas, whose addresses are their ids. Node 1 leads. Calls to node 3 fail with `failure`. */
function nodes(ids: readonly string[], failure = "") {
  const answers: Record<string, object> = {
    configuration: { servers: ids.map((id) => ({ id, address: id })) },
    status: { leaderAddress: "1", lastLogIndex: 1 },
    markReplica: {},
    digestReplica: { digest: Buffer.of(1), rows: 1 },
  };
  const call = jest.fn((address: string, name: string) =>
    address === "3" ? Promise.reject(new BasaltError(failure, "no answer")) : Promise.resolve(answers[name]),
  );
  return { call, group: (id: number) => new RaftGroupClient({ call } as never, "1", id) };
}

test.each([
  [[1, 2], true, "All replicas are the same"],
  [[1, 2, 3], false, "node 3: should have a replica, but is no member yet\nOnly 2 of 3"],
])("two equal replicas of a shard that belongs on %p pass the check: %p", async (wanted, areSame, text) => {
  const print = jest.fn();
  expect(await checkReplicas(nodes(["1", "2"]).group(1), wanted, print, new Map())).toMatchObject({
    areSame,
  });
  expect(print.mock.calls.join("")).toContain(text);
});

test.each([
  ["DEADLINE_EXCEEDED", 1],
  ["NOT_FOUND", 4],
])("a check of four shards asks a node that fails with %s %d times", async (failure, times) => {
  const { call, group } = nodes(["1", "2", "3"], failure);
  const silent = new Map();
  for (const shard of [1, 2, 3, 4]) {
    const print = jest.fn();
    expect(await checkReplicas(group(shard), [], print, silent)).toMatchObject({ areSame: false });
    expect(print.mock.calls.join("")).toContain("node 3: no answer\nOnly 2 of 3");
  }
  expect(call.mock.calls.filter(([address]) => address === "3")).toHaveLength(times);
});
