// The table of commands for the server.
import type { CommandContext, CommandSpec } from "../../table/context";
import { Flags, Tips, inGroup, local } from "../../table/rows";
import { COMMAND } from "../introspection/introspection";
import { ACL } from "../access/acl";
import { MEMORY } from "./memory";
import { info, lolwut, time } from "./server-commands";
import { CONFIG } from "./config";
import { bgrewriteaof, bgsave, lastsave, save, shutdown } from "./persistence";
import { HOTKEYS } from "./hotkeys";
import { MODULE } from "./modules";
import { SLOWLOG } from "./slowlog";
import { LATENCY } from "./latency";
import { debug, debugKeys } from "./debug";

const SAVES = ["admin", "noscript", "no_async_loading"] as const;

export const SERVER_COMMANDS: readonly CommandSpec[] = inGroup<CommandContext>("server", [
  MEMORY,
  COMMAND,
  local("info", -1, Flags.anyTime, info, { ...Tips.eachShard, categories: ["dangerous"] }),
  local("time", 1, Flags.fastAnyTime, time, Tips.varying),
  local("lolwut", -1, Flags.fastRead, lolwut),
  CONFIG,
  local("save", 1, ["admin", "noscript", "no_async_loading", "no_multi"], save),
  local("bgsave", -1, SAVES, bgsave),
  local("lastsave", 1, Flags.fastAnyTime, lastsave, { ...Tips.varying, categories: ["admin", "dangerous"] }),
  local("bgrewriteaof", 1, SAVES, bgrewriteaof),
  local("shutdown", -1, ["admin", "noscript", "loading", "stale", "no_multi", "allow_busy"], shutdown),
  MODULE,
  SLOWLOG,
  LATENCY,
  HOTKEYS,
  local("debug", -2, Flags.administration, debug, { findKeys: debugKeys }),
  ACL,
]);
