// Tests when a cluster refuses more data, from the free disk space of its nodes. The nodes are real Raft hosts over
// in-memory storage. Their reports are delivered at once, unless a connection is cut.
import { DISK_REPORT } from "../../../../src/cluster/control/disk-report";
import type { RaftGroup } from "../../../../src/raft/host/index";
import { ClusterSpace } from "../../../../src/server/assembly/cluster/cluster-space";
import { ELECTION_MS, HostCluster } from "../../raft/host/host-cluster";

const MIN = 1000;

class Scene {
  readonly cluster: HostCluster;
  readonly spaces = new Map<number, ClusterSpace>();
  readonly log: string[] = [];
  readonly down = new Set<number>();
  private readonly disks = new Map<number, { isShort: boolean; freeBytes: number }>();

  constructor() {
    this.cluster = new HostCluster([1, 2, 3]);
    for (const [self, { group, clock }] of this.cluster.nodes) {
      const disk = { isShort: false, freeBytes: 10 * MIN };
      this.disks.set(self, disk);
      const note = (_figures: unknown, text: string): void => void this.log.push(`${self}: ${text}`);
      const space = new ClusterSpace({
        self,
        disk,
        groups: () => [group],
        firstOwnsKeys: () => true,
        isConnected: (node) => !this.down.has(node),
        tell: (message) => {
          for (const [node, other] of this.spaces) if (node !== self) other.receive(message);
        },
        clock,
        logger: { info: note, warn: note },
      });
      this.spaces.set(self, space);
    }
    this.cluster.lead(1);
    this.measure();
  }

  /** The nodes' disks have this much free space, and all nodes have told each other. */
  measure(...free: readonly number[]): void {
    free.forEach((freeBytes, at) => {
      Object.assign(this.disks.get(at + 1)!, { freeBytes, isShort: freeBytes < MIN });
    });
    for (let round = 0; round < 2; round++) for (const space of this.spaces.values()) space.measured();
  }

  refuses(node: number): boolean {
    return this.spaces.get(node)!.refusesData;
  }

  /** Whether node 3 takes entries. */
  get takes(): boolean {
    return this.spaces.get(3)!.takesEntries(1);
  }
}

test("one short follower of three does not stop the cluster, and takes no more data", () => {
  const scene = new Scene();
  scene.measure(9000, 9000, 1000);
  expect([scene.refuses(1), scene.takes]).toEqual([false, true]);
  scene.measure(9000, 9000, 900);
  expect([scene.refuses(1), scene.takes]).toEqual([false, false]);
  // The leader knows it, so it writes no snapshot in vain.
  expect(scene.spaces.get(1)!.takesSnapshot(3)).toBe(false);
  scene.measure(9000, 9000, 2000);
  expect(scene.takes).toBe(true);
  expect(scene.log).toEqual([
    "3: this node takes no more data from the leader. Free space on its disk or enlarge it, or replace the node",
    "3: this node takes data from the leader again",
  ]);
});

test("if two followers of three are short, the leader refuses data, and both take its deletions", () => {
  const scene = new Scene();
  scene.measure(9000, 900, 400);
  expect([scene.refuses(1), scene.takes]).toEqual([true, true]);
  scene.measure(9000, 1200, 400);
  expect([scene.refuses(1), scene.takes]).toEqual([false, false]);
});

test("if the only other follower is down, the leader needs the short one, so it refuses data", () => {
  const scene = new Scene();
  scene.down.add(2);
  scene.measure(9000, 9000, 9000);
  expect(scene.refuses(1)).toBe(false);
  scene.measure(9000, 9000, 900);
  expect(scene.refuses(1)).toBe(true);
  scene.down.delete(2);
  scene.measure();
  expect(scene.refuses(1)).toBe(false);
});

test("a leader whose disk is short hands over, and refuses nothing meanwhile", () => {
  const scene = new Scene();
  scene.measure(900, 9000, 9000);
  expect(scene.refuses(1)).toBe(false);
  scene.cluster.pass(ELECTION_MS);
  expect(scene.cluster.node(1).group.status.leading).toBe(false);
  scene.measure();
  expect([1, 2, 3].map((node) => scene.refuses(node))).toEqual([false, false, false]);
});

test("it passes over a voter that may not lead", () => {
  const scene = new Scene();
  scene.cluster.node(2).clock.wall += 5000;
  scene.cluster.pass(ELECTION_MS);
  scene.measure(900, 9000, 9000);
  scene.cluster.pass(ELECTION_MS);
  expect(scene.cluster.node(3).group.status.leading).toBe(true);
});

test("after such a handover, it stops taking data without waiting for the new leader's next measurement", () => {
  const scene = new Scene();
  scene.measure(900, 9000, 9000);
  scene.cluster.pass(ELECTION_MS);
  const short = scene.spaces.get(1)!;
  // A disk that is nearly full is measured ten times as often as the others.
  for (let round = 0; round < 2; round++) short.measured();
  expect(short.takesEntries(1)).toBe(false);
});

test("a leader whose disk is short refuses data if it cannot hand over", () => {
  const scene = new Scene();
  scene.cluster.isolate(1);
  scene.cluster.node(1).group.transferLeadership = () => false;
  scene.measure(900, 9000, 9000);
  expect(scene.refuses(1)).toBe(false);
  scene.cluster.node(1).clock.monotonic += 3000;
  scene.measure();
  expect(scene.refuses(1)).toBe(true);
});

test("if all disks are short, the leader refuses data and stays", () => {
  const scene = new Scene();
  scene.measure(9000, 900, 900);
  scene.measure(900, 900, 900);
  scene.cluster.pass(ELECTION_MS);
  expect(scene.cluster.node(1).group.status.leading).toBe(true);
  expect(scene.refuses(1)).toBe(true);
});

test("the refusal of a leader ends when that node is gone", () => {
  const scene = new Scene();
  const survivor = scene.spaces.get(2)!;
  scene.measure(900, 900, 900);
  expect(survivor.isRefusedSomewhere).toBe(true);
  scene.spaces.delete(1);
  scene.down.add(1);
  scene.measure(900, 9000, 9000);
  expect(survivor.isRefusedSomewhere).toBe(false);
});

test("reports have a fixed format, and other messages are none", () => {
  const report = { node: 258, isShort: true, addsData: false, refusesData: true, exempt: [3] };
  expect(DISK_REPORT.toMessage(report).toString("hex")).toBe("0205000000000000010200000003");
  expect(DISK_REPORT.ofMessage(DISK_REPORT.toMessage(report))).toEqual(report);
  const leader = { node: 1, isShort: false, addsData: true, refusesData: false, exempt: [] };
  expect(DISK_REPORT.ofMessage(Buffer.from("02020000000000000001", "hex"))).toEqual(leader);
  expect(DISK_REPORT.ofMessage(Buffer.from("0402", "hex"))).toBeUndefined();
  expect(DISK_REPORT.ofMessage(Buffer.from("0202", "hex"))).toBeUndefined();
});

test("each group is judged by its own voters, and group 1 without keys needs no space", () => {
  const votersOf = new Map([
    [1, [1, 2, 3]],
    [2, [1, 2, 3]],
    [3, [1, 3, 4]],
  ]);
  const { clock } = new HostCluster([1]).node(1);
  const spaces: ClusterSpace[] = [1, 2, 3].map((self) => {
    const groups = [...votersOf].map(([id, voters]) => ({
      id,
      leader: 1,
      status: { leading: self === 1 },
      configuration: { voters, votersOutgoing: [] },
    }));
    return new ClusterSpace({
      self,
      disk: { isShort: self !== 1, freeBytes: MIN },
      groups: () => groups as unknown as RaftGroup[],
      firstOwnsKeys: () => false,
      isConnected: () => true,
      tell: (message) => spaces.forEach((space, at) => void (at + 1 !== self && space.receive(message))),
      clock,
      logger: { info: () => undefined, warn: () => undefined },
    });
  });
  for (let round = 0; round < 2; round++) for (const space of spaces) space.measured();
  const [leader, , short] = spaces as [ClusterSpace, ClusterSpace, ClusterSpace];
  for (const space of [leader, short]) {
    expect([space.isRefusedBy(1), ...[1, 2, 3].map((group) => space.exempts(group, 1))]).toEqual([
      true,
      true,
      false,
      true,
    ]);
  }
  // Group 2 only deletes, and needs the node for that. Group 3 goes on without it.
  expect([1, 2, 3].map((group) => short.takesEntries(group))).toEqual([true, true, false]);
});
