// Options for TLS: those that nodes and the command line's clients share, and those of the port for Redis clients.
import { fileKind, portKind, wordKind } from "../parsing/option-kinds";
import { option, optional } from "../parsing/option-table";

export const tlsOptions = {
  tlsCert: optional(fileKind, "certificate for the gRPC port, issued by the cluster's authority"),
  tlsKey: optional(fileKind, "private key of that certificate"),
  tlsCa: optional(
    fileKind,
    "certificate of the cluster's authority; connections need one that it has issued",
  ),
};

/** Redis clients trust another authority than nodes do, because any certificate of the nodes' authority lets its owner act as a node. */
export const redisTlsOptions = {
  redisTlsPort: option(portKind, "off", "port for Redis clients that use TLS"),
  redisTlsCert: optional(fileKind, "certificate that this port shows to clients", "that of --tls-cert"),
  redisTlsKey: optional(fileKind, "private key of that certificate", "that of --tls-key"),
  redisTlsCa: optional(fileKind, "certificate of the authority that issues certificates for clients"),
  redisTlsClients: option(
    wordKind("required", "optional"),
    "required",
    "with --redis-tls-ca: whether clients need a certificate",
  ),
  redisTlsClientsUser: option(
    wordKind("off", "CN", "URI"),
    "off",
    "log a Redis client in as the user that this field of its certificate names",
  ),
};
