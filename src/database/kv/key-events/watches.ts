// Watched keys: tells EXEC whether a key has changed since WATCH.
//
// At the end of each evaluation its operations in the open batch are searched for watched keys. So commands need no
// code for this, and it costs nothing while nobody watches a key.
//
// EXEC may abort without need, but it must never miss a change. So a change counts even if its batch is lost later.
// When leadership is lost, all watched keys count as changed.
import type { ByteString } from "../../../base/primitives/index";
import { PLAIN_DATABASE } from "../databases";
import { KeyIndex } from "./key-index";

/** More keys would stop the node while they follow their database. So they count as changed, even if none of them exists. */
const MAX_MOVED_KEYS = 50_000;

/** A client between WATCH and EXEC, with all keys that it watches. Or a transaction, with all keys that it has read. */
export class Watcher {
  /** One of the keys has changed. */
  touched = false;
  /** Called when a key changes, within the evaluator's call. */
  onTouch: (() => void) | undefined;
  readonly keys: WatchedKey[] = [];
  /** Where the keys are registered, or are about to be: one for each group. */
  readonly places = new Set<Watches>();

  /** `seesAll`: a transaction also heeds the changes that WATCH ignores, such as those of consumer groups. */
  constructor(readonly seesAll = false) {}

  touch(): void {
    this.touched = true;
    this.onTouch?.();
  }

  /** A key or field that it has seen has expired. That touches no watcher until something deletes it. */
  hasExpiredBy(nowMs: number): boolean {
    return this.keys.some(({ seen }) => seen !== null && seen.expiryMs !== 0 && seen.expiryMs <= nowMs);
  }

  end(): void {
    for (const watches of this.places) watches.unwatch(this);
    this.places.clear();
    this.keys.length = 0;
  }
}

export interface WatchedKey {
  readonly logical: number;
  readonly userKey: ByteString;
  /** The key's header when the client began to watch it. null if the key did not exist. */
  readonly seen: { readonly expiryMs: number } | null;
  /** The physical database that belongs to the logical one now. */
  physical: number;
  /** FLUSHDB or SWAPDB has changed `physical` since. Then EXEC has to look whether the key exists there. */
  moved: boolean;
}

export class Watches {
  private readonly watchers = new KeyIndex<Watcher>();
  private readonly all = new Set<Watcher>();
  private asked: { readonly watcher: Watcher; readonly key: Omit<WatchedKey, "moved"> }[] = [];

  get isEmpty(): boolean {
    return this.all.size === 0;
  }

  /** All watched keys, in any order. */
  get keys(): readonly WatchedKey[] {
    return [...this.all].flatMap(({ keys }) => keys);
  }

  get watcherCount(): number {
    return this.all.size;
  }

  /**
   * Watches a key from the end of the current evaluation on. If WATCH itself deletes the key because it has expired,
   * that is not a change. If the client watches the key already, its first `seen` stays.
   */
  watch(watcher: Watcher, key: Omit<WatchedKey, "moved">): void {
    watcher.places.add(this);
    this.asked.push({ watcher, key });
  }

  /**
   * Watches the keys so far from now on, so that a long write need not add all of them in its last turn. If it deletes one because it has
   * expired, EXEC aborts without need.
   */
  beginEarly(): void {
    this.evaluated(true);
  }

  /** The current evaluation has ended. If it failed, its keys are not watched. */
  evaluated(isWell: boolean): void {
    if (this.asked.length === 0) return;
    for (const { watcher, key } of this.asked.splice(0)) {
      const { logical, userKey, seen, physical } = key;
      if (!isWell || !this.watchers.add(physical, userKey, watcher)) continue;
      watcher.keys.push({ logical, userKey, seen, physical, moved: false });
      this.all.add(watcher);
    }
  }

  /** Called by the watcher when it ends. That may happen within a long write, or after one was dropped. */
  unwatch(watcher: Watcher): void {
    if (this.asked.length > 0) this.asked = this.asked.filter((each) => each.watcher !== watcher);
    for (const { physical, userKey } of watcher.keys) this.watchers.delete(physical, userKey, watcher);
    this.all.delete(watcher);
  }

  /** A key in a physical database was changed. WATCH ignores some changes. */
  touch(physical: number, userKey: ByteString, isWatched = true): void {
    for (const watcher of this.watchers.of(physical, userKey)) {
      if (isWatched || watcher.seesAll) watcher.touch();
    }
  }

  /** Logical databases may have other physical ids now. A watched key that existed counts as changed. */
  databasesChanged(physicalOf: (logical: number) => number): void {
    for (const watcher of this.all) {
      if (watcher.keys.length > MAX_MOVED_KEYS) {
        if (
          watcher.keys.some(
            ({ logical, physical }) => logical !== PLAIN_DATABASE && physicalOf(logical) !== physical,
          )
        )
          watcher.touch();
        continue;
      }
      const moved: WatchedKey[] = [];
      for (const key of watcher.keys) {
        if (key.logical === PLAIN_DATABASE) continue;
        const physical = physicalOf(key.logical);
        if (physical === key.physical) continue;
        if (key.seen !== null || watcher.seesAll) watcher.touch();
        this.watchers.delete(key.physical, key.userKey, watcher);
        key.physical = physical;
        key.moved = true;
        moved.push(key);
      }
      // After all deletions, because a key of one database may take the place of its namesake in another.
      for (const { physical, userKey } of moved) this.watchers.add(physical, userKey, watcher);
    }
  }

  touchWhere(hasChanged: (key: WatchedKey) => boolean): void {
    for (const watcher of this.all) if (watcher.keys.some(hasChanged)) watcher.touch();
  }

  /** Leadership was lost, so no earlier read is reliable any more. */
  touchAll(): void {
    for (const watcher of this.all) watcher.touch();
  }
}
