// FUNCTION DUMP and FUNCTION RESTORE: all libraries in one string, in Redis's format.
import { BasaltError } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import {
  Crc64,
  PAYLOAD_END_BYTES,
  RdbInput,
  RdbOutput,
  payloadEnd,
  readLibraries,
  writeLibrary,
} from "../../../../formats/rdb/index";
import type { Arguments } from "../../../../formats/resp/index";
import {
  ERR_PAYLOAD,
  ERR_LIBRARY_CODE,
  ERR_NOT_FUNCTION,
  ERR_RESTORE_POLICY,
  wrongSubcommandWords,
} from "../../errors";
import { deleteLibraries, putLibrary } from "../../scripting/function-libraries";
import type { Library } from "../../scripting/function-libraries";
import { runScript } from "../../scripting/script-run";
import { isIntact } from "../serialization/intact-payload";
import { beforeSharedChange } from "../unkeyed-rows";
import { libraryNameOf, newLibrary, takenName } from "./libraries";
import type { LibraryContext } from "./libraries";

type Policy = "FLUSH" | "APPEND" | "REPLACE";
const POLICIES: readonly Policy[] = ["FLUSH", "APPEND", "REPLACE"];

type Libraries = Map<ByteString, Library>;

/** FUNCTION DUMP */
export function* dumpFunctions({ reader, reply, server }: LibraryContext): Steps {
  const output = new RdbOutput(server.settings.rdbCompression);
  for (const { code } of (yield* server.scripts.libraries.all(reader)).values()) writeLibrary(output, code);
  const value = output.take();
  const payload = Buffer.concat([value, payloadEnd(new Crc64().add(value))]);
  reply.bulkFrom(payload, 0, payload.length);
}

/** FUNCTION RESTORE serialized-value [FLUSH | APPEND | REPLACE] */
export function* restoreFunctions(context: LibraryContext): Steps {
  const { args, reply, server, session } = context;
  if (args.count > 4) return reply.error(wrongSubcommandWords("FUNCTION", args.string(1)));
  const policy = args.count === 4 ? POLICIES.find((word) => args.isWord(3, word)) : "APPEND";
  if (policy === undefined) return reply.error(ERR_RESTORE_POLICY);
  if (!(yield* isIntact(args, 2))) return reply.error(ERR_PAYLOAD);
  yield* beforeSharedChange(context);
  const restored = yield* librariesIn(context, args);
  if (typeof restored === "string") return reply.error(restored);
  const present = yield* server.scripts.libraries.all(session);
  const kept = policy === "FLUSH" ? new Map<ByteString, Library>() : new Map(present);
  for (const name of restored.keys()) {
    if (kept.delete(name) && policy === "APPEND") return reply.error(`ERR Library ${name} already exists`);
  }
  const taken = takenName(restored.values(), kept.values());
  if (taken !== undefined) return reply.error(functionExists(taken));
  if (policy === "FLUSH" && present.size > 0) deleteLibraries(session, present.keys());
  for (const library of restored.values()) putLibrary(session, library);
  reply.ok();
}

/** The libraries in argument 2, or the error to reply with. */
function* librariesIn(context: LibraryContext, args: Arguments): Steps<Libraries | string> {
  const libraries: Libraries = new Map();
  const codes = codesIn(args);
  if (typeof codes === "string") return codes;
  for (const code of codes) {
    const named = libraryNameOf(code);
    if (typeof named === "string") return named;
    const { name } = named;
    if (libraries.has(name)) return libraryExists(name);
    const task = { kind: "function", name, isReadOnly: true, ignoresSpace: false } as const;
    const library = yield* runScript(context, task, (run) => newLibrary(run, name, code, "accepted"));
    if (typeof library === "string") return library;
    const taken = takenName([library], libraries.values());
    if (taken !== undefined) return functionExists(taken);
    libraries.set(name, library);
  }
  return libraries;
}

/** The code of all libraries in argument 2, or the error to reply with. */
function codesIn(args: Arguments): readonly ByteString[] | string {
  try {
    return readLibraries(new RdbInput(args.buffer, args.start(2), args.end(2) - PAYLOAD_END_BYTES));
  } catch (error) {
    if (!(error instanceof BasaltError) || !error.code.startsWith("RDB_")) throw error;
    return error.code === "RDB_CUT_SHORT" ? ERR_LIBRARY_CODE : ERR_NOT_FUNCTION;
  }
}

export function libraryExists(name: ByteString): string {
  return `ERR Library '${name}' already exists`;
}

export function functionExists(name: ByteString): string {
  return `ERR Function ${name} already exists`;
}
