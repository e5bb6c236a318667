// The public interface of peers/: the network between nodes.

export type * from "./admin/answers";
export {
  CLIENT_HEADER,
  NODE_HEADER,
  SECRET_HEADER,
  isAuthorized,
  admitsCaller,
} from "./admin/cluster-secret";
export type { ClusterSecrets } from "./admin/cluster-secret";
export { AdminCalls } from "./admin/admin-calls";
export { adminSchemas, definitionOf, portServiceOf, readSchema, schemaText } from "./admin/schema-file";
export type { PortService } from "./admin/schema-file";
export { introduce } from "./introductions";
export type { Introduction, IntroductionPurpose } from "./introductions";
export { NodeLinks } from "./node-links";
export type { NodeLinksOptions } from "./node-links-options";
export { CLIENT_OPTIONS, MAX_MESSAGE_BYTES } from "./transport/peer-service";
export { openGrpcPort } from "./transport/peer-port";
export { channelCredentials } from "./transport/tls";
export { allowTlsToAddresses } from "./transport/tls-to-addresses";
