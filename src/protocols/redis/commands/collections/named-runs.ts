// Reads all elements of a hash or a set: those in the header row in the order in which they were added, others run by run
// (kv/values/run.ts), in the order of their hashes.
import { assert } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { notReady, runFrom } from "../../../../database/kv/index";
import type { NamedRows, Reader, Run, ScanLimits, Steps } from "../../../../database/kv/index";
import type { ReplyWriter } from "../../../../formats/resp/index";
import { PackedCursor, ValueEncoding, ValueType } from "../../../../storage/engine/index";
import { BYTES_A_TURN, COPIED_A_TURN, Pace } from "../pace";
import { ROW_PAGE } from "../pages";
import { elementsOf } from "../strings/string-values";
import type { StoredValue } from "../types/stored-value";
import { replyWithPacked } from "./packed-elements";

export function namedRowsOf({ database, key, header }: StoredValue): NamedRows {
  return { prefix: elementsOf(database, key, header), hasContents: header.type !== ValueType.set };
}

/** Visits the runs from a sub-key on, with pauses. `visit` returns false to end early, and may return steps. */
export function* eachRun(
  reader: Reader,
  rows: NamedRows,
  first: ByteString,
  visit: (run: Run) => boolean | void | Steps<boolean | void>,
  limits: ScanLimits = ROW_PAGE,
): Steps {
  const pace = new Pace();
  let bytes = 0;
  for (let from: ByteString | undefined = first; from !== undefined;) {
    const run: Run | typeof notReady = runFrom(reader, rows, from, limits);
    if (run === notReady) {
      yield "load";
      continue;
    }
    const answer = visit(run);
    if ((typeof answer === "object" ? yield* answer : answer) === false) return;
    from = run.next;
    bytes += run.packed.length;
    if (from !== undefined && bytes > BYTES_A_TURN) {
      bytes = -Infinity;
      yield "long";
    }
    if (from !== undefined && pace.isSpentByItem(4 * run.packed.length, run.count + 1)) yield "pause";
  }
}

/** Visits the packed strings of all elements in parts, each with its number of elements. */
function* eachPacked(
  reader: Reader,
  value: StoredValue,
  visit: (packed: ByteString, count: number) => void,
): Steps {
  const { encoding, length } = value.header;
  if (encoding === ValueEncoding.packed) return visit(value.header.rest, length);
  let rows = 0;
  yield* eachRun(reader, namedRowsOf(value), "", ({ packed, count }) => {
    visit(packed, count);
    rows += count;
  });
  assert(rows === length, "a collection has as many rows as its header says");
}

export function eachNamedElement(
  reader: Reader,
  value: StoredValue,
  visit: (name: ByteString, content: ByteString) => void,
): Steps {
  const hasContents = value.header.type !== ValueType.set;
  return eachPacked(reader, value, (packed) => {
    for (const cursor = new PackedCursor(packed); cursor.next();) {
      const name = cursor.text;
      visit(name, hasContents && cursor.next() ? cursor.text : "");
    }
  });
}

/** The same for some elements. `nextRank` gives their ranks in rising order, and then Infinity. */
export function eachElementAt(
  reader: Reader,
  value: StoredValue,
  nextRank: () => number,
  visit: (name: ByteString, content: ByteString) => void,
): Steps {
  const width = value.header.type === ValueType.set ? 1 : 2;
  let rank = nextRank();
  let passed = 0;
  return eachPacked(reader, value, (packed, count) => {
    const cursor = new PackedCursor(packed);
    const end = passed + count;
    for (; rank < end; rank = nextRank()) {
      cursor.skip(width * (rank - passed));
      cursor.next();
      const name = cursor.text;
      visit(name, width === 2 && cursor.next() ? cursor.text : "");
      passed = rank + 1;
    }
    passed = end;
  });
}

/** Writes every `step`th string of the elements to the reply, from that with the index `first` on. */
export function* replyWithElements(
  reply: ReplyWriter,
  reader: Reader,
  value: StoredValue,
  first = 0,
  step: 1 | 2 = 1,
): Steps {
  const { length, type } = value.header;
  const width = type === ValueType.set ? 1 : 2;
  if (length > COPIED_A_TURN) yield "long";
  yield* eachPacked(reader, value, (packed, count) =>
    replyWithPacked(reply, packed, count * width, first, step),
  );
}

/** Some members of a set or a sorted set. Most members of an intersection are never needed as strings. */
export interface MemberPage {
  readonly count: number;
  /** The ranks ascend. */
  namesAt(ranks: readonly number[]): ByteString[];
  /** It has the same members. Undefined if the collection is packed. */
  readonly run: Run | undefined;
  /** The number of members in the whole collection. */
  readonly total: number;
}

/** Visits the members of a set page by page. `visit` can wait. It returns false to end early. */
export function* eachMemberPage(
  reader: Reader,
  value: StoredValue,
  visit: (page: MemberPage) => Steps<boolean | void>,
): Steps {
  const { encoding, length: total } = value.header;
  const visitPacked = (packed: ByteString, count: number, run?: Run): Steps<boolean | void> =>
    visit({ count, namesAt: (ranks) => stringsAt(packed, ranks), run, total });
  if (encoding === ValueEncoding.packed) yield* visitPacked(value.header.rest, total);
  else yield* eachRun(reader, namedRowsOf(value), "", (run) => visitPacked(run.packed, run.count, run));
}

export function eachPageOfNames(
  reader: Reader,
  value: StoredValue,
  visit: (names: readonly ByteString[]) => Steps<boolean | void>,
): Steps {
  return eachMemberPage(reader, value, (page) => visit(page.namesAt(ranksOf(page))));
}

export function ranksOf({ count }: MemberPage): number[] {
  const ranks: number[] = [];
  for (let rank = 0; rank < count; rank++) ranks.push(rank);
  return ranks;
}

function stringsAt(packed: ByteString, ranks: readonly number[]): ByteString[] {
  const cursor = new PackedCursor(packed);
  let passed = 0;
  return ranks.map((rank) => {
    cursor.skip(rank - passed);
    cursor.next();
    passed = rank + 1;
    return cursor.text;
  });
}
