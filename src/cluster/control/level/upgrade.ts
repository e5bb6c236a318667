// `basalt upgrade`: raises the level of the cluster, on the leader of group 1. README.md in this folder lists the steps.
import { RELEASE } from "../../../base/config/index";
import type { Answer } from "../../peers/index";
import type { RaftGroup } from "../../../raft/host/index";
import { notLeading, refused } from "../administration/refusals";
import type { Refused } from "../administration/refusals";
import type { Needs } from "../cluster-scope";
import type { Membership } from "../membership/membership";
import { eventually } from "../membership/membership-change";
import type { Levels } from "./node-level";
import { LEVEL_ROW } from "./peer-levels";
import type { PeerLevels } from "./peer-levels";

export type LevelStatus = ReturnType<Upgrade["status"]>;

export interface UpgradeOptions extends Needs<"self" | "level" | "evaluator" | "isConnected" | "scheduler"> {
  readonly peers: PeerLevels;
  /** Group 1, and its evaluator. */
  readonly group: Pick<RaftGroup, "report">;
  readonly membership: Pick<Membership, "nodes" | "isSettled" | "addressOf">;
}

/** A node that runs answers within milliseconds. */
const ANSWER_TIMEOUT_MS = 5000;
const ASK_AGAIN_MS = 250;

export class Upgrade {
  constructor(private readonly options: UpgradeOptions) {}

  /** `highestLevel` is the highest that a node's release can run; 0 if the node is not connected. */
  status() {
    const { self, level, peers, membership, isConnected } = this.options;
    const nodes = membership.nodes.map((node) => {
      return { node, highestLevel: node === self || isConnected(node) ? peers.highestOf(node) : 0 };
    });
    return { level: level.current, nodes, release: RELEASE };
  }

  /** Answers when the cluster has the highest level of this node's release. */
  async finish(): Promise<Answer<LevelStatus>> {
    const { level, group, evaluator, membership } = this.options;
    if (!evaluator.available) return notLeading(group.report(), (node) => membership.addressOf(node));
    const refusal = level.current < level.highest ? await this.decide() : undefined;
    if (refusal !== undefined) return refusal;
    // A node that does not answer learns the level when it connects again.
    await this.silentAbout("current", this.connectedNodes);
    return { value: this.status() };
  }

  private get connectedNodes(): readonly number[] {
    return this.status().nodes.flatMap(({ node, highestLevel }) => (highestLevel === 0 ? [] : [node]));
  }

  private async decide(): Promise<Refused | undefined> {
    const { level, evaluator, membership, scheduler } = this.options;
    const unready = whyUnready(this.status(), level.highest);
    if (unready !== undefined) return refused("FAILED_PRECONDITION", unready);
    const { nodes } = membership;
    level.promise(level.highest);
    const silent = await this.silentAbout("promised", nodes);
    if (silent.length > 0) return unfinished(`No answer came from ${nodesText(silent)}.`);
    const isSettled = await eventually(scheduler, ANSWER_TIMEOUT_MS, () => membership.isSettled);
    if (!isSettled || membership.nodes.join() !== nodes.join())
      return unfinished("The members are changing.");
    if (!(await LEVEL_ROW.write(evaluator, level.highest)))
      return unfinished("The leader could not log the level.");
    level.raise(level.highest);
    return undefined;
  }

  /** Tells the other nodes this node's levels until they have followed. Returns those that have not. */
  private async silentAbout(which: keyof Levels, nodes: readonly number[]): Promise<readonly number[]> {
    const { level, peers, scheduler } = this.options;
    const silent = (): readonly number[] =>
      nodes.filter((node) => (peers.levelsOf(node)?.[which] ?? 0) < level.highest);
    for (let waitedMs = 0; waitedMs < ANSWER_TIMEOUT_MS && silent().length > 0; waitedMs += ASK_AGAIN_MS) {
      peers.report(true);
      await eventually(scheduler, ASK_AGAIN_MS, () => silent().length === 0);
    }
    return silent();
  }
}

function whyUnready({ nodes }: LevelStatus, wanted: number): string | undefined {
  const absent = nodes.filter(({ highestLevel }) => highestLevel === 0).map(({ node }) => node);
  if (absent.length > 0) {
    return `There is no connection to ${nodesText(absent)}. All nodes must run, or be removed (basalt raft remove). Nothing was changed.`;
  }
  const old = nodes.filter(({ highestLevel }) => highestLevel < wanted).map(({ node }) => node);
  if (old.length === 0) return undefined;
  return `An older release still runs on ${nodesText(old)}. Upgrade all nodes first. Nothing was changed.`;
}

function unfinished(reason: string): Refused {
  return refused(
    "ABORTED",
    `${reason} The upgrade has begun, so keep the new release, and run this command again.`,
  );
}

function nodesText(nodes: readonly number[]): string {
  return `node${nodes.length === 1 ? "" : "s"} ${nodes.join(", ")}`;
}
