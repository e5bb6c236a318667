// The door of adapters/redis/: the adapter and its command table.
export { ALL_COMMANDS } from "./commands/index";
export { CommandTable } from "./table/command-table";
export type { Command, CommandContext, CommandSpec, ServerContext, ShutdownRequest } from "./table/context";
export { RedisServer } from "./redis-server";
export type { RedisServerOptions } from "./redis-server-options";
export type {
  ClientSocket,
  Listener,
  SocketHandler,
  SocketLayerName,
  TlsCertificates,
} from "./sockets/socket-layer";
export type { ClusterBus } from "./cluster/cluster-bus";
export type { ClusterMember, ClusterView, LedGroup } from "./cluster/cluster-view";
export { StandIns } from "./forwarding/stand-ins";
export { LiveSettings, settingsWith } from "./parameters/live-settings";
export type { ClientClass, OutputBufferLimit } from "./parameters/live-settings";
export { KeyspaceEvent } from "./parameters/keyspace-events";
export { immutableParameter, wordParameter } from "./parameters/parameter";
export type { Parameter } from "./parameters/parameter";
export type { ChangedParameter, ConfigRewriter } from "./parameters/parameter-registry";
export { shownText, textOfBytes } from "./parameters/redis-parameters";
export { UNMEASURED_DISK } from "./accounting/disk-space";
export type { DiskSpace } from "./accounting/disk-space";
export { groupFigures } from "./accounting/group-figures";
export type { GroupFigures } from "./accounting/group-figures";
export { memoryFigures } from "./accounting/memory-figures";
export { listenFailure } from "./sockets/listen-failure";
export { SETTINGS_KEY, decodeSettings, encodeSettings } from "./parameters/stored-settings";
export { isValidHeader } from "./commands/collections/valid-header";
export { decodeLibrary } from "./scripting/function-libraries";
export { CommandRequests } from "./requests/command-requests";
export { ParsedCommand } from "./requests/parsed-command";
export type { RequestFailure, RequestOutcome } from "./requests/request-outcome";
export type { CommandRequest } from "./requests/request-socket";
export { ParameterRegistry } from "./parameters/parameter-registry";
export { redisParameters } from "./parameters/redis-parameters";
export { shownClients } from "./cluster/cores";
export type { CoreQuestion, Cores } from "./cluster/cores";
export { answerForCore } from "./commands/server/all-cores";
