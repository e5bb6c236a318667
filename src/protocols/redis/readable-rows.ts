// Checks Redis's rows of a backup before they are stored.
import type { ByteString } from "../../base/primitives/index";
import { FEED_LIST_ROW, FeedList } from "../../database/kv/index";
import {
  MetaField,
  Space,
  VERSION_BYTES,
  databaseOfKey,
  decodeValueHeader,
  elementPrefixLength,
  headerKey,
  metaKey,
  userKeyOfHeader,
} from "../../storage/engine/index";
import { FEED_STATE } from "./feeds/feed-state";
import { decodeLibrary } from "./scripting/function-libraries";
import { isValidHeader } from "./commands/types/value-types";
import {
  DICTIONARIES_ROW,
  INDEX_LIST_ROW,
  checkIndexList,
  decodeDictionaries,
} from "../../database/search/index";

const LIBRARIES_VERSION = metaKey(MetaField.library);

export function isReadableRow(key: ByteString, value: ByteString): boolean {
  if (key === INDEX_LIST_ROW) checkIndexList(value);
  if (key === FEED_LIST_ROW) FeedList.decode(value);
  if (key.charCodeAt(0) === Space.feedState) FEED_STATE.decode(value);
  if (key === DICTIONARIES_ROW) decodeDictionaries(value);
  if (key === LIBRARIES_VERSION) return value.startsWith("\x01") && value.length === 1 + VERSION_BYTES;
  if (key.startsWith(LIBRARIES_VERSION)) decodeLibrary(key.slice(LIBRARIES_VERSION.length), value);
  if (key.charCodeAt(0) === Space.element) return elementPrefixLength(key) > 0;
  if (key.charCodeAt(0) !== Space.header) return true;
  return (
    key === headerKey(databaseOfKey(key), userKeyOfHeader(key)) && isValidHeader(decodeValueHeader(value))
  );
}
