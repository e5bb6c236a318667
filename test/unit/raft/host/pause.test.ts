// Pauses of application: at a given index, storage shows exactly the rows of that index.
import { PayloadFlag } from "../../../../src/storage/engine/index";
import { HostCluster } from "./host-cluster";
import { GROUP, HostNode } from "./host-node";

/** The index that storage shows when the pause is reached. */
function pausedAt(node: HostNode, index: number): { shown: number; cancel: (() => void) | undefined } {
  const pause = { shown: 0, cancel: undefined as (() => void) | undefined };
  pause.cancel = node.group.pauseAt(index, () => {
    pause.shown = node.storage.readApplied(GROUP).index;
  });
  return pause;
}

test("application pauses at the index on every member, then goes on", () => {
  const cluster = new HostCluster();
  const leader = cluster.elect();
  const index = leader.group.status.lastIndex + 5;
  const pauses = [...cluster.nodes.values()].map((node) => pausedAt(node, index));
  // All entries of a turn would otherwise be applied together.
  for (let entries = 0; entries < 10; entries++) leader.propose();
  cluster.pass(200);
  expect(pauses.map(({ shown }) => shown)).toEqual([index, index, index]);
  for (const { group } of cluster.nodes.values()) expect(group.status.appliedIndex).toBe(index + 5);
});

test("within a batch of fragments, the pause shows the state before the batch", () => {
  const node = new HostNode().start();
  const { term, lastIndex } = node.group.status;
  const pause = pausedAt(node, lastIndex + 2);
  const { fragment } = PayloadFlag;
  node.group.propose(node.fragment(term, 0, fragment), term);
  node.group.propose(node.fragment(term, 1, fragment), term);
  node.group.propose(node.fragment(term, 2, fragment | PayloadFlag.lastFragment), term);
  node.settle();
  expect(pause.shown).toBe(lastIndex);
  expect(node.group.status.appliedIndex).toBe(lastIndex + 3);
});

test("a cancelled pause holds nothing up, and a late one is refused", () => {
  const node = new HostNode().start();
  const { lastIndex } = node.group.status;
  const pause = pausedAt(node, lastIndex + 1);
  expect(pausedAt(node, lastIndex + 2).cancel).toBeUndefined();
  pause.cancel?.();
  node.propose();
  node.propose();
  node.settle();
  expect(pause.shown).toBe(0);
  expect(node.group.status.appliedIndex).toBe(lastIndex + 2);
  expect(pausedAt(node, lastIndex + 2).cancel).toBeUndefined();
});

test("a leader extends its log to an index without any writes", () => {
  const cluster = new HostCluster();
  const leader = cluster.elect();
  const index = leader.group.status.lastIndex + 300;
  for (const { group } of cluster.nodes.values()) group.extendLog(index);
  cluster.pass(500);
  for (const { group } of cluster.nodes.values()) {
    expect(group.status).toMatchObject({ lastIndex: index, appliedIndex: index });
  }
});

test("entries that already wait behind a pause are applied after it is cancelled", () => {
  const node = new HostNode().start();
  const { lastIndex } = node.group.status;
  const pause = pausedAt(node, lastIndex + 1);
  const submit = jest.spyOn(node.storage, "submitApply").mockImplementationOnce(() => undefined);
  node.propose();
  node.propose();
  node.settle();
  pause.cancel!();
  node.storage.submitApply(...submit.mock.calls[0]!);
  node.settle();
  expect([pause.shown, node.group.status.appliedIndex]).toEqual([0, lastIndex + 2]);
});
