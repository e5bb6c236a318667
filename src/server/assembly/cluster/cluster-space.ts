// Protects a cluster from disks that fill up. Every node tells the others whether its disk is short of space.
//
// Example: three nodes with --min-free-disk 1GiB. Node 1 leads. The disk of node 3 is smaller than the others.
//
//   1. Node 3 has 0.9 GiB left. It takes no more log entries, so compactions can use the rest. Nodes 1 and 2 are a majority
//      with space, so the leader still accepts data.
//   2. Then node 2 has 0.9 GiB left, too, or it fails. The leader needs node 3 again, so it refuses data.
//   3. Node 3 takes entries again, because from now on they only delete data.
//
// A node that takes no entries still votes and answers heartbeats. To Raft, it looks like a slow one. When its disk has
// space again, it gets the entries that it lacks, or a snapshot. A snapshot can be large, so a short node never takes one.
//
// A leader whose own disk is short hands leadership over, if the other nodes are a majority with space. All this is judged for each
// group by its own voters.
import { DISK_REPORT } from "../../../cluster/control/index";
import type { DiskSpace } from "../../../database/facade/index";
import { jointCommitted } from "../../../raft/core/index";
import type { DiskRoom, RaftGroup } from "../../../raft/host/index";
import { FIRST_GROUP } from "../../../database/routing/index";
import type { DiskSpaceLog } from "../disk-space-monitor";
import type { DiskReport, Needs } from "../../../cluster/control/index";

/** A leader whose disk is short still accepts data for this time, while it hands over. So clients notice nothing. */
const HANDOVER_MS = 3000;
/** A handover that has failed is tried again after this time. */
const YIELD_AGAIN_MS = 10_000;

type SpaceGroup = Pick<
  RaftGroup,
  "id" | "leader" | "status" | "configuration" | "progress" | "transferLeadership"
>;

export interface ClusterSpaceOptions extends Needs<"self" | "isConnected" | "clock"> {
  /** This node's disk. */
  readonly disk: Pick<DiskSpace, "isShort" | "freeBytes">;
  readonly groups: () => readonly SpaceGroup[];
  /** Without keys, group 1 is tiny. It then needs no space, and a node must follow it to hear that its replicas move away. */
  readonly firstOwnsKeys: () => boolean;
  /** Sends a message to the other nodes. */
  readonly tell: (message: Buffer) => void;
  readonly logger: DiskSpaceLog;
}

export class ClusterSpace implements DiskSpace, DiskRoom {
  refusesData = false;
  isRefusedSomewhere = false;
  /** While this node refuses data: the groups that it leads and that are not concerned. */
  private exempt: readonly number[] = [];
  /** The groups whose entries this node does not take. */
  private starved: ReadonlySet<number> = new Set();
  private readonly reports = new Map<number, DiskReport>();
  /** This node's last report. */
  private told: Buffer | undefined;
  /** When this leader first tried to hand over because of its disk, and when it last did. */
  private firstYieldMs: number | undefined;
  private lastYieldMs = Number.NEGATIVE_INFINITY;

  constructor(private readonly options: ClusterSpaceOptions) {}

  get isShort(): boolean {
    return this.options.disk.isShort;
  }

  get freeBytes(): number | undefined {
    return this.options.disk.freeBytes;
  }

  takesEntries(group: number): boolean {
    return !this.starved.has(group);
  }

  takesSnapshot(node: number): boolean {
    return !this.isKnownAsShort(node);
  }

  /** This node's disk was measured. */
  measured(tells: "always" | "if changed" = "always"): void {
    this.judgeCluster();
    this.judgeSelf();
    this.tell(tells);
  }

  /** Returns false if the message is no report about a disk. */
  receive(message: Buffer): boolean {
    const report = DISK_REPORT.ofMessage(message);
    if (report === undefined) return false;
    this.reports.set(report.node, report);
    this.judgeCluster();
    // A short disk goes on filling until its node hears from the leader, which may be new and measure only once a second.
    if (report.isShort) this.tell("if changed");
    return true;
  }

  isRefusedBy(leader: number): boolean {
    return leader === this.options.self ? this.refusesData : this.reports.get(leader)?.refusesData === true;
  }

  exempts(group: number, leader = this.options.self): boolean {
    return (
      (leader === this.options.self ? this.exempt : this.reports.get(leader)?.exempt)?.includes(group) ===
      true
    );
  }

  private tell(when: "always" | "if changed"): void {
    const { self, groups, tell } = this.options;
    const { isShort, refusesData, exempt } = this;
    const addsData = !refusesData && groups().some(({ status }) => status.leading);
    const message = DISK_REPORT.toMessage({ node: self, isShort, addsData, refusesData, exempt });
    if (when === "if changed" && this.told?.equals(message) === true) return;
    this.told = message;
    tell(message);
  }

  /** This node's groups that need space. */
  private get growing(): readonly SpaceGroup[] {
    const { groups, firstOwnsKeys } = this.options;
    return groups().filter(({ id }) => id !== FIRST_GROUP || firstOwnsKeys());
  }

  /** Those of them that this node leads. */
  private get led(): readonly SpaceGroup[] {
    return this.growing.filter(({ status }) => status.leading);
  }

  /** On the leader of a group: may clients add data? */
  private judgeCluster(): void {
    const { logger } = this.options;
    const refusedBefore = this.refusesData;
    // Usually all disks have space. Then no group needs a look.
    const isAnyShort = this.isShort || [...this.reports.values()].some(({ isShort }) => isShort);
    const led = isAnyShort || refusedBefore ? this.led : [];
    const voters = led.flatMap(({ configuration }) => [
      ...configuration.voters,
      ...configuration.votersOutgoing,
    ]);
    const short = [...new Set(voters)].filter((id) => this.isKnownAsShort(id));
    const cramped = short.length === 0 ? [] : led.filter((group) => !this.isMajorityWithSpace(group));
    const yielding = this.isShort ? led.filter((group) => !cramped.includes(group)) : [];
    if (yielding.length === 0) this.firstYieldMs = undefined;
    const refusing = yielding.length === 0 || this.yieldLeadership(yielding) ? cramped : led;
    this.refusesData = refusing.length > 0;
    const accepts = (group: SpaceGroup): boolean => group.status.leading && !refusing.includes(group);
    this.exempt = this.refusesData
      ? this.options
          .groups()
          .filter(accepts)
          .map(({ id }) => id)
      : [];
    // A node that is gone never takes its last report back.
    this.isRefusedSomewhere =
      this.refusesData ||
      [...this.reports.values()].some(
        ({ node, refusesData }) => refusesData && this.options.isConnected(node),
      );
    if (this.refusesData === refusedBefore) return;
    if (this.refusesData) {
      logger.warn({ nodes: short }, "disks are short of space: this leader refuses commands that add data");
    } else if (led.length > 0) {
      logger.info({}, "enough nodes have disk space: this leader accepts commands that add data");
    }
  }

  /** On any other node: may the leaders' entries come? */
  private judgeSelf(): void {
    const { logger } = this.options;
    const { freeBytes } = this;
    const tookAll = this.starved.size === 0;
    const filling = this.isShort
      ? this.growing.filter(
          ({ id, leader }) => this.reports.get(leader)?.addsData === true || this.exempts(id, leader),
        )
      : [];
    this.starved = new Set(filling.map(({ id }) => id));
    const takesAll = this.starved.size === 0;
    if (takesAll === tookAll) return;
    if (takesAll) {
      logger.info({ freeBytes }, "this node takes data from the leader again");
    } else {
      logger.warn(
        { freeBytes },
        "this node takes no more data from the leader. Free space on its disk or enlarge it, or replace the node",
      );
    }
  }

  private isKnownAsShort(node: number): boolean {
    return node === this.options.self ? this.isShort : this.reports.get(node)?.isShort === true;
  }

  private isMajorityWithSpace({ configuration }: SpaceGroup): boolean {
    const { voters, votersOutgoing } = configuration;
    // The highest value that a majority has reached is 1 if a majority has space.
    return jointCommitted(voters, votersOutgoing, { ackedIndex: (id) => (this.counts(id) ? 1 : 0) }) > 0;
  }

  /** Whether the leader can rely on this node to store more data. */
  private counts(node: number): boolean {
    const { self, isConnected } = this.options;
    return (node === self || isConnected(node)) && !this.isKnownAsShort(node);
  }

  /** Returns true while another node is likely to take over within a moment. */
  private yieldLeadership(led: readonly SpaceGroup[]): boolean {
    const nowMs = this.options.clock.monotonicMs();
    this.firstYieldMs ??= nowMs;
    if (nowMs - this.lastYieldMs >= YIELD_AGAIN_MS) {
      this.lastYieldMs = nowMs;
      for (const group of led) this.handOver(group);
    }
    return nowMs - this.firstYieldMs < HANDOVER_MS;
  }

  private handOver(group: SpaceGroup): void {
    const { logger } = this.options;
    const candidates = group.configuration.voters.filter((id) => this.counts(id));
    const matchOf = (id: number): number => group.progress.get(id)?.match ?? 0;
    candidates.sort((one, other) => matchOf(other) - matchOf(one));
    const to = candidates.find((id) => group.transferLeadership(id));
    if (to === undefined) return;
    logger.info({ to }, "the disk is short of space: this node hands leadership over to one with more");
  }
}
