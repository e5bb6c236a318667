// The level of the cluster, as this node's data directory records it. README.md in this folder explains both numbers.
import { BasaltError, HIGHEST_LEVEL, Level } from "../../base/index";
import type { ByteString, ClusterLevel } from "../../base/index";
import type { Logger } from "../../observability/index";
import { getU32String, u32String } from "../../storage/index";
import type { Storage } from "../../storage/index";

const RECORD = "level";
const RECORD_FORMAT = "\x01";
const RECORD_BYTES = 9;
/** Releases that know no levels refuse every directory whose format is not 1. */
const DIRECTORY_FORMAT = "format-version";
const FORMAT_WITH_LEVELS = u32String(2);

export interface Levels {
  /** No release below this level can open the directory. */
  readonly promised: number;
  /** The cluster has reached this level. It is never above `promised`. */
  readonly current: number;
}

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
  ) {
    const record = storage.readMetadata(RECORD);
    this.levels =
      record === undefined ? { promised: Level.first, current: Level.first } : decodeLevels(record);
    if (this.promised > HIGHEST_LEVEL) {
      throw new BasaltError(
        "DIR_FORMAT",
        `The data directory has level ${this.promised}, but this release can run level ${HIGHEST_LEVEL} at most. Use the release that wrote it, or a later one.`,
      );
    }
  }

  get current(): number {
    return this.levels.current;
  }

  get isKnown(): boolean {
    return this.isFounded();
  }

  get promised(): number {
    return this.levels.promised;
  }

  understands(level: number): boolean {
    return level <= this.current || this.isAlone();
  }

  use(level: number): boolean {
    if (level > this.current && this.isAlone()) this.raise(level);
    return level <= this.current;
  }

  /** From now on, only releases that can run `level` open the directory. */
  promise(level: number): void {
    if (level > this.promised) this.sync({ promised: level, current: this.current });
  }

  /** The cluster has reached `level`. */
  raise(level: number): void {
    if (level <= this.current) return;
    this.begin(level);
    this.logger.info(
      { clusterLevel: level },
      "the level has risen: older releases cannot open this directory",
    );
  }

  /** The same for a node that founds or joins a cluster. That is no news for the log. */
  begin(level: number): void {
    if (level > this.current) this.sync({ promised: Math.max(level, this.promised), current: level });
  }

  private sync(levels: Levels): void {
    // In the other order, a crash could leave a promise that old releases do not see.
    if (this.promised === Level.first) this.storage.writeMetadata(DIRECTORY_FORMAT, FORMAT_WITH_LEVELS);
    this.storage.writeMetadata(RECORD, encodeLevels(levels));
    this.levels = levels;
  }
}

export function encodeLevels({ promised, current }: Levels): ByteString {
  return RECORD_FORMAT + u32String(promised) + u32String(current);
}

/** Throws BasaltError CORRUPT_METADATA. */
export function decodeLevels(record: ByteString): Levels {
  if (record.length !== RECORD_BYTES || !record.startsWith(RECORD_FORMAT)) {
    throw new BasaltError(
      "CORRUPT_METADATA",
      "The level of the data directory cannot be decoded. Restore this node from another copy.",
    );
  }
  return { promised: getU32String(record, 1), current: getU32String(record, 5) };
}
