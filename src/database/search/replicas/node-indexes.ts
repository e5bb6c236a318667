// The indexes of all replicas of this node. It opens and deletes them as the groups' lists change.

import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { errorText } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { namesIn } from "../../../base/config/index";
import type { Evaluator, NodeMemory, Placement } from "../../kv/index";
import { parseDefinition } from "../language/definition";
import { searchBudget } from "../threads/budget";
import type { SearchBudget } from "../threads/budget";
import { inlineThreads, workerThreads } from "../threads/threads";
import type { SearchThread, SearchThreads } from "../threads/threads";
import { changesOf } from "./entry-changes";
import { INDEX_LIST_ROW, decodeIndexList, timeOfId } from "./index-list";
import type { ListedIndex } from "./index-list";
import { ShardIndex } from "./shard-index";
import type { IndexSurroundings } from "./shard-index";
import type { SearchSurroundings } from "./surroundings";

const LEAST_BACKLOG_BYTES = 8 * 1024 * 1024;

export interface NodeIndexesOptions extends SearchSurroundings {
  readonly placement: Placement;
  /** Without it, indexes lie in memory and use no threads. */
  readonly directory: string | undefined;
  /** The part of `--memory` for search. The hot rows give it up while there is an index. */
  readonly memoryBytes: number;
  readonly memory: Pick<NodeMemory, "lend"> | undefined;
}

export interface GroupIndexes {
  row: ByteString | null;
  /** The applied entry at which the row was read. */
  readIndex: number;
  list: readonly ListedIndex[];
  /** By id. It also has the earlier definition of an index that is being altered. */
  readonly open: Map<string, ShardIndex>;
}

/** One replica of an index. */
export interface IndexFigures {
  readonly name: ByteString;
  readonly shard: number;
  /** `replaced`: it answers until the index with its altered definition is built. */
  readonly state: "ready" | "building" | "paused" | "failed" | "replaced";
  readonly problem: string | undefined;
  readonly builtShare: number;
  readonly documents: number;
  readonly waitingKeys: number;
  readonly failuresTotal: number;
  readonly memoryBytes: number;
  readonly diskBytes: number;
}

/** The index that answers for a listed one while that is being built. */
export function predecessorOf({ open }: GroupIndexes, { earlier = [] }: ListedIndex): ShardIndex | undefined {
  return earlier.map(([id]) => open.get(id)).find((index) => index !== undefined);
}

export class NodeIndexes {
  readonly budget: SearchBudget;
  private readonly threads: SearchThreads;
  private readonly groups = new Map<Evaluator, GroupIndexes>();
  private readonly surroundings: IndexSurroundings;
  private lastStore = 0;

  constructor(private readonly options: NodeIndexesOptions) {
    const budget = searchBudget(options.memoryBytes);
    this.budget = budget;
    this.threads =
      options.directory === undefined ? inlineThreads(budget, options.scheduler) : workerThreads(budget);
    this.surroundings = {
      ...options,
      paced: (evaluator) => this.pace(evaluator),
      // The indexes of a group share the strings of their keys.
      maxBacklogBytes: () => Math.max(LEAST_BACKLOG_BYTES, budget.bytes / 4 / this.groups.size),
      counts: { rebuildsTotal: 0 },
    };
    this.deleteLeftovers();
  }

  get rebuildsTotal(): number {
    return this.surroundings.counts.rebuildsTotal;
  }

  /** The memory that search takes from the hot rows: its budget, and the lists of its vectors. */
  get claimedBytes(): number {
    let { bytes } = this.budget;
    for (const { open } of this.groups.values())
      for (const { feed } of open.values()) bytes += feed.status.vectorMemoryBytes;
    return bytes;
  }

  get threadBytes(): number {
    return this.threads.heaps.reduce((sum, bytes) => sum + bytes, 0);
  }

  get figures(): readonly IndexFigures[] {
    return [...this.groups].flatMap(([{ group }, { list, open }]) =>
      [...open].map(([id, index]): IndexFigures => {
        const { builtShare, failure, waitingKeys, isBroken, isPaused, identity } = index;
        const { documents, failuresTotal, memoryBytes, diskBytes } = index.feed.status;
        const progress = isBroken ? "failed" : isPaused ? "paused" : builtShare < 1 ? "building" : "ready";
        return {
          name: identity.name,
          shard: group,
          problem: failure?.message,
          builtShare,
          waitingKeys,
          documents,
          failuresTotal,
          memoryBytes,
          diskBytes,
          state: list.some((listed) => listed.id === id) ? progress : "replaced",
        };
      }),
    );
  }

  /** The thread with the fewest stores or jobs. */
  leastBusy(by: "stores" | "jobs"): SearchThread {
    return this.threads.all.reduce((best, thread) => (thread[by] < best[by] ? thread : best));
  }

  tick(): void {
    const present = new Set(this.options.placement.all.flatMap(({ evaluator }) => evaluator ?? []));
    for (const [evaluator, { open }] of this.groups) {
      if (present.has(evaluator)) continue;
      for (const index of open.values()) index.end(true);
      this.groups.delete(evaluator);
    }
    for (const evaluator of present) {
      const group = this.of(evaluator);
      this.endReplaced(group);
      for (const index of group.open.values()) index.tick();
      this.pace(evaluator);
    }
    this.options.memory?.lend(this.threads.all.some(({ stores }) => stores > 0) ? this.claimedBytes : 0);
  }

  /** The indexes of a replica, as it has applied their list. */
  of(evaluator: Evaluator): GroupIndexes {
    let group = this.groups.get(evaluator);
    if (group === undefined) {
      group = { row: null, readIndex: -1, list: [], open: new Map() };
      this.groups.set(evaluator, group);
    }
    if (group.readIndex === evaluator.appliedIndex) return group;
    group.readIndex = evaluator.appliedIndex;
    const row = this.rowOf(evaluator.group);
    if (row !== group.row) this.follow(evaluator, Object.assign(group, { row, list: decodeIndexList(row) }));
    return group;
  }

  async close(): Promise<void> {
    const all = [...this.groups.values()].flatMap(({ open }) => [...open.values()]);
    this.groups.clear();
    const closed = all.map((index) => new Promise<void>((done) => index.end(false, done)));
    // Nothing is saved without a directory, and a simulation's scheduler may not run any more.
    if (this.options.directory !== undefined) await Promise.all(closed);
    await Promise.all(this.threads.all.map((thread) => thread.stop()));
  }

  private rowOf(group: number): ByteString | null {
    const row = this.options.storage.get(group, INDEX_LIST_ROW, "anywhere");
    return typeof row === "string" ? row : null;
  }

  private follow(evaluator: Evaluator, { list, open }: GroupIndexes): void {
    const directoryOf = (id: string): string | undefined =>
      this.options.directory && join(this.options.directory, `${evaluator.group}-${id}`);
    const wanted = new Set<string>();
    for (const { id: current, name, words, earlier = [] } of list) {
      // Of the earlier definitions, the latest one that is built stays. After a restart, it is known by its files.
      const built =
        earlier.find(([id]) => open.get(id)?.builtShare === 1) ?? earlier.findLast(([id]) => open.has(id));
      const stored =
        open.has(current) || built !== undefined
          ? undefined
          : earlier.findLast(([id]) => existsSync(directoryOf(id) ?? ""));
      const serving = built ?? stored;
      for (const [id, count] of [
        ...(serving === undefined ? [] : [serving]),
        [current, words.length] as const,
      ]) {
        wanted.add(id);
        if (open.has(id)) continue;
        const definition = parseDefinition(words.slice(0, count));
        const skipsScan = earlier.length === 0 && definition.options.includes("SKIPINITIALSCAN");
        const place = {
          thread: this.leastBusy("stores"),
          store: ++this.lastStore,
          directory: directoryOf(id),
        };
        open.set(
          id,
          new ShardIndex(this.surroundings, evaluator, { id, name, definition, skipsScan }, place),
        );
      }
    }
    for (const [id, index] of open) if (!wanted.has(id) && open.delete(id)) index.end(true);
    evaluator.leadership.onIndexedEntries =
      open.size === 0
        ? undefined
        : (entries) => {
            for (const changes of entries.map(changesOf))
              for (const { backlog } of open.values()) backlog.add(changes);
          };
  }

  private endReplaced(group: GroupIndexes): void {
    for (const listed of group.list) {
      const replaced = predecessorOf(group, listed);
      if (replaced === undefined || group.open.get(listed.id)!.builtShare < 1) continue;
      group.open.delete(replaced.identity.id);
      replaced.end(true);
    }
  }

  private pace(evaluator: Evaluator): void {
    const isBehind = [...(this.groups.get(evaluator)?.open.values() ?? [])].some((index) => index.isBehind);
    evaluator.backpressure.setBehind("index", isBehind);
  }

  /** The process may have ended between the drop of an index or a replica, and the deletion of its files. */
  private deleteLeftovers(): void {
    const { directory, storage, log } = this.options;
    if (directory === undefined) return;
    const groups = storage.groups();
    // After a crash, the log may still bring an index that has files. Ids rise with the time.
    const isLeftover = (name: string): boolean => {
      const [group, id] = [Number(name.split("-")[0]), name.split("-")[1] ?? ""];
      if (!groups.includes(group)) return true;
      const isApplied = timeOfId(id) < storage.readApplied(group).hlcMs;
      const names = (listed: ListedIndex): boolean =>
        listed.id === id || listed.earlier?.some(([each]) => each === id) === true;
      return isApplied && !decodeIndexList(this.rowOf(group)).some(names);
    };
    for (const name of namesIn(directory).filter(isLeftover))
      rm(join(directory, name), { recursive: true, force: true }).catch((error: unknown) =>
        log.warn({ problem: errorText(error) }, "the files of a dropped search index cannot be deleted"),
      );
  }
}
