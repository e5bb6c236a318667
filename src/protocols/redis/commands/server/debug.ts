// DEBUG: for tests and for a look at how data is stored. `path/admission/refusals.ts` decides who may use it. SLEEP delays its
// own connection, not the whole server.
import { slotOfString } from "../../../../base/primitives/index";
import { loaded } from "../../../../database/kv/index";
import type { Reader, Steps } from "../../../../database/kv/index";
import type { Arguments } from "../../../../formats/resp/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import { ERR_NOT_FLOAT, ERR_NO_SUCH_KEY, wrongSubcommandWords } from "../../errors";
import { ERR_ALL_GROUPS, ERR_NOT_PROPOSED } from "../../dispatch-errors";
import type { ContextWith } from "../../table/context";
import { combinedDigest, digestOfAll, digestOfKey } from "../keyspace/data-digest";
import { readCurrent, readSlots } from "../read-steps";
import { serializedLength } from "../serialization/dump";
import { valueToWrite } from "../serialization/dump-file";
import { definitionOf } from "../types/value-types";
import type { ReadContext } from "../read-steps";

type DebugContext = ReadContext & ContextWith<never, "program" | "scheduler">;

const MAX_SLEEP_MS = 2 ** 31 - 1;

const HELP = [
  "DEBUG <subcommand> [<arg> [value] [opt] ...]. Subcommands are:",
  "DIGEST",
  "    Return a digest of all data. Equal data have equal digests.",
  "DIGEST-VALUE <key> [<key> ...]",
  "    Return a digest of the value of each key.",
  "OBJECT <key>",
  "    Show how the value of a key is stored.",
  "SET-ACTIVE-EXPIRE <0|1>",
  "    Enable or disable the background deletion of expired keys.",
  "SLEEP <seconds>",
  "    Reply after the given number of seconds. Other connections are not delayed.",
  "HELP",
  "    Print this help.",
];

export function* debug(context: DebugContext): Steps {
  const { args, reply, server } = context;
  const is = (word: string, count: number): boolean => args.count === count && args.isWord(1, word);
  if (is("DIGEST", 2)) return yield* digest(context);
  if (args.count >= 3 && args.isWord(1, "DIGEST-VALUE")) return yield* digestValues(context);
  if (is("OBJECT", 3)) return yield* object(context);
  if (is("SLEEP", 3)) return yield* sleep(context);
  if (is("SET-ACTIVE-EXPIRE", 3)) {
    server.program.setActiveExpiry?.(args.safeInteger(2) !== 0);
    reply.ok();
  } else if (is("HELP", 2)) {
    reply.array(HELP.length);
    for (const line of HELP) reply.simple(line);
  } else {
    reply.error(wrongSubcommandWords("DEBUG", args.string(1)));
  }
}

/** The keys of DEBUG OBJECT and DEBUG DIGEST-VALUE. */
export function debugKeys(args: Arguments, nameAt: number): readonly number[] {
  const first = nameAt + 2;
  if (args.count <= first) return [];
  if (args.isWord(nameAt + 1, "OBJECT")) return args.count === first + 1 ? [first] : [];
  if (!args.isWord(nameAt + 1, "DIGEST-VALUE")) return [];
  return Array.from({ length: args.count - first }, (_, i) => first + i);
}

function* digest(context: DebugContext): Steps {
  const { connection, reply, server } = context;
  const digests = yield* readCurrent(context, function* (readers): Steps<string[]> {
    const parts: string[] = [];
    for (const reader of readers) parts.push(yield* digestOfAll(reader));
    return parts;
  });
  if (digests !== undefined) return reply.simple(combinedDigest(digests));
  const isPartial = connection.transaction.isRunning && server.placement.only === undefined;
  reply.error(isPartial ? ERR_ALL_GROUPS : ERR_NOT_PROPOSED);
}

function* digestValues(context: DebugContext): Steps {
  const { args, connection, reply } = context;
  const slots = debugKeys(args, 0).map((at) => slotOfString(args.string(at)));
  const digests = yield* readSlots(context, slots, function* (reader): Steps<string[]> {
    const database = reader.database(connection.database);
    const texts: string[] = [];
    for (const at of debugKeys(args, 0)) texts.push(yield* digestOfKey(reader, database, args.string(at)));
    return texts;
  });
  if (digests === undefined) return reply.error(ERR_NOT_PROPOSED);
  reply.array(digests.length);
  for (const text of digests) reply.simple(text);
}

function* object(context: DebugContext): Steps {
  const { args, connection, reply, server } = context;
  const key = args.string(2);
  const text = yield* readSlots(context, [slotOfString(key)], function* (reader: Reader): Steps<
    string | null
  > {
    const database = reader.database(connection.database);
    const header = yield* loaded(() => reader.header(database, key));
    if (header === null) return null;
    const value = { database, key, header };
    const encoding = yield* loaded(() => definitionOf(header).encodingName(reader, value, server.settings));
    const written = yield* valueToWrite(reader, value);
    return description(header, encoding, yield* serializedLength(written, server.settings.rdbCompression));
  });
  if (text === undefined) reply.error(ERR_NOT_PROPOSED);
  else if (text === null) reply.error(ERR_NO_SUCH_KEY);
  else reply.simple(text);
}

/** Redis's wording. The address shows the version of the key's incarnation. */
function description(header: ValueHeader, encoding: string, length: number): string {
  const version = `${header.versionMs.toString(16)}:${header.versionCounter.toString(16)}`;
  return (
    `Value at:0x${version} refcount:1 encoding:${encoding} ` +
    `serializedlength:${length} lru:0 lru_seconds_idle:0`
  );
}

/** Delays this connection only. */
function* sleep({ args, reply, server }: DebugContext): Steps {
  const seconds = Number(args.string(2));
  if (!Number.isFinite(seconds)) return reply.error(ERR_NOT_FLOAT);
  const sleepMs = Math.min(MAX_SLEEP_MS, Math.max(0, seconds * 1000));
  yield (resume) => void server.scheduler.after(sleepMs, resume);
  reply.ok();
}
