// The files of one field's vectors. The tables say which file counts, how many of its records, and which documents live. The graph is
// saved from time to time, and catches up step by step when it is loaded. A document gets a new id when one of its vectors changes.

import { createHash } from "node:crypto";
import { closeSync, openSync, readSync, rmSync, statSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { NUMBER_TYPES, searchAddon } from "../../../storage/addon/index";
import type { NativeVectors } from "../../../storage/addon/index";
import { namesIn, publishFile } from "../../../base/config/index";
import type { Field } from "../language/definition";
import type { VectorState } from "./index-reader";

const MAX_THREADS = 4;
/** A save writes the whole graph, so it waits for this many new nodes, and for this share of all. */
const UNSAVED = { least: 20_000, share: 1 / 16 };
/** A chore inserts this many vectors into a graph, or else reads this many bytes. */
const CHORE = { nodes: 128, bytes: 4 * 1024 * 1024 };

export interface VectorFigures extends VectorState {
  readonly living: number;
  /** Vectors that are not in the graph yet. */
  readonly unlinked: number;
  readonly isRenewalDue: boolean;
  readonly memoryBytes: number;
  readonly diskBytes: number;
}

export class VectorField {
  readonly vectors: NativeVectors;
  private readonly hasGraph: boolean;
  private readonly vectorsPerRead: number;
  /** The generation that the files have for certain, the vectors that its saved graph has passed, and the size of that graph. */
  private saved: { readonly generation: number; readonly linked: number; readonly bytes: number };
  /** The next slot whose checksum is due. */
  private checked = 0;

  /** Without a directory, nothing is saved, and one thread builds the graph, so that the result is always the same. */
  constructor(
    private readonly field: Field,
    private readonly directory: string | undefined,
    state: VectorState | undefined,
    livingIds: Float64Array,
  ) {
    const { algorithm, dimensions, metric, links, buildBreadth, type } = field.vector!;
    const isWide = type === "FLOAT32" || type === "FLOAT64";
    // The files of an index that is built again get other names, so they are never mistaken for older ones.
    const { generation, count } = state ?? { generation: directory === undefined ? 0 : Date.now(), count: 0 };
    this.hasGraph = algorithm === "HNSW";
    this.vectorsPerRead = Math.ceil(CHORE.bytes / (4 * dimensions + 32));
    this.saved = { generation, linked: 0, bytes: 0 };
    this.vectors = new (searchAddon().Vectors)({
      dimensions,
      generation,
      count,
      type: isWide ? 0 : NUMBER_TYPES.indexOf(type),
      isEuclidean: metric === "L2",
      isScaled: metric === "COSINE" && !isWide,
      links: this.hasGraph ? links : 0,
      breadth: buildBreadth,
      threads: directory === undefined ? 1 : Math.min(MAX_THREADS, availableParallelism()),
      prefix: directory === undefined ? "" : join(directory, this.nameOf("vectors", "")),
    });
    try {
      this.vectors.keepOnly(livingIds);
      this.loadGraph();
    } catch (error) {
      this.vectors.close();
      throw error;
    }
  }

  get figures(): VectorFigures {
    const [generation = 0, count = 0, living = 0, linked = 0, isDue, memoryBytes = 0, diskBytes = 0] =
      this.vectors.figures();
    return {
      generation,
      count,
      living,
      memoryBytes,
      unlinked: count - linked,
      isRenewalDue: isDue === 1,
      diskBytes: diskBytes + this.saved.bytes,
    };
  }

  /** Whether the files lack a new generation, or some of the graph. With `isIdle`, any node counts. */
  isWorthSaving(isIdle: boolean): boolean {
    const { generation, count, unlinked } = this.figures;
    if (generation !== this.saved.generation) return true;
    const unsaved = this.hasGraph ? count - unlinked - this.saved.linked : 0;
    return unsaved >= (isIdle ? 1 : Math.max(UNSAVED.least, UNSAVED.share * count));
  }

  /** Each change pays for its share of the chores, so that these end under any load. A renewal needs room on the disk. */
  change(
    removed: Float64Array,
    added: readonly (readonly [id: number, vector: Uint8Array])[],
    mayRenew: boolean,
  ): void {
    const { vectors } = this;
    if (removed.length > 0) vectors.remove(removed);
    if (added.length === 0) return;
    vectors.add(
      Float64Array.from(added, ([id]) => id),
      Buffer.concat(added.map(([, vector]) => vector)),
    );
    vectors.link(2 * added.length);
    if (mayRenew) vectors.renew(2 * added.length);
  }

  /** Returns whether there was anything to do. */
  doChore(mayRenew: boolean): boolean {
    const { unlinked, isRenewalDue } = this.figures;
    if (unlinked > 0) this.vectors.link(CHORE.nodes);
    else if (isRenewalDue && mayRenew) this.vectors.renew(this.hasGraph ? CHORE.nodes : this.vectorsPerRead);
    else return false;
    return true;
  }

  /** Queries read the mapped file without checksums. So its vectors are checked in turn. Throws SEARCH_DAMAGED. */
  checkSome(): void {
    const end = this.checked + this.vectorsPerRead;
    this.vectors.check(this.checked, end);
    this.checked = end < this.figures.count ? end : 0;
  }

  /** The vectors and then the tables must be synced. The graph's name ends with its digest, because USearch does not check what it loads. */
  save(): void {
    const { directory } = this;
    const { generation, count, unlinked } = this.figures;
    if (!this.isWorthSaving(true)) return;
    this.saved = { generation, linked: count - unlinked, bytes: 0 };
    if (directory === undefined) return;
    let graph: string | undefined;
    if (this.hasGraph) {
      const partial = join(directory, this.nameOf("graph", "partial"));
      this.vectors.save(partial);
      graph = this.nameOf("graph", `${generation}-${digestOfFile(partial)}`);
      this.saved = { ...this.saved, bytes: statSync(partial).size };
      publishFile(partial, join(directory, graph));
    }
    // A renewal may have begun the next file.
    this.deleteAllBut([graph, this.nameOf("vectors", String(generation + 1))]);
  }

  private nameOf(kind: "vectors" | "graph", end: string): string {
    return `${kind}-${this.field.number}-${end}`;
  }

  private loadGraph(): void {
    const { directory } = this;
    if (directory === undefined) return;
    const { generation } = this.saved;
    const start = this.nameOf("graph", `${generation}-`);
    const whole = namesIn(directory).find(
      (name) => name.startsWith(start) && name === start + digestOfFile(join(directory, name)),
    );
    if (whole !== undefined) this.vectors.load(join(directory, whole));
    const { count, unlinked } = this.figures;
    // A graph that is newer than the tables was not taken. It must go, because other vectors will get its slots.
    const isTaken = whole !== undefined && unlinked < count;
    if (isTaken)
      this.saved = { generation, linked: count - unlinked, bytes: statSync(join(directory, whole)).size };
    this.deleteAllBut([isTaken ? whole : undefined]);
  }

  /** The current file of vectors stays, too. */
  private deleteAllBut(kept: readonly (string | undefined)[]): void {
    const current = this.nameOf("vectors", String(this.saved.generation));
    const starts = [this.nameOf("vectors", ""), this.nameOf("graph", "")];
    for (const name of namesIn(this.directory!))
      if (starts.some((start) => name.startsWith(start)) && name !== current && !kept.includes(name))
        rmSync(join(this.directory!, name));
  }
}

function digestOfFile(path: string): string {
  const [hash, part, descriptor] = [createHash("sha1"), Buffer.alloc(1024 * 1024), openSync(path, "r")];
  try {
    for (let bytes = readSync(descriptor, part); bytes > 0; bytes = readSync(descriptor, part))
      hash.update(part.subarray(0, bytes));
  } finally {
    closeSync(descriptor);
  }
  return hash.digest("hex");
}
