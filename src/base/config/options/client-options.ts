// The options of commands that talk to a running cluster.
import {
  addressKind,
  fileKind,
  httpUrlKind,
  secondsKind,
  passwordKind,
  textKind,
  bytesKind,
  integerKind,
  secretKind,
} from "../parsing/option-kinds";
import type { OptionKind } from "../parsing/option-kinds";
import { option, optional, secretFileOption } from "../parsing/option-table";
import { DEFAULT_ADMIN_PORT, DEFAULT_GRPC_PORT, serverOptions } from "./server-options";
import { tlsOptions } from "./tls-options";

export const clusterOptions = {
  address: optional(
    addressKind,
    "gRPC port or admin port of any node",
    `127.0.0.1:${DEFAULT_GRPC_PORT}, or else :${DEFAULT_ADMIN_PORT}`,
  ),
  user: option(textKind("NAME"), "default", "user who logs in, unless the port is the gRPC port"),
  password: option(passwordKind, "", "that user's password"),
  passwordFile: secretFileOption("password"),
  clusterSecret: option(secretKind, "", "the cluster's secret"),
  clusterSecretFile: secretFileOption("clusterSecret"),
  previousClusterSecret: serverOptions.previousClusterSecret,
  previousClusterSecretFile: serverOptions.previousClusterSecretFile,
  ...tlsOptions,
};

/** The same for commands about Raft groups. */
export const clientOptions = {
  ...clusterOptions,
  shard: optional(
    integerKind(1, Number.MAX_SAFE_INTEGER),
    "show, compare or transfer only this shard",
    "all shards",
  ),
  group: optional(integerKind(1, Number.MAX_SAFE_INTEGER), "another name for --shard"),
};

const archivePlace = {
  s3Endpoint: optional(httpUrlKind, "an S3 server other than AWS's"),
  keyFile: optional(fileKind, "the key that encrypts the archive"),
};

export const archiveOptions = {
  keep: optional(secondsKind(1, 3650 * 86_400), "how far back a restore can go", "7d"),
  maxWaiting: optional(
    bytesKind(1024 * 1024, Number.MAX_SAFE_INTEGER),
    "how much of each shard's log waits on the disks for a store that is away",
    "1GiB",
  ),
  ...archivePlace,
  ...clusterOptions,
};

/** `basalt standby FROM` takes these besides the options of a server. */
export const standbyOptions = {
  delay: optional(
    secondsKind(0, 3650 * 86_400),
    "stay this far behind, as a guard against mistakes, such as 1h",
  ),
  ...archivePlace,
};

export const promoteOptions = {
  at: optional(
    textKind("TIME"),
    "promote with the data up to this time, or up to the latest or the current moment",
    "latest, or with --delay current",
  ),
  primary: optional(addressKind, "for a planned switch: gRPC port or admin port of any node of the primary"),
  ...clusterOptions,
};

export const recoverOptions = {
  lost: optional(textKind("ID,…"), "refuse unless these are the nodes that do not answer"),
  ...clusterOptions,
};

export const feedOptions = {
  match: optional(textKind("GLOB"), "the keys, such as 'user:*'"),
  values: optional(
    bytesKind(1, 64 * 1024),
    "entries have the new value if it has at most this size",
    "no values",
  ),
  keep: optional(secondsKind(1, 3650 * 86_400), "older entries are trimmed", "24h"),
  maxSize: optional(
    bytesKind(1024 * 1024, 2 ** 42),
    "the oldest entries beyond this size are trimmed",
    "256MiB",
  ),
  ...clusterOptions,
};

const databasesKind: OptionKind<readonly number[] | "all"> = {
  placeholder: "N,…",
  parse(text) {
    if (text === "all") return { value: text };
    return /^(?:\d|1[0-5])(?:,(?:\d|1[0-5]))*$/.test(text)
      ? { value: text.split(",").map(Number) }
      : { expected: "numbers from 0 to 15, divided by commas, or all" };
  },
  show: String,
};

export const restoreOptions = {
  at: optional(textKind("TIME"), 'the moment, such as "2026-12-28 14:03:07", "10 minutes ago" or latest'),
  before: optional(
    textKind("ENTRY"),
    "the moment before an entry of the audit log: its id, its action, or FLUSHALL",
  ),
  dir: optional(textKind("DIR"), "the new data directory", "restored"),
  keys: optional(textKind("PATTERN"), "bring only these Redis keys back, such as 'user:*'"),
  db: optional(
    databasesKind,
    "with --keys: only in these databases",
    "those of the FLUSHDB or SWAPDB of --before, or else all",
  ),
  table: optional(textKind("NAME"), "bring only this table back"),
  as: optional(textKind("NAME"), "give that table another name"),
  into: optional(
    textKind("ADDRESS"),
    "the live cluster: redis://user:password@host:port for keys, or http://user:password@host:port for a table; - prints a table's items",
  ),
  ...archivePlace,
  ...clusterOptions,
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
