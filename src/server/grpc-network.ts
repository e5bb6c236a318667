// Loads `src/peers`, the network between nodes. A node alone does not need it.
//
// The other files of this folder get these functions handed in, so a simulation can replace the network.
import { BasaltError } from "../base/index";
import type { Clock } from "../base/index";
import { readTlsFiles } from "../config/index";
import type { ServerConfig } from "../config/index";
import type { AdministeredNode } from "../adapters/grpc/index";
import type { NodeLinks, NodeLinksOptions } from "../peers/index";
import type { Logger } from "../observability/index";
import { renewed } from "./certificate-renewal";
import { isLoopback } from "../cluster/index";
import type { AskToJoin } from "../cluster/index";

/** The connections to the other nodes. */
export type Links = Pick<NodeLinks, keyof NodeLinks>;
export type LinksOptions = Omit<NodeLinksOptions, "secret" | "tls" | "services">;
export type CreateLinks = (options: LinksOptions, administered: AdministeredNode) => Links;

/** Throws a BasaltError if strangers could reach the port for nodes. */
export async function loadLinks(config: ServerConfig, clock: Clock, logger: Logger): Promise<CreateLinks> {
  const { NodeLinks: GrpcLinks } = await import("../peers/index.js");
  const { adminServices } = await import("../adapters/grpc/index.js");
  const given = readTlsFiles(config, clock.wallMs());
  const tls = given && renewed(() => readTlsFiles(config, clock.wallMs()) ?? given, logger);
  const secret = config.clusterSecret;
  checkProtection(config);
  return (options, administered) => {
    return new GrpcLinks({ ...options, secret, tls, services: adminServices(administered, secret) });
  };
}

/** Throws a BasaltError if strangers could use the port for nodes. */
export function checkProtection({ host, clusterSecret, tlsCa }: ServerConfig): void {
  if (isLoopback(host) || clusterSecret !== "" || tlsCa !== undefined) return;
  throw new BasaltError(
    "BAD_OPTION",
    `Other machines could reach the port for nodes on ${host}. Protect it: give all nodes the same --cluster-secret, or use TLS (--tls-cert, --tls-key, --tls-ca).`,
  );
}

export async function loadAskToJoin(config: ServerConfig, clock: Clock): Promise<AskToJoin> {
  const { introduce } = await import("../peers/index.js");
  const access = { secret: config.clusterSecret, tls: readTlsFiles(config, clock.wallMs()) };
  return (address, introduction) => introduce(address, "join", introduction, access);
}
