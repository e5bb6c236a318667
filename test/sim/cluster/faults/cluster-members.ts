// Changes the group's members now and then, through the current leader. Voters become learners or leave, and come back:
// one at a time, or several at once through a joint configuration. At the end all nodes become voters again.
import { assert } from "../../../../src/base/primitives/index";
import type { SeededRandom } from "../../../../src/base/primitives/index";
import { ConfChangeTransition, ConfChangeType } from "../../../../src/raft/core/index";
import type { ConfChange, ConfState } from "../../../../src/raft/core/index";
import { Actor } from "../simulated-cluster";

/** The role that a node should have in the group. */
type Part = "voter" | "learner" | "none";

const INTERVAL_MS = 3000;
const AGAIN_MS = 250;
/** With fewer voters, most faults would stop the group. */
const MIN_VOTERS = 2;

export class ClusterMembers extends Actor {
  readonly figures = { "changes of members": 0 };

  start(): void {
    this.world.agenda.after(INTERVAL_MS * (0.4 + this.random.fraction() * 1.2), () => {
      if (this.isCalm) return;
      this.change(this.randomParts());
      this.start();
    });
  }

  /** All nodes become voters again. */
  override calm(): void {
    this.isCalm = true;
    // An earlier proposal may still take effect, so this keeps looking.
    if (!this.hasEnded) this.change(new Map(this.world.nodes.map(({ nodeId }) => [nodeId, "voter"])));
    this.world.agenda.after(AGAIN_MS, () => this.calm());
  }

  /** Whether all nodes are running and know that all of them are voters. */
  get hasEnded(): boolean {
    const { nodes } = this.world;
    return nodes.every(({ process }) => {
      if (process === undefined) return false;
      const { voters, votersOutgoing } = process.group.configuration;
      return voters.length === nodes.length && votersOutgoing.length === 0;
    });
  }

  private randomParts(): Map<number, Part> {
    const { random, world } = this;
    const parts = new Map<number, Part>();
    const order = random.shuffle(world.nodes.map(({ nodeId }) => nodeId));
    const voters = random.between(MIN_VOTERS, order.length);
    order.forEach((nodeId, at) =>
      parts.set(nodeId, at < voters ? "voter" : random.pick(["learner", "none"])),
    );
    return parts;
  }

  private change(parts: ReadonlyMap<number, Part>): void {
    const { leader } = this.world;
    if (leader === undefined) return;
    const { random, world } = this;
    const { configuration } = leader.group;
    // A joint configuration that was not left must be left first.
    const change =
      configuration.votersOutgoing.length > 0 ? LEAVE_JOINT : this.changeTo(configuration, parts, random);
    if (change === undefined) return;
    leader.life.post(0, () => {
      const outcome = leader.group.proposeConfChange(change);
      const text = change.changes.map(({ type, nodeId }) => `${CHANGE_NAMES[type]} n${nodeId}`).join(", ");
      world.note(
        `n${leader.node.nodeId}: ${text === "" ? "leave the joint configuration" : text}: ${outcome}`,
      );
      if (outcome === "proposed") this.figures["changes of members"]++;
    });
  }

  /**
   * Makes a change towards the wanted roles: all differences at once, or one of them. Returns undefined if nothing
   * differs, or if too few voters would remain.
   */
  private changeTo(
    { voters, learners }: ConfState,
    parts: ReadonlyMap<number, Part>,
    random: SeededRandom,
  ): ConfChange | undefined {
    const { addNode, addLearnerNode, removeNode } = ConfChangeType;
    const changes: ConfChange["changes"][number][] = [];
    for (const [nodeId, part] of parts) {
      const now: Part = voters.includes(nodeId) ? "voter" : learners.includes(nodeId) ? "learner" : "none";
      if (now === part) continue;
      changes.push({
        nodeId,
        type: part === "voter" ? addNode : part === "learner" ? addLearnerNode : removeNode,
      });
    }
    if (changes.length === 0) return undefined;
    const chosen = random.chance(0.5) ? [random.pick(changes)] : changes;
    const { auto, jointImplicit, jointExplicit } = ConfChangeTransition;
    const transition = this.isCalm ? auto : random.pick([auto, auto, jointImplicit, jointExplicit]);
    const after = new Set(voters);
    for (const { type, nodeId } of chosen) {
      if (type === addNode) after.add(nodeId);
      else after.delete(nodeId);
    }
    if (after.size < MIN_VOTERS) return undefined;
    assert(chosen.length > 0, "a change changes something");
    return { transition, changes: chosen, context: null };
  }
}

const LEAVE_JOINT: ConfChange = { transition: ConfChangeTransition.auto, changes: [], context: null };

const CHANGE_NAMES: Readonly<Record<ConfChangeType, string>> = {
  [ConfChangeType.addNode]: "add",
  [ConfChangeType.removeNode]: "remove",
  [ConfChangeType.updateNode]: "update",
  [ConfChangeType.addLearnerNode]: "add as learner",
};
