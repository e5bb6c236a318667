// The replicated map from logical databases, which clients choose with SELECT, to physical ids, which stand in the keys
// of rows. It makes FLUSHDB and SWAPDB O(1):
//
//               SELECT 0   SELECT 1
//   at first    id 0       id 1
//   FLUSHDB 0   id 16      id 1        The sweeper deletes the rows of id 0 later.
//   SWAPDB 0 1  id 1       id 16
//
// The map is kept decoded, as a list of versions: first the committed one, then one for each change that is not
// committed yet.
import { Layout, StoredFormat, assert } from "../../base/primitives/index";
import type { ByteString } from "../../base/primitives/index";

export const LOGICAL_DATABASES = 16;

/**
 * Locks and watches name a plain row (storage/engine/plain-rows.ts) as a key of this logical pseudo-database. Its user key is the whole key of
 * the row.
 */
export const PLAIN_DATABASE = 255;
/** The physical id of that database. It is negative, because FLUSHDB may hand out every other number. */
export const PLAIN_PHYSICAL = -1;
/** Ids are never reused, and the next one is stored in four bytes. */
const MAX_NEXT_ID = 0xffff_ffff;
const COUNT = Layout.u8.choice<number>([LOGICAL_DATABASES], LOGICAL_DATABASES);
const MAP = new StoredFormat(
  Layout.of({ nextId: Layout.u32, physical: Layout.u32.list(COUNT) }).format(1),
  "The stored map of databases",
);

interface Version {
  readonly sequence: number;
  readonly nextId: number;
  readonly physical: readonly number[];
}

export class Databases {
  private versions: Version[];
  /** Number of versions that were dropped because a newer one is committed. */
  private retired = 0;

  /** Takes the stored row, or null if none was ever written. Throws BasaltError CORRUPT_ROW. */
  constructor(row: ByteString | null) {
    this.versions = [row === null ? initial() : { sequence: 0, ...MAP.decode(row) }];
  }

  private latest(): Version {
    return this.versions[this.versions.length - 1]!;
  }

  private view(committedSequence: number | undefined): Version {
    if (committedSequence === undefined || this.versions.length === 1) return this.latest();
    let version = this.versions[0]!;
    for (const later of this.versions) if (later.sequence <= committedSequence) version = later;
    return version;
  }

  /** The physical id in the latest version, or in the version committed at `committedSequence` if that is given. */
  physical(logical: number, committedSequence: number | undefined): number {
    return this.view(committedSequence).physical[logical]!;
  }

  /** The logical database that has this physical id in the latest version, or -1. */
  logical(physical: number): number {
    return this.latest().physical.indexOf(physical);
  }

  /** The batch that wrote the latest version. */
  get sequence(): number {
    return this.latest().sequence;
  }

  /** The physical ids in the latest version. */
  all(): readonly number[] {
    return this.latest().physical;
  }

  /** Whether any version, committed or not, has this physical id. */
  isNamed(physical: number): boolean {
    return this.versions.some((version) => version.physical.includes(physical));
  }

  /** Whether `count` unused ids are left. */
  canReplace(count: number): boolean {
    return this.latest().nextId + count <= MAX_NEXT_ID;
  }

  /** Gives these logical databases unused ids. Returns the ids they had and the row to put into batch `sequence`. */
  replace(logical: readonly number[], sequence: number): { replaced: number[]; row: ByteString } {
    assert(this.canReplace(logical.length), "ids of databases are never used again");
    const latest = this.latest();
    const physical = [...latest.physical];
    let nextId = latest.nextId;
    const replaced = logical.map((index) => {
      const id = physical[index]!;
      physical[index] = nextId++;
      return id;
    });
    return { replaced, row: this.add({ sequence, nextId, physical }) };
  }

  /** Exchanges the ids of two logical databases. Returns the row to put into batch `sequence`. */
  swap(first: number, second: number, sequence: number): ByteString {
    const { nextId, physical: before } = this.latest();
    const physical = [...before];
    physical[first] = before[second]!;
    physical[second] = before[first]!;
    return this.add({ sequence, nextId, physical });
  }

  private add(version: Version): ByteString {
    this.versions.push(version);
    return MAP.encode(version);
  }

  /** The number of versions ever made: a mark for `rollback`. It stays valid while older versions are committed. */
  get mark(): number {
    return this.retired + this.versions.length;
  }

  rollback(mark: number): void {
    const kept = mark - this.retired;
    assert(kept > 0, "what is committed is not taken back");
    if (kept < this.versions.length) this.versions.length = kept;
  }

  committed(sequence: number): void {
    while (this.versions.length > 1 && this.versions[1]!.sequence <= sequence) {
      this.versions.shift();
      this.retired++;
    }
  }
}

/** Decodes the physical ids of the logical databases from a stored map. */
export function physicalDatabases(row: ByteString): readonly number[] {
  return MAP.decode(row).physical;
}

function initial(): Version {
  const physical = Array.from({ length: LOGICAL_DATABASES }, (_, index) => index);
  return { sequence: 0, nextId: LOGICAL_DATABASES, physical };
}
