// Raises a directory that is below the lowest level which this release can run. It runs before the node is assembled.
//
// No row changes, because this release reads all old formats. But the old release cannot open the directory afterwards. So the
// members of a cluster first meet, and each asks all others in rounds:
//
//   a member has a level of 9 or higher      follow it
//   a member runs an old release             refuse to start
//   all members wait, as this node does      raise the level
//
// The data does not depend on the meeting: a node whose level has risen refuses every old one.
import { BasaltError, LOWEST_LEVEL, coreOf, machineOf } from "../../../base/primitives/index";
import type { ClusterRecord } from "../../../raft/host/index";
import type { Introduction } from "../../peers/index";
import type { Needs } from "../cluster-scope";
import { eventually } from "../membership/membership-change";
import { storedNodes } from "../nodes/node-directory";
import { NOT_STARTED } from "../nodes/node-row";
import { Bans } from "../recovery/bans";
import type { Introduce } from "../repair/release-request";
import type { Surroundings } from "../surroundings";
import { noteFirstLevel } from "./first-level";
import { MIGRATION_WAITS, oldRelease, runsOldRelease, strangersQuestion } from "./old-releases";
import { tooOld } from "./peer-levels";

/** The port for other nodes, while it takes only introductions. */
export interface MeetingPort {
  /** The address that other nodes are given. */
  readonly address: string;
  readonly introduce: Introduce;
  close(): Promise<void>;
}

/** `answer` replies to each introduction. */
export type OpenMeetingPort = (
  clusterId: string,
  answer: (other: Introduction, purpose: "meet" | "join") => Introduction,
) => Promise<MeetingPort>;

export interface MigrationOptions extends Surroundings, Needs<"config" | "level"> {
  readonly record: ClusterRecord;
  readonly openMeetingPort: OpenMeetingPort;
  /** The operator wants the process to end. */
  readonly isStopping: () => boolean;
}

const AGAIN_MS = 200;
const LOG_EVERY_MS = 10_000;
const IF_LOST =
  "Start them with this release. If one of them or its data is lost for good, start the others with the old release, and remove it first (basalt raft remove). If most are lost, use `basalt recover` of commit dbb9d3d1.";

export class Migration {
  /** The other machines. */
  private readonly members: readonly number[];
  /** By node. A member that has moved, or has joined while this node was down, tells its address when it asks. */
  private readonly addresses = new Map<number, string>();
  /** Why addresses have shown no member in the latest round. */
  private readonly reasons = new Set<string>();

  constructor(private readonly options: MigrationOptions) {
    const { config, storage, record } = options;
    const bans = new Bans(storage);
    // The founders have no rows at first. A node that has joined was told all members.
    const isFounder = record.founders.get(config.nodeId) === storage.incarnation;
    const members = new Set(isFounder ? record.founders.keys() : []);
    const rows = storedNodes(storage);
    for (const row of rows) {
      const hasLeft = row.isRemoved || row.isLeaving || row.incarnation === NOT_STARTED || bans.has(row);
      if (hasLeft) members.delete(row.node);
      else members.add(row.node);
    }
    this.members = [...members].filter((node) => node !== config.nodeId && coreOf(node) === 1);
    for (const { node, address } of rows) if (this.members.includes(node)) this.addresses.set(node, address);
  }

  /** Rejects with a BasaltError. The directory is unchanged then. */
  async run(): Promise<void> {
    const { config, storage, level } = this.options;
    // A further core starts after core 1 has migrated, and learns the exact level from it.
    const target = coreOf(config.nodeId) > 1 ? LOWEST_LEVEL : await this.meet();
    if (this.members.some((node) => node !== machineOf(config.nodeId))) noteFirstLevel(storage, level.stored);
    level.raise(target);
  }

  /** Resolves with the cluster's new level. */
  private async meet(): Promise<number> {
    const { record, clock, scheduler, logger, openMeetingPort, isStopping } = this.options;
    const port = await openMeetingPort(record.clusterId, (other, purpose) => this.answer(other, purpose));
    try {
      for (let logMs = 0; !isStopping(); await eventually(scheduler, AGAIN_MS, isStopping)) {
        const answers = await this.askAll(port);
        const missing = this.members.filter((node) => !answers.some((answer) => answer.node === node));
        const target = this.targetOf(answers, missing);
        if (target !== undefined) return target;
        if (clock.monotonicMs() < logMs) continue;
        logMs = clock.monotonicMs() + LOG_EVERY_MS;
        logger.warn(
          { missing, reasons: [...this.reasons], advice: IF_LOST },
          "the data is from an old release: waiting for all members, to migrate it together",
        );
      }
    } finally {
      await port.close();
    }
    throw new BasaltError(
      "START_STOPPED",
      "The node was stopped before all members had met. Nothing was changed.",
    );
  }

  private targetOf(answers: readonly Introduction[], missing: readonly number[]): number | undefined {
    const { highest } = this.options.level;
    const reached = Math.max(...answers.map(({ clusterLevel }) => clusterLevel));
    if (reached > highest) throw new BasaltError("OLD_RELEASE", tooOld(this.options.config.nodeId, reached));
    if (reached >= LOWEST_LEVEL) return reached;
    const old = answers.find(runsOldRelease);
    if (old !== undefined) throw oldRelease(old);
    if (missing.length > 0) return undefined;
    return Math.min(highest, ...answers.map(({ highestLevel }) => highestLevel));
  }

  /** Returns the answers of this cluster's nodes. */
  private async askAll(port: MeetingPort): Promise<Introduction[]> {
    const { config, storage, record } = this.options;
    const own = {
      node: config.nodeId,
      incarnation: storage.incarnation,
      address: port.address,
      redisAddress: "",
    };
    const question = { ...strangersQuestion(this.options), nodes: [own] };
    const hints = [...this.addresses.values(), ...this.members.map((node) => config.cluster?.get(node))];
    this.reasons.clear();
    const asked = [...new Set([...hints, config.join])].map(async (address) => {
      try {
        if (address === undefined) return [];
        const answer = await port.introduce(address, "meet", question);
        if (answer.clusterId === record.clusterId) return [answer];
        this.reasons.add(`The node at ${address} does not have this cluster's data.`);
      } catch (error) {
        if (!(error instanceof BasaltError) || error.code === "NODE_REMOVED") throw error;
        this.reasons.add(error.message);
      }
      return [];
    });
    return (await Promise.all(asked)).flat();
  }

  private answer(other: Introduction, purpose: "meet" | "join"): Introduction {
    const { record, level } = this.options;
    if (purpose === "join") throw new BasaltError("NO_LEADER", MIGRATION_WAITS);
    for (const { node, address } of other.nodes)
      if (other.clusterId === record.clusterId || this.members.includes(node))
        this.addresses.set(node, address);
    const { clusterId, shards } = record;
    return {
      ...strangersQuestion(this.options),
      clusterId,
      shards,
      isFounded: true,
      clusterLevel: level.stored,
    };
  }
}
