// The calls between the supervisor and its cores.
import type { CoreQuestion } from "../../../protocols/redis/index";
import type { ServerConfig } from "../../../base/config/index";
import type { TcpHandle } from "./channel";

export type SharedPort = "redis" | "redisTls" | "redisUnix" | "kv" | "dynamodb" | "router";

export interface StartedCore {
  readonly ports: Readonly<Record<string, number>>;
  readonly consoleUrl: string | undefined;
  /** Its port for other nodes is only for the cores of this server. */
  readonly isPrivate: boolean;
  /** It waits for the other first members of its cluster. */
  readonly isFounding: boolean;
  /** The cluster has no other machine. */
  readonly isAlone: boolean;
}

/** Each core answers these for itself. */
export type Question =
  | { readonly kind: "metrics" | "whyNotReady" }
  | ({ readonly kind: "redis" } & CoreQuestion);

export type CoreCalls = {
  start(config: ServerConfig): Promise<StartedCore>;
  /** Resolves when further cores may join this first one. */
  admitCores(): Promise<void>;
  /** Resolves when the core can serve clients. With `hasShard`, it must lead its part of the keys, too. */
  settle(wanted: { readonly hasShard: boolean }): Promise<void>;
  adopt(port: SharedPort, connection: TcpHandle | undefined): void;
  answer(question: Question): unknown;
  isReady(): Promise<boolean>;
  leads(key: string | undefined): Promise<boolean>;
  reset(): Promise<void>;
  /** Ends the connections of its clients, but goes on serving other cores. */
  drain(): Promise<void>;
  stop(): void;
};

export type SupervisorCalls = {
  /** The answers of all cores, in their order. A core that is down or too slow has undefined, and one that was removed null. */
  askAll(question: Question): Promise<readonly unknown[]>;
  requestStop(): void;
  /** The core is about to exit, for this reason. */
  failing(reason: string): void;
};

export const CoreExit = { stopped: 0, failed: 70, startAgain: 75, removed: 76 } as const;
