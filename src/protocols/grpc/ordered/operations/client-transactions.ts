// The transactions of clients, with snapshot isolation. Each call is one atomic operation, so no group ever waits for a client.
//
//   (no state) ──PreWrite──▶ open ──Commit, all intents are there──▶ committed
//        │                    │
//        └──────Rollback──────┴──Rollback, or Commit that misses an intent──▶ rolledBack
//
// PreWrite refuses a key that was written after `start`. From then on its intent keeps other writers away, or they remove it, and
// the commit fails. So of two transactions that overlap and write the same key, one commits at most.
import { Layout } from "../../../../base/primitives/index";
import type { ByteString, LaidOut } from "../../../../base/primitives/index";
import type { Operation, Rows, Target } from "../../../../database/dispatch/index";
import { allReady, loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { MAX_TRANSACTION_KEYS, MAX_TRANSACTION_KEY_BYTES } from "../limits";
import type { Lifetimes } from "../limits";
import { decodeState, encodeIntent, encodeState, headKey, intentKey, transactionKey } from "../row-formats";
import type { TransactionState } from "../row-formats";
import { clockValueOf, timestampAt } from "../timestamps";
import type { Timestamp } from "../timestamps";
import { codecOf, integer, nullable, oneOf, text } from "./payloads";
import { MUTATION } from "./single-keys";
import type { Mutation } from "./single-keys";
import { dropIntent, dropValue, intentOf, isLive, stateOf, storeValue, writeHead } from "./versions";
import type { KeyState } from "./versions";

/** `start` may be this far ahead of the clocks. */
const FUTURE_MS = 1000;
/** An answer names no more keys than this. */
const MAX_OBSTACLES = 16;

const STATUSES = [
  "ok",
  /** Some keys stand in the way. */
  "obstructed",
  "committed",
  "rolledBack",
  "notBegun",
  "otherUser",
  "tooLarge",
  "future",
  "tooOld",
  /** It has no state, and is so old that the collector may have removed one. */
  "forgotten",
] as const;

const OBSTACLE = Layout.of({ key: text, reason: oneOf("newer", "locked", "lockLost", "notPrewritten") });
const VERDICT = Layout.of({ status: oneOf(...STATUSES), obstacles: OBSTACLE.list(integer) });
export type Obstacle = LaidOut<typeof OBSTACLE>;
export type Verdict = LaidOut<typeof VERDICT>;

function verdict(status: Verdict["status"]): Verdict {
  return { status, obstacles: [] };
}

function obstructed(obstacles: readonly Obstacle[]): Verdict {
  return { status: "obstructed", obstacles: obstacles.slice(0, MAX_OBSTACLES) };
}

const keysOf = (all: readonly Pick<Mutation, "key">[]): ByteString[] => all.map(({ key }) => key);

function targetsOf(start: Timestamp, keys: readonly ByteString[]): Target[] {
  const rows = keys.flatMap((key) => [headKey(key), intentKey(key)]);
  return [transactionKey(start), ...rows].map((row) => ({ row }));
}

function* transactionOf(rows: Rows, start: Timestamp): Steps<TransactionState | null> {
  const row = yield* loaded(() => rows.get(transactionKey(start)));
  return row === null ? null : decodeState(row);
}

function statesOf(rows: Rows, keys: readonly ByteString[]): Steps<readonly KeyState[]> {
  return loaded(() => allReady(keys.map((key) => stateOf(rows, key))));
}

function end(rows: Rows, start: Timestamp, user: ByteString, phase: "committed" | "rolledBack"): void {
  rows.put(transactionKey(start), encodeState({ phase, user, keys: [] }));
}

function ageMs(rows: Rows, start: Timestamp): number {
  return rows.stampMs - clockValueOf(start).ms;
}

export function fitsTransaction(keys: readonly ByteString[]): boolean {
  const bytes = keys.reduce((sum, key) => sum + key.length, 0);
  return keys.length <= MAX_TRANSACTION_KEYS && bytes <= MAX_TRANSACTION_KEY_BYTES;
}

/** The mutations are of different keys. */
const PRE_WRITE = Layout.of({
  start: text,
  user: text,
  lockTtlMs: integer,
  mutations: MUTATION.list(integer),
});

/** `kind` is "remove" for a transaction that only deletes. It may then run while a disk is full. */
export function preWriteOperation(
  kind: "write" | "remove",
  { retentionMs, transactionLifeMs }: Lifetimes,
): Operation<LaidOut<typeof PRE_WRITE>, Verdict> {
  return {
    name: kind === "write" ? "ordered.preWrite" : "ordered.preDelete",
    kind,
    isClientWrite: true,
    codec: codecOf(PRE_WRITE, VERDICT),
    targets: ({ start, mutations }) => targetsOf(start, keysOf(mutations)),
    *run(rows, { start, user, lockTtlMs, mutations }) {
      const transaction = yield* transactionOf(rows, start);
      const states = yield* statesOf(rows, keysOf(mutations));
      if (transaction !== null && transaction.user !== user) return verdict("otherUser");
      if (transaction !== null && transaction.phase !== "open") return verdict(transaction.phase);
      if (ageMs(rows, start) < -FUTURE_MS) return verdict("future");
      if (ageMs(rows, start) > Math.min(retentionMs, transactionLifeMs)) return verdict("tooOld");
      const keys = [...new Set([...(transaction?.keys ?? []), ...keysOf(states)])];
      if (!fitsTransaction(keys)) return verdict("tooLarge");
      const obstacles = states.flatMap(({ key, head, intent }): Obstacle[] => {
        if (head !== null && head.time > start) return [{ key, reason: "newer" }];
        return intent !== null && intent.start !== start && isLive(rows, intent)
          ? [{ key, reason: "locked" }]
          : [];
      });
      if (obstacles.length > 0) return obstructed(obstacles);

      const deadline = timestampAt(
        Math.min(rows.stampMs + lockTtlMs, clockValueOf(start).ms + transactionLifeMs),
      );
      states.forEach(({ key, intent }, index) => {
        if (intent !== null) dropValue(rows, key, intent.content);
        const content = storeValue(rows, key, mutations[index]!.value);
        rows.put(intentKey(key), encodeIntent({ start, deadline, content }));
      });
      rows.put(transactionKey(start), encodeState({ phase: "open", user, keys }));
      return verdict("ok");
    },
  };
}

/** The client expects intents on `keys`. Those on other keys are committed, too. */
const COMMIT = Layout.of({ start: text, user: text, keys: text.list(integer) });

export function commitOperation(lifetimes: Lifetimes): Operation<LaidOut<typeof COMMIT>, Verdict> {
  return {
    name: "ordered.commit",
    // PreWrite has stored the values already.
    kind: "remove",
    isClientWrite: true,
    codec: codecOf(COMMIT, VERDICT),
    targets: ({ start, keys }) => targetsOf(start, keys),
    *run(rows, { start, user, keys }) {
      const transaction = yield* transactionOf(rows, start);
      if (transaction === null)
        return verdict(ageMs(rows, start) > lifetimes.transactionLifeMs ? "forgotten" : "notBegun");
      if (transaction.user !== user) return verdict("otherUser");
      if (transaction.phase !== "open")
        return verdict(transaction.phase === "committed" ? "ok" : "rolledBack");
      const prewritten = new Set(transaction.keys);
      const unknown = keys.filter((key) => !prewritten.has(key));
      if (unknown.length > 0) return obstructed(unknown.map((key) => ({ key, reason: "notPrewritten" })));

      const states = yield* statesOf(rows, transaction.keys);
      const lost = states.filter(({ intent }) => intent?.start !== start);
      if (lost.length > 0) {
        for (const { key, intent } of states) if (intent?.start === start) dropIntent(rows, key, intent);
        end(rows, start, user, "rolledBack");
        return obstructed(lost.map(({ key }) => ({ key, reason: "lockLost" })));
      }
      for (const state of states) {
        rows.delete(intentKey(state.key));
        writeHead(rows, state, state.intent!.content);
      }
      end(rows, start, user, "committed");
      return verdict("ok");
    },
  };
}

/** The user is null for the collector, which may end the transaction of any user. */
const ROLLBACK = Layout.of({ start: text, user: nullable(text) });

export function rollbackOperation(lifetimes: Lifetimes): Operation<LaidOut<typeof ROLLBACK>, Verdict> {
  const { transactionLifeMs } = lifetimes;
  return {
    name: "ordered.rollback",
    kind: "remove",
    codec: codecOf(ROLLBACK, VERDICT),
    targets: ({ start }) => targetsOf(start, []),
    *run(rows, { start, user }) {
      const transaction = yield* transactionOf(rows, start);
      if (transaction === null) {
        if (ageMs(rows, start) > transactionLifeMs) return verdict("forgotten");
        // The clock of this group may lag behind the one that has issued `start`, so the margin is wide.
        if (ageMs(rows, start) < -transactionLifeMs) return verdict("future");
        // A PreWrite may still be on its way.
        end(rows, start, user ?? "", "rolledBack");
        return verdict("ok");
      }
      if (user !== null && transaction.user !== user) return verdict("otherUser");
      if (transaction.phase !== "open")
        return verdict(transaction.phase === "committed" ? "committed" : "ok");
      const { keys } = transaction;
      const intents = yield* loaded(() => allReady(keys.map((key) => intentOf(rows, key))));
      intents.forEach((intent, index) => {
        if (intent?.start === start) dropIntent(rows, keys[index]!, intent);
      });
      end(rows, start, transaction.user, "rolledBack");
      return verdict("ok");
    },
  };
}
