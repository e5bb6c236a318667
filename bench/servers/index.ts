// The servers that can be measured, and a running server.
export { SERVER_NAMES, serverKinds, withLogRewrites, withMetrics, withSmallCaches } from "./server-kinds";
export type { ServerKind, ServerName, ServerProgram } from "./server-kinds";
export { ServerProcess, freePort } from "./server-process";
export { PROTOCOLS, PROTOCOL_TITLES, portsOf, withAllProtocols } from "./protocols";
export type { Protocol, ProtocolPorts } from "./protocols";
export { withSlowSyncs } from "./slow-sync";
