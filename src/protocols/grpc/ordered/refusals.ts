// Checks requests, and says in words why one was refused.
import type { ByteString } from "../../../base/primitives/index";
import { refusal } from "./call";
import type { Refusal } from "./call";
import {
  MAX_KEY_BYTES,
  MAX_SCAN_BYTES,
  MAX_SCAN_KEYS,
  MAX_TRANSACTION_KEYS,
  MAX_TRANSACTION_KEY_BYTES,
  MAX_VALUE_BYTES,
} from "./limits";
import type { Obstacle, Verdict } from "./operations/client-transactions";
import type { Mutation } from "./operations/single-keys";
import type { ReadStatus } from "./operations/versions";
import type { KeyRange } from "./ranges";

export const LOCKED = refusal("locked", "A transaction has locked the key. Try again when it has ended.");
export const SCAN_TOO_LARGE = refusal(
  "tooLarge",
  `The answer would have more than ${MAX_SCAN_BYTES} bytes. Use a lower limit, or keys_only.`,
);
export const NO_START = refusal("invalid", "start_ts is missing. Take it from Distribution/GetTimestamp.");
export const NO_MUTATIONS = refusal("invalid", "PreWrite needs at least one mutation.");
export const TRANSACTION_TOO_LARGE = refusal(
  "invalid",
  `A transaction may write ${MAX_TRANSACTION_KEYS} keys, which may have ${MAX_TRANSACTION_KEY_BYTES} bytes together.`,
);

export const READ_REFUSALS: Readonly<Record<Exclude<ReadStatus, "read">, Refusal>> = {
  future: refusal("invalid", "The timestamp lies in the future."),
  // Clients compare this text.
  compacted: refusal("compacted", "read timestamp has been compacted"),
};

export function badKey(key: ByteString): Refusal | undefined {
  if (key === "") return refusal("invalid", "The key is empty.");
  return key.length > MAX_KEY_BYTES ? tooLong("key", key, MAX_KEY_BYTES) : undefined;
}

export function badMutation({ key, value }: Mutation): Refusal | undefined {
  if (value !== null && value.length > MAX_VALUE_BYTES) return tooLong("value", value, MAX_VALUE_BYTES);
  return badKey(key);
}

export function badScan({ start, end }: KeyRange, limit: number): Refusal | undefined {
  // The page after the longest key begins at that key and a zero byte.
  const longest = MAX_KEY_BYTES + 1;
  if (start.length > longest) return tooLong("start key", start, longest);
  if (end.length > longest) return tooLong("end key", end, longest);
  if (limit >= 0 && limit <= MAX_SCAN_KEYS) return undefined;
  return refusal("invalid", `The limit must be from 0 to ${MAX_SCAN_KEYS}.`);
}

export function badGroup(group: number, groups: () => readonly number[]): Refusal | undefined {
  return group === 0 || groups().includes(group)
    ? undefined
    : refusal("invalid", "There is no shard with this group_id.");
}

function tooLong(what: string, given: ByteString, limit: number): Refusal {
  return refusal("invalid", `The ${what} has ${given.length} bytes. The limit is ${limit}.`);
}

/** Why PreWrite or Commit has failed. */
export interface KeyError {
  readonly reason: Obstacle["reason"] | "committed" | "rolledBack" | "notBegun";
  readonly message: string;
  /** The same changes may succeed in a new transaction. */
  readonly retryable: boolean;
}

const OBSTACLE_TEXTS: Readonly<Record<Obstacle["reason"], string>> = {
  newer: "was written after start_ts",
  locked: "is locked by another transaction",
  lockLost: "was taken by another writer after its lock had expired. The transaction is rolled back",
  notPrewritten: "was not in any successful PreWrite of this transaction",
};

const VERDICTS: Readonly<Record<Exclude<Verdict["status"], "obstructed">, readonly KeyError[] | Refusal>> = {
  ok: [],
  committed: [{ reason: "committed", message: "The transaction is committed already.", retryable: false }],
  rolledBack: [{ reason: "rolledBack", message: "The transaction was rolled back.", retryable: true }],
  notBegun: [
    { reason: "notBegun", message: "No PreWrite with this start_ts has succeeded.", retryable: false },
  ],
  otherUser: refusal("forbidden", "The transaction with this start_ts belongs to another user."),
  tooLarge: TRANSACTION_TOO_LARGE,
  future: refusal("invalid", "start_ts lies in the future."),
  tooOld: refusal("compacted", "start_ts is too old. Begin a new transaction."),
  forgotten: refusal(
    "compacted",
    "start_ts is too old. If there was such a transaction, its outcome is forgotten.",
  ),
};

/** The errors for the answer, or the refusal of the whole call. */
export function errorsOf({ status, obstacles }: Verdict): readonly KeyError[] | Refusal {
  if (status !== "obstructed") return VERDICTS[status];
  return obstacles.map(({ key, reason }) => ({
    reason,
    message: `The key ${quoted(key)} ${OBSTACLE_TEXTS[reason]}.`,
    retryable: reason !== "notPrewritten",
  }));
}

const SHOWN_KEY_BYTES = 100;

function quoted(key: ByteString): string {
  const shown = key
    .slice(0, SHOWN_KEY_BYTES)
    .replace(/[^ !#-[\]-~]/g, (char) => `\\x${char.charCodeAt(0).toString(16).padStart(2, "0")}`);
  return `"${shown}${key.length > SHOWN_KEY_BYTES ? "..." : ""}"`;
}
