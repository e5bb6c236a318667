// Reads several rows of a storage, one after another.

import type { ByteString } from "../../src/base/primitives/index";
import type { NotInMemory, ReadTier, RowStorage } from "../../src/storage/engine/index";

export function rowsOf(
  storage: RowStorage,
  group: number,
  keys: readonly ByteString[],
  tier: ReadTier,
): (ByteString | null | NotInMemory)[] {
  return keys.map((key) => storage.get(group, key, tier));
}
