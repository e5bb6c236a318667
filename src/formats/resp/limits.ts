// The limits of a single command, with Redis's defaults. They apply to each connection. The server also limits the
// memory of all connections together, by reading from fewer sockets.
import { assert } from "../../base/primitives/index";

export interface ParserLimits {
  /** The longest line: an inline request, a count or a length. Redis: PROTO_INLINE_MAX_SIZE. */
  readonly maxLineBytes: number;
  /** The longest argument. Redis: proto-max-bulk-len. */
  readonly maxBulkBytes: number;
  /** The largest number of arguments. Redis: INT_MAX. */
  readonly maxArguments: number;
  /**
   * The most memory that a command may need while it is read: its bytes, and 8 bytes per argument. Redis:
   * client-query-buffer-limit.
   */
  readonly maxQueryBytes: number;
}

export const DEFAULT_LIMITS: ParserLimits = {
  maxLineBytes: 64 * 1024,
  maxBulkBytes: 512 * 1024 * 1024,
  maxArguments: 0x7fff_ffff,
  maxQueryBytes: 1024 * 1024 * 1024,
};

/** Redis's limits for a client that has not authenticated yet. */
export const UNAUTHENTICATED_ARGUMENTS = 10;
export const UNAUTHENTICATED_BULK_BYTES = 16_384;

/** Offsets are 32-bit integers, so a command must be shorter than this. */
const HIGHEST_OFFSET = 0x7fff_ffff;

export function resolveLimits(limits: Partial<ParserLimits> = {}): ParserLimits {
  const resolved = { ...DEFAULT_LIMITS, ...limits };
  for (const [name, value] of Object.entries(resolved)) {
    assert(Number.isSafeInteger(value) && value > 0, `parser limit ${name} is a positive integer`);
  }
  assert(resolved.maxQueryBytes <= HIGHEST_OFFSET, "maxQueryBytes fits a 32-bit offset");
  assert(resolved.maxBulkBytes <= HIGHEST_OFFSET, "maxBulkBytes fits a 32-bit offset");
  assert(resolved.maxArguments <= HIGHEST_OFFSET, "maxArguments fits 32 bits");
  return resolved;
}
