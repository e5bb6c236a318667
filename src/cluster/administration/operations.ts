// The table of all operations of administration. README.md in this folder says what follows from an entry, and how to add one.
import type { Right } from "../../access/index";
import { Message } from "./message";
import type { AdminOperation } from "./operation";
import type { Answered } from "./refusals";
import { ARCHIVE } from "./table/archive";
import { BACKUPS } from "./table/backups";
import { BALANCER } from "./table/balancer";
import { PORTS, REPLICAS, SHARDS, UPGRADES } from "./table/basics";
import { FEEDS } from "./table/feeds";
import { MANAGER_ONLY } from "./table/manager-only";
import { PUBLISHED } from "./table/published";
import { REPLICATION } from "./table/replication";
import { RESHARDING } from "./table/resharding";
import { STANDBY } from "./table/standby";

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
  ...RESHARDING,
  ...MANAGER_ONLY,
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
type Table = typeof OPERATIONS;

/** The input and output of each operation. */
export type OperationMethods = {
  readonly [Name in keyof Table]: {
    request: Parameters<Table[Name]["run"]> extends [unknown, infer Input] ? Input : object;
    response: Answered<Table[Name]["run"]>;
  };
};

/** The operations that the manager may call. */
export type ManagedName = {
  [Name in keyof Table]: Table[Name] extends { right: Right } ? Name : never;
}[keyof Table];
