// The idempotency tokens of transactions. A token's row is written with the transaction's effects, so neither exists without the other.
import { bytesOf, prefixEnd } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { Rows } from "../../../../database/dispatch/index";
import { loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { u16String, u32String } from "../../../../storage/engine/index";
import { TOKENS_ID, sourcePrefix } from "../rows/item-rows";
import { FORMAT, checkFormat } from "../rows/table-rows";

export const TOKEN_LIFE_MS = 10 * 60_000;

export interface Token {
  readonly row: ByteString;
  /** Of the request. */
  readonly digest: ByteString;
}

const DIGEST_AT = 7;
const PAGE = { maxRows: 500, maxBytes: 1024 * 1024 } as const;

function hasExpired(value: ByteString, nowMs: number): boolean {
  checkFormat(value);
  return bytesOf(value).readUIntBE(1, 6) <= nowMs;
}

export function encodeToken(expiryMs: number, digest: ByteString): ByteString {
  return FORMAT + u16String(Math.floor(expiryMs / 2 ** 32)) + u32String(expiryMs % 2 ** 32) + digest;
}

export function* judgeToken(rows: Rows, { row, digest }: Token): Steps<"first" | "repeated" | "mismatch"> {
  const value = yield* loaded(() => rows.get(row));
  if (value === null || hasExpired(value, rows.nowMs)) return "first";
  return value.slice(DIGEST_AT) === digest ? "repeated" : "mismatch";
}

export function keepToken(rows: Rows, { row, digest }: Token): void {
  rows.put(row, encodeToken(rows.nowMs + TOKEN_LIFE_MS, digest));
}

/** Deletes the expired tokens in one page. `from` and `next` are null at the start and at the end. */
export function* deleteExpiredTokens(
  rows: Rows,
  { group, from }: { group: number; from: ByteString | null },
): Steps<{ next: ByteString | null; keptRows: number }> {
  rows.passLaterLocks();
  const prefix = sourcePrefix({ id: TOKENS_ID });
  const { keys, values, next } = yield* loaded(() => rows.scan(from ?? prefix, prefixEnd(prefix)!, PAGE));
  const expired = keys.filter(
    (key, at) => hasExpired(values[at]!, rows.nowMs) && rows.groupOf(key) === group && !rows.isRowLocked(key),
  );
  for (const key of expired) rows.delete(key);
  return { next: next ?? null, keptRows: keys.length - expired.length };
}
