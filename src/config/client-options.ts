// The options of commands that talk to a running cluster.
import { addressKind, bytesKind, integerKind, secretKind } from "./option-kinds";
import { option, secretFileOption } from "./option-table";
import { tlsOptions } from "./tls-options";

export const clusterOptions = {
  address: option<string>({
    kind: addressKind,
    default: { value: "127.0.0.1:7379" },
    meaning: "gRPC port of any node of the cluster",
    owner: "grpc",
  }),
  clusterSecret: option<string>({
    kind: secretKind,
    default: { value: "" },
    meaning: "the cluster's secret",
    owner: "grpc",
  }),
  clusterSecretFile: secretFileOption("clusterSecret", "grpc"),
  ...tlsOptions,
};

/** The same for commands about Raft groups. */
export const clientOptions = {
  ...clusterOptions,
  group: option<number | undefined>({
    kind: integerKind(1, Number.MAX_SAFE_INTEGER),
    default: { value: undefined },
    shownDefault: "all groups",
    meaning: "show, compare or transfer only this Raft group",
    owner: "raft",
  }),
};

/** The same for commands that move keys. */
export const jobOptions = {
  ...clusterOptions,
  rate: option<number | undefined>({
    kind: bytesKind(0, Number.MAX_SAFE_INTEGER),
    default: { value: undefined },
    shownDefault: "32MiB",
    meaning: "most bytes that a node copies per second; 0 is no limit",
    owner: "raft",
  }),
};
