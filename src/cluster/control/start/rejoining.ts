// With --rejoin, a node with an empty directory finds out by itself whether it founds a cluster, joins one, or replaces an earlier node.
//
//   meet ──▶ nobody has a cluster               a first member goes on to the founding; any other node waits
//        ──▶ a cluster without this node's id   join
//        ──▶ a cluster with an earlier node     ask for its release (../repair/release.ts), then join
//
// The earlier node's votes and log are gone. So this node never takes its place in a group: the groups first remove it, by ordinary
// changes of their members, and then add this one as a learner. A group without a majority removes nobody, and the node waits.
import { BasaltError } from "../../../base/primitives/index";
import type { Introduction } from "../../peers/index";
import { askAboutCluster } from "../level/old-releases";
import { NOT_STARTED } from "../nodes/node-row";
import { askForRelease } from "../repair/release-request";
import { joinCluster } from "./joining";
import type { Joined, JoiningOptions } from "./joining";
import { knownMember, noteMember } from "./known-cluster";

export interface RejoiningOptions extends Omit<JoiningOptions, "givesUp" | "isReturning"> {
  /** The operator wants the process to end. */
  readonly isStopping: () => boolean;
}

const AGAIN_MS = 500;
const IF_LOST =
  "If most nodes of a shard are lost for good, run `basalt recover` on a survivor. If all are, delete this node's directory, too.";

export class Rejoining {
  /** The latest reason for the wait, by the address that was asked. */
  private readonly reasons = new Map<string, string>();

  constructor(private readonly options: RejoiningOptions) {}

  /** Asks until a cluster has added this node. Resolves with undefined if the node has to meet the other first members instead. */
  async run(addresses: readonly string[]): Promise<Joined | undefined> {
    const { config, storage, scheduler, isStopping } = this.options;
    const isFirstMember = config.cluster?.has(config.nodeId) === true;
    for (;;) {
      for (const address of new Set([...addresses, knownMember(storage) || addresses[0]!])) {
        if (isStopping()) throw stoppedBeforeJoining();
        try {
          const answer = await askAboutCluster(address, this.options);
          if (!answer.isFounded) throw new BasaltError("NO_LEADER", "That node belongs to no cluster yet.");
          // The others have completed the founding while this node was down.
          if (answer.members.some((member) => this.isSelf(member))) return undefined;
          noteMember(storage, address);
          await this.releaseEarlierNode(address, answer);
          return await joinCluster([address], { ...this.options, givesUp: () => true });
        } catch (error) {
          if (!(error instanceof BasaltError) || /^(CORRUPT|OLD_RELEASE)/.test(error.code)) throw error;
          if (!isFirstMember || knownMember(storage) !== undefined) this.report(address, error.message);
        }
      }
      if (isFirstMember && knownMember(storage) === undefined) return undefined;
      await new Promise<void>((resolve) => void scheduler.after(AGAIN_MS, resolve));
    }
  }

  private isSelf({ node, incarnation }: Introduction["members"][number]): boolean {
    const { config, storage } = this.options;
    return node === config.nodeId && incarnation === storage.incarnation;
  }

  /** Rejects with a BasaltError while some group still has an earlier node with this id. */
  private async releaseEarlierNode(address: string, { clusterId, nodes }: Introduction): Promise<void> {
    const { config, introduce } = this.options;
    const earlier = nodes.find(({ node }) => node === config.nodeId);
    if (earlier === undefined || earlier.incarnation === NOT_STARTED || this.isSelf(earlier)) return;
    const { node, incarnation } = earlier;
    const record = { node, incarnation, clusterId, addresses: [address] };
    const answer = await askForRelease({ record, processNumber: 0, introduce });
    if (answer.kind === "released") return;
    const reason =
      answer.kind === "refused" ? answer.reason : `The shards are removing the earlier node ${node}.`;
    throw new BasaltError("NO_LEADER", reason);
  }

  private report(address: string, reason: string): void {
    if (this.reasons.get(address) === reason) return;
    this.reasons.set(address, reason);
    this.options.logger.warn(
      { address, reason, advice: IF_LOST },
      "this node has an empty directory, and waits until its cluster can add it",
    );
  }
}

export function stoppedBeforeJoining(): BasaltError {
  return new BasaltError("START_STOPPED", "The node was stopped before it had joined.");
}
