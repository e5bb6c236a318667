// The cursor of SCAN is the place in the key space where the next page begins: slot (14 bits) ‖ hash (32 bits), as a
// number of 46 bits. The server keeps no state for it, so it stays valid across restarts and failovers. Keys with the
// same place are always returned together. In a request 0 begins a scan, and in a reply 0 ends it.
//
// HSCAN uses the hash of a field in the same way.
import { SLOT_COUNT } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { Space, getU32String, u16String, u32String } from "../../../../storage/engine/index";

const HASHES = 0x1_0000_0000;
/** One more than the last place. */
export const CURSOR_END = SLOT_COUNT * HASHES;

const UINT64_MAX = 2n ** 64n - 1n;
/** `BigInt` takes seconds for millions of digits. */
const DIGITS = /^([+-]?)0*([0-9]{1,20})$/;

/** Parses a cursor as C's strtoul does. Returns at most `end`, or undefined for an invalid cursor. */
export function cursorOf(argument: ByteString, end: number): number | undefined {
  const zero = argument.indexOf("\0");
  const text = zero < 0 ? argument : argument.slice(0, zero);
  if (text === "0" || text === "") return 0;
  const [, sign, digits] = DIGITS.exec(text) ?? [];
  if (digits === undefined) return undefined;
  let value = BigInt(`${sign}${digits}`);
  if (value > UINT64_MAX || value < -UINT64_MAX) return undefined;
  if (value < 0n) value += UINT64_MAX + 1n;
  return value >= BigInt(end) ? end : Number(value);
}

/** The lowest possible header key at a place of a physical database. Places end at CURSOR_END. */
export function keyAtCursor(database: number, cursor: number): ByteString {
  const slot = Math.floor(cursor / HASHES);
  return (
    String.fromCharCode(Space.header) +
    u32String(database) +
    u16String(slot) +
    u32String(cursor - slot * HASHES)
  );
}

/** The place after that of a header key. */
export function cursorBehind(headerKey: ByteString): number {
  const slot = (headerKey.charCodeAt(5) << 8) | headerKey.charCodeAt(6);
  return slot * HASHES + getU32String(headerKey, 7) + 1;
}
