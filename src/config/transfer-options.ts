// The options of `basalt import`, `export`, `access-keys`, `tokens`, `reset-password` and `config`.
import { integerKind, passwordKind, textKind, wordKind } from "./option-kinds";
import type { OptionKind } from "./option-kinds";
import { option, secretFileOption } from "./option-table";
import type { Option } from "./option-table";
import { serverOptions } from "./server-options";

function certificateOption(meaning: string): Option<string | undefined> {
  return option<string | undefined>({
    kind: textKind("FILE"),
    default: { value: undefined },
    meaning,
    owner: "redis",
  });
}

const DATABASES = 16;

const databaseMapKind: OptionKind<ReadonlyMap<number, number> | undefined> = {
  placeholder: "FROM:TO,…",
  takesNumber: false,
  parse(text) {
    const pairs = text.split(",").map((pair) => /^(\d{1,9}):(\d{1,9})$/.exec(pair));
    const value = new Map(pairs.map((pair) => [Number(pair?.[1]), Number(pair?.[2])]));
    const targets = new Set([...value.values()].filter((target) => target < DATABASES));
    if (targets.size === pairs.length) return { value };
    return {
      expected: `pairs such as 20:1,21:2, in which no source and no target occurs twice, with targets below ${DATABASES}`,
    };
  },
  show: (value) => [...(value ?? [])].map((pair) => pair.join(":")).join(","),
};

const server = option<string>({
  kind: textKind("ADDRESS"),
  default: { value: "127.0.0.1:6379" },
  meaning: "Redis port of Basalt, as host:port or redis://user:password@host:port",
  owner: "redis",
});

const certificates = {
  tlsCa: certificateOption(
    "authority that has issued the certificates of servers at rediss:// or https:// addresses",
  ),
  tlsCert: certificateOption("certificate to show to these servers"),
  tlsKey: certificateOption("private key of that certificate"),
};

const dynamoDbLogin = {
  endpoint: option<string>({
    kind: textKind("URL"),
    default: { value: "http://127.0.0.1:8000" },
    meaning: "DynamoDB port of any node",
    owner: "redis",
  }),
  user: option<string>({
    kind: textKind("NAME"),
    default: { value: "default" },
    meaning: "user who logs in at that port",
    owner: "redis",
  }),
  password: option<string>({
    kind: passwordKind,
    default: { value: "" },
    meaning: "that user's password",
    owner: "redis",
  }),
  passwordFile: secretFileOption("password", "redis"),
};

export const accessKeyOptions = { ...dynamoDbLogin, ...certificates };

export const exportOptions = { server, ...certificates };

export const importOptions = {
  server,
  connections: option<number>({
    kind: integerKind(1, 64),
    default: { value: 4 },
    meaning: "number of connections to Basalt",
    owner: "redis",
  }),
  replaceAll: option<"yes" | "no">({
    kind: wordKind("yes", "no"),
    default: { value: "no" },
    meaning: "with --follow or an append-only file: yes deletes the data that Basalt already has",
    owner: "redis",
  }),
  databaseMap: option<ReadonlyMap<number, number> | undefined>({
    kind: databaseMapKind,
    default: { value: undefined },
    meaning: "gives databases of the source other numbers in Basalt, such as 20:1,21:2",
    owner: "redis",
  }),
  copyBy: option<"auto" | "scan">({
    kind: wordKind("auto", "scan"),
    default: { value: "auto" },
    meaning: "scan copies a live source key by key, even if it would send a dump",
    owner: "redis",
  }),
  masterName: option<string | undefined>({
    kind: textKind("NAME"),
    default: { value: undefined },
    meaning: "the master to copy, if the source is a Sentinel that watches several",
    owner: "redis",
  }),
  masterUser: option<string | undefined>({
    kind: textKind("NAME"),
    default: { value: undefined },
    meaning: "user who logs in at that master, if the login in the address is only the Sentinel's",
    owner: "redis",
  }),
  masterPassword: option<string>({
    kind: passwordKind,
    default: { value: "" },
    meaning: "password at that master",
    owner: "redis",
  }),
  masterPasswordFile: secretFileOption("masterPassword", "redis"),
  table: option<string | undefined>({
    kind: textKind("NAME"),
    default: { value: undefined },
    meaning: "DynamoDB table that gets the items of an export",
    owner: "redis",
  }),
  key: option<string | undefined>({
    kind: textKind("KEY"),
    default: { value: undefined },
    meaning: "with --table: the table's key, such as id:S,day:N; a missing table is created with it",
    owner: "redis",
  }),
  ...dynamoDbLogin,
  ...certificates,
};

export const tokenOptions = {
  ...accessKeyOptions,
  endpoint: option<string>({
    kind: textKind("URL"),
    default: { value: "http://127.0.0.1:8081" },
    meaning: "the manager's port on any node",
    owner: "http",
  }),
};

export const conversionOptions = {
  output: option<string>({
    kind: textKind("FILE"),
    default: { value: "basalt.toml" },
    meaning: "the file to write",
    owner: "redis",
  }),
};

export const resetOptions = {
  dataDir: serverOptions.dataDir,
  newPassword: option<string>({
    kind: passwordKind,
    default: { value: "" },
    shownDefault: "a random one",
    meaning: "the new password",
    owner: "redis",
  }),
  newPasswordFile: secretFileOption("newPassword", "redis"),
  wait: option<number>({
    kind: integerKind(0, 3600, "SECONDS"),
    default: { value: 15 },
    meaning: "how long to wait for the node's answer",
    owner: "redis",
  }),
};
