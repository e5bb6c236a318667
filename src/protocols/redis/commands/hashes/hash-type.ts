// The definition of hashes, for the commands that work on all types.
import { ValueType, fieldTimesOf, hasFieldTimes } from "../../../../storage/engine/index";
import {
  RdbType,
  elementPages,
  hasFieldExpiries,
  kindOf,
  writeExpiringHash,
} from "../../../../formats/rdb/index";
import type { RdbInput } from "../../../../formats/rdb/index";
import { HashBuilder, eachField, liveHashOf, loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import { ERR_BAD_DATA } from "../../errors";
import { packedAsObject } from "../types/feed-texts";
import type { RestoreTarget, RestoredValue, TypeDefinition } from "../types/type-definition";
import { DistinctNames, restoredNames } from "../collections/restored-names";
import { isValidCollection } from "../collections/packed-elements";
import { eachNamedElement } from "../collections/named-runs";
import { namedRows } from "../types/row-kinds";
import { HASH_COMMANDS } from "./table";
import { HASH_DOCUMENTATION } from "./documentation";
import { hashEncoding } from "./hash-contents";
import { nameRefusal } from "../collections/long-names";

export const HASH_TYPE: TypeDefinition = {
  name: "hash",
  feedText: packedAsObject,
  commands: HASH_COMMANDS,
  documentation: HASH_DOCUMENTATION,
  rdbType: (stored) => (hasFieldTimes(stored) ? RdbType.hashWithExpiries : RdbType.hash),
  canRestore: (rdbType) => kindOf(rdbType) === "hash",
  restore: (target, input, rdbType) =>
    hasFieldExpiries(rdbType)
      ? restoredFields(target, input, rdbType)
      : restoredNames(target, ValueType.hash, input, rdbType),
  isValidHeader: (header) => isValidCollection(header, 2),
  rowKinds: (reader, value) => [namedRows(reader, value)],
  encodingName: hashEncoding,
  *digest(reader, value, digest) {
    if (!hasFieldTimes(value.header))
      return yield* eachNamedElement(reader, value, (name, content) => digest.addUnordered(name, content));
    yield* eachField(yield* loaded(() => liveHashOf(reader, value)), (name, field) =>
      digest.addUnordered(name, field.value, ...(field.expiryMs === 0 ? [] : ["expires"])),
    );
  },
  /** A hash whose fields expire needs Redis 7.4. */
  *serialize(value, output, flush) {
    const { header, reader, stored } = value;
    if (hasFieldTimes(stored)) {
      const writeField = writeExpiringHash(output, header.length, fieldTimesOf(stored).firstMs);
      return yield* eachField(value, (name, field) => {
        writeField(name, field.value, field.expiryMs);
        flush();
      });
    }
    output.length(header.length);
    yield* eachNamedElement(reader, value, (name, content) => {
      output.string(name);
      output.string(content);
      flush();
    });
  },
};

/** A hash whose fields may expire. Those that have expired are stored, too, and go like any others. */
function* restoredFields(
  target: RestoreTarget,
  input: RdbInput,
  rdbType: number,
): Steps<RestoredValue | string> {
  const { session, prefix, maxResultBytes } = target;
  const builder = new HashBuilder(session, prefix);
  const names = new DistinctNames(maxResultBytes);
  for (const { strings, expiries } of elementPages(input, rdbType)) {
    if (builder.length > 0) yield "stage";
    for (const [at, expiryMs] of expiries.entries()) {
      const name = strings[2 * at]!;
      const refusal = nameRefusal(name.length);
      if (refusal !== undefined) return refusal;
      if (!names.add(name)) return ERR_BAD_DATA;
      builder.add(name, { value: strings[2 * at + 1]!, expiryMs });
    }
  }
  if (builder.length === 0 || !(yield* names.areAllDistinct(session, prefix))) return ERR_BAD_DATA;
  return builder.finish();
}
