// The activity of one node's Redis clients. server/process/activity/ records it. All of it travels as JSON: add optional fields, but change none.
import type { ByteString } from "../../../base/primitives/index";

export interface NodeActivity {
  /** Newest first. */
  slowCommands(): readonly SlowCommand[];
  /** Only the clients that are most likely to cause trouble are listed. `sources` counts all, by their host and user. */
  listClients(): {
    readonly total: number;
    readonly clients: readonly ActiveClient[];
    readonly sources: readonly Source[];
  };
  /** Ids begin again after a restart, so the address must match, too. Returns false if there is no such client. */
  closeClient(client: Pick<ActiveClient, "id" | "address">): boolean;
  /** Watches the commands that run on this node for a moment. `perSecond` counts the uses of all keys. */
  hotKeys(): Promise<{ readonly perSecond: number; readonly keys: readonly HotKey[] }>;
  /** The state of a search through the groups that this node leads. The search goes on only while somebody asks. */
  largestKeys(request: { readonly restarts: boolean }): LargestKeys;
}

interface SlowCommand {
  readonly atSeconds: number;
  readonly durationUs: number;
  readonly words: readonly ByteString[];
  readonly client: string;
  readonly clientName: ByteString;
}

export interface ActiveClient {
  readonly id: number;
  readonly address: string;
  readonly name: ByteString;
  readonly user: ByteString;
  readonly library: ByteString;
  readonly state: "idle" | "running" | "blocked" | "subscribed" | "monitoring" | "transaction";
  readonly lastCommand: string;
  readonly ageMs: number;
  readonly idleMs: number;
  /** Of requests that have not run, and of replies that it has not read. */
  readonly bufferedBytes: number;
}

interface Source {
  readonly host: string;
  readonly user: ByteString;
  readonly clients: number;
}

interface NamedKey {
  readonly database: number;
  /** Only the beginning of a long one. */
  readonly key: ByteString;
  readonly isCut: boolean;
}

export interface HotKey extends NamedKey {
  /** Both are per second. */
  readonly reads: number;
  readonly writes: number;
}

export interface LargeKey extends NamedKey {
  readonly type: string;
  readonly bytes: number;
}

export interface LargestKeys {
  /** The largest first. */
  readonly keys: readonly LargeKey[];
  readonly examined: number;
  readonly startedMs: number;
  readonly isFinished: boolean;
  /** Some keys were passed over, because their group changed its leader or did not answer. */
  readonly hasGaps: boolean;
}
