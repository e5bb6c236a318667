// The router's view of its node. server/process/router/ connects these interfaces to the other adapters.
//
// Every method calls `done` once, possibly before it returns, and checks the caller's rights. A failure is an HttpError.
import type { User } from "../../../database/access/index";
import type { ByteString } from "../../../base/primitives/index";
import type { Reply } from "../../../formats/resp/index";
import type { HttpError } from "../server/index";
import type { Routes } from "./routes";

/** `basalt router` sends this header with a request that it has routed to the leader of its key. */
export const ROUTED_HEADER = "basalt-routed";

export type Json = Readonly<Record<string, unknown>>;
export type Words = readonly ByteString[];
export type Done<Value> = (result: Value | HttpError) => void;

export interface Caller {
  readonly user: User;
  /** Without a port. */
  readonly address: string;
}

export interface Commands extends Caller {
  /** One, unless it is a transaction. */
  readonly commands: readonly Words[];
  readonly isTransaction: boolean;
  readonly database: number;
  readonly isEventual: boolean;
  readonly timeoutMs: number | undefined;
}

export interface CommandResults {
  /** In RESP2. Bulk strings are ByteStrings, and simple strings are TypedReplies. */
  readonly replies: readonly Reply[];
  /** The shard of each command's first key; 0 if it has none. */
  readonly shards: readonly number[];
  readonly isRead: boolean;
}

/** A request of the DynamoDB API, in its JSON. */
export interface TableRequest extends Caller {
  readonly action: "ExecuteStatement" | "ExecuteTransaction" | "ListTables" | "DescribeTable";
  readonly body: Json;
  readonly timeoutMs: number | undefined;
}

export interface TableResult {
  readonly reply: Json;
  /** The shard of each statement's first partition; 0 if it names none. */
  readonly shards: readonly number[];
  readonly isRead: boolean;
}

export interface OrderedScan extends Caller {
  readonly start: ByteString;
  readonly end: ByteString;
  readonly limit: number;
  readonly keysOnly: boolean;
}

export interface RouterBackend {
  /** Returns a function if the command waits for data. Call it if the caller leaves. */
  runCommands(request: Commands, done: Done<CommandResults>): (() => void) | undefined;
  runOnTables(request: TableRequest, done: Done<TableResult>): void;
  scanOrdered(
    scan: OrderedScan,
    done: Done<readonly { readonly key: ByteString; readonly value: ByteString }[]>,
  ): void;
  /** The value null deletes the key. */
  writeOrdered(
    write: Caller & { readonly key: ByteString; readonly value: ByteString | null },
    done: Done<undefined>,
  ): void;
  /** Tells the balancer that a request has `ROUTED_HEADER`. */
  countRouted(): void;
  shardOf(slot: number): Routes["shards"][number];
  routes(): Routes;
  /** Why clients should use another node. */
  whyNotReady(): string | undefined;
}
