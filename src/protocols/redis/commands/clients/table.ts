// The table of commands for clients and their subscriptions.
import type { CommandContext, CommandSpec } from "../../table/context";
import { Flags, Tips, inGroup, key, keyRange, local } from "../../table/rows";
import { echo, monitor, ping, select } from "./connection-commands";
import { CLIENT } from "./client";
import { auth, hello, quit, reset } from "./authentication";
import { PUBSUB, publishing, subscribing, unsubscribing } from "./pubsub";

const PUBLISHES = ["pubsub", "loading", "stale", "fast"] as const;
const SUBSCRIBES = ["pubsub", "noscript", "loading", "stale"] as const;
const BEFORE_LOGIN = ["noscript", "loading", "stale", "fast", "no_auth", "allow_busy"] as const;

export const CLIENT_COMMANDS: readonly CommandSpec[] = [
  ...inGroup<CommandContext>("connection", [
    local("ping", -1, ["fast"], ping, Tips.allShards),
    local("echo", 2, Flags.fastAnyTime, echo),
    local("select", 2, Flags.fastAnyTime, select),
    CLIENT,
    local("auth", -2, BEFORE_LOGIN, auth),
    local("hello", -1, BEFORE_LOGIN, hello),
    local("reset", 1, BEFORE_LOGIN, reset),
    local("quit", -1, BEFORE_LOGIN, quit),
  ]),
  ...inGroup<CommandContext>("pubsub", [
    local("publish", 3, PUBLISHES, publishing("channel")),
    local("spublish", 3, PUBLISHES, publishing("shard"), key(["not_key"])),
    local("subscribe", -2, SUBSCRIBES, subscribing("channel")),
    local("psubscribe", -2, SUBSCRIBES, subscribing("pattern")),
    local("ssubscribe", -2, SUBSCRIBES, subscribing("shard"), keyRange(["not_key"])),
    local("unsubscribe", -1, SUBSCRIBES, unsubscribing("channel")),
    local("punsubscribe", -1, SUBSCRIBES, unsubscribing("pattern")),
    local("sunsubscribe", -1, SUBSCRIBES, unsubscribing("shard"), keyRange(["not_key"])),
    PUBSUB,
  ]),
  ...inGroup<CommandContext>("server", [local("monitor", 1, Flags.administration, monitor)]),
];
