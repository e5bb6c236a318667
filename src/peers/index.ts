// The public interface of peers/: the network between nodes.
export { NodeLinks } from "./node-links";
export type { LinkLimits, LinkStatistics, NodeLinksOptions } from "./node-links-options";
export { introduce } from "./introductions";
export type { Introduction, IntroductionPurpose } from "./introductions";

export { adminSchemas, readSchema, schemaText } from "./admin/schema-file";
export type * from "./admin/answers";
export { CLIENT_HEADER, SECRET_HEADER, isAuthorized, secretMetadata } from "./admin/cluster-secret";
export { definitionOf } from "./admin/port-service";
export type { PortService } from "./admin/port-service";
export { channelCredentials } from "./tls";
export { CLIENT_OPTIONS } from "./peer-service";
