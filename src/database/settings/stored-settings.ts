// The parameters that CONFIG SET has changed for the whole cluster, as bytes. README.md in src/storage describes the row.
import { BasaltError } from "../../base/index";
import type { ByteString } from "../../base/index";
import { MetaField, metaKey, packStrings, unpackStrings } from "../../storage/index";

/** A row of group 1. */
export const SETTINGS_KEY = metaKey(MetaField.settings);
const FORMAT = "\x01";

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

export function encodeSettings(settings: readonly StoredSetting[]): ByteString {
  return FORMAT + packStrings(settings.flatMap(({ name, value, version }) => [name, value, version]));
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeSettings(row: ByteString | null): StoredSetting[] {
  return recordsOf(row, 3).map(([name = "", value = "", version = ""]) => ({ name, value, version }));
}

export function encodeCopy(settings: readonly CopiedSetting[]): ByteString {
  const strings = settings.flatMap(({ name, value, version, replaced }) => [name, value, version, replaced]);
  return FORMAT + packStrings(strings);
}

/** Throws BasaltError CORRUPT_ROW. */
export function decodeCopy(copy: ByteString | null): CopiedSetting[] {
  return recordsOf(copy, 4).map(([name = "", value = "", version = "", replaced = ""]) => {
    return { name, value, version, replaced };
  });
}

function recordsOf(row: ByteString | null, width: number): (readonly ByteString[])[] {
  if (row === null) return [];
  const strings = unpackStrings(row.slice(FORMAT.length));
  if (!row.startsWith(FORMAT) || strings.length % width !== 0) {
    throw new BasaltError(
      "CORRUPT_ROW",
      "The stored settings cannot be decoded. Restore this node from another copy.",
    );
  }
  return Array.from({ length: strings.length / width }, (_, at) =>
    strings.slice(at * width, (at + 1) * width),
  );
}
