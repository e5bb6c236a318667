// The stores of one thread. They share its memory: those that were not used for the longest time give their pages back.

import { rmSync } from "node:fs";
import { asBasaltError } from "../../../storage/addon/index";
import { BasaltError, assert, errorText } from "../../../base/primitives/index";
import type { Definition } from "../language/definition";
import { damage } from "../language/words";
import { IndexStore } from "../store/index-store";
import { Lexicon } from "../store/tokens";
import type { SearchBudget } from "./budget";

export class OpenStores {
  /** The one that was used last comes last. */
  private readonly stores = new Map<number, IndexStore>();
  /** The cached bytes of the other stores. */
  private readonly cached = new Map<IndexStore, number>();
  private readonly lexicon = new Lexicon();
  private last: IndexStore | undefined;

  constructor(
    private readonly budget: SearchBudget,
    private readonly dropGarbage: () => void,
  ) {}

  /** Files that are damaged, or of another format, are deleted. Returns what was wrong with them. */
  open(handle: number, definition: Definition, directory: string | undefined): string | undefined {
    assert(!this.stores.has(handle), "a store is closed before it is opened again");
    const { cacheBytes, unflushedBytes } = this.budget;
    const options = {
      directory,
      lexicon: this.lexicon,
      cacheBytes: (cacheBytes - unflushedBytes) * 0.75,
      unflushedBytes,
      dropGarbage: this.dropGarbage,
    };
    try {
      this.stores.set(handle, new IndexStore(definition, options));
      return undefined;
    } catch (thrown) {
      const error = asBasaltError(thrown);
      if (directory === undefined || !(error instanceof BasaltError) || error.code !== "SEARCH_DAMAGED")
        throw error;
      rmSync(directory, { recursive: true, force: true });
      this.stores.set(handle, new IndexStore(definition, options));
      return error.message;
    }
  }

  /** Saves the store, or deletes the directory `deleted`. */
  close(handle: number, deleted: string | undefined): void {
    const store = this.stores.get(handle);
    try {
      // SQLite neither writes nor syncs a deleted file when it closes it.
      if (deleted === undefined) store?.save();
      else rmSync(deleted, { recursive: true, force: true });
    } finally {
      this.forget(handle);
    }
  }

  get(handle: number): IndexStore {
    const store = this.stores.get(handle);
    if (store === undefined) throw new BasaltError("SEARCH_CLOSED", "The index is closed");
    if (store === this.last) return store;
    if (this.last !== undefined) this.cached.set(this.last, this.last.cachedBytes);
    this.cached.delete(store);
    this.stores.delete(handle);
    this.stores.set(handle, store);
    this.last = store;
    return store;
  }

  /** A store that fails in the middle of a write is closed, so that nothing reads or commits its half. */
  write<Result>(handle: number, run: (store: IndexStore) => Result): Result {
    const store = this.get(handle);
    try {
      return run(store);
    } catch (error) {
      this.forget(handle);
      throw damage(error instanceof Error ? error.message : errorText(error));
    }
  }

  /** Call this between jobs. */
  fitMemory(): void {
    if (this.last === undefined || this.cached.size === 0) return;
    let excess = this.last.cachedBytes - this.budget.cacheBytes;
    for (const bytes of this.cached.values()) excess += bytes;
    for (const [handle, store] of this.stores) {
      if (excess <= 0) return;
      excess -= this.cached.get(store) ?? 0;
      if (!this.cached.delete(store)) continue;
      try {
        store.releaseMemory();
      } catch {
        // Its next job finds it closed. Then it is opened again, and the same failure is reported.
        this.forget(handle);
      }
    }
  }

  private forget(handle: number): void {
    const store = this.stores.get(handle);
    if (store === undefined) return;
    this.stores.delete(handle);
    this.cached.delete(store);
    if (store === this.last) this.last = undefined;
    store.close();
  }
}
