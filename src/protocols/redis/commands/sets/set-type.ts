// The definition of sets, for the commands that work on all types.
import { RdbType, kindOf } from "../../../../formats/rdb/index";
import { ValueType } from "../../../../storage/engine/index";
import { packedAsArray } from "../types/feed-texts";
import { namedRows } from "../types/row-kinds";
import type { TypeDefinition } from "../types/type-definition";
import { restoredNames } from "../collections/restored-names";
import { isValidCollection } from "../collections/packed-elements";
import { convertToRows } from "../collections/named-elements";
import { eachNamedElement, eachPageOfNames } from "../collections/named-runs";
import { SET_COMMANDS } from "./table";
import { SET_DOCUMENTATION } from "./documentation";
import { setEncoding } from "./set-contents";

export const SET_TYPE: TypeDefinition = {
  name: "set",
  convertToRows,
  feedText: packedAsArray,
  commands: SET_COMMANDS,
  documentation: SET_DOCUMENTATION,
  rdbType: () => RdbType.set,
  canRestore: (rdbType) => kindOf(rdbType) === "set",
  restore: (target, input, rdbType) => restoredNames(target, ValueType.set, input, rdbType),
  isValidHeader: isValidCollection,
  rowKinds: (reader, value) => [namedRows(reader, value)],
  encodingName: setEncoding,
  digest: (reader, value, digest) =>
    eachNamedElement(reader, value, (member) => digest.addUnordered(member, "")),
  serialize(value, output, flush) {
    output.length(value.header.length);
    return eachNamedElement(value.reader, value, (member) => {
      output.string(member);
      flush();
    });
  },
  /** The order of a set has no meaning, so it is never reversed. */
  eachElement(reader, value, { from, to }, visit) {
    let at = 0;
    return eachPageOfNames(reader, value, function* (names) {
      const goesOn = visit(names.slice(Math.max(0, from - at), Math.max(0, to - at)));
      at += names.length;
      return goesOn !== false && at < to;
    });
  },
};
