// Tells a node's data directory from a copy of it. Both have the same incarnation, but each start adds a random mark to the directory,
// and the other nodes remember the newest mark that they have seen:
//
//   start 7 of node 3 has the mark a      the node stops, and its directory is copied
//   the original starts: 8 has mark b     the others sync "node 3, start 8, b"
//   the copy starts: 8 has mark c         refused, now and after further starts, because its start 8 is not b
//
// A copy of a running node has all marks. It is refused while the original is connected, and later by `log-ends.ts`.
import { Layout, StoredFormat } from "../../../base/primitives/index";
import type { LaidOut } from "../../../base/primitives/index";
import type { ProcessStart } from "../../messages/index";
import type { Storage } from "../../../storage/engine/index";

export interface NodeStartsOptions {
  readonly storage: Pick<Storage, "readMetadata" | "writeMetadata">;
  /** A random number of this process. */
  readonly processNumber: number;
  readonly isConnected: (node: number) => boolean;
}

/** A node that connects or asks. Earlier releases tell no start. */
export interface Caller {
  readonly node: number;
  readonly incarnation: number;
  readonly start?: ProcessStart | undefined;
}

const OWN = "starts";
const OTHERS = "starts of others";
const { u64 } = Layout;
const SEEN = Layout.of({ node: u64, incarnation: u64, count: u64, mark: u64 });
const SUBJECT = "The record of the nodes' starts";
/** Whether the last start was used, the number of starts, and their marks. */
const OWN_RECORD = new StoredFormat(u64.list().format(1), SUBJECT, "CORRUPT_METADATA", "");
const OTHERS_RECORD = new StoredFormat(SEEN.list().format(1), SUBJECT, "CORRUPT_METADATA", "");
/** A node that has missed more starts than this cannot judge. */
const KEPT_MARKS = 32;

export class NodeStarts {
  readonly own: ProcessStart;
  private isUsed = false;
  private readonly seen = new Map<number, LaidOut<typeof SEEN>>();
  /** The process of each node that was accepted last. */
  private readonly processes = new Map<number, number>();

  /** Syncs this start. Throws BasaltError CORRUPT_METADATA. */
  constructor(private readonly options: NodeStartsOptions) {
    const { storage, processNumber } = options;
    // Protobuf leaves zeros out.
    const number = processNumber + 1;
    const [wasUsed = 1, count = 0, ...marks] = OWN_RECORD.decode(
      storage.readMetadata(OWN) ?? OWN_RECORD.encode([]),
    );
    // A copy that a supervisor starts again and again must not outgrow the marks that betray it.
    this.own =
      wasUsed === 1
        ? { number, count: count + 1, marks: [number, ...marks].slice(0, KEPT_MARKS) }
        : { number, count, marks };
    if (wasUsed === 1) this.syncOwn();
    const others = storage.readMetadata(OTHERS);
    for (const seen of others === undefined ? [] : OTHERS_RECORD.decode(others))
      this.seen.set(seen.node, seen);
  }

  /** The cluster has accepted this process. So the next start gets a mark of its own. */
  used(): void {
    if (this.isUsed) return;
    this.isUsed = true;
    this.syncOwn("mayLag");
  }

  /** A sentence if another directory has been started in the caller's place. That is final. */
  whyOutdated({ node, incarnation, start }: Caller): string | undefined {
    const seen = this.seen.get(node);
    if (start === undefined || seen?.incarnation !== incarnation) return undefined;
    const laterStarts = start.count - seen.count;
    if (laterStarts >= 0 && (start.marks[laterStarts] ?? seen.mark) === seen.mark) return undefined;
    return (
      `Node ${node} has been started from another copy of this data directory. Its data directory is an old copy, so it may not take part. ` +
      `Start the other one. If that is lost, remove the node (basalt raft remove ${node}), and let it join again with an empty directory.`
    );
  }

  /** A sentence if another process of the node is connected. That may be a dead one, whose connection ends soon. */
  whyTaken({ node, start }: Caller): string | undefined {
    const known = this.processes.get(node);
    if (start === undefined || known === undefined || known === start.number) return undefined;
    if (!this.options.isConnected(node)) return undefined;
    return (
      `Another process is connected as node ${node}. A copy of a data directory cannot be a second node. ` +
      "To add a node, start it with an empty directory, its own --node-id and --join."
    );
  }

  /** The caller may connect. */
  accept({ node, incarnation, start }: Caller): void {
    if (start === undefined) return void this.processes.delete(node);
    this.processes.set(node, start.number);
    const seen = this.seen.get(node);
    if (seen?.incarnation === incarnation && seen.count === start.count) return;
    this.seen.set(node, { node, incarnation, count: start.count, mark: start.marks[0] ?? 0 });
    this.options.storage.writeMetadata(OTHERS, OTHERS_RECORD.encode([...this.seen.values()]), "mayLag");
  }

  private syncOwn(urgency?: "mayLag"): void {
    const { count, marks } = this.own;
    this.options.storage.writeMetadata(
      OWN,
      OWN_RECORD.encode([this.isUsed ? 1 : 0, count, ...marks]),
      urgency,
    );
  }
}
