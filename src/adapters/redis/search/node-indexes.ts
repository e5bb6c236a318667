// The indexes of all replicas of this node. It opens and deletes them as the groups' lists change.

import { rm } from "node:fs/promises";
import { join } from "node:path";
import { errorText } from "../../../base/index";
import type { ByteString } from "../../../base/index";
import { namesIn } from "../../../config/index";
import type { Evaluator, Placement } from "../../../kv/index";
import { inlineThreads, parseDefinition, workerThreads } from "../../../search/index";
import type { SearchThread } from "../../../search/index";
import { changesOf } from "./entry-changes";
import { INDEX_LIST_ROW, decodeIndexList } from "./index-list";
import type { ListedIndex } from "./index-list";
import { ShardIndex } from "./shard-index";
import type { IndexSurroundings } from "./shard-index";

export interface NodeIndexesOptions extends Omit<IndexSurroundings, "paced"> {
  readonly placement: Placement;
  /** Without it, indexes lie in memory and use no threads. */
  readonly directory: string | undefined;
}

export interface GroupIndexes {
  row: ByteString | null;
  /** The applied entry at which the row was read. */
  readIndex: number;
  list: readonly ListedIndex[];
  /** By id. */
  readonly open: Map<string, ShardIndex>;
}

export class NodeIndexes {
  private readonly threads: readonly SearchThread[];
  private readonly groups = new Map<Evaluator, GroupIndexes>();
  private readonly surroundings: IndexSurroundings;
  private lastStore = 0;

  constructor(private readonly options: NodeIndexesOptions) {
    this.threads = options.directory === undefined ? inlineThreads(options.scheduler) : workerThreads();
    this.surroundings = { ...options, paced: (evaluator) => this.pace(evaluator) };
    this.deleteLeftovers();
  }

  /** The thread with the fewest stores or jobs. */
  leastBusy(by: "stores" | "jobs"): SearchThread {
    return this.threads.reduce((best, thread) => (thread[by] < best[by] ? thread : best));
  }

  tick(): void {
    const present = new Set(this.options.placement.all.flatMap(({ evaluator }) => evaluator ?? []));
    for (const [evaluator, { open }] of this.groups) {
      if (present.has(evaluator)) continue;
      for (const index of open.values()) index.end(true);
      this.groups.delete(evaluator);
    }
    for (const evaluator of present) {
      for (const index of this.of(evaluator).open.values()) index.tick();
      this.pace(evaluator);
    }
  }

  /** The indexes of a replica, as it has applied their list. */
  of(evaluator: Evaluator): GroupIndexes {
    let group = this.groups.get(evaluator);
    if (group === undefined)
      this.groups.set(evaluator, (group = { row: null, readIndex: -1, list: [], open: new Map() }));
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
    await Promise.all(this.threads.map((thread) => thread.stop()));
  }

  private rowOf(group: number): ByteString | null {
    const row = this.options.storage.get(group, INDEX_LIST_ROW, "anywhere");
    return typeof row === "string" ? row : null;
  }

  private follow(evaluator: Evaluator, { list, open }: GroupIndexes): void {
    const { directory } = this.options;
    for (const [id, index] of open)
      if (!list.some((listed) => listed.id === id) && open.delete(id)) index.end(true);
    for (const { id, words } of list) {
      if (open.has(id)) continue;
      const place = {
        thread: this.leastBusy("stores"),
        store: ++this.lastStore,
        directory: directory && join(directory, `${evaluator.group}-${id}`),
      };
      open.set(id, new ShardIndex(this.surroundings, evaluator, parseDefinition(words), place));
    }
    evaluator.onIndexedEntries =
      open.size === 0
        ? undefined
        : (entries) => {
            for (const changes of entries.map(changesOf))
              for (const { backlog } of open.values()) backlog.add(changes);
          };
  }

  private pace(evaluator: Evaluator): void {
    const isBehind = [...(this.groups.get(evaluator)?.open.values() ?? [])].some((index) => index.isBehind);
    if (evaluator.isIndexBehind === isBehind) return;
    evaluator.isIndexBehind = isBehind;
    if (!isBehind) this.options.scheduler.atTurnEnd("evaluate", () => evaluator.relieve());
  }

  /** The process may have ended between the drop of an index or a replica, and the deletion of its files. */
  private deleteLeftovers(): void {
    const { directory, storage, warn } = this.options;
    if (directory === undefined) return;
    const groups = storage.groups();
    // After a crash, the log may still bring an index that has files. Ids rise with the time.
    const isLeftover = (name: string): boolean => {
      const [group, id] = [Number(name.split("-")[0]), name.split("-")[1] ?? ""];
      if (!groups.includes(group)) return true;
      const isApplied = parseInt(id.slice(0, 12), 16) < storage.readApplied(group).hlcMs;
      return isApplied && !decodeIndexList(this.rowOf(group)).some((listed) => listed.id === id);
    };
    for (const name of namesIn(directory).filter(isLeftover))
      rm(join(directory, name), { recursive: true, force: true }).catch((error: unknown) =>
        warn({ problem: errorText(error) }, "the files of a dropped search index cannot be deleted"),
      );
  }
}
