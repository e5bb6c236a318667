// Pages of a database's header rows, as SCAN and KEYS read them. Of each value, only the header is read, not the
// string.
import type { ByteString, Glob } from "../../../../base/primitives/index";
import { isLive } from "../../../../database/kv/index";
import type { Page, Reader, ScanLimits } from "../../../../database/kv/index";
import {
  HEADER_KEY_PREFIX_BYTES,
  VALUE_HEADER_MAX_BYTES,
  decodeValueHeader,
  userKeyOfHeader,
} from "../../../../storage/engine/index";
import { typeName } from "../types/value-types";

export const HEADER_PAGE = {
  maxRows: 1000,
  maxBytes: 256 * 1024,
  wants: () => true,
  valuePrefixBytes: VALUE_HEADER_MAX_BYTES,
} as const;

/** The pages of a search. Most keys that do not match may be missing, so `keysOf` is still needed. */
export function pagesFor(glob: Glob | undefined): ScanLimits {
  if (glob === undefined || glob.matchesAll) return HEADER_PAGE;
  return {
    ...HEADER_PAGE,
    wants: (bytes, keyAt, valueAt) => glob.mayMatch(bytes, keyAt + HEADER_KEY_PREFIX_BYTES, valueAt),
  };
}

/** The live keys of a page that match a pattern and a type. */
export function keysOf(
  reader: Pick<Reader, "nowMs" | "fixTime">,
  page: Page,
  glob: Glob | undefined,
  type: ByteString | undefined,
): ByteString[] {
  const keys: ByteString[] = [];
  for (let i = 0; i < page.keys.length; i++) {
    const key = userKeyOfHeader(page.keys[i]!);
    if (glob !== undefined && !glob.matches(key)) continue;
    const header = decodeValueHeader(page.values[i]!);
    if (isLive(reader, header) && (type === undefined || typeName(header.type).toLowerCase() === type))
      keys.push(key);
  }
  return keys;
}

/** The same for a committed view. Undefined if a key has expired, because a reply that leaves it out has to log the time. */
export function keysIfAllLive(
  { nowMs }: Pick<Reader, "nowMs">,
  page: Page,
  glob: Glob | undefined,
  type: ByteString | undefined,
): ByteString[] | undefined {
  const seen = { expired: false };
  const fixTime = (): void => {
    seen.expired = true;
  };
  const keys = keysOf({ nowMs, fixTime }, page, glob, type);
  return seen.expired ? undefined : keys;
}
