// Checks the rows of items, index entries, tokens and stream records that come from outside. Their tables are not known here.
import type { ByteString } from "../../../../base/primitives/index";
import { Space } from "../../../../storage/engine/index";
import { MAX_LEVELS } from "../values/attribute-values";
import type { ValueType } from "../values/attribute-values";
import { Image, TOKENS_ID, sourcePrefix } from "./item-rows";
import { POSITION_BYTES, decodeRecord, shardPrefix } from "./stream-rows";
import type { StreamRecord } from "./stream-rows";
import { FORMAT } from "./table-rows";

const TOKENS = sourcePrefix({ id: TOKENS_ID });
/** format ‖ expiry u48. The digest follows. */
const TOKEN_MIN_BYTES = 7;
const RECORD_KEY_BYTES = shardPrefix(0, 0).length + POSITION_BYTES;
const NUMBER = /^-?\d+(?:\.\d+)?$/;

const isText = (json: unknown): boolean => typeof json === "string";
const isNumber = (json: unknown): boolean => typeof json === "string" && NUMBER.test(json);
const isFlag = (json: unknown): boolean => typeof json === "boolean";

/** `level` is that of the values inside. */
const CONTENTS: Readonly<Record<ValueType, (content: unknown, level: number) => boolean>> = {
  S: isText,
  B: isText,
  N: isNumber,
  BOOL: isFlag,
  NULL: isFlag,
  SS: (content) => isListOf(content, isText),
  BS: (content) => isListOf(content, isText),
  NS: (content) => isListOf(content, isNumber),
  L: (content, level) => isListOf(content, (each) => isValue(each, level)),
  M: isItem,
};

/** Whether background jobs and requests can work with the row. True for rows of other spaces. Throws if it cannot be decoded. */
export function isValidItemRow(key: ByteString, value: ByteString): boolean {
  switch (key.charCodeAt(0)) {
    case Space.item:
      if (key.startsWith(TOKENS)) return value.startsWith(FORMAT) && value.length >= TOKEN_MIN_BYTES;
      // The entry of a local index has only the format.
      return value === FORMAT || isItem(Image.decode(value).item);
    case Space.globalIndex:
      return value === FORMAT;
    case Space.streamRecord: {
      const { event, keys, before = {}, after = {} }: Partial<StreamRecord> = decodeRecord(value);
      const hasItems = [keys, before, after].every((item) => isItem(item));
      return key.length === RECORD_KEY_BYTES && event !== undefined && hasItems;
    }
    default:
      return true;
  }
}

function isItem(item: unknown, level = 1): boolean {
  return isObject(item) && Object.values(item).every((value) => isValue(value, level));
}

function isValue(value: unknown, level: number): boolean {
  const [field, another] = isObject(value) ? Object.entries(value) : [];
  if (field === undefined || another !== undefined || level > MAX_LEVELS) return false;
  const [type, content] = field;
  return Object.hasOwn(CONTENTS, type) && CONTENTS[type as ValueType](content, level + 1);
}

function isObject(json: unknown): json is Readonly<Record<string, unknown>> {
  return typeof json === "object" && json !== null && !Array.isArray(json);
}

function isListOf(json: unknown, isMember: (member: unknown) => boolean): boolean {
  return Array.isArray(json) && json.every(isMember);
}
