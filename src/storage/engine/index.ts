// The public interface of storage/engine/: the interface `Storage`, its two implementations, and the formats.
//
// Names are exported one by one. `export *` compiles to getters, which slow down hot paths by several per cent.
export { BatchEnds } from "./batch-ends";
export { SEGMENT_FILE, isDamage } from "./damage";
export type { TableFile, TableFiles } from "./damage";
export {
  ELEMENT_KEY_PREFIX_BYTES,
  HEADER_KEY_PREFIX_BYTES,
  MAX_KEY_BYTES,
  TombstoneKind,
  VERSION_BYTES,
  collectionTombstoneKey,
  databaseOfKey,
  databaseRange,
  databaseTombstoneKey,
  elementPrefix,
  elementPrefixLength,
  getU32String,
  headerKey,
  nodeKey,
  nodeOfKey,
  headerKeyOfElement,
  parseElementKey,
  slotOfHeaderKey,
  slotPrefix,
  putHeaderKey,
  putHeaderKeyOfText,
  u16String,
  u32String,
  userKeyOfHeader,
} from "./keys";
export { LOADED_VALUE_MAX_BYTES, RowKeys } from "./row-keys";
export type { ValueReceiver } from "./row-keys";
export {
  COMMIT_TIME,
  groupRowKey,
  isPlainRow,
  isPlainSpace,
  isTableRow,
  needsKeyStamp,
  needsStamp,
  orderedKeyOfRow,
  slotOfRow,
  databaseOfRow,
  withDatabase,
  slotOffset,
  stamped,
  stampedKey,
} from "./plain-rows";
export { decodeSnapshotDescription, encodeSnapshotDescription } from "./group-snapshot";
export type { SnapshotDescription, SnapshotFile } from "./group-snapshot";
export { LogBatch } from "./log-batch";
export {
  OperationReader,
  OperationTag,
  PAYLOAD_HEADER_BYTES,
  PayloadFlag,
  endsBatch,
  putPayloadHeader,
  readPayloadHeader,
  wholeBatchMs,
} from "./payload";
export type { PayloadHeader } from "./payload";
export {
  PACKED_MAX_BYTES,
  PACKED_MAX_ELEMENTS,
  PackedCursor,
  BUSY_PACKED_BYTES,
  fitsHeader,
  fitsResult,
  packString,
  packedLength,
  packStrings,
  unpackStrings,
} from "./packed-strings";
export {
  MAX_NAME_BYTES,
  MEMBER_ROWS,
  contentInRow,
  contentOfName,
  hasLongName,
  isLongName,
  isMemberRow,
  memberRowKey,
  nameInRow,
  nameSubKey,
  namedValue,
} from "./named-rows";
export type { RowRange } from "./row-kinds";
export { MAX_ROW_KEY_BYTES, mayBeRowKey, rowBound } from "./row-limits";
export { EXPIRING_ITEM, EXPIRY_KINDS, LAST_EXPIRY_MS, itemExpiryOf } from "./tallies";
export type { Expiring, ExpiringPage, ExpiringRequest, RowCount, Tally, TallyName } from "./tallies";
export { ABSENT_LENGTH, EntryKind, NOT_IN_MEMORY_LENGTH, notInMemory } from "./types";
export type {
  AppliedRecord,
  CountRequest,
  DiskTimes,
  Garbage,
  HardStateRecord,
  NotInMemory,
  ReadTier,
  RowFilter,
  RowStorage,
  ScanPage,
  ScanRequest,
  SlotSample,
  SlotSampleRequest,
  Snapshot,
  Storage,
  StorageListener,
  StoredEntry,
} from "./types";
export {
  CHUNK_BYTES,
  chunkKey,
  copyPatched,
  patchBytes,
  patchesKey,
  putPatches,
  stringRowKeys,
} from "./string-rows";
export type { ChunkRows } from "./string-rows";
export {
  INLINE_STRING_MAX_BYTES,
  VALUE_HEADER_MAX_BYTES,
  ValueEncoding,
  ValueType,
  changedHeader,
  corruptRow,
  decodeValueHeader,
  encodeValueHeader,
  expiryOfValue,
  hasElementRows,
  lengthOfValue,
  putValueHeader,
  restOfValue,
  tombstoneValue,
  valueHeaderLength,
  versionBytes,
  versionCounterOfValue,
  versionMsOfValue,
  withVersion,
} from "./value-header";
export type { ValueHeader } from "./value-header";
export {
  FieldRows,
  companionOf,
  earlierOf,
  fieldTimesOf,
  firstExpiryOf,
  hasFieldTimes,
  hashInRows,
  keyExpiryOf,
  noFieldTimes,
  owningVersion,
  packedExpiries,
  packedHash,
  timeBytes,
  timeIn,
  withFieldTime,
  withKeyExpiry,
  withoutFieldTimes,
} from "./field-times";
export type { FieldTimes, HashContents } from "./field-times";
export { openNativeStorage } from "./native/native-storage";
export type { NativeStorageOptions } from "./native/native-engine";
export {
  DATABASE_SPACES,
  MetaField,
  ORDERED_SPACES,
  SLOTTED_SPACES,
  Space,
  TABLE_DEFINITIONS,
  USER_ROWS,
  hasDatabase,
  kindOfSpace,
  metaKey,
  spaceRange,
  spacesWhere,
} from "./row-kinds";
export { LABELS_SUB_KEY, labelKeys, labelRange, labelledBy } from "./label-rows";
