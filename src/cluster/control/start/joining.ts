// A new node asks a running cluster to add it.
import { BasaltError, coreOf } from "../../../base/primitives/index";
import type { Introduction } from "../../peers/index";
import type { Needs } from "../cluster-scope";
import type { NodeRow } from "../nodes/node-row";
import type { ClusterRecord } from "../../../raft/host/index";
import { askAboutCluster, strangersQuestion } from "../level/old-releases";
import { addressOf } from "../addresses";
import type { Introduce } from "../repair/release-request";
import type { Surroundings } from "../surroundings";

export interface JoiningOptions extends Surroundings, Needs<"config" | "level"> {
  /** The port on which this node will listen for others. */
  readonly port: number;
  readonly introduce: Introduce;
  /** The node returns after a repair, so it gets a vote only if it had one. */
  readonly isReturning?: boolean;
  /** Asked after each failed attempt. Without it, the node gives up after a timeout. */
  readonly givesUp?: () => boolean;
}

export interface Joined {
  readonly record: ClusterRecord;
  /** The other nodes, with the addresses at which this node finds them. */
  readonly nodes: readonly NodeRow[];
  /** The id of the first group that is founded after the joining. 0 if the leader's release does not tell it. */
  readonly nextGroup: number;
}

/** The cluster may just be starting, or electing a leader. */
const TIMEOUT_MS = 20_000;
const AGAIN_MS = 500;

/** Resolves when a node at one of the `addresses`, or the leader that it knows, has made this node a learner. Rejects with a BasaltError. */
export async function joinCluster(addresses: readonly string[], options: JoiningOptions): Promise<Joined> {
  const { config, port, storage, logger } = options;
  const { incarnation } = storage;
  const node = config.nodeId;
  const address = config.cluster?.get(node) ?? addressOf(config.peerHost ?? config.advertiseHost, port);
  const own = { node, incarnation, address, redisAddress: "" };
  const introduction: Introduction = {
    ...strangersQuestion(options),
    nodes: [own],
    repair: options.isReturning === true ? "return" : undefined,
  };
  logger.info({ address: addresses.join(", ") }, "asking the cluster to add this node");
  const {
    clusterId,
    members,
    shards,
    nodes,
    clusterLevel,
    nextGroup = 0,
  } = await persistently(async (attempt) => {
    const member = addresses[attempt % addresses.length]!;
    await askAboutCluster(member, options);
    return options.introduce(member, "join", introduction);
  }, options);
  logger.info({ cluster: clusterId, nodes: nodes.map((one) => one.node) }, "the cluster has added this node");
  options.level.begin(clusterLevel);
  const founders = new Map(members.map((founder) => [founder.node, founder.incarnation]));
  return {
    record: { clusterId, founders, shards, incarnation, isFounded: true },
    nodes: nodes.map((other) => ({ ...other, isRemoved: false, isLeaving: false, becomesVoter: false })),
    nextGroup,
  };
}

/** Asks again while the cluster cannot answer. A refusal is final. */
async function persistently(
  ask: (attempt: number) => Promise<Introduction>,
  { config, clock, scheduler, givesUp }: JoiningOptions,
): Promise<Introduction> {
  // Core 1 is a member, so the address is right. A core that gave up would stop its whole server.
  const endMs =
    config.core !== undefined && coreOf(config.nodeId) > 1 ? Infinity : clock.monotonicMs() + TIMEOUT_MS;
  for (let attempt = 0; ; attempt++) {
    try {
      return await ask(attempt);
    } catch (error) {
      const isPassing =
        error instanceof BasaltError && ["NO_LEADER", "NODE_UNREACHABLE"].includes(error.code);
      if (!isPassing || (givesUp?.() ?? clock.monotonicMs() >= endMs)) throw error;
    }
    await new Promise<void>((resolve) => void scheduler.after(AGAIN_MS, resolve));
  }
}
