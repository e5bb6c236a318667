// Makes strings and collections outgrow their header row, and trees their nodes, after a few elements. The limits are constants in src/, and
// readers accept any size. In some runs, names of two bytes count as long. The limits apply to all nodes of a run.
import { assert } from "../../src/base/primitives/index";
import type { SeededRandom } from "../../src/base/primitives/index";
import * as treeEditor from "../../src/protocols/redis/commands/collections/counted-tree/tree-editor";
import * as references from "../../src/protocols/redis/commands/json/references";
import { ROW_PAGE } from "../../src/protocols/redis/commands/pages";
import * as preparedWrites from "../../src/protocols/redis/path/execution/prepared-writes";
import * as listEnds from "../../src/protocols/redis/commands/lists/list-ends";
import * as partedRows from "../../src/protocols/redis/commands/sorted-sets/parted-rows";
import * as stringEdits from "../../src/protocols/redis/commands/strings/string-edits";
import * as expiredFields from "../../src/database/kv/hash-fields/expired-fields";
import * as runs from "../../src/database/kv/values/runs";
import * as storage from "../../src/storage/engine/index";
import * as namedRows from "../../src/storage/engine/named-rows";
import * as packedStrings from "../../src/storage/engine/packed-strings";

const USUAL = [
  storage.PACKED_MAX_ELEMENTS,
  treeEditor.LEAF_MAX_ELEMENTS,
  treeEditor.NODE_MAX_CHILDREN,
  listEnds.END_MAX_ELEMENTS,
] as const;
const DOCUMENT_LIMITS = [references.PACKED_DOCUMENT_BYTES, references.PART_TEXT_BYTES] as const;
const INLINE_BYTES = stringEdits.CHANGED_INLINE_MAX_BYTES;
const STAGING = [preparedWrites.HOLD_MS, ROW_PAGE.maxRows] as const;
const FIELDS_EXPIRED = expiredFields.FIELDS_EXPIRED_BY_COMMAND;
/** These belong to the format. They can only change because each run begins without data. */
const LONG = [namedRows.SHORT_NAME_MAX_BYTES, partedRows.PART_BYTES] as const;

/** Must be called at the start of a run. */
export function limitCollections(random: SeededRandom): void {
  const [packed, leaf, children, ends, shortName, part] = random.pick([
    [...USUAL, ...LONG],
    [4, 4, 4, 2, 1, 22],
    [2, 3, 3, 1, ...LONG],
  ] as const);
  set(namedRows, "SHORT_NAME_MAX_BYTES", shortName);
  set(partedRows, "PART_BYTES", part);
  set(storage, "PACKED_MAX_ELEMENTS", packed);
  set(packedStrings, "PACKED_MAX_ELEMENTS", packed);
  limitRuns(packed);
  set(expiredFields, "FIELDS_EXPIRED_BY_COMMAND", packed === USUAL[0] ? FIELDS_EXPIRED : 1);
  set(stringEdits, "CHANGED_INLINE_MAX_BYTES", packed === USUAL[0] ? INLINE_BYTES : 20);
  set(treeEditor, "LEAF_MAX_ELEMENTS", leaf);
  set(treeEditor, "NODE_MAX_CHILDREN", children);
  set(listEnds, "END_MAX_ELEMENTS", ends);
  // A copy takes several pages, and others write between them.
  set(preparedWrites, "HOLD_MS", packed === 2 ? 0 : STAGING[0]);
  set(ROW_PAGE, "maxRows", packed === 2 ? 2 : STAGING[1]);
  limitDocuments(packed === 2);
}

export function limitRuns(rows: number): void {
  set(runs, "RUN_ROWS", rows);
}

/** With `areTiny`, nearly every array and object of a JSON document gets rows of its own. */
export function limitDocuments(areTiny: boolean): void {
  set(references, "PACKED_DOCUMENT_BYTES", areTiny ? 24 : DOCUMENT_LIMITS[0]);
  set(references, "PART_TEXT_BYTES", areTiny ? 8 : DOCUMENT_LIMITS[1]);
}

const originals: (() => void)[] = [];

/** Puts the product's own limits back. */
export function liftLimits(): void {
  for (const restore of originals.splice(0).reverse()) restore();
}
// Later test files of the same worker use the same modules.
process.on("testFileEnded", liftLimits);

function set(module: object, name: string, value: number): void {
  const original: unknown = Reflect.get(module, name);
  originals.push(() => Reflect.set(module, name, original));
  assert(Reflect.set(module, name, value), `the limit ${name} can be changed`);
}
