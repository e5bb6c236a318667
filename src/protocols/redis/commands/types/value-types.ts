// The table of value types. The compiler demands a line for each number in `ValueType`.
import { ValueType, hasFieldTimes, withoutFieldTimes } from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import { RdbType } from "../../../../formats/rdb/index";
import { assert } from "../../../../base/primitives/index";
import { JSON_TYPE } from "../json/json-type";
import {
  BLOOM_TYPE,
  COUNT_MIN_TYPE,
  CUCKOO_TYPE,
  TOP_K_TYPE,
  T_DIGEST_TYPE,
} from "../probabilistic/sketch-types";
import { STRING_TYPE } from "../strings/string-type";
import { HASH_TYPE } from "../hashes/hash-type";
import { LIST_TYPE } from "../lists/list-type";
import { SET_TYPE } from "../sets/set-type";
import { SORTED_SET_TYPE } from "../sorted-sets/sorted-set-type";
import { STREAM_TYPE } from "../streams/stream-type";
import { TIME_SERIES_TYPE } from "../time-series/time-series-type";
import type { ModuleTypeDefinition, TypeDefinition } from "./type-definition";

/** These types have bytes of their own in RDB files, which src/formats/rdb/ knows. The console has its own editors for them. */
type BasicName = "string" | "hash" | "list" | "set" | "sortedSet" | "stream";
type ModuleType = TypeDefinition & ModuleTypeDefinition;
type TypeTable = {
  readonly [Name in keyof typeof ValueType as (typeof ValueType)[Name]]: Name extends BasicName
    ? TypeDefinition
    : ModuleType;
};

function ofModule(type: ModuleTypeDefinition): ModuleType {
  return { ...type, rdbType: () => RdbType.module, canRestore: (_, name) => name === type.serializedName };
}

const TYPES: TypeTable = {
  [ValueType.string]: STRING_TYPE,
  [ValueType.hash]: HASH_TYPE,
  [ValueType.list]: LIST_TYPE,
  [ValueType.set]: SET_TYPE,
  [ValueType.sortedSet]: SORTED_SET_TYPE,
  [ValueType.stream]: STREAM_TYPE,
  [ValueType.json]: ofModule(JSON_TYPE),
  [ValueType.bloom]: ofModule(BLOOM_TYPE),
  [ValueType.cuckoo]: ofModule(CUCKOO_TYPE),
  [ValueType.countMin]: ofModule(COUNT_MIN_TYPE),
  [ValueType.topK]: ofModule(TOP_K_TYPE),
  [ValueType.tDigest]: ofModule(T_DIGEST_TYPE),
  [ValueType.timeSeries]: ofModule(TIME_SERIES_TYPE),
};
const BY_NUMBER: Readonly<Partial<Record<number, TypeDefinition>>> = TYPES;

export const ALL_TYPES: readonly TypeDefinition[] = Object.values(TYPES);

export const MODULE_TYPES: readonly ModuleTypeDefinition[] = ALL_TYPES.filter(
  (type): type is ModuleType => "module" in type,
);

/** By the name in the id of a serialized value. */
export function moduleTypeNamed(name: string): ModuleTypeDefinition | undefined {
  return MODULE_TYPES.find(({ serializedName }) => serializedName === name);
}

export function definitionOf({ type }: ValueHeader): TypeDefinition {
  const found = BY_NUMBER[type];
  assert(found !== undefined, "every stored type is known");
  return found;
}

/** The name of a type in replies. */
export function typeName(type: number): string {
  return BY_NUMBER[type]?.name ?? "unknown";
}

/** Checks a header that comes from outside. Throws BasaltError CORRUPT_ROW if a part cannot be decoded. */
export function isValidHeader(header: ValueHeader): boolean {
  if (hasFieldTimes(header))
    return header.type === ValueType.hash && isValidHeader(withoutFieldTimes(header));
  return BY_NUMBER[header.type]?.isValidHeader(header) ?? false;
}
