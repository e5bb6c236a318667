// MAXLEN and MINID, which XADD and XTRIM share. Both remove the oldest entries of a stream.
//
// With "~", Redis removes only whole blocks of entries, because that is cheap. It is cheap here, too: an exact limit writes
// the first leaf of the tree again with every XADD. By default, a block has 100 entries, or fewer if they have more than 4 KiB. In
// Redis that is almost the same, so most replies are equal.
//
// Example: a stream has lost its first 50 entries, and 230 are left. XTRIM s MAXLEN ~ 100 may remove 130 of them. Blocks end
// behind the 100th and the 200th entry that the stream ever had, so it can remove 50 or 150. It removes 50.
import type { LiveSettings } from "../../../../database/facade/index";
import { loaded, notReady } from "../../../../database/kv/index";
import type { NotReady, Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import {
  ERR_LIMIT_NEEDS_APPROXIMATION,
  ERR_LIMIT_NEEDS_STRATEGY,
  ERR_NOT_INTEGER,
  ERR_STREAM_ID,
  ERR_TRIM_LENGTH,
  ERR_TRIM_LIMIT,
  ERR_TRIM_STRATEGIES,
  ERR_TRIM_WITHOUT_STRATEGY,
} from "../../errors";
import type { DataContext } from "../../table/data-context";
import { integerWithin } from "../integer-arguments";
import { LookupPace } from "../pace";
import { References, ruleAt } from "./groups/references";
import type { ReferenceRule } from "./groups/references";
import type { StreamEditor } from "./stream-editor";
import { idOf } from "./stream-ids";
import type { StreamId } from "./stream-ids";
import { idOfEntry } from "./stream-view";

/** "~" without LIMIT removes at most 100 blocks, within these bounds. */
const DEFAULT_LIMIT = { blocks: 100, withoutBlocks: 10_000, most: 1_000_000 } as const;
const LARGEST_BLOCK_BYTES = 2 ** 30;
/** A command that removes more entries than this begins as a long one. */
const ENTRIES_A_TURN = 10_000;

/** Reads the options MAXLEN, MINID, LIMIT and the rule for references one after another. Then `error` says whether they fit together. */
export class Trimming {
  /** Undefined without MAXLEN. */
  private maxLength: number | undefined;
  /** Undefined without MINID. */
  private lowestId: StreamId | undefined;
  private isApproximate = false;
  private limit: number | undefined;
  private rule: ReferenceRule | undefined;

  /** Whether MAXLEN or MINID was given. */
  get isWanted(): boolean {
    return this.maxLength !== undefined || this.lowestId !== undefined;
  }

  /** Reads the option at `at`. Returns the position behind it, `at` if it is another option, or an error. */
  read(args: Arguments, at: number): number | string {
    if (this.rule === undefined) {
      this.rule = ruleAt(args, at);
      if (this.rule !== undefined) return at + 1;
    }
    const left = args.count - 1 - at;
    if (left === 0) return at;
    if (args.isWord(at, "LIMIT")) {
      const limit = integerWithin(args, at + 1);
      if (limit === undefined) return ERR_NOT_INTEGER;
      if (limit < 0) return ERR_TRIM_LIMIT;
      this.limit = limit;
      return at + 2;
    }
    const byLength = args.isWord(at, "MAXLEN");
    if (!byLength && !args.isWord(at, "MINID")) return at;
    if (this.isWanted) return ERR_TRIM_STRATEGIES;
    this.isApproximate = left >= 2 && args.isWord(at + 1, "~");
    const valueAt = this.isApproximate || (left >= 2 && args.isWord(at + 1, "=")) ? at + 2 : at + 1;
    if (byLength) {
      this.maxLength = integerWithin(args, valueAt);
      if (this.maxLength === undefined) return ERR_NOT_INTEGER;
      if (this.maxLength < 0) return ERR_TRIM_LENGTH;
    } else {
      this.lowestId = idOf(args.string(valueAt));
      if (this.lowestId === undefined) return ERR_STREAM_ID;
    }
    return valueAt + 1;
  }

  /** The error to reply with if the options do not fit together. XTRIM must have a strategy. */
  error(mustTrim: boolean): string | undefined {
    const { limit, isWanted } = this;
    if (limit !== undefined && limit > 0 && !isWanted) return ERR_LIMIT_NEEDS_STRATEGY;
    if (mustTrim && !isWanted) return ERR_TRIM_WITHOUT_STRATEGY;
    return limit !== undefined && !this.isApproximate ? ERR_LIMIT_NEEDS_APPROXIMATION : undefined;
  }

  /** False if `run` would certainly remove nothing. That is the usual case, and this needs no generators. */
  mayRemove({ server }: DataContext, stream: StreamEditor): boolean {
    const { maxLength, rule = "KEEPREF" } = this;
    if (maxLength === undefined) return true;
    if (stream.length <= maxLength) return false;
    if (!this.isApproximate || rule !== "KEEPREF") return true;
    return this.wholeBlocks(stream, stream.length - maxLength, server.settings) !== 0;
  }

  /** Removes entries, and returns their number. */
  *run(context: DataContext, stream: StreamEditor): Steps<number> {
    const { maxLength, lowestId, rule = "KEEPREF" } = this;
    let count = maxLength === undefined ? 0 : Math.max(0, stream.length - maxLength);
    if (lowestId !== undefined) count = yield* loaded(() => stream.rankOf(lowestId));
    const references = count > 0 && rule !== "KEEPREF" ? yield* References.of(context, rule) : undefined;
    if (references?.matter === true && rule === "ACKED")
      return yield* this.removeAcknowledged(context, stream, references, count);
    if (count > 0 && this.isApproximate)
      count = yield* loaded(() => this.wholeBlocks(stream, count, context.server.settings));
    if (count > ENTRIES_A_TURN) yield "long";
    if (references?.matter === true) {
      for (let at = 0; at < count; at++)
        yield* references.release(idOfEntry(yield* loaded(() => stream.at(at))));
      yield* references.save();
    }
    yield* stream.removeRange(0, count);
    return count;
  }

  /** Entries that a group still needs stay. MAXLEN then takes later ones instead. */
  private *removeAcknowledged(
    context: DataContext,
    stream: StreamEditor,
    references: References,
    count: number,
  ): Steps<number> {
    const { limit = this.isApproximate ? DEFAULT_LIMIT.withoutBlocks : 0, lowestId } = this;
    const most = Math.min(count, limit || count);
    const pace = new LookupPace(context.reader);
    let removed = 0;
    for (let at = 0; removed < most && at < stream.length;) {
      if (pace.isSpent()) yield "pause";
      const id = idOfEntry(yield* loaded(() => stream.at(at)));
      if (references.isUndelivered(id) || (lowestId !== undefined && id >= lowestId)) break;
      if (yield* references.release(id)) {
        yield* loaded(() => stream.removeAt(at));
        removed++;
      } else at++;
    }
    return removed;
  }

  private wholeBlocks(stream: StreamEditor, count: number, settings: LiveSettings): number | NotReady {
    const { streamBlockEntries, streamBlockBytes } = settings;
    const { blocks, withoutBlocks, most: highest } = DEFAULT_LIMIT;
    const { limit = Math.min(blocks * streamBlockEntries || withoutBlocks, highest) } = this;
    const { length } = stream;
    const most = limit === 0 ? count : Math.min(count, limit);
    if (most === length) return length;
    const bytes = stream.firstEntryBytes();
    if (bytes === notReady) return notReady;
    const block = Math.min(
      streamBlockEntries || Infinity,
      Math.ceil((streamBlockBytes || LARGEST_BLOCK_BYTES) / bytes),
    );
    const removedBefore = Number((stream.facts.entriesAdded - BigInt(length)) % BigInt(block));
    return Math.max(0, most - ((removedBefore + most) % block));
  }
}
