// Writes a new hash whose fields may have times, without reading. The rows of a large one belong to an incarnation that no header
// names yet, so they can be staged.
import type { ByteString } from "../../../base/primitives/index";
import {
  FieldRows,
  getU32String,
  hashInRows,
  nameSubKey,
  namedValue,
  noFieldTimes,
  withFieldTime,
} from "../../../storage/engine/index";
import type { HashContents } from "../../../storage/engine/index";
import type { RowWriter } from "../batches/held-changes";
import { fitsHeader, packFields, writeTime } from "./stored-fields";
import type { Field } from "./stored-fields";

export class HashBuilder {
  length = 0;
  /** The fields, while they fit into the header. */
  private small: Map<ByteString, Field> | undefined = new Map();
  private times = noFieldTimes(0);
  private readonly rows: FieldRows;

  /** `prefix` begins the keys of all element rows. */
  constructor(
    private readonly writer: RowWriter,
    prefix: ByteString,
  ) {
    this.rows = new FieldRows(prefix);
  }

  /** Adds a field that the hash does not have yet. */
  add(name: ByteString, field: Field): void {
    const { small } = this;
    this.length++;
    if (small === undefined) return this.putRows(name, field);
    if (fitsHeader(small.set(name, field))) return;
    this.small = undefined;
    for (const each of small) this.putRows(...each);
  }

  /** The key has no expiry of its own. */
  finish(): HashContents {
    return this.small === undefined ? hashInRows(this.length, this.times) : packFields(this.small, 0);
  }

  private putRows(name: ByteString, { value, expiryMs }: Field): void {
    const subKey = nameSubKey(name);
    this.writer.put(this.rows.prefix + subKey, namedValue(name, value));
    writeTime(this.writer, this.rows, subKey, 0, expiryMs);
    if (expiryMs !== 0) this.times = withFieldTime(this.times, expiryMs, getU32String(subKey, 0));
  }
}
