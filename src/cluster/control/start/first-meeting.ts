// The first members of a cluster meet over the network. raft/host/identity/founding.ts has the rules.
import { BasaltError, LOWEST_LEVEL, errorText } from "../../../base/primitives/index";
import type { Introduction as IntroductionMessage } from "../../peers/index";
import { Founding } from "../../../raft/host/index";
import type { ClusterRecord, Introduction } from "../../../raft/host/index";
import type { ClusterScope } from "../cluster-scope";
import { noteFoundedLevel } from "../level/node-level";
import type { NodeLevel } from "../level/node-level";
import { MIGRATION_WAITS, oldRelease, runsOldRelease } from "../level/old-releases";
import { toldLevels } from "../level/peer-levels";
import { noteFirstFactor } from "../replicas/replica-rows";
import { badOption, syncRecord } from "./cluster-start";
import type { Addresses, ClusterStart } from "./cluster-start";
import { knownMember, noteMember } from "./known-cluster";
import { eventually } from "../membership/membership-change";

const MEET_AGAIN_MS = 100;
/** How long the log keeps quiet about first members that are only slow to start. */
const TIMEOUT_MS = 2000;
/** With --rejoin, a first member listens this long before it founds. Members that --cluster does not name look for it once a second. */
const LISTEN_MS = 3000;

export interface FirstMeetingOptions extends ClusterScope {
  /** The number of groups of this node. */
  readonly shards: number;
  readonly start: ClusterStart;
}

/** Sends an introduction to an address, and returns the answer. Rejects with a BasaltError. */
type Introduce = (address: string, introduction: IntroductionMessage) => Promise<IntroductionMessage>;

export class FirstMeeting {
  private readonly founding: Founding;
  /** Problems that were logged. */
  private readonly problems = new Set<string>();
  /** The level that each other first member can run, or at which it has founded the cluster. */
  private readonly levels = new Map<number, number>();
  private isOver = false;
  /** With --rejoin, the node takes no part in a founding before this time. */
  private listensUntilMs = Infinity;

  constructor(private readonly options: FirstMeetingOptions) {
    const { config, shards, start, storage, level } = options;
    const founders = start.kind === "founding" ? start.addresses.keys() : start.record.founders.keys();
    this.founding = new Founding({
      node: config.nodeId,
      incarnation: storage.incarnation,
      members: [...founders],
      shards,
      stored: start.kind === "founding" ? start.stored : start.record,
      sync: (record) => {
        const others = [...record.founders.keys()].flatMap((node) => this.levels.get(node) ?? []);
        if (record.isFounded) {
          level.begin(Math.min(level.highest, ...others));
          noteFoundedLevel(storage, level.current);
          noteFirstFactor(config, storage, record.founders.size);
        }
        syncRecord(storage, record);
      },
    });
  }

  /**
   * Meets the first members until they have founded the cluster. Returns undefined if `end` was called before. Rejects with
   * a BasaltError if this node cannot be part of the cluster.
   */
  async found(addresses: Addresses, introduce: Introduce): Promise<ClusterRecord | undefined> {
    const { config, logger, clock, scheduler, storage } = this.options;
    const { founding } = this;
    const others = [...addresses].flatMap(([id, address]) => (id === config.nodeId ? [] : address));
    const startMs = clock.monotonicMs();
    this.listensUntilMs = startMs + LISTEN_MS;
    let hasWaited = false;
    for (;;) {
      const known = knownMember(storage);
      for (const address of known ? [known, ...others] : others) await this.meet(address, introduce);
      if (founding.cluster !== undefined || this.isOver) break;
      if (!hasWaited && clock.monotonicMs() - startMs > TIMEOUT_MS + (this.rejoins ? LISTEN_MS : 0)) {
        hasWaited = true;
        logger.info({ missing: founding.missing }, "waiting for the other first members of the cluster");
      }
      await eventually(scheduler, MEET_AGAIN_MS, () => this.isOver);
      // The storage may be closed by now.
      if (this.isOver) break;
    }
    const { cluster } = founding;
    if (cluster !== undefined) {
      logger.info({ cluster: cluster.clusterId, members: [...addresses.keys()] }, "the cluster is founded");
    }
    return cluster;
  }

  end(): void {
    this.isOver = true;
  }

  /** Another first member has introduced itself. Returns the answer. */
  hear(other: IntroductionMessage): IntroductionMessage {
    const refusal = this.take(other);
    if (this.rejoins && refusal?.isFinal === true) {
      // The id is the same if the others have just completed this node's own founding.
      if (other.clusterId !== this.introduction.clusterId)
        noteMember(this.options.storage, other.nodes[0]?.address ?? "");
    } else if (refusal !== undefined) {
      this.report(refusal.reason, { node: other.node });
    }
    return this.introduction;
  }

  private get rejoins(): boolean {
    return this.options.config.rejoin === "yes";
  }

  private get mayFound(): boolean {
    const { clock, storage } = this.options;
    return (
      !this.rejoins || (clock.monotonicMs() >= this.listensUntilMs && knownMember(storage) === undefined)
    );
  }

  private get introduction(): IntroductionMessage {
    return messageOf(this.founding.introduction, this.options.level);
  }

  private take(other: IntroductionMessage): ReturnType<Founding["hear"]> {
    // A node that names no first members only asks whether there is a cluster (rejoining.ts).
    if (!other.isFounded && other.members.length === 0) return undefined;
    if (!other.isFounded && this.founding.cluster === undefined && !this.mayFound) return undefined;
    const level = other.isFounded ? other.clusterLevel : other.highestLevel;
    if (level < LOWEST_LEVEL)
      return { reason: runsOldRelease(other) ? oldRelease(other).message : MIGRATION_WAITS, isFinal: false };
    this.levels.set(other.node, level);
    return this.founding.hear(introductionOf(other));
  }

  private async meet(address: string, introduce: Introduce): Promise<void> {
    let answer: IntroductionMessage;
    try {
      answer = await introduce(address, this.introduction);
    } catch (error) {
      // A node that has not started yet is no problem.
      const isDown = error instanceof BasaltError && error.code === "NODE_UNREACHABLE";
      if (!isDown) this.report(errorText(error), { address });
      return;
    }
    if (runsOldRelease(answer)) throw oldRelease(answer);
    // A cluster that waits for its migration exists all the same, so this node must not found another.
    if (this.rejoins && answer.isFounded && answer.clusterLevel < LOWEST_LEVEL)
      noteMember(this.options.storage, address);
    const refusal = this.take(answer);
    if (refusal?.isFinal === true) {
      if (!this.rejoins) throw badOption(refusal.reason);
      noteMember(this.options.storage, address);
      const reason = `Node ${answer.node} belongs to a cluster already. This node starts again, and joins it.`;
      throw new BasaltError("CLUSTER_EXISTS", reason);
    }
    if (refusal !== undefined) this.report(refusal.reason, { address });
  }

  private report(reason: string, node: object): void {
    if (this.problems.has(reason)) return;
    this.problems.add(reason);
    this.options.logger.warn({ ...node, reason }, "a first member of the cluster is not accepted");
  }
}

export function messageOf(introduction: Introduction, level: NodeLevel): IntroductionMessage {
  const members = [...introduction.members].map(([node, incarnation]) => {
    return { node, incarnation, address: "", redisAddress: "" };
  });
  return { ...introduction, members, nodes: [], ...toldLevels(level) };
}

function introductionOf(message: IntroductionMessage): Introduction {
  return {
    ...message,
    members: new Map(message.members.map(({ node, incarnation }) => [node, incarnation])),
  };
}
