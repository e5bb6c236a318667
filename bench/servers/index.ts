// The servers that can be measured, running servers and clusters, and questions to them.
export { portOf, withFlags, withFreePorts, withNodeFlags, withPort } from "./flags";
export { basaltCluster, etcdCluster, etcdVersion, grpcAddressOf, joiningNode } from "./members";
export type { ClusterKind, ClusterLayout } from "./members";
export { PROTOCOLS, PROTOCOL_PORTS, PROTOCOL_TITLES, portsOf } from "./protocols";
export type { Protocol, ProtocolPorts } from "./protocols";
export { Questions, asking, post } from "./questions";
export { RunningCluster } from "./running-cluster";
export { SERVER_NAMES, serverKinds, withLogRewrites, withSmallCaches } from "./server-kinds";
export type { ServerKind, ServerName, ServerProgram } from "./server-kinds";
export { ServerProcess } from "./server-process";
export { withSlowSyncs } from "./slow-sync";
