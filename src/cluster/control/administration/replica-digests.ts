// Digests of this node's replicas, so that an administrator can compare them with those of the other members.
//
// All replicas have the same rows at the same log index. So all members are first told an index that lies ahead:
//
//   log          … 97  98  99  100  101  102 …
//   mark(100)    ▲              └─ everything up to here is applied, nothing behind it: pin a snapshot, then go on
//   digest(100)                    reads the snapshot page by page, while new entries are applied
import { createHash } from "node:crypto";
import type { Hash } from "node:crypto";
import { assert } from "../../../base/primitives/index";
import type { Answer } from "../../peers/index";
import type { RaftGroup } from "../../../raft/host/index";
import { Space, u32String } from "../../../storage/engine/index";
import type { ScanPage, Snapshot } from "../../../storage/engine/index";
import type { Needs } from "../cluster-scope";
import { storedPages } from "../group-rows";
import { eventually } from "../membership/membership-change";
import { noGroup, refused } from "./refusals";

/** A pinned snapshot keeps deleted rows on disk, so an unused one must not stay. */
const UNUSED_MARK_MS = 60_000;
/** How long a member that lags may take to reach the index. */
const REACH_TIMEOUT_MS = 30_000;
const PAGE = { maxRows: 1000, maxBytes: 256 * 1024 } as const;
const TOMBSTONES = String.fromCharCode(Space.tombstone);
/** All rows of a group. A range must stay within one column family. */
const RANGES = [
  ["\0", TOMBSTONES],
  [TOMBSTONES, String.fromCharCode(Space.tombstone + 1)],
] as const;

interface Mark {
  readonly index: number;
  /** undefined until the index is reached. */
  snapshot: Snapshot | undefined;
  isRead: boolean;
  /** Forgets the mark. */
  readonly end: () => void;
}

export type ReplicaDigest = { readonly digest: Uint8Array; readonly rows: number };

export interface ReplicaDigestsOptions extends Needs<"storage" | "scheduler"> {
  readonly group: (id: number) => RaftGroup | undefined;
}

export class ReplicaDigests {
  /** At most one per group. */
  private readonly marks = new Map<number, Mark>();

  constructor(private readonly options: ReplicaDigestsOptions) {}

  mark(id: number, index: number): Answer<undefined> {
    const { storage, scheduler } = this.options;
    const group = this.options.group(id);
    if (group === undefined) return noGroup(id);
    const earlier = this.marks.get(id);
    if (earlier?.isRead === true) {
      return refused(
        "ABORTED",
        "Another comparison of the replicas is under way. Try again when it is complete.",
      );
    }
    earlier?.end();
    const cancelPause = group.pauseAt(index, () => {
      mark.snapshot = storage.pinSnapshot();
    });
    if (cancelPause === undefined) {
      return refused("OUT_OF_RANGE", `This node has already passed index ${index}. Choose a later one.`);
    }
    const cancelTimer = scheduler.after(UNUSED_MARK_MS, () => {
      if (!mark.isRead) mark.end();
    });
    const mark: Mark = {
      index,
      snapshot: undefined,
      isRead: false,
      end: () => {
        this.marks.delete(id);
        cancelTimer();
        cancelPause();
        mark.snapshot?.release();
      },
    };
    this.marks.set(id, mark);
    return { value: undefined };
  }

  async digest(id: number, index: number): Promise<Answer<ReplicaDigest>> {
    const group = this.options.group(id);
    if (group === undefined) return noGroup(id);
    const mark = this.marks.get(id);
    if (mark?.index !== index || mark.isRead) {
      return refused("NOT_FOUND", `There is no mark at index ${index}. Mark it first.`);
    }
    mark.isRead = true;
    try {
      const isReached = await eventually(this.options.scheduler, REACH_TIMEOUT_MS, () => {
        group.extendLog(index);
        return mark.snapshot !== undefined;
      });
      if (!isReached) return refused("ABORTED", `This node has not reached index ${index}. It lags too far.`);
      assert(mark.snapshot !== undefined, "a mark that is reached has a snapshot");
      return { value: await this.digestOf(id, mark.snapshot) };
    } finally {
      mark.end();
    }
  }

  private async digestOf(group: number, snapshot: Snapshot): Promise<ReplicaDigest> {
    const hash = createHash("sha256");
    let rows = 0;
    for (const [lower, upper] of RANGES) {
      for await (const page of storedPages(this.options.storage, group, {
        lower,
        upper,
        snapshot,
        ...PAGE,
      })) {
        addRows(hash, page);
        rows += page.keys.length;
      }
    }
    return { digest: hash.digest(), rows };
  }
}

function addRows(hash: Hash, { keys, values }: ScanPage): void {
  keys.forEach((key, at) => {
    const value = values[at]!;
    hash.update(u32String(key.length) + u32String(value.length) + key, "latin1");
    hash.update(value, "latin1");
  });
}
