// The definition of JSON documents, for the commands that work on all types. A serialized document is its text, as the modules of Redis
// and Valkey write it.
import { bytesOf } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import {
  JsonError,
  MAX_DOCUMENT_BYTES,
  isContainer,
  parseJson,
  withoutPauses,
} from "../../../../database/json/index";
import type { Steps } from "../../../../database/kv/index";
import {
  JSON_MODULE,
  beginModuleString,
  jsonModuleText,
  writeModuleValue,
} from "../../../../formats/rdb/index";
import type { RdbInput } from "../../../../formats/rdb/index";
import { ValueEncoding } from "../../../../storage/engine/index";
import { LEAF_MAX_BYTES } from "../collections/counted-tree/tree-editor";
import { decodeRoot } from "../collections/counted-tree/tree-nodes";
import { replyOfRefusal } from "../refusals";
import { unpacked } from "../serialization/intact-payload";
import type { ModuleTypeDefinition, RestoreTarget, RestoredValue } from "../types/type-definition";
import { JSON_DOCUMENTATION } from "./documentation";
import { decodeHead, textBytesOf, treeRootOf } from "./references";
import { StoredDocument } from "./stored-document";
import { JSON_COMMANDS } from "./table";

export const JSON_TYPE: ModuleTypeDefinition = {
  name: JSON_MODULE.name,
  commands: JSON_COMMANDS,
  documentation: JSON_DOCUMENTATION,
  module: { name: "ReJSON", version: 20609 },
  serializedName: JSON_MODULE.name,
  foreignProbe: "JSON.TYPE",
  noun: "a JSON document",
  // The console has its own page for documents.
  view: { title: "JSON" },
  feedText: (rest) => rest,
  restore: restoredDocument,
  encodingName: () => "raw",
  rowKinds: (_, { header }) => [{ prefix: "", count: Math.ceil(header.length / LEAF_MAX_BYTES) }],

  isValidHeader(header) {
    const { root } = decodeHead(header);
    if (header.length !== textBytesOf(root)) return false;
    if (header.encoding === ValueEncoding.packed) return isCanonical(root);
    if (isContainer(root)) decodeRoot(treeRootOf(root));
    return header.encoding === ValueEncoding.elements;
  },

  digest(reader, value, digest) {
    const document = new StoredDocument(reader, value);
    return document.eachPiece(document.root, (piece) => void digest.addBytes(piece));
  },

  *serialize(value, output, flush) {
    const document = new StoredDocument(value.reader, value);
    yield* writeModuleValue(output, JSON_MODULE, function* () {
      beginModuleString(output, value.header.length);
      yield* document.eachPiece(document.root, (piece) => {
        output.raw(piece);
        flush();
      });
    });
  },
};

function isCanonical(text: ByteString): boolean {
  try {
    return withoutPauses(parseJson(bytesOf(text))).text === text;
  } catch (error) {
    if (error instanceof JsonError) return false;
    throw error;
  }
}

function* restoredDocument(
  { session, prefix }: RestoreTarget,
  input: RdbInput,
): Steps<RestoredValue | string> {
  const { bytes, start, end } = yield* unpacked(yield* jsonModuleText(input, MAX_DOCUMENT_BYTES));
  const document = new StoredDocument(session, { database: 0, key: "", header: null });
  try {
    yield* document.setRoot((yield* parseJson(bytes, start, end)).text);
  } catch (error) {
    return replyOfRefusal(error);
  }
  yield* document.putRows(session, prefix);
  return document.head;
}
