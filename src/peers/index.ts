// The public interface of peers/: the network between nodes.
export { NodeLinks } from "./node-links";
export type { LinkLimits, LinkStatistics, NodeLinksOptions } from "./node-links-options";
export { introduce } from "./introductions";
export type { Introduction, IntroductionPurpose } from "./introductions";

export { slotKey, slotOfRouteKey } from "./admin/distribution-messages";
export type { RouteMessage, RoutesMessage } from "./admin/distribution-messages";
export {
  CATALOG_PROTOCOL,
  DISTRIBUTION,
  DISTRIBUTION_SCHEMA,
  MAX_BATCH_SIZE,
  KeySpace,
  mutationsOf,
  routeMessage,
  routeMessages,
  snapshotEvent,
  timestampMessage,
} from "./admin/distribution-messages";
export type { CatalogEvent, DistributionMethods, WatchRequest } from "./admin/distribution-messages";
export { adminSchemas, readSchema, schemaText } from "./admin/schema-file";
export type * from "./admin/answers";
export type * from "./admin/backup-messages";
export type * from "./admin/messages";
export { CLIENT_HEADER, SECRET_HEADER, isAuthorized, secretMetadata } from "./admin/cluster-secret";
export { definitionOf } from "./admin/port-service";
export type { PortService } from "./admin/port-service";
export { channelCredentials } from "./tls";
export { CLIENT_OPTIONS } from "./peer-service";
