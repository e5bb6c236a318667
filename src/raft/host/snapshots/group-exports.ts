// The snapshots that a leader has written for members. Several members can share one.
//
// A snapshot is useful only while the log still has the entries after it, and only for nodes that are members in it. The
// log is therefore not compacted beyond a snapshot that is in use (`heldIndex`).
import { BasaltError } from "../../../base/primitives/index";
import type { SnapshotDescription, Storage } from "../../../storage/engine/index";
import type { LogIndex, Snapshot } from "../../core/index";
import type { StoredConfiguration } from "../configuration-record";
import { membersOf } from "../member-nodes";
import type { SnapshotObserver } from "./snapshot-events";
import type { SnapshotLimits } from "./snapshot-limits";
import { FileLayout } from "./snapshot-message";

/** Ticks for which a snapshot is kept although nobody receives it: 10 s. A member may be restarting. */
const UNUSED_TICKS = 200;

export interface GroupExport {
  readonly description: SnapshotDescription;
  /** The same snapshot for the Raft core. */
  readonly snapshot: Snapshot;
  readonly configuration: StoredConfiguration;
  readonly layout: FileLayout;
  /** The number of transfers. */
  users: number;
  unusedTicks: number;
}

export interface ExportScope {
  readonly group: number;
  readonly storage: Storage;
  readonly observer: SnapshotObserver;
  readonly limits: SnapshotLimits;
  /** The newest configuration, which may belong to an entry that is not applied yet. */
  readonly configuration: StoredConfiguration;
  readonly firstIndex: LogIndex;
}

export class GroupExports {
  private readonly exports: GroupExport[] = [];
  /** The last entry of the snapshot that is being written. */
  private writtenIndex: LogIndex | undefined;
  /** Grows when leadership ends. A snapshot of an earlier leadership is deleted. */
  private leadership = 0;

  constructor(private readonly scope: ExportScope) {}

  /** Called by the Raft core when a member needs one. If there is none, it is written, and the core asks again later. */
  newest(): Snapshot | "temporarilyUnavailable" {
    const newest = this.exports.at(-1);
    if (newest !== undefined && this.isUseful(newest)) return newest.snapshot;
    this.write();
    return "temporarilyUnavailable";
  }

  /** The core hands out the same object that it got from `newest`. */
  find(snapshot: Snapshot | null): GroupExport | undefined {
    return this.exports.find((each) => each.snapshot === snapshot);
  }

  /** The log must keep all entries after this one. */
  get heldIndex(): LogIndex {
    return Math.min(
      this.writtenIndex ?? Number.POSITIVE_INFINITY,
      ...this.exports.map(({ snapshot }) => snapshot.index),
    );
  }

  /** A snapshot that is being written counts, because only ticks would delete it. */
  get isEmpty(): boolean {
    return this.exports.length === 0 && this.writtenIndex === undefined;
  }

  tick(): void {
    for (const each of [...this.exports]) {
      each.unusedTicks = each.users > 0 ? 0 : each.unusedTicks + 1;
      if (each.unusedTicks > UNUSED_TICKS || (each.users === 0 && !this.isUseful(each))) this.release(each);
    }
  }

  /** This node no longer leads. */
  end(): void {
    this.leadership++;
    this.writtenIndex = undefined;
    for (const each of [...this.exports]) this.release(each);
  }

  /** Deletes the files. Also called when they cannot be read. */
  release(old: GroupExport): void {
    const at = this.exports.indexOf(old);
    if (at === -1) return;
    this.exports.splice(at, 1);
    this.scope.storage.groupSnapshots.release(old.description.id);
  }

  private isUseful({ snapshot }: GroupExport): boolean {
    const members = membersOf(snapshot.confState);
    return (
      snapshot.index + 1 >= this.scope.firstIndex &&
      membersOf(this.scope.configuration.state).every((id) => members.includes(id))
    );
  }

  private write(): void {
    const { group, storage, observer, limits, configuration } = this.scope;
    if (this.writtenIndex !== undefined) return;
    // A snapshot needs the configuration as of its last entry. A later change would not be among its rows.
    if (storage.readApplied(group).index < configuration.index) return;
    const { leadership } = this;
    const options = { maxBytesPerSecond: limits.bytesPerSecond };
    const applied = storage.groupSnapshots.export(group, options, (result) => {
      const isWanted = leadership === this.leadership;
      if (isWanted) this.writtenIndex = undefined;
      if (result instanceof BasaltError) {
        if (isWanted) observer.tell("stopped", { group, node: 0, index: applied.index }, 0, result.message);
      } else if (isWanted) {
        observer.statistics.exportsTotal++;
        this.exports.push(exportOf(result, configuration));
      } else {
        storage.groupSnapshots.release(result.id);
      }
    });
    this.writtenIndex = applied.index;
  }
}

function exportOf(description: SnapshotDescription, configuration: StoredConfiguration): GroupExport {
  const { index, term } = description.applied;
  const snapshot = { index, term, confState: configuration.state, data: null };
  const layout = new FileLayout(description.files);
  return { description, snapshot, configuration, layout, users: 0, unusedTicks: 0 };
}
