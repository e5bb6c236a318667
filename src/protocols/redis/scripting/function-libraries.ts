// The function libraries of the database. They are rows of the database, so that they survive a restart and a change of
// leadership. A decoded copy is kept in memory.
//
// One more row holds the version of them all. FCALL reads only this row, which is nearly always in memory, and reads the
// libraries again if it has changed:
//
//   FUNCTION LOAD   row of the library ‖ row of the version 18 → 19
//   FCALL           version 19, the copy has 18: read all libraries
import { BasaltError, prefixEnd } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { eachPage, loaded } from "../../../database/kv/index";
import type { Evaluator, Reader, Session, Steps } from "../../../database/kv/index";
import {
  MetaField,
  metaKey,
  packString,
  packStrings,
  unpackStrings,
  versionBytes,
} from "../../../storage/engine/index";
import type { ScriptCode } from "./lua-state";

export interface LibraryFunction {
  readonly name: ByteString;
  readonly description: ByteString | undefined;
  readonly flags: readonly string[];
}

export interface Library extends ScriptCode {
  readonly functions: readonly LibraryFunction[];
}

export interface FoundFunction {
  readonly library: Library;
  readonly function: LibraryFunction;
}

const FORMAT = "\x01";
const VERSION = metaKey(MetaField.library);
const PAGE = { maxRows: 100, maxBytes: 16 * 1024 * 1024 } as const;

export class FunctionLibraries {
  private version: ByteString | null = null;
  private byName: ReadonlyMap<ByteString, Library> = new Map();
  private functions: ReadonlyMap<ByteString, FoundFunction> = new Map();

  // The figures of the copy in memory.

  get libraryCount(): number {
    return this.byName.size;
  }

  get functionCount(): number {
    return this.functions.size;
  }

  get codeBytes(): number {
    let bytes = 0;
    for (const { code } of this.byName.values()) bytes += code.length;
    return bytes;
  }

  /** Whether this copy is that of a leader's latest view. It does not wait for the disk, and says no instead. */
  areThoseOf({ available, group, overlay, storage }: Evaluator): boolean {
    if (!available) return false;
    const row = overlay.element(VERSION, false);
    return (
      (row === undefined ? storage.get(group, VERSION, "memory") : overlay.valueOf(row)) === this.version
    );
  }

  /** All libraries, as the reader sees them. */
  *all(reader: Reader): Steps<ReadonlyMap<ByteString, Library>> {
    yield* this.refresh(reader);
    return this.byName;
  }

  *find(reader: Reader, name: ByteString): Steps<FoundFunction | undefined> {
    yield* this.refresh(reader);
    return functionNamed(this.functions, name);
  }

  private *refresh(reader: Reader): Steps {
    const version = yield* loaded(() => reader.get(VERSION));
    if (version === this.version) return;
    const libraries = new Map<ByteString, Library>();
    yield* eachPage(reader, `${VERSION}\0`, prefixEnd(VERSION)!, PAGE, ({ keys, values }) => {
      keys.forEach((key, at) => {
        const library = decodeLibrary(key.slice(VERSION.length), values[at]!);
        const known = this.byName.get(library.name);
        // Lua states recognise a library by its object.
        libraries.set(library.name, known?.code === library.code ? known : library);
      });
    });
    this.byName = libraries;
    this.functions = functionsOf(libraries.values());
    this.version = version;
  }
}

/** Letter case makes no difference, unless one library has names that differ in nothing else. */
function functionNamed(
  functions: ReadonlyMap<ByteString, FoundFunction>,
  name: ByteString,
): FoundFunction | undefined {
  const exact = functions.get(name);
  if (exact !== undefined) return exact;
  const lower = name.toLowerCase();
  for (const [each, found] of functions)
    if (each.length === name.length && each.toLowerCase() === lower) return found;
  return undefined;
}

/** The functions of libraries, by name. */
export function functionsOf(libraries: Iterable<Library>): ReadonlyMap<ByteString, FoundFunction> {
  const functions = new Map<ByteString, FoundFunction>();
  for (const library of libraries) {
    for (const each of library.functions) functions.set(each.name, { library, function: each });
  }
  return functions;
}

export function putLibrary(session: Session, library: Library): void {
  session.put(VERSION + library.name, encodeLibrary(library));
  changeVersion(session);
}

export function deleteLibraries(session: Session, names: Iterable<ByteString>): void {
  for (const name of names) session.delete(VERSION + name);
  changeVersion(session);
}

function changeVersion(session: Session): void {
  const { versionMs, versionCounter } = session.newVersion();
  session.put(VERSION, FORMAT + versionBytes(versionMs, versionCounter));
}

export function encodeLibrary({ code, functions }: Library): ByteString {
  const parts = functions.flatMap(({ name, description, flags }) => [
    name,
    description === undefined ? "-" : `+${description}`,
    flags.join(","),
  ]);
  return FORMAT + packString(code) + packStrings(parts);
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeLibrary(name: ByteString, value: ByteString): Library {
  const [code, ...parts] = value.startsWith(FORMAT) ? unpackStrings(value.slice(FORMAT.length)) : [];
  if (code === undefined || parts.length % 3 !== 0) {
    throw new BasaltError(
      "CORRUPT_ROW",
      "A stored function library cannot be decoded. Restore this node from another copy.",
    );
  }
  const functions = Array.from({ length: parts.length / 3 }, (_, at) => {
    const [functionName, description, flags] = parts.slice(3 * at, 3 * at + 3) as [string, string, string];
    return {
      name: functionName,
      description: description === "-" ? undefined : description.slice(1),
      flags: flags === "" ? [] : flags.split(","),
    };
  });
  return { name, code, functions };
}
