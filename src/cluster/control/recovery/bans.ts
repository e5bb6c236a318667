// The data directories that a recovery has given up. A survivor syncs them before any shard is changed, and never connects to them again.
import { Layout, StoredFormat } from "../../../base/primitives/index";
import type { LaidOut } from "../../../base/primitives/index";
import type { Storage } from "../../../storage/engine/index";

const BAN = Layout.of({ node: Layout.u64, incarnation: Layout.u64 });
export type Ban = LaidOut<typeof BAN>;

const NAME = "recovery";
const RECORD = Layout.of({ isUnfinished: Layout.flag, finishedMs: Layout.u48, bans: BAN.list() });
export const RECOVERY_RECORD = new StoredFormat(
  RECORD.format(1),
  "The record of recoveries",
  "CORRUPT_METADATA",
);

const CATALOG_NAME = "recovered catalog";
export const RECOVERED_CATALOG = new StoredFormat(
  Layout.u64.format(1),
  "The version of the recovered catalog",
  "CORRUPT_METADATA",
);

export function isSameDirectory(one: Ban, other: Ban): boolean {
  return one.node === other.node && one.incarnation === other.incarnation;
}

export function banOf(node: number): string {
  return `Node ${node} was removed from the cluster by \`basalt recover\`. Its directory may have writes that the cluster has lost. It can join again with an empty one.`;
}

export class Bans {
  /** Groups that the running recovery begins again. They have logged no part of a round, and group 1 may be waiting for that answer. */
  emptyGroups: readonly number[] = [];
  onFinish: (() => void) | undefined;
  private record: LaidOut<typeof RECORD>;
  /** At the end of the last recovery. */
  private catalogVersion: number;

  /** Throws BasaltError CORRUPT_METADATA. */
  constructor(private readonly storage: Pick<Storage, "readMetadata" | "writeMetadata">) {
    const stored = storage.readMetadata(NAME);
    this.record =
      stored === undefined
        ? { isUnfinished: false, finishedMs: 0, bans: [] }
        : RECOVERY_RECORD.decode(stored);
    const version = storage.readMetadata(CATALOG_NAME);
    this.catalogVersion = version === undefined ? 0 : RECOVERED_CATALOG.decode(version);
  }

  get all(): readonly Ban[] {
    return this.record.bans;
  }

  /** No keys may move meanwhile, because shards may disagree about their owners. */
  get isUnfinished(): boolean {
    return this.record.isUnfinished;
  }

  /** When the last recovery has ended on this node; 0 if there was none. */
  get finishedMs(): number {
    return this.record.finishedMs;
  }

  /** A recovery may list a retired replica again. After a restart, the node replays the catalog that had retired it. */
  mayRetireBy(catalogVersion: number): boolean {
    return !this.isUnfinished && catalogVersion >= this.catalogVersion;
  }

  has(directory: Ban): boolean {
    return this.all.some((ban) => isSameDirectory(ban, directory));
  }

  begin(lost: readonly Ban[]): void {
    const bans = [...this.all, ...lost.filter((each) => !this.has(each))];
    this.write({ ...this.record, isUnfinished: true, bans });
  }

  finish(nowMs: number, catalogVersion: number): void {
    this.storage.writeMetadata(CATALOG_NAME, RECOVERED_CATALOG.encode(catalogVersion));
    this.catalogVersion = catalogVersion;
    this.emptyGroups = [];
    this.write({ ...this.record, isUnfinished: false, finishedMs: Math.ceil(nowMs) });
    this.onFinish?.();
  }

  private write(record: LaidOut<typeof RECORD>): void {
    this.storage.writeMetadata(NAME, RECOVERY_RECORD.encode(record));
    this.record = record;
  }
}
