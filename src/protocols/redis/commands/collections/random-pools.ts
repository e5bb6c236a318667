// Prepared random choices, so that SPOP and SRANDMEMBER do not search a large set for each member.
//
// A pool holds some hundred members of a set in random order, and SPOP takes them from its end. Think of all members of the
// set in a random order, of which the pool is the first part:
//
//   known to the pool: d a f      unknown: the other 5 members, in some order
//
// A new member belongs at a random place in this order. Here it falls into the pool in 4 of 9 cases, before or behind
// d, a or f, and otherwise behind it, where nothing has to be done. So an old member and a new one have the same chance.
// Members that were removed by other commands stay in the pool until they are met, or added again. No name is in a pool twice.
//
// A pool is only a choice. If it is lost, or if the command that took a member is taken back, no data is wrong.
import type { ByteString, SeededRandom } from "../../../../base/primitives/index";
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Reader, Session, Steps } from "../../../../database/kv/index";
import { isLongName } from "../../../../storage/engine/index";
import { elementsOf } from "../strings/string-values";
import type { StoredValue } from "../types/stored-value";
import { contentOf } from "./named-elements";
import { ElementLottery } from "./random-elements";

/** The names in a pool may have 64 KiB each. Longer ones are never pooled. */
const MAX_BYTES = 16 * 1024 * 1024;
/** A pool would grow in proportion to its set. So it is dropped when it has had more names than this. */
const MAX_NAMES = 2048;

interface Pool {
  /** The term of the leader that has made the pool. In another term, other nodes may have changed the set. */
  readonly term: number;
  readonly names: ByteString[];
  /** All of `names`, and some that were taken. The first addition makes it. */
  seen: Set<ByteString> | undefined;
  bytes: number;
}

export class RandomPools {
  /** By element prefix, which names one incarnation of one set. The pool that was made last is the last one. */
  private readonly pools = new Map<ByteString, Pool>();
  private bytes = 0;

  /** Ask this first, because the other calls have to build the key of a pool. */
  get isEmpty(): boolean {
    return this.pools.size === 0;
  }

  /** Takes `count` different names of a set with element rows. Returns undefined if there is no pool for so many. */
  *take(
    session: Session,
    set: StoredValue,
    count: number,
    term: number,
    random: SeededRandom,
  ): Steps<ByteString[] | undefined> {
    const id = elementsOf(set.database, set.key, set.header);
    if (this.poolWith(id, count, term) === undefined) {
      // Each name is looked up again when it is taken. A set's rows have no values, so whole rows were read here.
      const lottery = new ElementLottery(session, set, random, (page) => session.keepPage(page));
      const names = yield* lottery.several();
      if (names === undefined || names.length < count) return undefined;
      this.keep(id, term, names);
    }
    return yield* loaded(() => this.takePrepared(session, set, count, term));
  }

  /**
   * Like `take` of one name, for a read. A new pool comes from a single scan, which costs less than one even draw. So it pays
   * even if it serves only once.
   */
  *draw(reader: Reader, set: StoredValue, term: number, random: SeededRandom): Steps<ByteString | undefined> {
    const id = elementsOf(set.database, set.key, set.header);
    if (this.poolWith(id, 1, term) === undefined) {
      const names = yield* new ElementLottery(reader, set, random).several(1);
      if (names === undefined) return undefined;
      this.keep(id, term, names);
    }
    return (yield* loaded(() => this.takePrepared(reader, set, 1, term)))?.[0];
  }

  /** Like `take`, but makes no new pool. */
  takePrepared(
    reader: Reader,
    set: StoredValue,
    count: number,
    term: number,
  ): ByteString[] | undefined | NotReady {
    const id = elementsOf(set.database, set.key, set.header);
    const names = this.poolWith(id, count, term)?.names;
    if (names === undefined) return undefined;
    // If a row has to be loaded, the command starts again, and must meet the same names.
    const taken: ByteString[] = [];
    let left = names.length;
    while (taken.length < count && left > 0) {
      const name = names[--left]!;
      const content = contentOf(reader, set, name);
      if (content === notReady) return notReady;
      if (content !== null) taken.push(name);
    }
    names.length = left;
    if (left === 0) this.dropPool(id);
    return taken.length < count ? undefined : taken;
  }

  private poolWith(id: ByteString, count: number, term: number): Pool | undefined {
    const pool = this.pools.get(id);
    return pool?.term === term && pool.names.length >= count ? pool : undefined;
  }

  /** Members were added to a set, which now has `length` of them. */
  added(
    { database, key, header }: StoredValue,
    members: readonly ByteString[],
    length: number,
    random: SeededRandom,
  ): void {
    const id = elementsOf(database, key, header);
    const pool = this.pools.get(id);
    if (pool === undefined) return;
    if (members.some((member) => isLongName(member.length))) return this.dropPool(id);
    let present = length - members.length;
    const { names } = pool;
    pool.seen ??= new Set(names);
    for (const member of members) {
      const earlier = pool.seen.has(member) ? names.indexOf(member) : -1;
      if (earlier >= 0) names.splice(earlier, 1);
      const place = random.below(++present);
      if (place > names.length) continue;
      names.splice(place, 0, member);
      if (pool.seen.has(member)) continue;
      pool.seen.add(member);
      pool.bytes += member.length;
      this.bytes += member.length;
      if (pool.seen.size > MAX_NAMES || this.bytes > MAX_BYTES) return this.dropPool(id);
    }
  }

  /** Forgets the pool of a set. */
  drop({ database, key, header }: StoredValue): void {
    this.dropPool(elementsOf(database, key, header));
  }

  private dropPool(id: ByteString): void {
    const pool = this.pools.get(id);
    if (pool === undefined) return;
    this.bytes -= pool.bytes;
    this.pools.delete(id);
  }

  private keep(id: ByteString, term: number, names: ByteString[]): void {
    this.dropPool(id);
    const pool = {
      term,
      names,
      seen: undefined,
      bytes: names.reduce((sum, name) => sum + name.length, id.length),
    };
    this.pools.set(id, pool);
    this.bytes += pool.bytes;
    for (const oldest of this.pools.keys()) {
      if (this.bytes <= MAX_BYTES || oldest === id) break;
      this.dropPool(oldest);
    }
  }
}
