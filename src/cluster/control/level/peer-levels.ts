// Keeps the levels of a cluster's nodes in step: refuses nodes whose release is too old, and follows when the level rises.
import { Layout } from "../../../base/primitives/index";
import { MetaField, metaKey } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import { inBackground } from "../background-metadata";
import type { Needs } from "../cluster-scope";
import { GroupRow } from "../group-rows";
import type { Levels, NodeLevel } from "./node-level";

export const LEVEL_ROW = new GroupRow(
  metaKey(MetaField.level),
  Layout.u32.format(1),
  "The stored level of the cluster",
);

/** The first byte tells the message from other broadcasts. */
export const LEVEL_REPORT = Layout.of({
  /** The receivers answer with their own reports. */
  wantsAnswers: Layout.flag,
  node: Layout.u64,
  promised: Layout.u32,
  current: Layout.u32,
}).format(3);

/** The levels in a hello or an introduction. Releases without levels send 0. */
export interface ToldLevels {
  /** The highest level that the sender's release can run. */
  readonly highestLevel: number;
  readonly clusterLevel: number;
}

export interface PeerLevelsOptions extends Needs<"self" | "level"> {
  readonly storage: Pick<Storage, "get">;
  /** Sends a message to the other nodes. */
  readonly tell: (message: Buffer) => void;
}

export class PeerLevels {
  /** The highest level of each node's release, by its latest hello. */
  private readonly releases = new Map<number, number>();
  private readonly reports = new Map<number, Levels>();

  constructor(private readonly options: PeerLevelsOptions) {}

  /** 0 if the node has not connected. */
  highestOf(node: number): number {
    return node === this.options.self ? this.options.level.highest : (this.releases.get(node) ?? 0);
  }

  /** Undefined if the node has not reported since it connected. */
  levelsOf(node: number): Levels | undefined {
    return node === this.options.self ? this.options.level : this.reports.get(node);
  }

  /** A member connects. Returns a sentence if it may not. */
  greeted(node: number, told: ToldLevels): string | undefined {
    const { level, self } = this.options;
    if (told.highestLevel < level.current) return tooOld(node, level.current);
    if (told.clusterLevel > level.highest) return tooOld(self, told.clusterLevel);
    this.releases.set(node, told.highestLevel);
    this.reports.delete(node);
    // The directory is marked before this connection brings the first row of that level.
    inBackground(() => level.raise(told.clusterLevel));
    return undefined;
  }

  /** Why a node may not join. An upgrade that has begun counts, so that no older node slips in before its end. */
  whyNotJoining(node: number, { highestLevel }: ToldLevels): string | undefined {
    const { promised } = this.options.level;
    return highestLevel < promised ? tooOld(node, promised) : undefined;
  }

  /** Tells the other nodes this node's levels. They follow. */
  report(wantsAnswers: boolean): void {
    const { level, self, tell } = this.options;
    tell(
      LEVEL_REPORT.toMessage({ node: self, promised: level.promised, current: level.current, wantsAnswers }),
    );
  }

  /** Returns false if the message is no report about levels. */
  receive(message: Buffer): boolean {
    const report = LEVEL_REPORT.ofMessage(message);
    if (report === undefined) return false;
    const { level } = this.options;
    this.reports.set(report.node, report);
    // A node that cannot run the level confirms nothing, so the upgrade fails.
    if (report.promised > level.highest) return true;
    inBackground(() => {
      level.promise(report.promised);
      level.raise(report.current);
    });
    if (report.wantsAnswers) this.report(false);
    return true;
  }

  /** Follows the row of group 1, in case that the leader has failed before it could tell anybody. Call this from time to time. */
  refresh(): void {
    const { level, storage } = this.options;
    if (level.current < level.promised)
      inBackground(() => level.raise(LEVEL_ROW.read(storage) ?? level.current));
  }
}

/** This node's levels, for a hello or an introduction. */
export function toldLevels(level: Pick<NodeLevel, "current" | "highest">): ToldLevels {
  return { highestLevel: level.highest, clusterLevel: level.current };
}

export function tooOld(node: number, level: number): string {
  return `Node ${node} runs a release that is too old for this cluster, which has level ${level}. Start it with the release of the other nodes.`;
}
