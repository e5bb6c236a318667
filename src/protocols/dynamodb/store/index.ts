// The door of protocols/dynamodb/store/: tables and items, without their protocol.
export { changeTable } from "./task";
export {
  DynamoError,
  OUTCOME_UNKNOWN,
  errorOfOutcome,
  invalid,
  invalidParameter,
  malformed,
  notFound,
  outcomeUnknown,
  unavailable,
} from "./errors";
export { holds } from "./expressions/conditions";
export { project, valueAt } from "./expressions/paths";
export { pathsOf } from "./expressions/tree";
export type { Condition, Operand, Path, Term, Test, Update, UpdateAction } from "./expressions/tree";
export { STALE } from "./operations/definitions";
export { MAX_TRANSACTION_BYTES, TOO_LARGE, TRANSACTION_TOO_LARGE } from "./operations/read-items";
export type { ItemRead } from "./operations/read-items";
export type { MeasuredPage, PageRequest } from "./operations/read-page";
export { NO_VERSION } from "./operations/definitions";
export type { Edit, ItemWrite, WriteFailure, Writes, WritesResult, Written } from "./operations/write-items";
export type { Units } from "./operations/write-items";
export { readRange } from "./range-reader";
export type { RangeItems } from "./range-reader";
export {
  Image,
  MAX_JSON_BYTES,
  entryRow,
  hashPrefix,
  itemRow,
  keyPart,
  openKeyPart,
  partitionPrefix,
  sourcePrefix,
  tallyOf,
  tokenRow,
} from "./rows/item-rows";
export { checkIndexKeys, checkItemKey, checkKey, checkKeyValue, keyFault } from "./rows/key-checks";
export {
  POSITION_BYTES,
  RETENTION_MS,
  STREAM_SHARDS,
  TRIM_DELAY_MS,
  decodeRecord,
  positionAt,
  timeOfPosition,
} from "./rows/stream-rows";
export { NEW_ID, attributesOf, isRestoring, keyNamesOf, openStreamOf, projectedItem } from "./rows/table";
export type { Capacity, Index, KeyAttribute, KeySchema, Stream, Table } from "./rows/table";
export { currentPosition, newestPosition, readShard } from "./stream-reader";
export type { StreamShard } from "./stream-reader";
export { TableStore } from "./table-store";
export { Task } from "./task";
export type { Flow, TableArchive, TaskScope, TimeSpan } from "./task";
export {
  MAX_LEVELS,
  TOO_DEEP,
  attributeOf,
  compareValues,
  itemSize,
  membersOf,
  pickAttributes,
  setAttribute,
  typeOf,
  utf8Bytes,
  valueSize,
} from "./values/attribute-values";
export type { AttributeValue, Item, ScalarType, ValueType } from "./values/attribute-values";
export { canonicalNumber } from "./values/numbers";
export { Work } from "./values/work";
