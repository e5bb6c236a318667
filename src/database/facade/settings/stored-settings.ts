// The parameters that CONFIG SET has changed for the whole cluster, as bytes. README.md in src/storage/engine describes the row.
import { Layout, StoredFormat } from "../../../base/primitives/index";
import type { ByteString } from "../../../base/primitives/index";
import { MetaField, metaKey } from "../../../storage/engine/index";

/** A row of group 1. */
export const SETTINGS_KEY = metaKey(MetaField.settings);

export interface StoredSetting {
  readonly name: ByteString;
  readonly value: ByteString;
  /** The time of the change, as in a value header. A later one is a greater text. */
  readonly version: ByteString;
}

/** A stored setting in the copy that each node keeps in its metadata. */
export interface CopiedSetting extends StoredSetting {
  /** Digests of the values that the node's own options and file gave the parameter when this version arrived. */
  readonly replaced: ByteString;
}

const PACKED = Layout.text(Layout.varint);
const SETTING = Layout.of({ name: PACKED, value: PACKED, version: PACKED });
export const SETTINGS = SETTING.list().format(1);
const ROW = new StoredFormat(SETTINGS, "The stored settings");
const COPY = new StoredFormat(SETTING.and({ replaced: PACKED }).list().format(1), "The stored settings");

export const encodeSettings = SETTINGS.encode;

/** Throws BasaltError CORRUPT_ROW. */
export function decodeSettings(row: ByteString | null): readonly StoredSetting[] {
  return row === null ? [] : ROW.decode(row);
}

export function encodeCopy(settings: readonly CopiedSetting[]): ByteString {
  return COPY.encode(settings);
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeCopy(copy: ByteString | null): readonly CopiedSetting[] {
  return copy === null ? [] : COPY.decode(copy);
}
