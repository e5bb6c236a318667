// Loops over pages of rows whose visitors may wait themselves.
import { isLive, loaded } from "../../../kv/index";
import type { Page, Reader, ScanLimits, Session, Steps } from "../../../kv/index";
import { prefixEnd } from "../../../base/index";
import type { ByteString } from "../../../base/index";
import { Space, databaseRange, decodeValueHeader, userKeyOfHeader } from "../../../storage/index";
import type { StoredValue } from "./types/stored-value";
import { STEP_BYTES } from "./pace";

export const ROW_PAGE = { maxRows: 1000, maxBytes: 256 * 1024 } as const;

/** Like `eachPage` of kv/. `between` is the step between two pages. */
export function* eachPageInSteps(
  reader: Reader,
  { lower, upper }: { readonly lower: ByteString; readonly upper: ByteString },
  limits: ScanLimits,
  visit: (page: Page) => Steps<boolean | void>,
  between: "pause" | "stage" = "pause",
): Steps {
  for (let next: ByteString | undefined = lower; next !== undefined;) {
    const from: ByteString = next;
    const page: Page = yield* loaded(() => reader.scan(from, upper, limits));
    if ((yield* visit(page)) === false) return;
    next = page.next;
    if (next !== undefined) yield between;
  }
}

/** Stages copies of the rows that begin with `prefix`, or of a range of them. The keys of the copies begin with `target`. */
export function copyRows(
  session: Session,
  reader: Reader,
  prefix: ByteString,
  target: ByteString,
  range = { lower: prefix, upper: prefixEnd(prefix)! },
  isLeftOut?: (subKey: ByteString) => boolean,
): Steps {
  function* copy({ keys, values }: Page): Steps {
    for (const [at, row] of keys.entries()) {
      const subKey = row.slice(prefix.length);
      if (isLeftOut?.(subKey) !== true) session.put(target + subKey, values[at]!);
    }
  }
  return eachPageInSteps(reader, range, { ...ROW_PAGE, maxBytes: STEP_BYTES }, copy, "stage");
}

/** Visits all values of a logical database that have not expired, and pauses after each page of `maxRows`. */
export function* eachLiveValue(
  reader: Reader,
  logical: number,
  maxRows: number,
  visit: (value: StoredValue) => Steps,
): Steps {
  const database = reader.database(logical);
  const range = databaseRange(Space.header, database);
  yield* eachPageInSteps(reader, range, { ...ROW_PAGE, maxRows }, function* ({ keys, values }) {
    for (const [at, row] of keys.entries()) {
      const header = decodeValueHeader(values[at]!);
      if (isLive(reader, header)) yield* visit({ database, key: userKeyOfHeader(row), header });
    }
  });
  yield "pause";
}
