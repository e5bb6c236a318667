// Loads `src/cluster/peers`, the network between nodes. A node alone does not need it.
import { HIGHEST_LEVEL } from "../../base/primitives/index";
import type { Clock, Scheduler } from "../../base/primitives/index";
import { badOption, clusterSecretsOf, readTlsFiles } from "../../base/config/index";
import type { ServerConfig } from "../../base/config/index";
import type { NodeNetwork } from "../assembly/index";
import type { Logger } from "../../base/observability/index";
import type { CertificateExpiry } from "./certificate-expiry";
import { renewed } from "./certificate-renewal";
import { MIGRATION_WAITS, addressOf, closedPort, grpcPortOf, isLoopback } from "../../cluster/control/index";
import type { ClusterStart, Introduce, OpenMeetingPort } from "../../cluster/control/index";

/** Returns undefined if the node is alone and its port for others is closed. Throws a BasaltError if strangers could reach that port. */
export async function loadNetwork(
  config: ServerConfig,
  start: ClusterStart,
  {
    clock,
    logger,
    expiry,
  }: { readonly clock: Clock; readonly logger: Logger; readonly expiry: CertificateExpiry },
): Promise<NodeNetwork | undefined> {
  const isAlone = start.kind === "member" && start.isAlone;
  const port = grpcPortOf(config, isAlone);
  if (port === "off") {
    if (isAlone) return undefined;
    throw closedPort();
  }
  const { NodeLinks: GrpcLinks } = await import("../../cluster/peers/index.js");
  const { adminServices } = await import("../../protocols/grpc/index.js");
  const given = readTlsFiles(config, clock.wallMs());
  const tls = given && renewed(() => readTlsFiles(config, clock.wallMs()) ?? given, logger);
  expiry.watch("tls-cert", config.tlsCert, () => tls?.certificate);
  expiry.watch("tls-ca", config.tlsCa, () => tls?.authority);
  const secrets = clusterSecretsOf(config);
  checkProtection(config);
  return {
    port,
    createLinks: (options, administered) =>
      new GrpcLinks({ ...options, ...secrets, tls, services: adminServices(administered, secrets) }),
  };
}

/** Throws a BasaltError if strangers could use the port for nodes. */
export function checkProtection({ host, clusterSecret, previousClusterSecret, tlsCa }: ServerConfig): void {
  if (isLoopback(host) || (clusterSecret !== "" && previousClusterSecret !== "") || tlsCa !== undefined)
    return;
  throw badOption(
    `Other machines could reach the port for nodes on ${host}. Protect it: give all nodes the same --cluster-secret, or use TLS (--tls-cert, --tls-key, --tls-ca).`,
  );
}

/** Opens the port for nodes for the time of a migration. It refuses everything but introductions. */
export function meetingPortOf(
  config: ServerConfig,
  surroundings: { readonly clock: Clock; readonly scheduler: Scheduler; readonly logger: Logger },
): OpenMeetingPort {
  return async (clusterId, answer) => {
    const { nodeId, host, cluster, advertiseHost } = config;
    const port = grpcPortOf(config, false);
    if (port === "off") throw closedPort();
    checkProtection(config);
    const { NodeLinks } = await import("../../cluster/peers/index.js");
    const { refusingServices } = await import("../../protocols/grpc/index.js");
    const secrets = clusterSecretsOf(config);
    const noLane = (): never => {
      throw new TypeError("a node that waits for its migration has no lanes");
    };
    const links = new NodeLinks({
      ...surroundings,
      ...secrets,
      services: refusingServices(MIGRATION_WAITS, secrets),
      tls: readTlsFiles(config, surroundings.clock.wallMs()),
      nodeId,
      host,
      port,
      addresses: new Map(),
      clusterId: () => clusterId,
      introduced: (other, purpose) => Promise.resolve(answer(other, purpose)),
      greeted: () => MIGRATION_WAITS,
      levels: () => ({ highestLevel: HIGHEST_LEVEL, clusterLevel: 0 }),
      place: noLane,
      received: noLane,
      unreachable: noLane,
      busy: noLane,
      forwarded: noLane,
      transactionRequested: noLane,
      released: noLane,
      heard: noLane,
    });
    await links.listen();
    return {
      address: cluster?.get(nodeId) ?? addressOf(advertiseHost, links.port),
      introduce: (...call) => links.introduce(...call),
      close: () => links.close(),
    };
  };
}

export async function loadIntroduce(config: ServerConfig, clock: Clock): Promise<Introduce> {
  const { introduce } = await import("../../cluster/peers/index.js");
  const access = { ...clusterSecretsOf(config), tls: readTlsFiles(config, clock.wallMs()) };
  return (address, purpose, introduction) => introduce(address, purpose, introduction, access);
}
