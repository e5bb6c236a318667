// Describes one type to the commands that work on all types. Each type has one such object in its own folder.
import type { ValueHeader } from "../../../../storage/engine/index";
import type { LiveHash, NotReady, Reader, RowWriter, Session, Steps } from "../../../../database/kv/index";
import type { LiveSettings } from "../../../../database/facade/index";
import type { RdbInput, RdbOutput } from "../../../../formats/rdb/index";
import type { ByteString } from "../../../../base/primitives/index";
import type { DataCommand, DataContext } from "../../table/data-context";
import type { ModuleCommand } from "../../table/rows";
import type { DocumentationRow } from "../../documentation/documented-command";
import type { RowConverter } from "../collections/busy-values";
import type { PageVisitor } from "../collections/counted-tree/leaf-parts";
import type { RowKind, StoredValue } from "./stored-value";
import type { Digest } from "./digest";

export interface TypeDefinition {
  /** The reply of TYPE. */
  readonly name: string;
  readonly commands: readonly DataCommand[];
  readonly documentation: readonly DocumentationRow[];
  /** For headers from backups: whether commands and the sweeper can work with it. May throw BasaltError CORRUPT_ROW. */
  isValidHeader(header: ValueHeader): boolean;
  /**
   * For OBJECT ENCODING: the encoding that Redis would use. It depends only on the present value and settings. In Redis it also
   * depends on the past: a string is "raw" after APPEND, and a hash that was once large stays a hash table.
   */
  encodingName(reader: Reader, value: StoredValue, settings: LiveSettings): string | NotReady;
  /** For MEMORY USAGE: the rows of a value whose elements are not in the header. */
  rowKinds(reader: Reader, value: StoredValue): readonly RowKind[];
  /** For DEBUG DIGEST: adds the content, however it is stored. The result must be the same before and after an upgrade. */
  digest(reader: Reader, value: StoredValue, digest: Digest): Steps;
  /** The byte that begins the serialized value. */
  rdbType(stored: ValueHeader): number;
  /**
   * For DUMP and dump files: writes the value behind that byte, in an encoding that every version of Redis reads. `flush` is called
   * again and again, so that the output does not have to hold the whole value.
   */
  serialize(value: LiveHash, output: RdbOutput, flush: () => void): Steps;
  /** `module` is the name of the type if the value belongs to a module. */
  canRestore(rdbType: number, module: string | undefined): boolean;
  /**
   * For RESTORE: reads the value behind the byte of its type, and puts its rows. They belong to an incarnation that no header names
   * yet. Returns an error reply if the value is damaged or exceeds a limit. Errors of the decoder are thrown.
   */
  restore(target: RestoreTarget, input: RdbInput, rdbType: number): Steps<RestoredValue | string>;
  /**
   * Only for types that SORT takes. Visits the elements with the indexes [from, to) in their own order. If `isReversed`, the indexes count
   * from the end.
   */
  eachElement?(reader: Reader, value: StoredValue, range: ElementIndexes, visit: PageVisitor): Steps;
  /** Moves a packed collection to rows if it often gets a new time to live. A hash has none, because EXPIRE between HKEYS and HVALS must not reorder it. */
  readonly convertToRows?: RowConverter;
  /** Puts the rows of a copy that lie outside its incarnation. Its elements begin with `target` instead of `prefix`. */
  indexCopy?(writer: Pick<RowWriter, "put">, reader: Reader, prefix: ByteString, target: ByteString): Steps;
  /** Changes the other keys that know the value by its name. If it returns an error, it has written nothing. */
  beforeRename?(context: DataContext, value: StoredValue, name: ByteString): Steps<string | undefined>;
  /** For feeds: the text of a value that lies wholly in the `rest` of its header. Without this member, entries have no value. */
  feedText?(rest: ByteString): ByteString;
}

/**
 * A type that Redis has in a module, or not at all. It is serialized as a module's value, whose parts describe themselves. So import
 * and export find its end without knowing the type.
 */
export interface ModuleTypeDefinition extends Omit<TypeDefinition, "rdbType" | "canRestore"> {
  /** `inModule` gives them their ACL category. */
  readonly commands: readonly ModuleCommand<DataContext>[];
  /** For MODULE LIST, HELLO and INFO. Several types may share a module. The version 20609 means 2.6.9. */
  readonly module: { readonly name: string; readonly version: number };
  /** The nine letters in the id of a serialized value. */
  readonly serializedName: string;
  /**
   * If other servers have the same serialized form: a command that only reads a key, and shows an export whether its target has the module.
   * Otherwise undefined. Then a value is not exported to them, and an import does not apply their commands for the type.
   */
  readonly foreignProbe: string | undefined;
  /** For messages: "a JSON document". */
  readonly noun: string;
  readonly view: TypeView;
}

/** How the console shows a value. */
export interface TypeView {
  readonly title: string;
  /** A command with a short reply. $1 is the key. */
  readonly read?: string;
  /** The reply fills a table with these columns, row by row. Without them, it is one text. */
  readonly columns?: readonly string[];
}

export interface ElementIndexes {
  readonly from: number;
  readonly to: number;
  readonly isReversed: boolean;
}

/** Where RESTORE writes a value. */
export interface RestoreTarget {
  readonly session: Session;
  /** Begins the keys of all rows of the new incarnation. */
  readonly prefix: ByteString;
  /** The most memory for parts of a value that have to be sorted. */
  readonly maxResultBytes: number;
}

/** The parts of a header that depend on the value. */
export type RestoredValue = Pick<ValueHeader, "type" | "encoding" | "length" | "rest"> & {
  /** When the last field of a hash expires, if all do. */
  readonly expiryMs?: number;
};
