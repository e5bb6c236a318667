// A simulated cluster whose nodes start as the chart's pods do: always with the same options and --rejoin, whatever their directories hold.
import { assert } from "../../../../../src/base/primitives/index";
import { BareCluster, Member } from "../../../../sim/recovery/bare-cluster";
import type { BareOptions } from "../../../../sim/recovery/bare-cluster";
import { PASSING_EXITS } from "../../../../sim/recovery/scripted-world";
import { MemoryDisk } from "../../../../sim/storage/memory-disk";

export class PodCluster extends BareCluster {
  private clusterId: string | undefined;

  /** --cluster names the first `named` nodes. */
  constructor(
    options: BareOptions,
    private readonly named = Infinity,
  ) {
    super(options);
  }

  override async found(): Promise<void> {
    const cluster = new Map([...this.addresses].slice(0, this.named));
    for (const member of this.members) {
      member.config = { cluster, rejoin: "yes", replicas: 3, ...this.options.config };
      member.boot();
    }
    this.supervise();
    await this.untilWhole();
  }

  /** Starts a node again that asks for it, and checks that there is only one cluster. */
  private supervise(): void {
    for (const member of this.members) {
      const own = member.node?.cluster!.view.clusterId;
      this.clusterId ||= own;
      assert(!own || own === this.clusterId, `node ${member.nodeId} belongs to a second cluster`);
      if (member.exit === undefined || member.life !== undefined || PASSING_EXITS.includes(member.exit.code))
        continue;
      assert(
        member.exit.code === "CLUSTER_EXISTS",
        `node ${member.nodeId} has ended: ${member.exit.message}`,
      );
      member.boot();
    }
    this.agenda.after(50, () => this.supervise());
  }

  loseVolume(member: Member): void {
    if (member.life !== undefined) member.end("powerLoss");
    member.disk = new MemoryDisk();
  }

  /** Starts a further node with the id of a member. Nobody supervises it. */
  addTwinOf(node: number, disk = new MemoryDisk()): Member {
    const twin = new Member(node, this);
    Object.assign(twin, { host: "twin", disk, config: this.member(node).config }).boot();
    return twin;
  }

  /** Waits until all nodes are members, and each shard has all its copies. */
  async untilWhole(): Promise<void> {
    const { members } = this;
    const knowsAll = ({ node }: Member): boolean =>
      node?.cluster!.replicaControl.votingNodes.length === members.length &&
      members.every(
        ({ nodeId, disk }) => node.cluster!["directory"].nodes.get(nodeId)?.incarnation === disk.incarnation,
      );
    await this.until("all nodes are members", () => members.every(knowsAll));
    await this.untilHealthy();
  }

  isolate({ nodeId }: Member): void {
    for (const other of this.members) this.network.cut(nodeId, other.nodeId);
  }
}
