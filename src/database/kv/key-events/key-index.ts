// Finds everybody who is interested in a key. Used for watched keys, locked keys, and keys in which clients await data.
//
// Most keys have one item, and are never asked for. That item is stored without a set, because one command may add half a million keys.
import type { ByteString } from "../../../base/primitives/index";

const NOBODY: ReadonlySet<never> = new Set();

export class KeyIndex<T extends object> {
  /** By physical database, then by user key. */
  private readonly databases = new Map<number, Map<ByteString, T | Set<T>>>();

  /** Returns false if the key has this item already. */
  add(physical: number, userKey: ByteString, item: T): boolean {
    let keys = this.databases.get(physical);
    if (keys === undefined) {
      keys = new Map<ByteString, T | Set<T>>();
      this.databases.set(physical, keys);
    }
    const found = keys.get(userKey);
    if (found instanceof Set ? found.has(item) : found === item) return false;
    if (found instanceof Set) found.add(item);
    else keys.set(userKey, found === undefined ? item : new Set([found, item]));
    return true;
  }

  delete(physical: number, userKey: ByteString, item: T): void {
    const keys = this.databases.get(physical);
    if (keys === undefined) return;
    const found = keys.get(userKey);
    const wasLast = found instanceof Set ? found.delete(item) && found.size === 0 : found === item;
    if (!wasLast) return;
    keys.delete(userKey);
    if (keys.size === 0) this.databases.delete(physical);
  }

  /** In the order in which they were added. The set follows later changes until it is empty. */
  of(physical: number, userKey: ByteString): ReadonlySet<T> {
    const keys = this.databases.get(physical);
    const found = keys?.get(userKey);
    if (keys === undefined || found === undefined) return NOBODY;
    if (found instanceof Set) return found;
    const items = new Set([found]);
    keys.set(userKey, items);
    return items;
  }
}
