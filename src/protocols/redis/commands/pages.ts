// Loops over pages of rows whose visitors may wait themselves.
import { isLive, loaded } from "../../../database/kv/index";
import type { Page, Reader, RowWriter, Steps } from "../../../database/kv/index";
import { prefixEnd } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { Space, databaseRange, decodeValueHeader, userKeyOfHeader } from "../../../storage/engine/index";
import type { StoredValue } from "./types/stored-value";
import { STEP_BYTES } from "./pace";

export const ROW_PAGE = { maxRows: 1000, maxBytes: 256 * 1024 } as const;

/** Stages copies of the rows that begin with `prefix`, or of a range of them. The keys of the copies begin with `target`. */
export function* copyRows(
  writer: Pick<RowWriter, "put">,
  reader: Reader,
  prefix: ByteString,
  target: ByteString,
  range = { lower: prefix, upper: prefixEnd(prefix)! },
  isLeftOut?: (subKey: ByteString) => boolean,
): Steps {
  const limits = { ...ROW_PAGE, maxBytes: STEP_BYTES };
  for (let next: ByteString | undefined = range.lower; next !== undefined;) {
    const from: ByteString = next;
    const page: Page = yield* loaded(() => reader.scan(from, range.upper, limits));
    page.keys.forEach((row, at) => {
      const subKey = row.slice(prefix.length);
      if (isLeftOut?.(subKey) !== true) writer.put(target + subKey, page.values[at]!);
    });
    next = page.next;
    if (next !== undefined) yield "stage";
  }
}

/** Visits all values of a logical database that have not expired, and pauses after each page of `maxRows`. */
export function* eachLiveValue(
  reader: Reader,
  logical: number,
  maxRows: number,
  visit: (value: StoredValue) => Steps,
): Steps {
  const database = reader.database(logical);
  const { lower, upper } = databaseRange(Space.header, database);
  for (let next: ByteString | undefined = lower; next !== undefined;) {
    const from: ByteString = next;
    const page: Page = yield* loaded(() => reader.scan(from, upper, { ...ROW_PAGE, maxRows }));
    for (const [at, row] of page.keys.entries()) {
      const header = decodeValueHeader(page.values[at]!);
      if (isLive(reader, header)) yield* visit({ database, key: userKeyOfHeader(row), header });
    }
    next = page.next;
    yield "pause";
  }
}
