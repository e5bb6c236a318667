// The public interface of tools/key-transfer/. Help texts use it, so everything that needs the Redis adapter is in runs.ts.
export { MARKER as IMPORT_MARKER } from "./changes/marker";
export { DatabaseMap } from "./database-map";
export { isFeedOfExport } from "./export/export-feed";
export { exportFile } from "./export/export-file";
export { MARKER as EXPORT_MARKER } from "./export/marker";
export type { Refusal, TargetOptions } from "./key-loader";
export { allKeys, databasesOf, keyPages } from "./key-scan";
export { isRedisAddress, redisAddress, withLogin } from "./redis-address";
export type { RedisAddress } from "./redis-address";
export { RedisConnection, fieldOf, infoField, timeOf } from "./redis-connection";
export type { Words } from "./redis-connection";
export { SERIES_TYPE } from "./series/series-type";
export { isClusteredBasalt, wholeTarget } from "./whole-target";

export const loadTransfers = () => import("./runs.js");
