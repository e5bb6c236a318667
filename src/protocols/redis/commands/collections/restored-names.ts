// Restores the elements of a serialized collection that are found by their names.
import { elementPages } from "../../../../formats/rdb/index";
import type { RdbInput } from "../../../../formats/rdb/index";
import { eachPage } from "../../../../database/kv/index";
import type { Session, Steps } from "../../../../database/kv/index";
import { ValueType } from "../../../../storage/engine/index";
import { prefixEnd } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { ERR_BAD_DATA } from "../../errors";
import { STEP_BYTES } from "../pace";
import type { RestoreTarget, RestoredValue } from "../types/type-definition";
import { ResultSize } from "../sorted-sets/result-size";
import { NamedBuilder } from "./named-builder";
import { nameRefusal } from "./long-names";

/** The share of `maxResultBytes` for the names that are remembered. */
const NAMES_SHARE = 1 / 4;
const ROWS_A_PAGE = { maxRows: 10_000, maxBytes: STEP_BYTES, valuePrefixBytes: 0 } as const;

/** A hash or a set. */
export function* restoredNames(
  { session, prefix, maxResultBytes }: RestoreTarget,
  type: number,
  input: RdbInput,
  rdbType: number,
): Steps<RestoredValue | string> {
  const builder = new NamedBuilder(session, type, prefix);
  const names = new DistinctNames(maxResultBytes);
  const width = type === ValueType.hash ? 2 : 1;
  for (const { strings } of elementPages(input, rdbType)) {
    if (builder.length > 0) yield "stage";
    for (let at = 0; at < strings.length; at += width) {
      const name = strings[at]!;
      const refusal = nameRefusal(name.length);
      if (refusal !== undefined) return refusal;
      if (!names.add(name)) return ERR_BAD_DATA;
      builder.add(name, width === 2 ? strings[at + 1]! : "");
    }
  }
  const { length } = builder;
  if (length === 0 || !(yield* names.areAllDistinct(session, prefix))) return ERR_BAD_DATA;
  return { type, length, ...builder.finish() };
}

/**
 * Notices a name that occurs twice. Such a collection would have fewer rows than its header says. If there are too many names
 * to remember all, it counts the rows.
 */
export class DistinctNames {
  private readonly names = new Set<ByteString>();
  private readonly size: ResultSize;
  private count = 0;

  constructor(maxResultBytes: number) {
    this.size = new ResultSize(maxResultBytes * NAMES_SHARE);
  }

  /** Returns false if the name is known to have occurred. */
  add(name: ByteString): boolean {
    this.count++;
    if (!this.size.add(name)) return !this.names.has(name);
    this.names.add(name);
    return this.names.size === this.count;
  }

  /** `prefix` begins the keys of the rows that are named after the elements. */
  *areAllDistinct(session: Session, prefix: ByteString): Steps<boolean> {
    if (this.count === this.names.size) return true;
    let rows = 0;
    yield* eachPage(session, prefix, prefixEnd(prefix)!, ROWS_A_PAGE, ({ keys }) => {
      rows += keys.length;
    });
    return rows === this.count;
  }
}
