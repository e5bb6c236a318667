// The options of `basalt import`, `export`, `access-keys`, `tokens`, `reset-password` and `config`.
import { clusterOptions } from "./client-options";
import {
  bytesKind,
  fileKind,
  integerKind,
  passwordKind,
  textKind,
  wordKind,
  yesNoKind,
} from "../parsing/option-kinds";
import type { OptionKind } from "../parsing/option-kinds";
import { option, optional, secretFileOption } from "../parsing/option-table";
import { serverOptions } from "./server-options";

const DATABASES = 16;

const databaseMapKind: OptionKind<ReadonlyMap<number, number>> = {
  placeholder: "FROM:TO,…",
  parse(text) {
    const pairs = text.split(",").map((pair) => /^(\d{1,9}):(\d{1,9})$/.exec(pair));
    const value = new Map(pairs.map((pair) => [Number(pair?.[1]), Number(pair?.[2])]));
    const targets = new Set([...value.values()].filter((target) => target < DATABASES));
    if (targets.size === pairs.length) return { value };
    return {
      expected: `pairs such as 20:1,21:2, in which no source and no target occurs twice, with targets below ${DATABASES}`,
    };
  },
  show: (value) => [...value].map((pair) => pair.join(":")).join(","),
};

/** The kinds of data that a live export does not copy. */
const LEFT_OUT = ["tables", "ordered-keys", "indexes", "users", "feeds"] as const;
export type LeftOut = (typeof LEFT_OUT)[number];

const leftOutKind: OptionKind<readonly LeftOut[]> = {
  placeholder: "KIND,…",
  parse(text) {
    const names = new Set(text.split(","));
    const value = LEFT_OUT.filter((kind) => names.has(kind));
    return value.length === names.size ? { value } : { expected: `some of ${LEFT_OUT.join(",")}` };
  },
  show: (kinds) => kinds.join(","),
};

const server = option(
  textKind("ADDRESS"),
  "127.0.0.1:6379",
  "Redis port of Basalt, as host:port or redis://user:password@host:port",
);

const certificates = {
  tlsCa: optional(
    fileKind,
    "authority that has issued the certificates of servers at rediss:// or https:// addresses",
  ),
  tlsCert: optional(fileKind, "certificate to show to these servers"),
  tlsKey: optional(fileKind, "private key of that certificate"),
};

const endpoint = option(textKind("URL"), "http://127.0.0.1:8000", "DynamoDB port of any node");

const login = {
  // A script may set BASALT_ADDRESS for other commands. That must not send its import to another cluster.
  address: {
    ...clusterOptions.address,
    meaning: "gRPC port or admin port of any node; the node names the port that this command needs",
    shownDefault: undefined,
    isFlagOnly: true,
  },
  user: option(textKind("NAME"), "default", "user who logs in at Basalt"),
  password: clusterOptions.password,
  passwordFile: clusterOptions.passwordFile,
  clusterSecret: { ...clusterOptions.clusterSecret, meaning: "with --address: the cluster's secret" },
  clusterSecretFile: clusterOptions.clusterSecretFile,
  previousClusterSecret: clusterOptions.previousClusterSecret,
  previousClusterSecretFile: clusterOptions.previousClusterSecretFile,
};

export const accessKeyOptions = { endpoint, ...login, ...certificates };

export const exportOptions = {
  server,
  replaceAll: option(yesNoKind, "no", "yes deletes the keys and functions that the target already has"),
  leaveOut: optional(
    leftOutKind,
    `data that the target may lack without a failure: some of ${LEFT_OUT.join(",")}`,
  ),
  databaseMap: optional(
    databaseMapKind,
    "gives databases of Basalt other numbers in the target, such as 3:0",
  ),
  feedSize: optional(
    bytesKind(2 ** 20, 2 ** 40),
    "with --follow: the --max-size of its feed, which has to outlast an interruption",
  ),
  targetPassword: option(passwordKind, "", "password at the target, if its address has none"),
  targetPasswordFile: secretFileOption("targetPassword"),
  ...login,
  ...certificates,
};

export const importOptions = {
  server,
  connections: option(integerKind(1, 64), 4, "number of connections to Basalt"),
  replaceAll: option(
    yesNoKind,
    "no",
    "with --follow or an append-only file: yes deletes the data that Basalt already has",
  ),
  databaseMap: optional(
    databaseMapKind,
    "gives databases of the source other numbers in Basalt, such as 20:1,21:2",
  ),
  copyBy: option(
    wordKind("auto", "scan"),
    "auto",
    "scan copies a live source key by key, even if it would send a dump",
  ),
  masterName: optional(
    textKind("NAME"),
    "the master to copy, if the source is a Sentinel that watches several",
  ),
  masterUser: optional(
    textKind("NAME"),
    "user who logs in at that master, if the login in the address is only the Sentinel's",
  ),
  masterPassword: option(passwordKind, "", "password at that master"),
  masterPasswordFile: secretFileOption("masterPassword"),
  table: optional(textKind("NAME"), "DynamoDB table that gets the items of an export"),
  key: optional(
    textKind("KEY"),
    "with --table: the table's key, such as id:S,day:N; a missing table is created with it",
  ),
  endpoint,
  ...login,
  ...certificates,
};

export const tokenOptions = {
  ...accessKeyOptions,
  endpoint: option(textKind("URL"), "http://127.0.0.1:8081", "the manager's port on any node"),
};

export const conversionOptions = {
  output: option(fileKind, "basalt.toml", "the file to write"),
};

export const resetOptions = {
  dataDir: serverOptions.dataDir,
  newPassword: option(passwordKind, "", "the new password", "a random one"),
  newPasswordFile: secretFileOption("newPassword"),
  wait: option(integerKind(0, 3600, "SECONDS"), 15, "how long to wait for the node's answer"),
};
