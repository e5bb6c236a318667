// The properties that rows of administrative commands share.
import type { CommandSpec } from "../../table/context";

export const ADMINISTRATION = {
  flags: ["admin", "noscript", "loading", "stale"],
  keys: [0, 0, 0],
  categories: ["admin", "slow", "dangerous"],
  group: "server",
} as const;

/** The row of a container itself. */
export const CONTAINER = {
  arity: -2,
  flags: [],
  keys: [0, 0, 0],
  categories: ["slow"],
  group: "server",
} as const satisfies Partial<CommandSpec>;

export const TO_ALL_NODES = { tips: ["request_policy:all_nodes", "response_policy:all_succeeded"] } as const;
