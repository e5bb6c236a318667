// The options IDMP and IDMPAUTO of XADD, and XCFGSET, which sets their limits.
import { createHash } from "node:crypto";
import type { ByteString } from "../../../../base/primitives/index";
import { loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import { ERR_NOT_INTEGER, ERR_NO_SUCH_KEY, ERR_SYNTAX } from "../../errors";
import type { DataContext } from "../../table/data-context";
import { integerWithin } from "../integer-arguments";
import { Pace, STEP_BYTES } from "../pace";
import type { StoredValue } from "../types/stored-value";
import { storedStream } from "./groups/group-editor";
import { HIGHEST_LIMITS, MAX_NAME_BYTES, openProducers } from "./producers";
import { StreamEditor } from "./stream-editor";

const CONTENT_ID_BYTES = 16;
/** The cost of hashing an empty pair, expressed in bytes of copying. */
const PAIR_BYTES = 2048;

export interface Idempotence {
  readonly producer: ByteString;
  /** Undefined for IDMPAUTO. */
  readonly givenId: ByteString | undefined;
}

/** Reads the option at `at`. Undefined if it is another one, and a string if it is wrong. */
export function idempotenceAt(args: Arguments, at: number): Idempotence | string | undefined {
  const isGiven = args.isWord(at, "IDMP");
  const last = at + (isGiven ? 2 : 1);
  if (!(isGiven || args.isWord(at, "IDMPAUTO")) || last >= args.count) return undefined;
  if (args.length(at + 1) === 0 || args.length(last) === 0)
    return `ERR syntax error, ${isGiven ? "IDMP" : "IDMPAUTO"} requires a non-empty ${args.length(at + 1) === 0 ? "producer" : "idempotent"} ID`;
  if (Math.max(args.length(at + 1), args.length(last)) > MAX_NAME_BYTES)
    return "ERR a producer ID or an idempotent ID may have at most 64 KiB";
  return { producer: args.string(at + 1), givenId: isGiven ? args.string(last) : undefined };
}

/** The id for IDMPAUTO: a sum of the hashes of the pairs from `fieldsAt` on. As in Redis, their order does not matter. */
export function* contentIdOf(args: Arguments, fieldsAt: number): Steps<ByteString> {
  const sum = Buffer.alloc(CONTENT_ID_BYTES);
  const pace = new Pace();
  for (let at = fieldsAt; at < args.count; at += 2) {
    const hash = createHash("sha256").update(`${args.length(at)}:`);
    for (const word of [at, at + 1]) {
      for (let from = args.start(word); from < args.end(word); from += STEP_BYTES) {
        const part = args.buffer.subarray(from, Math.min(args.end(word), from + STEP_BYTES));
        hash.update(part);
        if (pace.isSpent(part.length)) yield "pause";
      }
    }
    const digest = hash.digest();
    for (let i = 0; i < CONTENT_ID_BYTES; i += 4)
      sum.writeUInt32BE((sum.readUInt32BE(i) + digest.readUInt32BE(i)) >>> 0, i);
    if (pace.isSpent(PAIR_BYTES)) yield "pause";
  }
  return sum.toString("latin1");
}

/** Lets a stream have producers and released entries. Its header is written in any case. */
export function extend({ session }: DataContext, { database, key, header }: StoredValue): void {
  const stream = new StreamEditor(session, database, key, header);
  stream.note({ isExtended: true });
  stream.save(true);
}

const LIMITS = [
  { word: "IDMP-DURATION", name: "durationSeconds", unit: "seconds" },
  { word: "IDMP-MAXSIZE", name: "maxIds", unit: "entries" },
] as const;

/** XCFGSET key [IDMP-DURATION seconds] [IDMP-MAXSIZE count]. If a limit changes, the stream forgets all ids. */
export function* xcfgset(context: DataContext): Steps {
  const { args, reply, session } = context;
  const stream = yield* loaded(() => storedStream(context, 1));
  if (stream === undefined) return;
  if (stream === null) return reply.error(ERR_NO_SUCH_KEY);
  if (args.count === 2) return reply.error("ERR At least one parameter must be specified");
  const limits: { durationSeconds?: number; maxIds?: number } = {};
  for (let at = 2; at < args.count; at += 2) {
    const limit = LIMITS.find(({ word }) => args.isWord(at, word));
    if (limit === undefined || at + 1 === args.count) return reply.error(ERR_SYNTAX);
    const { word, name, unit } = limit;
    if (name in limits) return reply.error(`ERR ${word} specified multiple times`);
    const value = integerWithin(args, at + 1);
    if (value === undefined) return reply.error(ERR_NOT_INTEGER);
    if (value < 1 || value > HIGHEST_LIMITS[name])
      return reply.error(`ERR ${word} must be between 1 and ${HIGHEST_LIMITS[name]} ${unit}`);
    limits[name] = value;
  }
  const producers = yield* openProducers(session, stream);
  const facts = { ...producers.facts, ...limits };
  if (LIMITS.some(({ name }) => facts[name] !== producers.facts[name])) yield* producers.clear();
  producers.facts = facts;
  producers.save();
  extend(context, stream);
  reply.ok();
}
