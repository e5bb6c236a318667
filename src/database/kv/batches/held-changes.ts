// The headers and tree nodes that the commands of one batch have changed. They stay decoded, and each joins the batch once, however often
// it has changed.
//
// Example: 60 workers each add a job to one sorted set, read the first job, and remove it. The header and the two leaves at the ends of the
// tree are encoded, indexed and logged once, not 120 times.
//
// These rules keep the data right:
//
// - Only the latest view uses held changes, and only in evaluations that ask for them. Any other evaluation in that view begins by
//   writing them, which ends the holding. So does sealing, and so does a command that uses rows in bulk, as KEYS and COPY do.
// - Headers and nodes are values that never change. A journal has the earlier ones of the present evaluation, so it can be taken back.
// - A header that was only read is dropped when effects are taken back, because it may show one of them.
import { keyHashOfString } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { nodeKey } from "../../../storage/engine/index";
import type { ValueHeader } from "../../../storage/engine/index";
import type { NodeTable } from "../values/node-table";

/**
 * The changes that the open batch holds for an evaluation. "collections" means their changed headers and nodes. A script uses many keys, and usually
 * the same ones as its last call, so it holds "all" headers that it reads or writes.
 */
export type Holding = "nothing" | "collections" | "all";

/** Beyond this estimate, nothing further is held, and the next evaluation begins by writing everything. */
const HELD_MAX_BYTES = 512 * 1024;
/** A header with a longer `rest` is not held. */
export const HELD_REST_MAX_BYTES = 9 * 1024;
/** The estimates for the objects of a key, and of a node. */
const KEY_BYTES = 256;
const NODE_BYTES = 64;

/** Receives rows. A batch and a session do. */
export interface RowWriter {
  put(key: ByteString, value: ByteString): void;
  delete(key: ByteString): void;
  putHeader(database: number, userKey: ByteString, header: ValueHeader): void;
}

interface HoldingBatch extends RowWriter {
  readonly sequence: number;
  deleteHeader(database: number, userKey: ByteString): void;
  withoutWatches(write: () => void): void;
}

export class HeldHeader {
  /** null: the key does not exist. undefined: the overlay knows. */
  header: ValueHeader | null | undefined = undefined;
  /** The batch does not have this header yet. */
  isChanged = false;
  /** The header depends on no later batch. */
  sequence = 0;
  private hash: number | undefined = undefined;

  constructor(
    readonly database: number,
    readonly key: ByteString,
  ) {}

  get keyHash(): number {
    this.hash ??= keyHashOfString(this.key);
    return this.hash;
  }
}

/** The changed nodes of a tree by their numbers. null for a deleted one. */
type Nodes = Map<number, ByteString | null>;

/** Journal entries: what a header or a node was before. */
interface HeaderChange {
  readonly held: HeldHeader;
  readonly header: ValueHeader | null | undefined;
  readonly isChanged: boolean;
  readonly sequence: number;
  /** False if the header has only left. */
  readonly isEffect: boolean;
}
interface NodeChange {
  readonly held: undefined;
  readonly nodes: Nodes;
  readonly number: number;
  readonly value: ByteString | null | undefined;
}

export class HeldChanges {
  /** A key is held in one database at most. */
  private readonly byKey = new Map<ByteString, HeldHeader>();
  private readonly trees = new Map<ByteString, Nodes>();
  private lastPrefix: ByteString = "";
  private lastNodes: Nodes | undefined = undefined;
  private journal: (HeaderChange | NodeChange)[] = [];
  private bytes = 0;
  /** The number of headers and nodes that the batch does not have yet. */
  changedCount = 0;

  constructor(
    private readonly batch: HoldingBatch,
    private readonly cache: NodeTable,
  ) {}

  get isFull(): boolean {
    return this.bytes > HELD_MAX_BYTES;
  }

  /** The position in the present evaluation. 0 before its first change. */
  get mark(): number {
    return this.journal.length;
  }

  /** The changes of earlier evaluations stay. */
  begin(): void {
    if (this.journal.length > 0) this.journal = [];
  }

  // ── Headers ───────────────────────────────────────────────────────────────────────────────────────────────────────

  find(database: number, key: ByteString): HeldHeader | undefined {
    const held = this.byKey.get(key);
    return held?.database === database ? held : undefined;
  }

  /** For a key that `find` has not found. Returns undefined if it cannot be held. */
  add(database: number, key: ByteString): HeldHeader | undefined {
    if (this.isFull || this.byKey.has(key)) return undefined;
    const held = new HeldHeader(database, key);
    this.byKey.set(key, held);
    this.bytes += KEY_BYTES + key.length;
    return held;
  }

  /** Keeps a header that the overlay has. */
  keep(held: HeldHeader, header: ValueHeader | null, sequence: number): void {
    this.set(held, header, false, sequence);
  }

  change(held: HeldHeader, header: ValueHeader | null): void {
    this.note(held, true);
    this.set(held, header, true, this.batch.sequence);
  }

  /** Leaves the key to the overlay. Watches have heard of its changes already, or will by `eachChanged`. */
  release(held: HeldHeader): void {
    if (held.isChanged) {
      this.note(held, false);
      this.batch.withoutWatches(() => this.write(held));
    }
    this.set(held, undefined, false, 0);
  }

  releaseHeaders(): void {
    for (const held of this.byKey.values()) this.release(held);
  }

  /** Visits the keys whose headers the present evaluation has changed, in order. A tree never changes without another row of its key. */
  eachChanged(visit: (database: number, key: ByteString) => void): void {
    for (const change of this.journal)
      if (change.held !== undefined && change.isEffect) visit(change.held.database, change.held.key);
  }

  // ── Nodes ─────────────────────────────────────────────────────────────────────────────────────────────────────────

  /** null if the node is deleted. Undefined if it is not held. */
  node(prefix: ByteString, number: number): ByteString | null | undefined {
    return this.nodesOf(prefix)?.get(number);
  }

  /** Undefined ends the holding of the node. The caller then writes it. */
  changeNode(prefix: ByteString, number: number, value: ByteString | null | undefined): void {
    let nodes = this.nodesOf(prefix);
    if (nodes === undefined) {
      nodes = new Map();
      this.trees.set(prefix, nodes);
      this.lastNodes = nodes;
      this.bytes += KEY_BYTES + prefix.length;
    }
    this.journal.push({ held: undefined, nodes, number, value: this.setNode(nodes, number, value) });
  }

  /** Leaves the nodes of some trees to the overlay. */
  releaseNodes(isWanted: (prefix: ByteString) => boolean): void {
    for (const [prefix, nodes] of this.trees) {
      if (nodes.size === 0 || !isWanted(prefix)) continue;
      this.batch.withoutWatches(() => {
        for (const [number, value] of nodes) {
          this.writeNode(prefix, number, value);
          this.changeNode(prefix, number, undefined);
        }
      });
    }
  }

  // ── Both ──────────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Ends the holding, between two evaluations. This cannot be taken back. */
  writeAll(): void {
    for (const [prefix, nodes] of this.trees)
      for (const [number, value] of nodes) this.writeNode(prefix, number, value);
    for (const held of this.byKey.values()) if (held.isChanged) this.write(held);
  }

  /** The caller also takes back the operations of the batch. With `hasOperations`, there were some. */
  rollback(mark: number, hasOperations: boolean): void {
    if (mark === this.journal.length && !hasOperations) return;
    for (const change of this.journal.splice(mark).reverse()) {
      if (change.held === undefined) this.setNode(change.nodes, change.number, change.value);
      else this.set(change.held, change.header, change.isChanged, change.sequence);
    }
    for (const held of this.byKey.values()) if (!held.isChanged) this.set(held, undefined, false, 0);
  }

  private note(held: HeldHeader, isEffect: boolean): void {
    const { header, isChanged, sequence } = held;
    this.journal.push({ held, header, isChanged, sequence, isEffect });
  }

  private set(
    held: HeldHeader,
    header: ValueHeader | null | undefined,
    isChanged: boolean,
    sequence: number,
  ): void {
    this.bytes += (header?.rest.length ?? 0) - (held.header?.rest.length ?? 0);
    this.changedCount += Number(isChanged) - Number(held.isChanged);
    held.header = header;
    held.isChanged = isChanged;
    held.sequence = sequence;
  }

  private nodesOf(prefix: ByteString): Nodes | undefined {
    if (prefix !== this.lastPrefix) this.lastNodes = this.trees.get(prefix);
    this.lastPrefix = prefix;
    return this.lastNodes;
  }

  /** Returns the node before. */
  private setNode(nodes: Nodes, number: number, value: ByteString | null | undefined): typeof value {
    const old = nodes.get(number);
    if (value === undefined) nodes.delete(number);
    else nodes.set(number, value);
    const added = Number(value !== undefined) - Number(old !== undefined);
    this.changedCount += added;
    this.bytes += added * NODE_BYTES + (value?.length ?? 0) - (old?.length ?? 0);
    return old;
  }

  private write({ database, key, header }: HeldHeader): void {
    if (header === null) this.batch.deleteHeader(database, key);
    else this.batch.putHeader(database, key, header!);
  }

  private writeNode(prefix: ByteString, number: number, value: ByteString | null): void {
    this.cache.replace(prefix, number, undefined);
    if (value === null) this.batch.delete(nodeKey(prefix, number));
    else this.batch.put(nodeKey(prefix, number), value);
  }
}
