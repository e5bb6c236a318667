// The calls of a program to the process of one of its nodes (cli/embedded-main.ts), and the errors of both.
import type { BasaltFailure } from "./entry";

/** Options of `serve` by their keys, as the texts of flags. */
export type OptionTexts = Readonly<Record<string, string>>;

export interface StartRequest {
  readonly options: OptionTexts;
  /** These count only if neither `options` nor the configuration file has a value. */
  readonly defaults: OptionTexts;
}

export interface StartedNode {
  /** An address at which this machine reaches the ports. */
  readonly host: string;
  readonly ports: Readonly<Record<string, number>>;
  readonly password: string;
  readonly apisUseTls: boolean;
  readonly dataDir: string;
}

/** The node does all the waiting, because a test may have replaced the program's timers. */
export interface NodeCalls {
  start(request: StartRequest): Promise<StartedNode>;
  untilReady(): Promise<void>;
  /** Whether the node leads the key's shard, or shard 1. It says no only after a short wait. */
  leads(key: string | undefined): Promise<boolean>;
  reset(): Promise<void>;
}

export interface Call {
  readonly id: number;
  readonly name: keyof NodeCalls;
  readonly argument: unknown;
}

export interface Answer {
  readonly id: number;
  readonly result?: unknown;
  readonly error?: { readonly code: string; readonly message: string };
}

export function failure(code: string, message: string): BasaltFailure {
  return Object.assign(new Error(message), { code });
}
