// The operator of a run: adds new nodes, and replaces nodes that have lost their data.
//
//   a disk is lost        the node comes back with an empty directory, an old copy of it, or a checkpoint
//   the cluster refuses   otherwise the node could vote a second time, or miss entries that it had acknowledged
//   the operator          removes the node, and lets it join again with an empty directory
//   the node              gets a snapshot or the log as a learner, and then a vote
//
// A node with --rejoin, or whose files are only damaged, needs no operator. It asks for its removal itself.
import { assert } from "../../../../src/base/primitives/index";
import type { BasaltError } from "../../../../src/base/primitives/index";
import { LOG_ENDS } from "../../../../src/cluster/control/nodes/log-ends";
import type { LogEnd } from "../../../../src/cluster/control/nodes/log-ends";
import { presentGroups } from "../../../../src/database/routing/index";
import { decodeConfiguration } from "../../../../src/raft/host/configuration-record";
import { MetaField, metaKey, u32String } from "../../../../src/storage/engine/index";
import { MemoryDisk } from "../../storage/memory-disk";
import type { ClusterNode } from "../nodes/cluster-node";
import { GROUP } from "../nodes/cluster-process";
import { addressOfNode } from "../nodes/node-links";
import { Actor } from "../simulated-cluster";

const INTERVAL_MS = 3000;
const AGAIN_MS = 300;
const LONG_ABSENCE_MS = [2000, 5000] as const;
const MIN_VOTERS = 3;
const COPY = "copy";
/** A node that cannot reach the cluster gives up for now. Every other refusal is final. */
const PASSING = ["NODE_UNREACHABLE", "NO_LEADER"];

export class ClusterOperator extends Actor {
  readonly figures = {
    "new nodes": 0,
    "lost disks": 0,
    rejoins: 0,
    "losses beside a lagging node": 0,
    "second losses": 0,
  };
  /** The node whose disk was lost, until it has a vote again. */
  private lost: ClusterNode | undefined;
  /** Whether that node is being removed. It may not start meanwhile, because it could join again by itself. */
  private isRemoving = false;
  /** A node that has never started. */
  newcomer: ClusterNode | undefined;
  /** The node that joins, until it has a vote. */
  private joining: ClusterNode | undefined;
  /** All nodes must have synced the log of each group up to here before the next disk may be lost. */
  private readonly safeIndexes = new Map<number, number>();

  start(mainMs: number): void {
    const { world, random } = this;
    world.agenda.after(Math.min(INTERVAL_MS, mainMs / 3) * (0.3 + random.fraction() * 1.4), () => {
      if (this.joining === undefined && this.lost === undefined) {
        if (this.newcomer !== undefined && (this.isCalm || random.chance(0.4)))
          this.addNewcomer(this.newcomer);
        else if (!this.isCalm) this.loseDisk();
      }
      // Like a file system's snapshot: the copy has the incarnation of the original.
      for (const { disk } of world.nodes) if (random.chance(0.4)) disk.addCheckpoint(COPY, 1, disk.data);
      this.start(mainMs);
    });
  }

  get hasEnded(): boolean {
    return (this.newcomer ?? this.joining ?? this.lost) === undefined;
  }

  /** Another node has accepted a connection of this one. */
  admitted(node: ClusterNode): void {
    assert(node !== this.lost, `node ${node.nodeId} is let in, although it has lost its disk`);
  }

  mayStart(node: ClusterNode): boolean {
    return node !== this.newcomer && (!this.isRemoving || node !== this.lost);
  }

  /** A node could not become a member, so its process ends. The operator starts it again if that may help. */
  expelled(node: ClusterNode, error: BasaltError): void {
    const { world } = this;
    const isPassing =
      PASSING.includes(error.code) || (error.code === "CLUSTER_EXISTS" && world.swarm.has("rejoins"));
    if (!isPassing && node !== this.lost) throw error;
    world.agenda.after(0, () => {
      if (!node.isUp) return;
      world.note(`n${node.nodeId}: exits: ${error.message}`);
      node.crash("kill");
      if (isPassing) world.startLater(node, AGAIN_MS);
    });
  }

  // ── Newcomers ─────────────────────────────────────────────────────────────────────────────────────────────────────

  private addNewcomer(node: ClusterNode): void {
    this.newcomer = undefined;
    this.figures["new nodes"]++;
    this.join(node);
  }

  private othersThan(node: ClusterNode): ClusterNode[] {
    return this.world.nodes.filter((each) => each !== node && each !== this.newcomer);
  }

  private join(node: ClusterNode): void {
    const { random, world } = this;
    const contact = random.pick(this.othersThan(node)).nodeId;
    world.note(`n${node.nodeId}: joins through n${contact}`);
    node.configure({ ...node.config, cluster: undefined, shards: undefined, join: addressOfNode(contact) });
    this.joining = node;
    world.startLater(node, 0);
    for (const ms of [50, 500]) world.faults.strikeWithin(ms);
    this.awaitVote(node);
  }

  private awaitVote(node: ClusterNode): void {
    const { world } = this;
    if (
      node === this.lost ||
      node.process?.cluster.replicaControl.votingNodes.includes(node.nodeId) !== true ||
      !this.isSafe
    )
      return world.agenda.after(AGAIN_MS, () => this.awaitVote(node));
    world.note(`n${node.nodeId}: has a vote`);
    for (const [id, { raft }] of world.records.groups) this.safeIndexes.set(id, raft.committed.lastIndex);
    this.joining = undefined;
  }

  // ── Replacements ──────────────────────────────────────────────────────────────────────────────────────────────────

  private loseDisk(): void {
    const { random, world } = this;
    const node = random.pick(world.nodes);
    if (!this.isSafe || !node.isUp) return;
    if (world.swarm.has("rejoins")) return world.agenda.begin(() => this.rejoin(node));
    if (random.chance(0.3)) return this.damageFiles(node);
    const [loss, disk] = this.diskAfterLoss(node);
    world.note(`n${node.nodeId}: loses its disk and comes back with ${loss}`);
    node.crash("powerLoss");
    node.disk = disk;
    this.lost = node;
    this.figures["lost disks"]++;
    // In a long absence, often another node begins to lead and writes down how far the members are.
    const awayMs = random.chance(0.5) ? random.between(5, 400) : random.between(...LONG_ABSENCE_MS);
    world.startLater(node, awayMs);
    world.agenda.after(random.pick([0, awayMs + 100, awayMs + 1000, awayMs + 4000]), () => this.remove(node));
  }

  /** If one node lags, another may have the only copy of the latest writes, and be down as well. */
  private async rejoin(node: ClusterNode): Promise<void> {
    const { random, world, figures } = this;
    const { agenda, network, nodes } = world;
    const [lagging, down] = random.shuffle(this.othersThan(node));
    this.joining = node;
    if (random.chance(0.5)) {
      world.note(`n${lagging!.nodeId}: lags`);
      figures["losses beside a lagging node"]++;
      for (const { nodeId } of nodes) network.cut(nodeId, lagging!.nodeId);
      await agenda.sleep(random.between(200, 2500));
      for (const { nodeId } of nodes) network.heal(nodeId, lagging!.nodeId);
    }
    if (random.chance(0.4)) this.cutPower(down!, 4000);
    this.loseVolume(node);
    this.isRemoving = random.chance(0.15);
    if (this.isRemoving) return this.remove(node);
    while (random.chance(0.5)) {
      await agenda.sleep(random.between(0, 2500));
      if (random.chance(0.6)) this.cutPower(node, 10);
      else {
        figures["second losses"]++;
        this.loseVolume(node);
      }
    }
    this.awaitVote(node);
  }

  private cutPower(node: ClusterNode, maxMs: number): void {
    this.world.note(`n${node.nodeId}: loses power`);
    if (node.isUp) node.crash("powerLoss");
    this.world.startLater(node, this.random.between(1, maxMs));
  }

  private loseVolume(node: ClusterNode): void {
    const { nodeId } = node;
    this.cutPower(node, 400);
    this.world.note(`n${nodeId}: loses its volume`);
    [node.disk, this.lost] = [new MemoryDisk(), node];
    node.onMember = (): void => {
      [node.onMember, this.lost] = [undefined, undefined];
      this.figures.rejoins++;
      for (const [id, { raft }] of this.world.records.groups) {
        raft.claims.forget(nodeId);
        for (const { status, replicaConfiguration } of this.world.replicasOf(id).map(({ group }) => group))
          if (status.leading && status.appliedIndex >= (raft.changes.at(-1) ?? 0))
            assert(
              !replicaConfiguration.voters.includes(nodeId),
              `empty node ${nodeId} has a vote in group ${id}`,
            );
      }
    };
  }

  private damageFiles(node: ClusterNode): void {
    const { agenda } = this.world;
    const member = node.process?.cluster.standing.record;
    if (member === undefined || member.addresses.length === 0) return;
    this.world.note(`n${node.nodeId}: finds its log damaged`);
    node.crash("kill");
    node.disk = new MemoryDisk();
    this.lost = node;
    this.isRemoving = true;
    this.figures["lost disks"]++;
    agenda.begin(async () => {
      await node.awaitRelease(member);
      agenda.after(0, () => this.replace(node));
    });
  }

  /** Whether each group survives the loss of a disk. */
  private get isSafe(): boolean {
    const { leader, replicasOf, nodes } = this.world;
    const survives = (id: number): boolean => {
      const leading = replicasOf(id).find(({ group }) => group.status.leading)?.group;
      const { voters = [], votersOutgoing = [] } = leading?.configuration ?? {};
      const hasSynced = (voter: number): boolean => {
        const log = nodes[voter - 1]!.disk.syncedLogs.get(id);
        if (log?.configuration === undefined || log.lastIndex < (this.safeIndexes.get(id) ?? 1)) return false;
        // Until it knows that the third voter's promotion is committed, it needs both others.
        return decodeConfiguration(log.configuration).state.voters.length >= MIN_VOTERS;
      };
      return (
        voters.length >= MIN_VOTERS &&
        (votersOutgoing.length || MIN_VOTERS) >= MIN_VOTERS &&
        voters.every(hasSynced)
      );
    };
    return leader !== undefined && presentGroups(leader.shards.routes.catalog).every(survives);
  }

  private diskAfterLoss(node: ClusterNode): readonly [string, MemoryDisk] {
    const copy = node.disk.checkpoints.get(COPY);
    const kind = this.random.pick(["empty", "copy", "copy", "copy", "checkpoint"]);
    if (copy === undefined || kind === "empty") return ["an empty directory", new MemoryDisk()];
    if (kind === "checkpoint") return ["a checkpoint", copy];
    if (!this.isKnownToBeOld(node, copy)) return ["an empty directory", new MemoryDisk()];
    copy.isCheckpoint = false;
    return ["an old copy of its directory", copy];
  }

  /**
   * A copy is refused because other members know that the node had acknowledged more. A copy of the last second, or one that
   * meets a member which lags that far behind, cannot be told from the original.
   */
  private isKnownToBeOld(owner: ClusterNode, copy: MemoryDisk): boolean {
    const copiedIndex = copy.syncedLogs.get(GROUP)?.lastIndex ?? 0;
    return this.othersThan(owner).every(({ disk }) => {
      const row = disk.data.get(u32String(GROUP) + metaKey(MetaField.logEnds));
      const ends = row === undefined ? [] : LOG_ENDS.decode(row);
      const isOwn = (end: LogEnd): boolean =>
        end.node === owner.nodeId && end.incarnation === copy.incarnation;
      return ends.some((end) => isOwn(end) && end.index > copiedIndex);
    });
  }

  /** Removes the node as `basalt raft remove` does, as often as necessary. Then it joins with an empty directory. */
  private remove(node: ClusterNode): void {
    const { agenda, leader } = this.world;
    const again = (): void => agenda.after(AGAIN_MS, () => this.remove(node));
    if (leader === undefined) return again();
    assert(leader.node !== node, "a node that was refused does not lead");
    this.isRemoving = true;
    if (node.isUp) node.crash("kill");
    // A request that is still waiting would remove the new node, too. So there is one at a time.
    agenda.begin(async () => {
      const { administration } = leader.peers.administered;
      const answer = await leader.life.call(() =>
        administration.remove(GROUP, { id: node.nodeId, previousIndex: 0 }),
      );
      if (answer === undefined || ("refusal" in answer && answer.refusal.status !== "NOT_FOUND")) again();
      else agenda.after(0, () => this.replace(node));
    });
  }

  private replace(node: ClusterNode): void {
    this.lost = undefined;
    this.isRemoving = false;
    this.world.note(`n${node.nodeId}: was removed`);
    for (const { raft } of this.world.records.groups.values()) raft.claims.forget(node.nodeId);
    node.disk = new MemoryDisk();
    this.join(node);
  }
}
