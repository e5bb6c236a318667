// Reads the code of function libraries, and runs it to find their functions.
import { bytesOf } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { Steps } from "../../../../database/kv/index";
import { ReplyError, ReplyParser } from "../../../../formats/resp/index";
import type { Reply } from "../../../../formats/resp/index";
import type { Library, LibraryFunction } from "../../scripting/function-libraries";
import { isScriptFlag } from "../../scripting/script-flags";
import type { ScriptRun } from "../../scripting/script-run";
import type { ScriptContext } from "../../scripting/script-run";
import type { SharedChangeContext } from "../unkeyed-rows";

/** Loading a library runs its code, and changes rows of every group. */
export type LibraryContext = ScriptContext & SharedChangeContext;

const NAME = /^[A-Za-z0-9_]+$/;
const BAD_NAME =
  "Library names can only contain letters, numbers, or underscores(_) and must be at least one character long";

/** The name in the first line of a library, `#!lua name=mylib`; or the text of an error. */
export function libraryNameOf(code: ByteString): { readonly name: ByteString } | string {
  if (!code.startsWith("#!")) return "ERR Missing library metadata";
  const end = code.indexOf("\n");
  if (end < 0) return "ERR Invalid library metadata";
  const [engine = "", ...options] = code
    .slice(2, end)
    .split(/\s+/)
    .filter((word, at) => at === 0 || word !== "");
  if (engine.toLowerCase() !== "lua") return `ERR Engine '${engine}' not found`;
  let name: ByteString | undefined;
  for (const option of options) {
    if (!option.toLowerCase().startsWith("name=")) return `ERR Invalid metadata value given: ${option}`;
    if (name !== undefined) return "ERR Invalid metadata value, name argument was given multiple times";
    name = option.slice("name=".length).replace(/^"(.*)"$/, "$1");
  }
  if (name === undefined) return "ERR Library name was not given";
  return NAME.test(name) ? { name } : `ERR ${BAD_NAME}`;
}

/**
 * Where the code of a library comes from. Only a `new` one has to meet Redis's rules: it sees few globals while it loads, and
 * has half a second. One that was `accepted` before, here or by the source of a dump, must also load on a slower machine.
 */
export type LibraryOrigin = "new" | "accepted";
const LOAD_LIMIT_MS: Readonly<Record<LibraryOrigin, number>> = { new: 500, accepted: 5000 };

/** Runs the code of a library in a state, so that its functions can be called there. Returns their list as a reply. */
export function* loadLibrary(run: ScriptRun, library: Library, origin: LibraryOrigin): Steps<ByteString> {
  const { state } = run;
  yield* run.untilLoaded(state.load(library, origin === "new"), LOAD_LIMIT_MS[origin]);
  const { reply } = state;
  if (!reply.startsWith("-")) state.loaded(library);
  return reply;
}

/** Finds the functions of a new library by running it. Returns the text of an error if it is wrong. */
export function* newLibrary(
  run: ScriptRun,
  name: ByteString,
  code: ByteString,
  origin: LibraryOrigin,
): Steps<Library | string> {
  const functions: LibraryFunction[] = [];
  const library = { name, code, functions };
  const parser = new ReplyParser();
  parser.push(bytesOf(yield* loadLibrary(run, library, origin)));
  const reply = parser.next();
  if (reply instanceof ReplyError) return reply.message;
  for (const each of reply as Reply[]) {
    const [functionName, description, flags] = each as [string, string | null, Reply[]];
    if (!NAME.test(functionName)) return `ERR Error registering functions: ERR ${BAD_NAME}`;
    if (!flags.every((flag) => typeof flag === "string" && isScriptFlag(flag))) {
      return "ERR Error registering functions: ERR unknown flag given";
    }
    functions.push({ name: functionName, description: description ?? undefined, flags: flags.map(String) });
  }
  return functions.length === 0 ? "ERR No functions registered" : library;
}

/** The name of a function in `added` that one of `others` has, too. Letter case makes no difference. */
export function takenName(added: Iterable<Library>, others: Iterable<Library>): ByteString | undefined {
  const namesOf = (libraries: Iterable<Library>): ByteString[] =>
    [...libraries].flatMap(({ functions }) => functions.map(({ name }) => name));
  const taken = new Set(namesOf(others).map((name) => name.toLowerCase()));
  return namesOf(added).find((name) => taken.has(name.toLowerCase()));
}
