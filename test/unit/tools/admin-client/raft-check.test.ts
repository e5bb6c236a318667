import { checkReplicas } from "../../../../src/tools/admin-client/raft-check";

test.each([
  [[1, 2], true, "All replicas are the same"],
  [[1, 2, 3], false, "node 3: should have a replica, but is no member yet\nOnly 2 of 3"],
])("two equal replicas of a shard that belongs on %p pass the check: %p", async (wanted, areSame, text) => {
  const group = {
    members: () => ["1", "2"].map((id) => ({ member: { id, address: id }, status: {} })),
    leader: () => "1",
    statusAt: () => ({ lastLogIndex: 1 }),
    mark: () => true,
    digest: () => Promise.resolve({ digest: Buffer.of(1), rows: 1 }),
  };
  const print = jest.fn();
  expect(await checkReplicas(group as never, wanted, print)).toMatchObject({ areSame });
  expect(print.mock.calls.join("")).toContain(text);
});
