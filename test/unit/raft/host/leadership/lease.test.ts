// Tests the leader's lease, the promises that it depends on, and reads that are confirmed by a round of heartbeats. The
// tests move the clocks.
import { Message, MessageType } from "../../../../../src/raft/core/index";
import type { PeerBatch } from "../../../../../src/raft/host/index";
import { ELECTION_MS, HostCluster, TICK_MS } from "../host-cluster";
import { HostNode } from "../host-node";

/** Ten ticks minus a margin of two. */
const LEASE_MS = 400;

describe("a single voter", () => {
  test("a single voter has the lease for as long as it leads", () => {
    const node = new HostNode();
    expect(node.group.hasLease).toBe(false);
    node.start();
    node.clock.monotonic += 1e9;
    expect(node.group.hasLease).toBe(true);
    node.host.failed(new Error("gone"));
    expect(node.group.hasLease).toBe(false);
  });

  test("a single voter is confirmed without any message", () => {
    const node = new HostNode().start();
    const answers: boolean[] = [];
    node.group.confirmLeadership((confirmed) => answers.push(confirmed));
    expect(answers).toEqual([]);
    node.settle();
    expect(answers).toEqual([true]);
    expect(node.sent).toEqual([]);
  });
});

describe("the lease of a group of three", () => {
  /** A cluster whose leader, node 1, has the lease. */
  function leading(): { cluster: HostCluster; leader: HostNode } {
    const cluster = new HostCluster();
    const leader = cluster.lead(1);
    expect(leader.group.hasLease).toBe(true);
    return { cluster, leader };
  }

  /** Ticks the leader until it sends heartbeats, and leaves them on the wire. Returns the time when they were sent. */
  function heartbeats(cluster: HostCluster, leader: HostNode): number {
    cluster.settle();
    while (cluster.wire.length === 0) leader.pass(TICK_MS);
    return leader.clock.monotonic;
  }

  test("the lease starts when the heartbeats are sent, not when they are answered", () => {
    const { cluster, leader } = leading();
    const sentMs = heartbeats(cluster, leader);
    leader.clock.monotonic += 300;
    cluster.settle();
    expect(leader.group.hasLease).toBe(true);
    leader.clock.monotonic = sentMs + LEASE_MS - 1;
    expect(leader.group.hasLease).toBe(true);
    leader.clock.monotonic = sentMs + LEASE_MS;
    expect(leader.group.hasLease).toBe(false);
  });

  test("the lease needs answers from a quorum, so the leader cannot renew it alone", () => {
    const { cluster, leader } = leading();
    cluster.isolate(3);
    cluster.pass(ELECTION_MS);
    expect(leader.group.hasLease).toBe(true);
    cluster.isolate(1);
    const sentMs = leader.clock.monotonic;
    cluster.pass(LEASE_MS);
    expect(leader.clock.monotonic).toBe(sentMs + LEASE_MS);
    expect(leader.group.hasLease).toBe(false);
    expect(leader.group.status.leading).toBe(true);
  });

  test("late or repeated answers to an earlier round do not extend the lease", () => {
    const { cluster, leader } = leading();
    const sentMs = heartbeats(cluster, leader);
    cluster.deliver();
    for (const id of [2, 3]) cluster.node(id).settle();
    const answers = [...cluster.wire];
    cluster.settle();
    leader.clock.monotonic = sentMs + 350;
    for (const batch of answers) {
      const messages = batch.messages.map(({ group, message }) => ({
        group,
        message: Object.assign(new Message(message.type, message.to), message),
      }));
      leader.host.receive({ ...batch, messages });
    }
    leader.settle();
    leader.clock.monotonic = sentMs + LEASE_MS;
    expect(leader.group.hasLease).toBe(false);
  });

  test("the lease ends with the leadership, and the next leader gets one", () => {
    const { cluster, leader } = leading();
    cluster.isolate(1);
    cluster.pass(3 * ELECTION_MS);
    expect(leader.group.hasLease).toBe(false);
    const next = cluster.leaders[0]!;
    expect(next.group.hasLease).toBe(true);
    // By the time of this election, every promise to the old leader had ended.
    expect(next.group.status.term).toBeGreaterThan(1);
  });

  test("a new leader has no lease until a quorum has answered its first heartbeats, even if it led before", () => {
    const { cluster, leader } = leading();
    // No time passes, so the answers from the earlier leadership are still fresh.
    leader.group.transferLeadership(2);
    cluster.settle();
    expect(cluster.leaders).toEqual([cluster.node(2)]);
    cluster.node(2).group.transferLeadership(1);
    // Entries pass, but heartbeats are lost.
    const isHeartbeat = (batch: PeerBatch): boolean =>
      batch.from === 1 && batch.messages.some(({ message }) => message.type === MessageType.heartbeat);
    for (let round = 0; round < 100; round++) {
      for (const node of cluster.nodes.values()) node.settle();
      cluster.wire = cluster.wire.filter((batch) => !isHeartbeat(batch));
      cluster.deliver();
    }
    expect(leader.group.status.leading).toBe(true);
    expect(leader.group.hasLease).toBe(false);
    cluster.pass(2 * TICK_MS);
    expect(leader.group.hasLease).toBe(true);
  });

  test("no follower votes while the lease lasts, even if a higher term made it forget its leader", () => {
    const { cluster, leader } = leading();
    const follower = cluster.node(2);
    cluster.settle();
    cluster.pass(2 * TICK_MS);
    const heardAt = leader.clock.monotonic;
    cluster.isolate(1);
    const late = new Message(MessageType.preVoteResp, 2);
    late.from = 3;
    late.term = 40;
    late.reject = true;
    follower.group["work"].step(late);
    expect(follower.group.leader).toBe(0);
    // Node 3 campaigns as if it had waited long enough.
    const votes = (): Message[] =>
      cluster.sent.flatMap(({ messages }) => messages.map(({ message }) => message));
    for (;;) {
      cluster.sent = [];
      const request = new Message(MessageType.vote, 2);
      Object.assign(request, { from: 3, term: 41, index: 1000, logTerm: 40 });
      follower.group["work"].step(request);
      follower.settle();
      cluster.wire = [];
      if (votes().some(({ type }) => type === MessageType.voteResp)) break;
      follower.pass(TICK_MS);
      leader.clock.monotonic += TICK_MS;
    }
    expect(leader.clock.monotonic - heardAt).toBeGreaterThanOrEqual(LEASE_MS);
    expect(leader.group.hasLease).toBe(false);
  });

  test("the lease is given up before a transfer, and a failed transfer leads to a new term with a lease", () => {
    const { cluster, leader } = leading();
    leader.takeTold();
    const { term } = leader.group.status;
    cluster.isolate(2);
    expect(leader.group.transferLeadership(2)).toBe(true);
    expect(leader.takeTold()).toEqual(["yielding"]);
    expect(leader.propose()).toBe(0);
    leader.settle();
    expect(leader.group.hasLease).toBe(false);
    cluster.pass(ELECTION_MS - TICK_MS);
    expect(leader.takeTold()).toEqual([]);
    expect(leader.group.hasLease).toBe(false);
    cluster.pass(4 * TICK_MS);
    expect(leader.takeTold().filter((word) => !/^(committed|applied)/.test(word))).toEqual([
      "following",
      `leading ${term + 1}`,
    ]);
    expect(leader.group.hasLease).toBe(true);
  });
});

describe("a handover", () => {
  test("a handover waits until all entries are committed", () => {
    const cluster = new HostCluster();
    const leader = cluster.lead(1);
    const index = leader.propose();
    leader.takeTold();
    expect(leader.group.transferLeadership(3)).toBe(true);
    cluster.settle();
    cluster.pass(TICK_MS);
    expect(leader.takeTold()).toEqual([
      "yielding",
      `committed ${index}`,
      `applied ${index}`,
      "following",
      expect.any(String),
      expect.any(String),
    ]);
    expect(cluster.leaders).toEqual([cluster.node(3)]);
  });

  test("a handover is given up, and the lease kept, if nothing commits for one election timeout", () => {
    const cluster = new HostCluster([1, 2, 3, 4, 5]);
    const leader = cluster.lead(1);
    const { term } = leader.group.status;
    leader.takeTold();
    // Heartbeats pass, but entries do not, so nothing commits.
    const bulk = (): void => {
      cluster.wire = cluster.wire.filter(({ lane }) => lane !== "bulk");
    };
    leader.propose();
    leader.group.transferLeadership(2);
    for (let ticks = 0; ticks < 9; ticks++) {
      for (const node of cluster.nodes.values()) node.pass(TICK_MS);
      for (let round = 0; round < 4; round++) {
        for (const node of cluster.nodes.values()) node.settle();
        bulk();
        cluster.deliver();
      }
      expect(leader.takeTold()).toEqual(ticks === 0 ? ["yielding"] : []);
      expect(leader.group.hasLease).toBe(true);
    }
    leader.pass(TICK_MS);
    expect(leader.takeTold()).toEqual([`leading ${term}`]);
    expect(leader.group.hasLease).toBe(true);
  });

  test("only a leader can hand over, only to another voter, and only once at a time", () => {
    const cluster = new HostCluster();
    const leader = cluster.lead(1);
    expect(cluster.node(2).group.transferLeadership(3)).toBe(false);
    expect(leader.group.transferLeadership(1)).toBe(false);
    expect(leader.group.transferLeadership(9)).toBe(false);
    expect(leader.group.transferLeadership(2)).toBe(true);
    expect(leader.group.transferLeadership(3)).toBe(false);
  });
});

describe("confirmed reads", () => {
  test("a round confirms only the reads that were requested before it began, and later ones share the next round", () => {
    const cluster = new HostCluster();
    const leader = cluster.lead(1);
    const answers: string[] = [];
    const ask = (name: string): void =>
      leader.group.confirmLeadership((confirmed) => answers.push(`${name} ${confirmed}`));
    ask("a");
    ask("b");
    leader.settle();
    expect(answers).toEqual([]);
    const rounds = cluster.wire.length;
    expect(rounds).toBe(2);
    ask("c");
    leader.settle();
    expect(cluster.wire).toHaveLength(rounds);
    cluster.deliver();
    for (const id of [2, 3]) cluster.node(id).settle();
    cluster.deliver();
    leader.settle();
    expect(answers).toEqual(["a true", "b true"]);
    cluster.settle();
    expect(answers).toEqual(["a true", "b true", "c true"]);
  });

  test("a lost round is repeated with the next heartbeat", () => {
    const cluster = new HostCluster();
    const leader = cluster.lead(1);
    const answers: boolean[] = [];
    leader.group.confirmLeadership((confirmed) => answers.push(confirmed));
    leader.settle();
    cluster.wire = [];
    cluster.pass(2 * TICK_MS);
    expect(answers).toEqual([true]);
  });

  test("a leader that is cut off gets no confirmation, and its reads fail when it steps down", () => {
    const cluster = new HostCluster();
    const leader = cluster.lead(1);
    cluster.isolate(1);
    const answers: boolean[] = [];
    leader.group.confirmLeadership((confirmed) => answers.push(confirmed));
    cluster.pass(3 * ELECTION_MS);
    expect(answers).toEqual([false]);
    expect(leader.group.status.leading).toBe(false);
  });
});

describe("a node whose wall clock is wrong", () => {
  test("a leader whose clock differs from both others by more than 500 ms hands over and does not campaign", () => {
    const cluster = new HostCluster();
    const leader = cluster.lead(1);
    leader.clock.wall += 700;
    cluster.pass(2 * ELECTION_MS);
    expect(leader.group.status.leading).toBe(false);
    expect(cluster.leaders).toHaveLength(1);
    leader.clock.wall -= 700;
    cluster.pass(ELECTION_MS);
    cluster.lead(1);
  });

  test("it leads after all, by the majority's time, if no other survivor has the whole log", () => {
    const cluster = new HostCluster();
    const [leader, wrong] = [cluster.lead(1), cluster.node(3)];
    wrong.clock.wall += 60_000;
    cluster.pass(2 * ELECTION_MS);
    cluster.cut(1, 2);
    const index = leader.propose();
    cluster.pass(4 * TICK_MS);
    cluster.isolate(1);
    cluster.pass(5 * ELECTION_MS);
    expect(cluster.leaders).toEqual([]);
    cluster.pass(5 * ELECTION_MS);
    expect(wrong.group.status.leading).toBe(true);
    expect(cluster.node(2).group.status.commitIndex).toBeGreaterThan(index);
    expect(wrong.host.clockErrorMs).toBeGreaterThan(59_000);
    cluster.heal();
    cluster.pass(22 * ELECTION_MS);
    expect([wrong.group.status.leading, cluster.leaders.length]).toEqual([false, 1]);
  });

  test("of two nodes with different clocks, the leader stays and keeps its time", () => {
    const cluster = new HostCluster([1, 2]);
    const leader = cluster.lead(1);
    leader.clock.wall += 700;
    cluster.pass(40 * ELECTION_MS);
    expect(cluster.leaders).toEqual([leader]);
    expect(leader.host.clockErrorMs).toBeGreaterThan(500);
    cluster.node(2).clock.wall += 700;
    cluster.pass(12 * ELECTION_MS);
    expect(cluster.leaders).toHaveLength(1);
    // Batches without messages ask the other nodes for their clocks. While these agree, none are sent.
    cluster.sent = [];
    cluster.pass(ELECTION_MS);
    expect(cluster.sent.filter(({ messages, echoMs }) => messages.length === 0 && echoMs === 0)).toEqual([]);
  });

  test("a leader keeps leading if one other clock agrees with its own, or if it is wrong by less than 500 ms", () => {
    const cluster = new HostCluster();
    const leader = cluster.lead(1);
    leader.clock.wall += 5000;
    cluster.node(2).clock.wall += 4900;
    cluster.pass(4 * ELECTION_MS);
    expect(cluster.leaders.map(({ storage }) => storage.nodeId)).toEqual([leader.storage.nodeId]);
    const slow = new HostCluster();
    const other = slow.lead(1);
    other.clock.wall -= 490;
    slow.pass(4 * ELECTION_MS);
    expect(slow.leaders).toEqual([other]);
  });
});
