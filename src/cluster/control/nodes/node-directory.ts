// The nodes of the cluster and their addresses. They are rows of group 1. Each node also keeps a copy in its metadata: after
// a restart it must find the others before it can read what they have committed.
//
// Each node tells its addresses when it connects. The leader of group 1 writes them down if they are new:
//
//   node 3 ──hello: "3 is at c:7379"──▶ node 1, the leader ──row──▶ group 1 ──applied──▶ the directories of all nodes
import { BasaltError, IDLE_POLL_MS, nextPoll, prefixEnd } from "../../../base/primitives/index";
import type { Scheduler } from "../../../base/primitives/index";
import type { Storage } from "../../../storage/engine/index";
import type { Evaluator } from "../../../database/kv/index";
import {
  NODE_ROW,
  NODE_ROWS,
  NOT_STARTED,
  decodeNodeRow,
  decodeNodeRows,
  encodeNodeRows,
  nodeRowKey,
} from "./node-row";
import type { NodeRow } from "./node-row";

export interface NodeDirectoryOptions {
  readonly storage: Storage;
  readonly scheduler: Scheduler;
  readonly evaluator: Evaluator;
  readonly group: number;
  /** Called when a row has changed, also for each row that is found at start. */
  readonly changed: (row: NodeRow) => void;
}

/** A row from the node itself, or from an administrator. */
interface Told {
  readonly row: NodeRow;
  /** Whether this node has led group 1 ever since. Otherwise, a row that has changed since is newer. */
  isFresh: boolean;
}

/** The name of the copy in the metadata. */
const COPY = "nodes";
const REFRESH_MS = 200;
/** More than any cluster has. A scan must have limits. */
const MAX_NODES = 10_000;
const MAX_BYTES = 16 * 1024 * 1024;
const ALL_ROWS = { lower: NODE_ROWS, upper: prefixEnd(NODE_ROWS)!, maxRows: MAX_NODES, maxBytes: MAX_BYTES };

export class NodeDirectory {
  private readonly rows = new Map<number, NodeRow>();
  /** Rows that group 1 should have, from the nodes themselves. */
  private readonly told = new Map<number, Told>();
  private readAtIndex = -1;
  private cancel: (() => void) | undefined;
  private isStopped = false;

  constructor(private readonly options: NodeDirectoryOptions) {}

  /** Reads the copy, and follows the rows from now on. */
  start(): void {
    this.take(storedNodes(this.options.storage));
    this.scheduleRefresh();
  }

  /** From now on, this object leaves the storage alone. */
  stop(): void {
    this.isStopped = true;
    this.cancel?.();
  }

  /** All nodes that have ever been members, removed ones included. */
  get nodes(): ReadonlyMap<number, NodeRow> {
    return this.rows;
  }

  /** Also knows an address that a restarted node has told, and that group 1 has not stored yet. */
  latestAddressOf(node: number): string {
    return (this.told.get(node)?.row ?? this.rows.get(node))?.address ?? "";
  }

  /** Whether group 1 has exactly this row. */
  has(row: NodeRow): boolean {
    return isSame(row, this.rows.get(row.node));
  }

  /** The rows show group 1 as it was after this entry. They are read a few times a second. */
  get shownIndex(): number {
    return this.readAtIndex;
  }

  /** Whether the rows are at least as new as this entry of group 1. */
  reaches(index: number): boolean {
    return this.readAtIndex >= index;
  }

  /** A node has told its addresses, or was removed. If this node leads group 1, it writes them down. */
  tell(row: NodeRow): void {
    // A node that was removed may still be connected, and repeat its address.
    if (isOutdated(row, this.told.get(row.node)?.row)) return;
    this.told.set(row.node, { row, isFresh: this.options.evaluator.available });
    this.options.scheduler.polls?.stir();
  }

  private scheduleRefresh(): void {
    this.cancel = nextPoll(this.options.scheduler, () => this.refresh(), REFRESH_MS, IDLE_POLL_MS);
  }

  private refresh(): void {
    const { storage, group, evaluator } = this.options;
    const isLeading = evaluator.available;
    if (!isLeading) for (const told of this.told.values()) told.isFresh = false;
    const { index } = storage.readApplied(group);
    if (index === this.readAtIndex) return this.writeAndRefresh();
    storage.loadScan(group, ALL_ROWS, ({ keys, values }) => {
      if (this.isStopped) return;
      this.readAtIndex = index;
      const rows = keys.map((key, at) => decodeNodeRow(key, values[at]!));
      if (this.take(this.withoutPast(rows))) storeNodes(storage, this.rows.values(), "mayLag");
      // A new leader must first know the rows of earlier ones. It has applied them by now.
      if (isLeading) this.writeAndRefresh();
      else this.scheduleRefresh();
    });
  }

  private writeAndRefresh(): void {
    const finish = (): void => {
      if (this.isStopped) return;
      this.write();
      this.scheduleRefresh();
    };
    if (this.missingRows().length === 0) this.scheduleRefresh();
    else this.options.evaluator.whenFree(finish);
  }

  /**
   * A node that joins is told the current members, and then replays group 1 from the past. Until it comes to its own row, the row of another
   * node may describe a directory that was replaced since. With that row, it would refuse the node, which may be the leader, for ever.
   */
  private withoutPast(rows: readonly NodeRow[]): readonly NodeRow[] {
    const { nodeId, incarnation } = this.options.storage;
    const hasOwn = rows.some((row) => row.node === nodeId && row.incarnation === incarnation);
    if (hasOwn || this.options.evaluator.available) return rows;
    return rows.filter((row) => {
      const known = this.rows.get(row.node)?.incarnation ?? NOT_STARTED;
      return row.node === nodeId || known === NOT_STARTED || known === row.incarnation;
    });
  }

  /** Returns whether anything is new. */
  private take(rows: readonly NodeRow[]): boolean {
    const self = this.options.storage.nodeId;
    const changed = rows.filter((row) => !isSame(row, this.rows.get(row.node)));
    for (const row of changed) {
      this.rows.set(row.node, row);
      // Nobody knows this node's addresses better than its own process. A row from before its restart may arrive now.
      if (row.node !== self && this.told.get(row.node)?.isFresh === false) this.told.delete(row.node);
      this.options.changed(row);
    }
    return changed.length > 0;
  }

  /** Writes rows that are missing or different. If the leadership ends before the commit, the next leader writes them. */
  private write(): void {
    const { evaluator } = this.options;
    const missing = this.missingRows();
    // A standby has no other nodes, and stores no rows of its own.
    if (evaluator.options.standby !== undefined) return void this.take(missing);
    if (missing.length === 0 || !evaluator.available || evaluator.congested) return;
    const session = evaluator.beginLatest();
    for (const row of missing) session.put(nodeRowKey(row.node), NODE_ROW.encode(row));
    evaluator.finish();
  }

  private missingRows(): NodeRow[] {
    return [...this.told.values()].map(({ row }) => row).filter((row) => this.isNews(row));
  }

  private isNews(row: NodeRow): boolean {
    const stored = this.rows.get(row.node);
    return !isOutdated(row, stored) && !isSame(row, stored);
  }
}

/**
 * Marks all other nodes as removed. Only the leader can do this, and only before it has a directory. Resolves when the rows
 * are committed and this node's copy of them is synced.
 */
export function dismissOthers(
  { storage, evaluator, group }: Pick<NodeDirectoryOptions, "storage" | "evaluator" | "group">,
  self: number,
): Promise<void> {
  return new Promise((resolve, reject) => {
    storage.loadScan(group, ALL_ROWS, ({ keys, values }) => {
      const known = keys.map((key, at) => decodeNodeRow(key, values[at]!));
      const rows = known.map((row) => ({ ...row, isRemoved: row.node !== self, isLeaving: false }));
      const session = evaluator.beginLatest();
      for (const row of rows) session.put(nodeRowKey(row.node), NODE_ROW.encode(row));
      evaluator.waitFor(evaluator.finish(), {
        released: () => {
          storeNodes(storage, rows);
          resolve();
        },
        lost: () => reject(new BasaltError("NO_LEADER", "The disk failed while the cluster was restored.")),
      });
    });
  });
}

/** The nodes that an earlier process knew. */
export function storedNodes(storage: Storage): NodeRow[] {
  const copy = storage.readMetadata(COPY);
  return copy === undefined ? [] : decodeNodeRows(copy);
}

/** Syncs the copy. */
export function storeNodes(storage: Storage, rows: Iterable<NodeRow>, urgency?: "mayLag"): void {
  storage.writeMetadata(COPY, encodeNodeRows(rows), urgency);
}

/**
 * Whether the row repeats the address of a node that was removed or is leaving. Such a node becomes a member again only with a new
 * directory.
 */
function isOutdated(row: NodeRow, earlier: NodeRow | undefined): boolean {
  if (earlier === undefined || earlier.incarnation !== row.incarnation) return false;
  if (earlier.isLeaving) return !row.isLeaving && !row.isRemoved;
  return earlier.isRemoved && row.incarnation !== NOT_STARTED;
}

function isSame(row: NodeRow, other: NodeRow | undefined): boolean {
  return other !== undefined && NODE_ROW.encode(row) === NODE_ROW.encode(other);
}
