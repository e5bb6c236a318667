// The door of adapters/redis/: the adapter and its command table.
export { ALL_COMMANDS } from "./commands/index";
export { CommandTable } from "./table/command-table";
export type { Command, CommandSpec } from "./table/context";
export { RedisServer } from "./redis-server";
export type { RedisServerOptions } from "./redis-server-options";
export type { TlsCertificates } from "./sockets/socket-layer";
export { groupFigures } from "./accounting/group-figures";
export { memoryFigures } from "./accounting/memory-figures";
export { CommandRequests } from "./requests/command-requests";
export { ParsedCommand } from "./requests/parsed-command";
export type { RequestFailure } from "./requests/request-outcome";
export { shownClients } from "./cluster/cores";
export type { CoreQuestion, Cores } from "./cluster/cores";
export { keyPositions } from "./table/command-keys";
export { MODULE_TYPES, moduleTypeNamed, typeName } from "./commands/types/value-types";
