// Tests groups with several members: elections, replication, batches between nodes, and the effects of a restart, a
// stopped process and a failed disk.
import { Message, MessageType } from "../../../../src/raft/core/index";
import { ELECTION_MS, HostCluster, TICK_MS } from "./host-cluster";
import { GROUP } from "./host-node";

test("three nodes elect one leader, and its entries reach all of them", () => {
  const cluster = new HostCluster();
  const leader = cluster.elect();
  expect(cluster.leaders).toEqual([leader]);
  const { term } = leader.group.status;
  const index = leader.propose();
  expect(index).toBeGreaterThan(1);
  cluster.settle();
  cluster.pass(4 * TICK_MS);
  for (const node of cluster.nodes.values()) {
    expect(node.group.status).toMatchObject({ commitIndex: index, appliedIndex: index });
    expect(node.group.leader).toBe(leader.storage.nodeId);
    const stored = node.storage.readEntries(GROUP, 1, index + 1, 1 << 20);
    expect(stored.map((entry) => [entry.index, entry.term])).toEqual(
      Array.from({ length: index }, (_, i) => [i + 1, i === 0 ? stored[0]!.term : term]),
    );
    if (node !== leader) {
      expect(node.propose(term)).toBe(0);
      expect(node.told.filter((word) => word.startsWith("leading"))).toEqual([]);
    }
  }
});

test("one turn's messages of all groups travel in one batch per node and lane", () => {
  const cluster = new HostCluster([1, 2, 3], { groups: [1, 2, 3] });
  cluster.elect();
  for (const node of cluster.nodes.values()) {
    for (const group of node.groups)
      if (group.status.leading && node !== cluster.node(1)) group.transferLeadership(1);
  }
  cluster.pass(2 * ELECTION_MS);
  const leader = cluster.node(1);
  expect(leader.groups.map((group) => group.status.leading)).toEqual([true, true, true]);
  cluster.sent = [];
  for (const group of leader.groups) leader.propose(group.status.term, group);
  leader.scheduler.endTurn();
  expect(cluster.sent.map(({ from, to, lane, messages }) => [from, to, lane, messages.length])).toEqual([
    [1, 2, "bulk", 3],
    [1, 3, "bulk", 3],
  ]);
  expect(cluster.sent[0]!.messages.map(({ group, message }) => [group, message.type])).toEqual([
    [1, MessageType.app],
    [2, MessageType.app],
    [3, MessageType.app],
  ]);
});

describe("while entries follow each other", () => {
  /** Ten entries are committed, one after another, and no time passes. Node 3 answers after node 2. */
  function busyCluster(voters = [1, 2, 3], options = {}) {
    const cluster = new HostCluster(voters, options);
    const leader = cluster.lead(1);
    cluster.pass(4 * TICK_MS);
    cluster.sent = [];
    const write = (): number => {
      const index = leader.propose();
      cluster.settle();
      return index;
    };
    const last = Array.from({ length: 10 }, write).at(-1)!;
    const commits = () => [1, 2, 3].map((id) => last - cluster.node(id).group.status.commitIndex);
    const batchesTo = (id: number) => cluster.sent.filter(({ to, lane }) => to === id && lane === "bulk");
    const passOnLeader = (ms: number): void => {
      for (let passed = 0; passed < ms; passed++) leader.pass(1);
      cluster.settle();
    };
    return { cluster, write, commits, batchesTo, passOnLeader };
  }

  test("no message only tells what is committed", () => {
    const { cluster, commits, batchesTo } = busyCluster();
    expect(batchesTo(2)).toHaveLength(10);
    expect(commits().slice(0, 2)).toEqual([0, 1]);
    cluster.pass(2 * TICK_MS);
    expect(commits()).toEqual([0, 0, 0]);
  });

  test("a spare follower gets many of them in one message", () => {
    const { cluster, batchesTo } = busyCluster();
    cluster.pass(2 * TICK_MS);
    const lengths = batchesTo(3).flatMap(({ messages }) =>
      messages.map(({ message }) => message.entries.length),
    );
    expect(lengths).toEqual([1, 9]);
  });

  test("while commits go on, a spare follower gets a message every 30 ms", () => {
    const { cluster, write, batchesTo, passOnLeader } = busyCluster();
    cluster.sent = [];
    for (let ms = 0; ms < 90; ms++) {
      write();
      passOnLeader(1);
    }
    const messages = batchesTo(3).flatMap((batch) => batch.messages);
    expect(messages.slice(1).map(({ message }) => message.entries.length)).toEqual([30, 30]);
  });

  test("on full processors, slow commits send a spare follower no more messages", () => {
    const pacer = { restPerWork: 10, stretch: (ms: number) => 3 * ms };
    const { cluster, write, batchesTo, passOnLeader } = busyCluster([1, 2, 3], { pacer });
    cluster.sent = [];
    for (let commits = 0; commits < 6; commits++) {
      write();
      passOnLeader(25);
    }
    expect(batchesTo(3).length).toBeLessThanOrEqual(2);
  });

  test("the spare follower takes the place of one that dies", () => {
    const { cluster, write, passOnLeader } = busyCluster();
    const { group } = cluster.node(1);
    cluster.isolate(2);
    const first = write();
    expect(group.status.commitIndex).toBe(first - 1);
    passOnLeader(20);
    expect([write(), write()].at(-1)).toBe(group.status.commitIndex);
  });

  test.each([
    { voters: [1, 2], dead: [] },
    { voters: [1, 2, 3, 4], dead: [2] },
    { voters: [1, 2, 3, 4], dead: [4] },
    { voters: [1, 2, 3, 4, 5], dead: [2, 3] },
    { voters: [1, 2, 3, 4, 5], dead: [3, 4] },
  ])("with the voters $voters, of which $dead die, at most one commit waits", ({ voters, dead }) => {
    const { cluster, write, passOnLeader } = busyCluster(voters);
    const { group } = cluster.node(1);
    for (const id of dead) cluster.isolate(id);
    write();
    passOnLeader(20);
    expect([write(), write(), write()].at(-1)).toBe(group.status.commitIndex);
  });

  test("a spare follower takes over the leadership without a wait", () => {
    const { cluster, write } = busyCluster();
    const last = write();
    cluster.node(1).group.transferLeadership(3);
    cluster.settle();
    expect(cluster.leaders).toEqual([cluster.node(3)]);
    expect(cluster.node(3).group.status.commitIndex).toBeGreaterThan(last);
  });
});

test("a batch for another node, from an impossible sender or for an unknown group is dropped", () => {
  const cluster = new HostCluster();
  const leader = cluster.elect();
  const id = leader.storage.nodeId;
  const other = id === 1 ? 2 : 1;
  const higher = (): Message => {
    const message = new Message(MessageType.appResp, id);
    message.from = other;
    message.term = 99;
    return message;
  };
  const batch = {
    lane: "bulk",
    sentMs: 0,
    echoMs: 0,
    wallMs: 0,
    messages: [{ group: GROUP, message: higher() }],
  } as const;
  leader.host.receive({ ...batch, from: other, to: other });
  leader.host.receive({ ...batch, from: id, to: id });
  leader.host.receive({ ...batch, from: 3 - other + 3, to: id });
  leader.host.receive({ ...batch, from: other, to: id, messages: [{ group: 77, message: higher() }] });
  leader.settle();
  expect(leader.group.status.leading).toBe(true);
  leader.host.receive({ ...batch, from: other, to: id });
  leader.settle();
  expect(leader.group.status.leading).toBe(false);
});

test("a peer cannot ask for a transfer, a proposal, a read, a forgotten leader or a snapshot", () => {
  const cluster = new HostCluster();
  const leader = cluster.lead(1);
  const { lastIndex } = leader.group.status;
  for (const type of [
    MessageType.transferLeader,
    MessageType.prop,
    MessageType.readIndex,
    MessageType.forgetLeader,
    MessageType.snap,
  ]) {
    for (const node of cluster.nodes.values()) {
      const id = node.storage.nodeId;
      const message = new Message(type, id);
      message.from = id === 2 ? 3 : 2;
      if (type === MessageType.snap) message.term = leader.group.status.term;
      if (type === MessageType.prop)
        message.entries = [{ term: 0, index: 0, type: 0, data: Buffer.from("x") }];
      node.group["work"].step(message);
    }
  }
  cluster.settle();
  expect(leader.group.status).toMatchObject({ leading: true, lastIndex });
  expect(leader.group.hasLease).toBe(true);
  expect([2, 3].map((id) => cluster.node(id).group.leader)).toEqual([1, 1]);
});

test("an entry is committed when two of three nodes have synced it, and survives the loss of the leader", () => {
  const cluster = new HostCluster();
  const leader = cluster.elect();
  const id = leader.storage.nodeId;
  const index = leader.propose();
  leader.settle();
  expect(leader.group.status.commitIndex).toBeLessThan(index);
  cluster.settle();
  expect(leader.group.status.commitIndex).toBe(index);
  cluster.isolate(id);
  cluster.pass(3 * ELECTION_MS);
  expect(leader.group.status.leading).toBe(false);
  expect(leader.told.at(-1)).toBe("following");
  const [next] = cluster.leaders;
  expect(next).not.toBe(leader);
  expect(next!.storage.readEntries(GROUP, index, index + 1, 1 << 20)[0]!.term).toBeLessThan(
    next!.group.status.term,
  );
});

test("a former leader gets the entries it missed and loses those that only it had", () => {
  const cluster = new HostCluster();
  const old = cluster.elect();
  const id = old.storage.nodeId;
  cluster.isolate(id);
  const lost = old.propose();
  cluster.settle();
  cluster.pass(3 * ELECTION_MS);
  const leader = cluster.leaders[0]!;
  const kept = [leader.propose(), leader.propose(), leader.propose()].at(-1)!;
  cluster.settle();
  cluster.heal();
  cluster.pass(ELECTION_MS);
  expect(old.group.status).toMatchObject({ leading: false, appliedIndex: kept });
  const [entry] = old.storage.readEntries(GROUP, lost, lost + 1, 1 << 20);
  expect(entry!.term).toBe(leader.storage.readEntries(GROUP, lost, lost + 1, 1 << 20)[0]!.term);
});

describe("a restart", () => {
  test("a restarted member has its old log, and neither votes nor campaigns for one election timeout", () => {
    const cluster = new HostCluster();
    const leader = cluster.lead(1);
    const index = leader.propose();
    cluster.settle();
    const again = cluster.restart(2);
    expect(again.group.log.lastIndex()).toBe(index);
    cluster.isolate(1);
    // Node 3 will campaign, and it needs the vote of node 2 for a quorum.
    cluster.node(3).pass(ELECTION_MS);
    for (let ticks = 1; ticks < 10; ticks++) {
      cluster.node(3).pass(2 * TICK_MS);
      again.pass(TICK_MS);
      cluster.settle();
      expect(cluster.node(3).group.status.leading).toBe(false);
      expect(again.group.status.leading).toBe(false);
    }
    const request = new Message(MessageType.timeoutNow, 2);
    request.from = 3;
    request.term = 1;
    again.group["work"].step(request);
    cluster.settle();
    expect(again.group["node"].state).toBe(0);
    cluster.pass(2 * ELECTION_MS);
    expect(cluster.leaders.filter((node) => node !== leader)).toHaveLength(1);
  });

  test("a single voter leads immediately after a restart", () => {
    const cluster = new HostCluster([1]);
    cluster.settle();
    expect(cluster.node(1).group.status.leading).toBe(true);
    const again = cluster.restart(1);
    cluster.settle();
    expect(again.group.status.leading).toBe(true);
  });
});

test("ticks that a stopped process missed are not made up for", () => {
  const cluster = new HostCluster();
  const leader = cluster.lead(1);
  const stopped = cluster.node(2);
  // The process stops for ten seconds. When it continues, only one tick is due, so it starts no election.
  stopped.pass(10_000);
  expect(stopped.group["node"].state).toBe(0);
  cluster.settle();
  cluster.pass(ELECTION_MS);
  expect(cluster.leaders).toEqual([leader]);
});

test("a failed disk ends the leadership, and another node is elected", () => {
  const cluster = new HostCluster();
  const leader = cluster.elect();
  leader.host.failed(new Error("no space left"));
  expect(leader.told.slice(-2)).toEqual(["following", "host failed: no space left"]);
  expect(leader.group.leader).toBe(0);
  cluster.pass(3 * ELECTION_MS);
  expect(cluster.leaders).toHaveLength(1);
  expect(cluster.leaders[0]).not.toBe(leader);
});
