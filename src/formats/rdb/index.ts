// The public interface of rdb/. Other rooms import from here only.
export { CRC64_BYTES, Crc64 } from "./crc64";
export { RdbUnknownRecord, RdbUnknownValue } from "./errors";
export {
  COMPACT_HASH_VERSION,
  RdbType,
  EXTENDED_STREAM_VERSION,
  WRITTEN_VERSION,
  hasFieldExpiries,
  isCompactHash,
  kindOf,
} from "./format";
export type { ValueKind } from "./format";
export { LzfDecoder } from "./lzf";
export { RdbInput } from "./rdb-input";
export { RdbOutput } from "./rdb-output";
export { elementPages } from "./element-pages";
export type { ElementPage } from "./element-pages";
export {
  HIGHEST_DELIVERIES,
  NO_CONSUMER,
  StreamReader,
  shownDeliveries,
  storedDeliveries,
} from "./stream-reader";
export type { ProducerFacts, ProducerId } from "./stream-reader";
export {
  STREAM_PART_ENTRIES,
  partsOfStreamId,
  writeConsumerHead,
  writeDelivery,
  writeGroupHead,
  writeProducerId,
  writeStreamPart,
  writeStreamState,
} from "./stream-writer";
export {
  JSON_MODULE,
  SKETCH_MODULE_PREFIX,
  beginModuleString,
  jsonModuleText,
  moduleNameAt,
  moduleParts,
  nextModuleString,
  ownModuleMark,
  readModuleType,
  writeModuleValue,
} from "./module-values";
export type { ByteRange } from "./rdb-input";
export { damaged } from "./errors";
export { skipValue } from "./value-end";
export { PAYLOAD_END_BYTES, hasChecksum, payloadEnd, payloadOf, payloadType } from "./payload";
export type { Payload } from "./payload";
export { HEAD_BYTES, RdbFileReader, dumpVersion } from "./file-reader";
export type { KeyRecord, RdbRecord } from "./file-reader";
export { fileEnd, fileHead, keyHead, readLibraries, sectionHead, writeLibrary } from "./file-parts";
export {
  forRedis6,
  forValkey,
  hasProducerIds,
  hashOf,
  withoutProducers,
  withoutFieldExpiries,
} from "./other-forms";
export { FIELD_EXPIRY_VERSION, fieldExpiriesOf, withFieldExpiries, writeExpiringHash } from "./hash-writer";
