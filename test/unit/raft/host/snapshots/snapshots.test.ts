// Tests snapshots between the members of a group: who gets one, what it contains, and what happens if a connection, a
// process or a leader fails during the transfer.
import { ConfChangeTransition, ConfChangeType, MessageType } from "../../../../../src/raft/core/index";
import type { PeerBatch, SnapshotEvent } from "../../../../../src/raft/host/index";
import { snapshotError } from "../../../../../src/storage/engine/group-snapshot";
import { ELECTION_MS, HostCluster, TICK_MS } from "../host-cluster";
import type { HostNode } from "../host-node";
import { GROUP } from "../host-node";

const { addLearnerNode, addNode, removeNode } = ConfChangeType;
const ROWS = 30;
/** Longer than a member needs to be asked again where to continue. */
const STUCK_MS = 2500;

function newCluster(): { cluster: HostCluster; events: SnapshotEvent[] } {
  const events: SnapshotEvent[] = [];
  const cluster = new HostCluster([1, 2, 3], {
    compaction: { keepEntries: 0, minEntries: 1, keepBytes: 0, keepBytesForActive: 0 },
    snapshotLimits: { chunkBytes: 100, chunksInFlight: 2 },
    snapshotEvent: (event) => events.push(event),
  });
  return { cluster, events };
}

/** Writes rows, flushes all nodes and lets them compact their logs. */
function writeAndCompact(cluster: HostCluster, leader: HostNode, name: string): void {
  for (let row = 0; row < ROWS; row++) leader.write(`${name}${row}`, `value ${row} of ${name}`);
  cluster.settle();
  // The followers learn what is committed.
  cluster.pass(TICK_MS);
  for (const node of cluster.nodes.values()) compact(node);
}

function compact(node: HostNode): void {
  node.storage.flush();
  node.storage.stepFlush();
  node.settle();
}

function expectRows(node: HostNode, name: string): void {
  for (let row = 0; row < ROWS; row++) expect(node.read(`${name}${row}`)).toBe(`value ${row} of ${name}`);
}

function change(leader: HostNode, type: ConfChangeType, nodeId: number): void {
  const { auto } = ConfChangeTransition;
  expect(
    leader.group.proposeConfChange({ transition: auto, changes: [{ type, nodeId }], context: null }),
  ).toBe("proposed");
}

/** Lets time pass, a tick at a time, until something has happened. */
function passUntil(cluster: HostCluster, hasHappened: () => boolean): void {
  for (let ticks = 0; ticks < 2000; ticks++) {
    if (hasHappened()) return;
    cluster.pass(TICK_MS);
  }
  throw new Error("it has not happened");
}

const kinds = (events: readonly SnapshotEvent[], kind: SnapshotEvent["kind"]): number =>
  events.filter((event) => event.kind === kind).length;

/** Node 3 misses writes that the others have compacted. */
function withLaggingMember(): { cluster: HostCluster; events: SnapshotEvent[]; leader: HostNode } {
  const { cluster, events } = newCluster();
  const leader = cluster.lead(1);
  cluster.isolate(3);
  // The leader counts node 3 as active until the next check.
  cluster.pass(2 * ELECTION_MS);
  writeAndCompact(cluster, leader, "a");
  expect(leader.group.log.firstIndex()).toBeGreaterThan(ROWS);
  return { cluster, events, leader };
}

test("a member that was away for too long gets a snapshot, then log entries again", () => {
  const { cluster, events, leader } = withLaggingMember();
  cluster.heal();
  passUntil(cluster, () => kinds(events, "sent") === 1);
  const member = cluster.node(3);
  expectRows(member, "a");
  expect(member.told).toContain(`restored ${member.group.log.firstIndex() - 1}`);
  leader.write("later", "yes");
  cluster.settle();
  cluster.pass(2 * TICK_MS);
  expect(member.read("later")).toBe("yes");
  expect(member.group.status).toMatchObject({
    appliedIndex: leader.group.status.appliedIndex,
    lastIndex: leader.group.status.lastIndex,
  });
  expect(events.map(({ kind }) => kind)).toEqual(["receiving", "sending", "restored", "sent"]);
});

test("a node with an empty directory joins a group whose log is compacted, and becomes a voter", () => {
  const { cluster, events } = newCluster();
  const leader = cluster.lead(1);
  writeAndCompact(cluster, leader, "a");
  const newcomer = cluster.add(4);
  change(leader, addLearnerNode, 4);
  passUntil(cluster, () => kinds(events, "sent") === 1);
  expectRows(newcomer, "a");
  expect(newcomer.group.configuration).toEqual(leader.group.configuration);
  change(leader, addNode, 4);
  cluster.pass(ELECTION_MS);
  expect(newcomer.group.configuration.voters).toEqual([1, 2, 3, 4]);
  expect(cluster.lead(4)).toBe(newcomer);
});

test("writes during the transfer reach the new member, although the log is compacted meanwhile", () => {
  const { cluster, events, leader } = withLaggingMember();
  cluster.heal();
  passUntil(cluster, () => kinds(events, "receiving") === 1);
  // The transfer stops, and the others go on.
  cluster.arrives = ({ snapshot }) => snapshot === undefined;
  writeAndCompact(cluster, leader, "b");
  cluster.arrives = () => true;
  passUntil(cluster, () => kinds(events, "sent") === 1);
  cluster.pass(ELECTION_MS);
  expectRows(cluster.node(3), "a");
  expectRows(cluster.node(3), "b");
  expect(leader.host.snapshotStatistics.exportsTotal).toBe(1);
});

test("two members share a snapshot", () => {
  const { cluster, events } = newCluster();
  const leader = cluster.lead(1);
  writeAndCompact(cluster, leader, "a");
  const newcomers = [cluster.add(4), cluster.add(5)];
  const changes = [4, 5].map((nodeId) => ({ type: addLearnerNode, nodeId }));
  leader.group.proposeConfChange({ transition: ConfChangeTransition.auto, changes, context: null });
  passUntil(cluster, () => kinds(events, "sent") === 2);
  for (const newcomer of newcomers) expectRows(newcomer, "a");
  expect(leader.host.snapshotStatistics.exportsTotal).toBe(1);
});

test("a transfer continues where a broken connection has interrupted it", () => {
  const { cluster, events, leader } = withLaggingMember();
  cluster.heal();
  let chunks = 0;
  cluster.arrives = ({ snapshot }) => snapshot?.kind !== "chunk" || ++chunks <= 4;
  cluster.pass(STUCK_MS);
  expect(kinds(events, "restored")).toBe(0);
  const { receivedBytesTotal } = cluster.node(3).host.snapshotStatistics;
  expect(receivedBytesTotal).toBeGreaterThan(0);
  cluster.arrives = () => true;
  passUntil(cluster, () => kinds(events, "sent") === 1);
  expectRows(cluster.node(3), "a");
  const total = events.find(({ kind }) => kind === "restored")!.bytes;
  expect(cluster.node(3).host.snapshotStatistics.receivedBytesTotal).toBe(total);
  expect(leader.host.snapshotStatistics.exportsTotal).toBe(1);
});

test("lost, repeated and late parts of a transfer do no harm", () => {
  const { cluster, events } = withLaggingMember();
  cluster.heal();
  let count = 0;
  cluster.arrives = (batch) => {
    if (batch.snapshot === undefined || ++count > 300) return true;
    if (count % 5 === 0) cluster.wire.push(batch);
    return count % 7 !== 0 && count % 5 !== 0;
  };
  passUntil(cluster, () => kinds(events, "sent") === 1);
  expectRows(cluster.node(3), "a");
});

test("the member may crash at every step of its storage, and gets its snapshot nevertheless", () => {
  let crashes = 0;
  for (let crashStep = 1; ; crashStep++) {
    const { cluster, events } = withLaggingMember();
    cluster.heal();
    const { storage } = cluster.node(3);
    const stepLoad = storage.stepLoad.bind(storage);
    let steps = 0;
    storage.stepLoad = (): boolean => {
      if (++steps === crashStep) throw new Error("the process ends here");
      return stepLoad();
    };
    let hasCrashed = false;
    try {
      passUntil(cluster, () => kinds(events, "sent") === 1);
    } catch (error) {
      expect(error).toMatchObject({ message: "the process ends here" });
      hasCrashed = true;
    }
    if (!hasCrashed) break;
    crashes++;
    const member = cluster.restart(3);
    passUntil(cluster, () => member.group.status.appliedIndex === cluster.node(1).group.status.appliedIndex);
    expectRows(member, "a");
    expect(member.storage.readLogState(GROUP).lastIndex).toBe(member.group.status.lastIndex);
  }
  // Opening, chunks, verifying, and the steps of the restore.
  expect(crashes).toBeGreaterThan(10);
});

test("after a change of leader, the new leader sends its own snapshot", () => {
  const { cluster, events, leader } = withLaggingMember();
  cluster.heal();
  let chunks = 0;
  cluster.arrives = ({ snapshot }) => snapshot?.kind !== "chunk" || ++chunks <= 4;
  cluster.pass(5 * TICK_MS);
  expect(kinds(events, "receiving")).toBe(1);
  leader.group.transferLeadership(2);
  cluster.pass(ELECTION_MS);
  expect(cluster.node(2).group.status.leading).toBe(true);
  cluster.arrives = () => true;
  passUntil(cluster, () => cluster.node(3).read(`a${ROWS - 1}`) !== null);
  expectRows(cluster.node(3), "a");
  expect(cluster.node(2).host.snapshotStatistics.sentTotal + kinds(events, "restored")).toBeGreaterThan(0);
  cluster.pass(20_000);
  expect(leader.storage.groupSnapshots).toMatchObject({ exports: new Map() });
});

test("a snapshot that was overtaken by newer log entries is not restored", () => {
  const { cluster, events } = newCluster();
  const leader = cluster.lead(1);
  cluster.isolate(3);
  cluster.pass(2 * ELECTION_MS);
  for (let row = 0; row < ROWS; row++) leader.write(`a${row}`, `value ${row} of a`);
  cluster.settle();
  // Only the leader lacks the old entries, so the next leader can send them.
  compact(leader);
  cluster.heal();
  const member = cluster.node(3);
  const { groupSnapshots } = member.storage;
  const verify = groupSnapshots.verify.bind(groupSnapshots);
  const checks: (() => void)[] = [];
  groupSnapshots.verify = (id, done): void => void checks.push(() => verify(id, done));
  passUntil(cluster, () => checks.length === 1);
  leader.group.transferLeadership(2);
  cluster.pass(ELECTION_MS);
  cluster.node(2).write("newer", "yes");
  cluster.pass(4 * TICK_MS);
  expect(member.read("newer")).toBe("yes");
  checks[0]!();
  cluster.pass(ELECTION_MS);
  expect(kinds(events, "restored")).toBe(0);
  expect(member.read("newer")).toBe("yes");
  expect(member.disk.received.size).toBe(0);
});

test.each(["receive", "writeChunk", "verify", "abandon"] as const)(
  "the next snapshot does not begin while storage is still at `%s` for the last one",
  (method) => {
    const { cluster, leader } = withLaggingMember();
    cluster.heal();
    const member = cluster.node(3);
    const { groupSnapshots } = member.storage;
    const call = groupSnapshots[method].bind(groupSnapshots) as (...given: unknown[]) => void;
    let late: (() => void) | undefined;
    jest.spyOn(groupSnapshots, method).mockImplementationOnce((...given: unknown[]) => {
      late = () => call(...given);
    });
    if (method === "abandon")
      jest
        .spyOn(groupSnapshots, "verify")
        .mockImplementationOnce((_, done) => done(snapshotError("SNAPSHOT_FAILED", "The disk fails.")));
    cluster.pass(5 * TICK_MS);
    leader.group.transferLeadership(2);
    cluster.pass(ELECTION_MS);
    const receive = jest.spyOn(groupSnapshots, "receive").mockClear();
    cluster.pass(2 * STUCK_MS);
    expect([receive.mock.calls.length, member.read("a0")]).toEqual([0, null]);
    late!();
    passUntil(cluster, () => member.read(`a${ROWS - 1}`) !== null);
    expectRows(member, "a");
  },
);

test("a member that is removed during the transfer deletes what it has received", () => {
  const { cluster, events, leader } = withLaggingMember();
  cluster.heal();
  cluster.arrives = ({ snapshot }) => snapshot?.kind !== "chunk" || snapshot.position < 300;
  cluster.pass(5 * TICK_MS);
  const { disk } = cluster.node(3);
  expect(disk.received.size).toBe(1);
  change(leader, removeNode, 3);
  cluster.pass(5 * TICK_MS);
  expect(disk.received.size).toBe(0);
  expect(events.at(-1)).toMatchObject({ kind: "stopped" });
});

test("a leader that loses its majority during the transfer gives that as the reason", () => {
  const { cluster, events } = withLaggingMember();
  cluster.heal();
  cluster.arrives = ({ snapshot }) => snapshot?.kind !== "chunk";
  passUntil(cluster, () => kinds(events, "sending") === 1);
  cluster.isolate(1);
  const stopped = () => events.find(({ kind, node }) => kind === "stopped" && node === 3);
  passUntil(cluster, () => stopped() !== undefined);
  expect(stopped()!.reason).toBe("this node no longer leads");
});

test("a dead member does not keep the log from being compacted, and its snapshot is deleted", () => {
  const { cluster, events, leader } = withLaggingMember();
  cluster.heal();
  passUntil(cluster, () => kinds(events, "receiving") === 1);
  cluster.isolate(3);
  cluster.pass(45_000);
  writeAndCompact(cluster, leader, "b");
  expect(leader.group.log.firstIndex()).toBe(leader.group.status.lastIndex + 1);
  expect(leader.host.snapshotProgress.unsentBytes).toBe(0);
  expect(leader.storage.groupSnapshots).toMatchObject({ exports: new Map() });
  cluster.pass(30_000);
  expect(cluster.node(3).disk.received.size).toBe(0);
});

test("a late heartbeat from an earlier term does not cause a snapshot", () => {
  const { cluster, events } = newCluster();
  const leader = cluster.lead(1);
  writeAndCompact(cluster, leader, "a");
  // A heartbeat to node 3 takes very long.
  const late: PeerBatch[] = [];
  cluster.arrives = (batch) => {
    const isHeartbeat = batch.messages.some(({ message }) => message.type === MessageType.heartbeat);
    if (batch.to !== 3 || !isHeartbeat || late.length > 0) return true;
    late.push(batch);
    return false;
  };
  cluster.pass(3 * TICK_MS);
  expect(late.length).toBe(1);
  cluster.lead(2);
  // Node 1 leads again. Node 3 answers the old heartbeat before the first entry of the new term.
  cluster.arrives = (batch) => {
    const isAppend = batch.messages.some(({ message }) => message.type === MessageType.app);
    if (batch.from !== 1 || batch.to !== 3 || !isAppend) return true;
    if (late.length > 0) cluster.node(3).host.receive(late.pop()!);
    return false;
  };
  cluster.node(2).group.transferLeadership(1);
  cluster.pass(4 * TICK_MS);
  expect(late.length).toBe(0);
  cluster.arrives = () => true;
  cluster.pass(ELECTION_MS);
  expect(leader.group.status.leading).toBe(true);
  expect(leader.host.snapshotStatistics.exportsTotal).toBe(0);
  expect(events).toEqual([]);
});

describe("a member gets its snapshot", () => {
  /** The first chunks have arrived. The others are lost until `resume`. */
  function interrupted(): ReturnType<typeof withLaggingMember> & { resume: () => void } {
    const lagging = withLaggingMember();
    const { cluster, events } = lagging;
    cluster.heal();
    let chunks = 0;
    cluster.arrives = ({ snapshot }) => snapshot?.kind !== "chunk" || ++chunks <= 2;
    passUntil(cluster, () => kinds(events, "sending") === 1);
    const resume = (): void => {
      cluster.arrives = () => true;
    };
    return { ...lagging, resume };
  }

  test.each([
    ["damaged", (bytes: Uint8Array) => bytes.map((byte) => byte ^ 1)],
    ["cut short", () => new Uint8Array(0)],
    ["unreadable", () => snapshotError("SNAPSHOT_FAILED", "The disk has failed.")],
  ])("from a new export if the leader's files are %s", (_, spoil) => {
    const { cluster, events, leader, resume } = interrupted();
    const { groupSnapshots } = leader.storage;
    const readChunk = groupSnapshots.readChunk.bind(groupSnapshots);
    let spoiledId: number | undefined;
    let reads = 0;
    groupSnapshots.readChunk = (id, file, offset, maxBytes, done): void => {
      spoiledId ??= id;
      expect(++reads).toBeLessThan(200);
      readChunk(id, file, offset, maxBytes, (read) =>
        done(id === spoiledId && read instanceof Uint8Array ? spoil(read) : read),
      );
    };
    resume();
    passUntil(cluster, () => kinds(events, "sent") === 1);
    expectRows(cluster.node(3), "a");
    expect(leader.host.snapshotStatistics.exportsTotal).toBe(2);
  });

  test("after its disk has refused the files for a while", () => {
    const { cluster, events, resume } = interrupted();
    const { failing } = cluster.node(3).disk;
    failing.add("snapshotFile");
    resume();
    passUntil(cluster, () => kinds(events, "stopped") === 2);
    failing.clear();
    passUntil(cluster, () => kinds(events, "sent") === 1);
    expectRows(cluster.node(3), "a");
  });

  test("after a silence in which both sides have given up", () => {
    const { cluster, events, resume } = interrupted();
    cluster.arrives = ({ snapshot }) => snapshot === undefined;
    passUntil(cluster, () => events.some(({ reason }) => reason === "the leader does not continue it"));
    expect(events.map(({ reason }) => reason)).toContain("the node does not answer");
    resume();
    passUntil(cluster, () => kinds(events, "sent") === 1);
    expectRows(cluster.node(3), "a");
  });

  test("soon after a broken connection is reported", () => {
    const { cluster, leader, resume } = interrupted();
    resume();
    leader.host.reportUnreachable(3);
    cluster.pass(STUCK_MS / 4);
    expectRows(cluster.node(3), "a");
  });
});

test("an idle leader deletes a snapshot whose member has died while it was written", () => {
  const { cluster, leader } = withLaggingMember();
  const { groupSnapshots } = leader.storage;
  const write = groupSnapshots.export.bind(groupSnapshots);
  const release = jest.spyOn(groupSnapshots, "release");
  let finish: (() => void) | undefined;
  groupSnapshots.export = (group, options, done) =>
    write(group, options, (result) => {
      finish = () => done(result);
    });
  cluster.heal();
  passUntil(cluster, () => finish !== undefined);
  cluster.isolate(3);
  cluster.pass(6 * ELECTION_MS);
  finish!();
  cluster.pass(11_000);
  expect(release).toHaveBeenCalledTimes(1);
});
