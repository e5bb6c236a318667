// Tests a node with many Raft groups: groups without work are left alone, they share messages, and a group can be removed
// without disturbing the others.
import type { PeerBatch, SnapshotEvent } from "../../../../src/raft/host/index";
import { ReadyGroups } from "../../../../src/raft/host/ready-groups";
import { MemoryDisk } from "../../../sim/storage/memory-disk";
import { ELECTION_MS, HostCluster, TICK_MS } from "./host-cluster";
import { GROUP, HostNode } from "./host-node";

const MANY = Array.from({ length: 20 }, (_, i) => i + 1);

/** Counts how often the node visits each group. */
function visits(node: HostNode): Map<number, number> {
  const counts = new Map<number, number>();
  for (const [id, work] of node.host["groups"]) {
    const count = (): void => void counts.set(id, (counts.get(id) ?? 0) + 1);
    const [process, synced] = [work.process.bind(work), work.synced.bind(work)];
    const logSynced = work.logSynced.bind(work);
    work.process = (writer): void => (count(), process(writer));
    work.synced = (ticket): void => (count(), synced(ticket));
    work.logSynced = (): void => (count(), logSynced());
  }
  return counts;
}

test("after a failure of the disk, the end of one group makes no other use it", () => {
  const node = new HostNode(new MemoryDisk(), { groups: [1, 2] }).start();
  const [first, second] = node.groups;
  const { listener } = first!["leadership"];
  const seen: boolean[] = [];
  // As a round does whose parts lie in both groups.
  listener!.following = (): void => {
    seen.push(second!.failed);
    second!.renewTerm();
  };
  node.disk.failing.add("logSync");
  node.propose();
  node.settle();
  expect(seen).toEqual([true]);
});

test("only groups with work are visited", () => {
  const node = new HostNode(new MemoryDisk(), { groups: MANY }).start();
  const counts = visits(node);
  for (let i = 0; i < 10; i++) {
    node.propose();
    node.settle();
  }
  node.proposeAwaited();
  node.settle();
  expect([...counts.keys()]).toEqual([GROUP]);
  expect(node.group.status.appliedIndex).toBe(12);
});

test("the heartbeats of all groups to a member share a message batch", () => {
  const cluster = new HostCluster([1, 2, 3], { groups: MANY });
  cluster.pass(4 * ELECTION_MS);
  const leader = cluster.node(1);
  for (const group of leader.groups) {
    for (const { groups } of cluster.nodes.values()) groups[group.id - 1]!.transferLeadership(1);
  }
  cluster.pass(2 * ELECTION_MS);
  expect(leader.groups.every(({ status }) => status.leading)).toBe(true);
  // A member that is missing keeps the groups from resting for a while.
  cluster.isolate(3);
  cluster.pass(8 * TICK_MS);
  cluster.sent = [];
  const ticks = 8;
  cluster.pass(ticks * TICK_MS);
  const toTwo = cluster.sent.filter(
    ({ from, to, messages }: PeerBatch) => from === 1 && to === 2 && messages.length > 0,
  );
  expect(toTwo.length).toBeLessThanOrEqual(ticks);
  // Each group sends a heartbeat every second tick.
  expect(toTwo.reduce((sum, { messages }) => sum + messages.length, 0)).toBe((ticks / 2) * MANY.length);
});

test("the groups of a failed leader hold their elections together, and not before an election timeout", () => {
  const cluster = new HostCluster([1, 2, 3], { groups: MANY.slice(0, 8) });
  cluster.pass(4 * ELECTION_MS);
  for (const { groups } of cluster.nodes.values()) for (const group of groups) group.transferLeadership(1);
  cluster.pass(2 * ELECTION_MS);
  const campaigning = (): number => cluster.node(2).groups.filter(({ leader }) => leader !== 1).length;
  expect(campaigning()).toBe(0);
  cluster.isolate(2);
  cluster.pass(ELECTION_MS - 3 * TICK_MS);
  expect(campaigning()).toBe(0);
  for (let tick = 0; tick < 20 && campaigning() === 0; tick++) cluster.pass(TICK_MS);
  cluster.pass(2 * TICK_MS);
  expect(campaigning()).toBe(8);
});

describe("removing a group", () => {
  test("a group is removed with all its data, while the others go on", () => {
    const node = new HostNode(new MemoryDisk(), { groups: [1, 2] }).start();
    const [removed, other] = node.groups;
    node.write("key", "value");
    node.settle();
    expect(node.read("key")).toBe("value");
    node.write("late", "value");
    node.takeTold();
    let isDone = false;
    node.host.removeGroup(1, () => {
      isDone = true;
    });
    expect(node.takeTold()).toEqual(["following"]);
    expect(removed!.failed).toBe(true);
    expect(node.propose(1)).toBe(0);
    expect(isDone).toBe(false);
    expect(() => node.host.openGroup(1, [1])).toThrow("opened only once");
    expect(node.propose(1, other)).toBe(2);
    node.settle();
    expect(isDone).toBe(true);
    expect(other!.status.appliedIndex).toBe(2);
    expect(node.storage.groups()).toEqual([2]);
    expect(node.read("key")).toBeNull();
    expect(node.read("late")).toBeNull();
  });

  test("a group that is opened later is led at once by its only voter", () => {
    const node = new HostNode(new MemoryDisk(), { groups: [1] }).start();
    const later = node.host.openGroup(2, [1]);
    node.settle();
    expect(later.status).toMatchObject({ leading: true, appliedIndex: 1 });
  });

  test("a removed group can begin anew", () => {
    const node = new HostNode(new MemoryDisk(), { groups: [1, 2] }).start();
    for (let i = 0; i < 5; i++) node.propose();
    node.settle();
    node.host.removeGroup(1, () => undefined);
    node.settle();
    const again = node.host.openGroup(1, [1]);
    expect(again.status).toMatchObject({ appliedIndex: 0, lastIndex: 0 });
  });

  test("a member that has removed its group ignores the others, and they go on", () => {
    const cluster = new HostCluster([1, 2, 3], { groups: [1, 2] });
    const leader = cluster.lead(1);
    cluster.node(3).host.removeGroup(GROUP, () => undefined);
    leader.write("key", "value");
    cluster.pass(2 * ELECTION_MS);
    expect(cluster.node(2).read("key")).toBe("value");
    expect(cluster.node(3).storage.groups()).toEqual([2]);
    expect(cluster.node(3).groups[1]!.leader).toBeGreaterThan(0);
  });

  test("a group can be removed at every step of a snapshot that it receives", () => {
    const isReceived = new Set<boolean>();
    for (let removalStep = 1; removalStep < 40; removalStep++) {
      const events: SnapshotEvent[] = [];
      const cluster = new HostCluster([1, 2, 3], {
        groups: [1, 2],
        compaction: { keepEntries: 0, minEntries: 1, keepBytes: 0, keepBytesForActive: 0 },
        snapshotLimits: { chunkBytes: 1000 },
        snapshotEvent: (event) => events.push(event),
      });
      const leader = cluster.lead(1);
      cluster.isolate(3);
      cluster.pass(2 * ELECTION_MS);
      for (let row = 0; row < 10; row++) leader.write(`row${row}`, "some value");
      cluster.settle();
      leader.storage.flush();
      leader.storage.stepFlush();
      leader.settle();

      const { storage, scheduler, host } = cluster.node(3);
      let steps = 0;
      let isDone = false;
      // One step of each thread in a turn, so that the removal falls between the steps of the restore.
      storage.runAll = (): void => {
        if (storage.pendingLoad && ++steps === removalStep) {
          scheduler.atTurnEnd("evaluate", () =>
            host.removeGroup(GROUP, () => {
              isDone = true;
            }),
          );
        }
        storage.stepLog();
        storage.syncLog();
        storage.stepApply();
        storage.stepLoad();
        while (storage.deliver());
      };
      cluster.heal();
      cluster.pass(4 * ELECTION_MS);
      isReceived.add(events.some(({ kind }) => kind === "restored"));
      if (steps < removalStep) break;
      expect(isDone).toBe(true);
      expect(storage.groups()).toEqual([2]);
    }
    expect(isReceived).toEqual(new Set([true, false]));
  });
});

test("a group that is closed while it collects effects does not hear of the next sync", () => {
  const groups = new ReadyGroups({} as never);
  const [closed, open] = [{ logSynced: jest.fn() }, { logSynced: jest.fn() }];
  for (const group of [closed, open]) groups.collects(group as never);
  groups.remove(closed as never);
  groups.synced();
  expect([closed, open].map(({ logSynced }) => logSynced.mock.calls.length)).toEqual([0, 1]);
});
