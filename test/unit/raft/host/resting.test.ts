// Tests that idle groups rest: pulses stand for their heartbeats, and everything that heartbeats are good for still works.
import { Message, MessageType } from "../../../../src/raft/core/index";
import type { PeerBatch } from "../../../../src/raft/host/index";
import { ELECTION_MS, HostCluster, TICK_MS } from "./host-cluster";
import type { HostNode } from "./host-node";

const MANY = Array.from({ length: 20 }, (_, at) => at + 1);
/** Ten ticks minus a margin of two. */
const LEASE_MS = 400;

/** The groups whose next tick is due on this node. */
function awake({ host }: HostNode): number {
  return host["ticking"].size;
}

/** Lets node 1 lead all groups, and waits until they rest. */
function resting(groups: readonly number[] = MANY): HostCluster {
  const cluster = new HostCluster([1, 2, 3], { groups });
  leadAll(cluster);
  cluster.pass(2 * ELECTION_MS);
  expect([...cluster.nodes.values()].map(awake)).toEqual([0, 0, 0]);
  return cluster;
}

function leadAll(cluster: HostCluster): void {
  for (let attempt = 0; attempt < 10; attempt++) {
    cluster.pass(2 * ELECTION_MS);
    for (const { groups } of cluster.nodes.values()) for (const group of groups) group.transferLeadership(1);
  }
  expect(ledBy(cluster, 1)).toBe(cluster.node(1).groups.length);
}

function ledBy(cluster: HostCluster, id: number): number {
  return cluster.node(id).groups.filter(({ status }) => status.leading).length;
}

/** Neither sends nor answers pulses. */
function withoutPulses(cluster: HostCluster, id: number): void {
  const { host } = cluster.node(id);
  const receive = host.receive.bind(host);
  host.receive = (batch): void => receive({ ...batch, pulse: undefined, pulseAnswer: undefined });
}

test("idle groups have no ticks and send no heartbeats, and one pulse stands for all of them", () => {
  const cluster = resting();
  cluster.sent = [];
  const ticks = 20;
  cluster.pass(ticks * TICK_MS);
  expect(cluster.sent.flatMap(({ messages }) => messages)).toEqual([]);
  const pulses = cluster.sent.filter(({ to, pulse }: PeerBatch) => to === 2 && pulse !== undefined);
  expect(pulses).toHaveLength(ticks / 2);
  expect([...cluster.nodes.values()].map(awake)).toEqual([0, 0, 0]);
  for (const group of cluster.node(1).groups) expect(group.hasLease).toBe(true);
});

test("a group with work leaves the others alone, and rests again afterwards", () => {
  const cluster = resting();
  const leader = cluster.node(1);
  const index = leader.propose();
  cluster.settle();
  expect(awake(leader)).toBe(1);
  cluster.pass(ELECTION_MS);
  expect(awake(leader)).toBe(0);
  for (const { group } of cluster.nodes.values()) expect(group.status.commitIndex).toBe(index);
});

test.each([1, 2])(
  "a group does not rest before all members know that everything is committed (%i ticks)",
  (ticks) => {
    const cluster = resting([1]);
    const leader = cluster.node(1);
    // The notice of the commit is lost.
    cluster.arrives = ({ messages }) =>
      messages.every(({ message }) => message.type !== MessageType.app || message.entries.length > 0);
    const index = leader.propose();
    leader.settle();
    // A heartbeat leaves a moment after its tick. It does not know of the commit yet.
    leader.clock.monotonicMs = () => {
      leader.clock.monotonic += 0.001;
      return leader.clock.monotonic;
    };
    for (let tick = 0; tick < ticks; tick++) {
      leader.pass(TICK_MS);
      leader.settle();
    }
    cluster.pass(2 * ELECTION_MS);
    expect(awake(leader)).toBe(0);
    for (const { group } of cluster.nodes.values()) expect(group.status.commitIndex).toBe(index);
  },
);

test("when a node dies, its idle groups get new leaders as soon as busy ones would", () => {
  const cluster = resting();
  cluster.isolate(1);
  // The lease of the dead leader must have ended before.
  cluster.pass(ELECTION_MS - 2 * TICK_MS);
  expect(ledBy(cluster, 2) + ledBy(cluster, 3)).toBe(0);
  for (const group of cluster.node(1).groups) expect(group.hasLease).toBe(false);
  cluster.pass(4 * ELECTION_MS);
  expect(ledBy(cluster, 2) + ledBy(cluster, 3)).toBe(MANY.length);
});

test("the lease of an idle group counts from the last answered pulse", () => {
  const cluster = resting([1]);
  const leader = cluster.node(1);
  while (leader.clock.monotonic % (2 * TICK_MS) !== 0 || cluster.wire.length === 0) leader.pass(TICK_MS);
  const sentMs = leader.clock.monotonic;
  cluster.settle();
  leader.clock.monotonic = sentMs + LEASE_MS - 1;
  expect(leader.group.hasLease).toBe(true);
  leader.clock.monotonic++;
  expect(leader.group.hasLease).toBe(false);
});

test("a member that has restarted is told by heartbeats who leads, and may lead itself soon", () => {
  const cluster = resting();
  cluster.restart(2);
  cluster.pass(6 * TICK_MS);
  for (const group of cluster.node(2).groups) expect(group.leader).toBe(1);
  expect(ledBy(cluster, 1)).toBe(MANY.length);
  cluster.pass(2 * ELECTION_MS);
  expect(awake(cluster.node(2))).toBe(0);
  cluster.node(1).groups[5]!.transferLeadership(2);
  cluster.pass(ELECTION_MS);
  expect(cluster.node(2).groups[5]!.status.leading).toBe(true);
});

test("a leader that steps down is followed by another one, although its node lives on", () => {
  const cluster = resting();
  const { groups } = cluster.node(1);
  groups[3]!["node"].stepDown();
  groups[3]!["work"].wake();
  cluster.pass(4 * ELECTION_MS);
  expect(groups[3]!.leader).toBeGreaterThan(0);
  expect(groups[4]!.status.leading).toBe(true);
});

test("groups rest without a dead member, and wake up when it returns", () => {
  const cluster = resting();
  cluster.isolate(3);
  cluster.pass(4 * ELECTION_MS);
  expect(awake(cluster.node(1))).toBe(0);
  expect(ledBy(cluster, 1)).toBe(MANY.length);
  const index = cluster.node(1).propose();
  cluster.pass(4 * ELECTION_MS);
  expect(awake(cluster.node(1))).toBe(0);
  cluster.heal();
  cluster.pass(2 * ELECTION_MS);
  expect(cluster.node(3).group.status.commitIndex).toBeGreaterThanOrEqual(index);
  expect(cluster.node(3).groups.every(({ leader }) => leader > 0)).toBe(true);
});

test.each([
  ["hears nothing", 2, 1],
  ["is not heard", 1, 2],
])("a leader that %s loses its lease before another one leads", (_, from, to) => {
  const cluster = resting([1]);
  const leader = cluster.node(1);
  for (const other of [2, 3]) cluster.cut(from === 1 ? 1 : other, to === 1 ? 1 : other);
  for (let ticks = 0; ticks < 60; ticks++) {
    cluster.pass(TICK_MS);
    if (ledBy(cluster, 2) + ledBy(cluster, 3) > 0) expect(leader.group.hasLease).toBe(false);
  }
  expect(ledBy(cluster, 2) + ledBy(cluster, 3)).toBe(1);
});

test("a late pulse of an earlier list counts only for groups that still follow its sender", () => {
  const cluster = resting([1, 2]);
  const late = cluster.sent.findLast(({ to, pulse }) => to === 2 && pulse?.groups !== undefined)!;
  const [first, second] = cluster.node(1).groups;
  first!.transferLeadership(3);
  cluster.pass(ELECTION_MS);
  cluster.sent = [];
  cluster.node(2).host.receive(late);
  cluster.settle();
  expect(cluster.sent.map(({ pulseAnswer }) => pulseAnswer)).toMatchObject([{ exceptions: [1] }]);
  // The next pulse names another list.
  cluster.pass(2 * ELECTION_MS);
  expect(cluster.node(2).groups.map(({ leader }) => leader)).toEqual([3, 1]);
  expect(second!.hasLease).toBe(true);
});

test("a node that answers no pulse gets heartbeats", () => {
  const cluster = new HostCluster([1, 2, 3], { groups: [1, 2] });
  withoutPulses(cluster, 3);
  leadAll(cluster);
  const { term } = cluster.node(1).group.status;
  cluster.pass(10 * ELECTION_MS);
  expect(cluster.node(1).group.status).toMatchObject({ leading: true, term });
  cluster.isolate(3);
  cluster.pass(4 * ELECTION_MS);
  expect(awake(cluster.node(1))).toBe(0);
  cluster.heal();
  cluster.pass(4 * TICK_MS);
  expect(cluster.node(3).groups.map(({ leader }) => leader)).toEqual([1, 1]);
});

test("the leader of an idle group hands over when its clock becomes wrong", () => {
  const cluster = resting([1]);
  cluster.node(1).clock.wall += 700;
  cluster.pass(2 * ELECTION_MS);
  expect(ledBy(cluster, 1)).toBe(0);
  expect(ledBy(cluster, 2) + ledBy(cluster, 3)).toBe(1);
});

test("a heartbeat after the last pulse binds its follower for a whole election timeout", () => {
  const cluster = resting([1]);
  for (const id of [2, 3]) withoutPulses(cluster, id);
  // The leader misses the answers and sends heartbeats, which renew its lease.
  cluster.pass(ELECTION_MS - 2 * TICK_MS);
  cluster.isolate(1);
  const request = new Message(MessageType.preVote, 2);
  expect(cluster.node(1).group.hasLease).toBe(true);
  while (cluster.node(1).group.hasLease) {
    expect(cluster.node(2).group["work"].candidacy.promise.forbids(request)).toBe(true);
    cluster.pass(TICK_MS);
  }
});

test("a member gets no leadership while its clock is wrong, because it would not campaign", () => {
  const cluster = resting([1]);
  const { group } = cluster.node(1);
  cluster.node(2).clock.wall += 700;
  cluster.pass(ELECTION_MS);
  expect(group.transferLeadership(2)).toBe(false);
  cluster.node(2).clock.wall -= 700;
  cluster.pass(ELECTION_MS);
  expect(group.transferLeadership(2)).toBe(true);
  cluster.settle();
  expect(ledBy(cluster, 2)).toBe(1);
});

test("if all clocks disagree, any member can get the leadership", () => {
  const cluster = resting([1]);
  cluster.node(2).clock.wall += 5000;
  cluster.node(3).clock.wall -= 5000;
  cluster.pass(ELECTION_MS);
  expect(cluster.node(1).group.transferLeadership(2)).toBe(true);
  cluster.settle();
  expect(ledBy(cluster, 2)).toBe(1);
});

test("no group rests in the belief that a member answers which was busy and then hung", () => {
  const cluster = resting([1]);
  const leader = cluster.node(1);
  cluster.isolate(2);
  for (let signs = 0; signs < 50; signs++) {
    cluster.pass(2 * TICK_MS);
    leader.host.reportBusy(2);
  }
  cluster.pass(4 * ELECTION_MS);
  expect([awake(leader), leader.group.progress.get(2)!.isAnswering]).toEqual([0, false]);
});
