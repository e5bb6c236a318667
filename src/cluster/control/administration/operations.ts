// The table of all operations of administration. README.md in this folder says what follows from an entry, and how to add one.
import type { Right } from "../../../database/access/index";
import { Message } from "./message";
import type { AdminOperation } from "./operation";
import type { Answered } from "./refusals";
import { ACCESS } from "./table/access";
import { ACTIVITY } from "./table/activity";
import { ARCHIVE } from "./table/archive";
import { BACKUPS } from "./table/backups";
import { BALANCER } from "./table/balancer";
import { PORTS, REPLICAS, UPGRADES } from "./table/basics";
import { FEEDS } from "./table/feeds";
import { OVERVIEW } from "./table/overview";
import { PUBLISHED } from "./table/published";
import { RECOVERY } from "./table/recovery";
import { REPLICATION } from "./table/replication";
import { RESHARDING } from "./table/resharding";
import { SHARDS, SHARD_CHANGES } from "./table/shards";
import { STANDBY } from "./table/standby";
import { USERS } from "./table/users";

export const OPERATIONS = {
  ...PUBLISHED,
  ...ARCHIVE,
  ...STANDBY,
  ...BACKUPS,
  ...BALANCER,
  ...REPLICAS,
  ...SHARDS,
  ...UPGRADES,
  ...PORTS,
  ...FEEDS,
  ...REPLICATION,
  ...RECOVERY,
  ...RESHARDING,
  ...SHARD_CHANGES,
  ...OVERVIEW,
  ...ACTIVITY,
  ...USERS,
  ...ACCESS,
} satisfies Record<string, AdminOperation>;

/** The entries, each with the name of its gRPC method and with named messages. */
export function listOperations() {
  return Object.entries<AdminOperation>(OPERATIONS).map(([name, { input = {}, output = {}, ...entry }]) => {
    const method = name.charAt(0).toUpperCase() + name.slice(1);
    return {
      ...entry,
      name,
      method,
      input: input instanceof Message ? input : new Message(`${method}Request`, input),
      output: output instanceof Message ? output : new Message(`${method}Response`, output),
    };
  });
}

export type ListedOperation = ReturnType<typeof listOperations>[number];
export type BackupOperation = keyof typeof BACKUPS;
type All = typeof OPERATIONS;
/** The entries that have a `run`. */
type Table = { [Name in keyof All as All[Name] extends { run: unknown } ? Name : never]: All[Name] };

/** The input and output of each operation. */
export type OperationMethods = {
  readonly [Name in keyof Table]: {
    request: Parameters<Table[Name]["run"]> extends [unknown, infer Input] ? Input : object;
    response: Answered<Table[Name]["run"]>;
  };
};

/** The operations that a manager may send to a node. */
export type ManagedName = {
  [Name in keyof Table]: Table[Name] extends { right: Right } ? Name : never;
}[keyof Table];
