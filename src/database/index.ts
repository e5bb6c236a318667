// The door of database/: everything that the protocols of a node share.
export type { DiskSpace } from "./disk-space";
export { LiveSettings, settingsWith } from "./settings/live-settings";
export { SETTINGS_KEY, decodeSettings, encodeSettings } from "./settings/stored-settings";
export type { ClusterMember, ClusterView, LedGroup } from "./cluster-view";
export { immutableParameter, wordParameter } from "./settings/parameter";
export { redisParameters, shownText, textOfBytes } from "./settings/redis-parameters";
export type { ChangedParameter, ConfigRewriter, SetFailure } from "./settings/parameter-registry";
export type { Parameter } from "./settings/parameter";
export { UNMEASURED_DISK } from "./disk-space";
export type { ClusterBus } from "./bus/cluster-bus";
export { ParameterRegistry } from "./settings/parameter-registry";
export { AccessControl } from "./users/access-control";
export { MissedChanges } from "./users/missed-changes";
export { Broadcasts } from "./bus/broadcasts";
export { CatchUp } from "./bus/catch-up";
export { Confirmation, Confirmations } from "./bus/confirmations";
export { SharedSettings } from "./settings/shared-settings";
export {
  decodeBusMessage,
  encodeGroupSizes,
  encodeMonitorRequest,
  encodeMonitored,
  encodeOwnSettings,
  encodePause,
  encodePublished,
  encodeScript,
  encodeScriptFlush,
  encodeSubscriptions,
  encodeSubscriptionsRequest,
  encodeUnpause,
} from "./bus/bus-message";
export { KeyspaceEvent } from "./settings/keyspace-events";
export type { OutputBufferLimit } from "./settings/live-settings";
export type { DeniedAccess } from "./users/access-log";
export type { GroupState, Protocol } from "./protocol";
export type { BusMessage, PauseKind, SubscriptionCount, SubscriptionKind } from "./bus/bus-message";
export { Database } from "./database";
export type { DatabaseOptions } from "./database";
