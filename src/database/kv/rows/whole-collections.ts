// Collections whose rows are all in memory. If the cache has no row for a member of such a collection, the member does not
// exist, and RocksDB need not be asked. Most additions to a large collection ask for a member that does not exist.
//
// A collection is whole from the moment it gets rows of its own. It stays whole until the cache forgets a row:
//
//   SADD tags a … (129 members)    the members move from the header to rows: "tags" is whole
//   SADD tags x                    no row in memory, so "x" is new
//   a generation is dropped        nothing is whole any more
//   SADD tags y                    no row in memory: RocksDB is asked
//
// After a restart or a change of leadership, nothing is whole.
import type { ByteString } from "../../../base/primitives/index";
import { elementPrefixLength } from "../../../storage/engine/index";

/** Beyond this number, the oldest is forgotten. An entry takes about 150 bytes. */
const MAX_COLLECTIONS = 10_000;

export class WholeCollections {
  /** The element prefixes of their rows. */
  private readonly prefixes = new Set<ByteString>();
  /** The prefix that was found last. Many commands in a row often change the same collection. */
  private last: ByteString | undefined;

  /** A new incarnation is about to get its first element row. */
  add(prefix: ByteString): void {
    const { prefixes } = this;
    prefixes.add(prefix);
    if (prefixes.size > MAX_COLLECTIONS) for (const oldest of prefixes) return this.forget(oldest);
  }

  /** Whether the row belongs to a whole collection. */
  covers(key: ByteString): boolean {
    if (this.prefixes.size === 0) return false;
    if (this.last !== undefined && key.startsWith(this.last)) return true;
    const prefix = key.slice(0, elementPrefixLength(key));
    if (!this.prefixes.has(prefix)) return false;
    this.last = prefix;
    return true;
  }

  /** The cache has forgotten a row. */
  forget(key: ByteString): void {
    this.prefixes.delete(key.slice(0, elementPrefixLength(key)));
    this.last = undefined;
  }

  clear(): void {
    this.prefixes.clear();
    this.last = undefined;
  }
}
