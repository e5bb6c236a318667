// The options of commands that talk to a running cluster.
import { addressKind, bytesKind, integerKind, secretKind } from "./option-kinds";
import { option, optional, secretFileOption } from "./option-table";
import { tlsOptions } from "./tls-options";

export const clusterOptions = {
  address: option(addressKind, "127.0.0.1:7379", "gRPC port of any node of the cluster"),
  clusterSecret: option(secretKind, "", "the cluster's secret"),
  clusterSecretFile: secretFileOption("clusterSecret"),
  ...tlsOptions,
};

/** The same for commands about Raft groups. */
export const clientOptions = {
  ...clusterOptions,
  group: optional(
    integerKind(1, Number.MAX_SAFE_INTEGER),
    "show, compare or transfer only this Raft group",
    "all groups",
  ),
};

/** The same for commands that move keys. */
export const jobOptions = {
  ...clusterOptions,
  rate: optional(
    bytesKind(0, Number.MAX_SAFE_INTEGER),
    "most bytes that a node copies per second; 0 is no limit",
    "32MiB",
  ),
};
