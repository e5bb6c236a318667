// The level of the cluster, as this node's data directory records it. README.md in this folder explains both numbers.
import {
  BasaltError,
  HIGHEST_LEVEL,
  LOWEST_LEVEL,
  Layout,
  StoredFormat,
} from "../../../base/primitives/index";
import type { ClusterLevel, LaidOut } from "../../../base/primitives/index";
import type { Logger } from "../../../base/observability/index";
import { u32String } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";

const RECORD = "level";
/** Releases that know no levels refuse every directory whose format is not 1. */
const DIRECTORY_FORMAT = "format-version";
const FORMAT_WITH_LEVELS = u32String(2);

const FIELDS = Layout.of({
  /** No release below this level can open the directory. */
  promised: Layout.u32,
  /** The cluster has reached this level. It is never above `promised`. */
  current: Layout.u32,
});
export type Levels = LaidOut<typeof FIELDS>;
export const LEVELS = new StoredFormat(
  FIELDS.format(1),
  "The level of the data directory",
  "CORRUPT_METADATA",
);
/** The levels of a directory without a record: a new one, or one of the first release. */
const UNRECORDED: Levels = { promised: 1, current: 1 };

export class NodeLevel implements ClusterLevel {
  private levels: Levels;
  /** Whether this node is the cluster's only one, and no other is about to join. Set by the cluster, if there is one. */
  isAlone: () => boolean = () => true;
  /** Whether the first members have met. Set by the cluster, too. */
  isFounded: () => boolean = () => true;

  /** Throws BasaltError DIR_FORMAT if the directory needs a later release. */
  constructor(
    private readonly storage: Pick<Storage, "readMetadata" | "writeMetadata">,
    private readonly logger: Pick<Logger, "info">,
    /** The highest level of this release. The simulator also runs the release before. */
    readonly highest = HIGHEST_LEVEL,
  ) {
    const record = storage.readMetadata(RECORD);
    this.levels = record === undefined ? UNRECORDED : LEVELS.decode(record);
    if (this.promised > highest) {
      throw new BasaltError(
        "DIR_FORMAT",
        `The data directory has level ${this.promised}, but this release can run level ${highest} at most. Use the release that wrote it, or a later one.`,
      );
    }
  }

  get current(): number {
    return Math.max(LOWEST_LEVEL, this.stored);
  }

  /** Below `current` until the node has founded, joined or migrated its cluster. */
  get stored(): number {
    return this.levels.current;
  }

  get isKnown(): boolean {
    return this.isFounded();
  }

  get promised(): number {
    return this.levels.promised;
  }

  use(level: number): boolean {
    if (level > this.current && this.isAlone()) this.raise(level);
    return level <= this.current;
  }

  /** From now on, only releases that can run `level` open the directory. */
  promise(level: number): void {
    if (level > this.promised) this.sync({ promised: level, current: this.stored });
  }

  /** The cluster has reached `level`. */
  raise(level: number): void {
    if (level <= this.stored) return;
    this.begin(level);
    this.logger.info(
      { clusterLevel: level },
      "the level has risen: older releases cannot open this directory",
    );
  }

  /** The same for a node that founds or joins a cluster. That is no news for the log. */
  begin(level: number): void {
    if (level > this.stored) this.sync({ promised: Math.max(level, this.promised), current: level });
  }

  private sync(levels: Levels): void {
    // In the other order, a crash could leave a promise that old releases do not see.
    if (this.levels === UNRECORDED) this.storage.writeMetadata(DIRECTORY_FORMAT, FORMAT_WITH_LEVELS);
    this.storage.writeMetadata(RECORD, LEVELS.encode(levels));
    this.levels = levels;
  }
}

/** The level at which this node has founded its cluster. Some defaults differ between a new cluster and an upgraded one. */
const FOUNDED = { record: "founded level", layout: Layout.u32.format(1) };

export function noteFoundedLevel(storage: Pick<Storage, "writeMetadata">, level: number): void {
  storage.writeMetadata(FOUNDED.record, FOUNDED.layout.encode(level));
}

/** 0 if the node has joined its cluster, or has founded it with a release that did not note the level. */
export function foundedLevelOf(storage: Pick<Storage, "readMetadata">): number {
  return FOUNDED.layout.decode(storage.readMetadata(FOUNDED.record) ?? "") ?? 0;
}
