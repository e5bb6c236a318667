// The copy of a document's values that an index keeps. It serves sorting and aggregations, and tells which entries a change must remove.
//
// It is the JSON of the values. A vector is replaced by its digest. A long value is replaced by a list with its digest, and lies in the
// table `long_values` in parts, so that it is never copied as a whole.

import type { NativeDatabase } from "../../../storage/addon/index";
import type { ByteString } from "../../../base/primitives/index";
import type { Definition } from "../language/definition";
import type { Found } from "./document";
import { digestOf } from "./tokens";

const PART_BYTES = 256 * 1024;

type Kept = readonly (readonly (ByteString | readonly [digest: string])[])[];

export class Content {
  readonly json: ByteString;
  /** By their digests. */
  private readonly longValues = new Map<string, ByteString>();

  constructor({ fields }: Definition, found: readonly Found[]) {
    const kept = found.map((values, at) =>
      values.map((value) => {
        if (fields[at]?.type === "VECTOR") return digestOf(value);
        if (value.length <= PART_BYTES) return value;
        const digest = digestOf(value);
        this.longValues.set(digest, value);
        return [digest] as const;
      }),
    );
    this.json = JSON.stringify(kept satisfies Kept);
  }

  writeLongValues(database: NativeDatabase, id: number): void {
    for (const [digest, value] of this.longValues)
      for (let at = 0; at < value.length; at += PART_BYTES)
        database.rows("INSERT INTO long_values VALUES (?, ?, ?, ?)", [
          id,
          digest,
          at,
          value.slice(at, at + PART_BYTES),
        ]);
  }
}

/** With `wanted`, the long values of all other fields are left out. */
export function foundIn(
  database: NativeDatabase,
  id: number,
  json: ByteString,
  wanted?: readonly number[],
): readonly Found[] {
  const kept = JSON.parse(json) as Kept;
  if (kept.every((values) => values.every((value) => typeof value === "string"))) return kept;
  const longValue = (digest: string): ByteString =>
    (
      database.rows("SELECT part FROM long_values WHERE id = ? AND digest = ? ORDER BY start", [
        id,
        digest,
      ]) as ByteString[]
    ).join("");
  return kept.map((values, at) =>
    wanted?.includes(at) === false
      ? []
      : values.map((value) => (typeof value === "string" ? value : longValue(value[0]))),
  );
}

/** Whether two contents have the same values in these sources. */
export function areSameIn(one: ByteString, other: ByteString, sources: readonly number[]): boolean {
  if (sources.length === 0) return true;
  const [a, b] = [JSON.parse(one) as Kept, JSON.parse(other) as Kept];
  return sources.every((at) => JSON.stringify(a[at]) === JSON.stringify(b[at]));
}
