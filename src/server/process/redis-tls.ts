// The certificates of the port for Redis clients that use TLS. The ports of the other APIs use them, too.
import type { Clock } from "../../base/primitives/index";
import { badOption, readAuthority, readOwnCertificate } from "../../base/config/index";
import type { ServerConfig } from "../../base/config/index";
import type { Logger } from "../../base/observability/index";
import type { TlsCertificates } from "../../protocols/redis/index";
import type { CertificateExpiry } from "./certificate-expiry";
import { renewed } from "./certificate-renewal";

/** Unless the user says otherwise, an upgrade must not open a plain port on a node whose clients all need TLS. */
export function apisUseTls({ apiTls, redisPort, redisTlsPort }: ServerConfig): boolean {
  return apiTls === undefined ? redisPort === "off" && redisTlsPort !== "off" : apiTls === "yes";
}

/** Returns undefined if no port needs them. Throws BasaltError BAD_OPTION if the files cannot work now. */
export function redisCertificates(
  config: ServerConfig,
  {
    clock,
    logger,
    expiry,
  }: { readonly clock: Clock; readonly logger: Logger; readonly expiry: CertificateExpiry },
): TlsCertificates | undefined {
  const { redisTlsPort, redisTlsCert, redisTlsKey, redisTlsCa, redisTlsClients, tlsCert, tlsKey } = config;
  if (redisTlsPort === "off" && !apisUseTls(config)) return undefined;
  const isOwn = redisTlsCert !== undefined || redisTlsKey !== undefined;
  const [certificate, key] = isOwn ? [redisTlsCert, redisTlsKey] : [tlsCert, tlsKey];
  if (certificate === undefined || key === undefined) {
    throw badOption(
      `${redisTlsPort === "off" ? "--api-tls" : "--redis-tls-port"} needs a certificate and its key: give --redis-tls-cert and --redis-tls-key.`,
    );
  }
  const prefix = isOwn ? "--redis-tls" : "--tls";
  const read = (): TlsCertificates => ({
    ...readOwnCertificate(prefix, certificate, key, clock.wallMs()),
    clientAuthority: readAuthority("--redis-tls-ca", redisTlsCa),
    needsClientCertificate: redisTlsCa !== undefined && redisTlsClients === "required",
    userField: config.redisTlsClientsUser === "off" ? undefined : config.redisTlsClientsUser,
  });
  const files = renewed(read, logger);
  expiry.watch(isOwn ? "redis-tls-cert" : "tls-cert", certificate, () => files.certificate);
  expiry.watch("redis-tls-ca", redisTlsCa, () => files.clientAuthority);
  return files;
}
