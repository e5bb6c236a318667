// A transfer owns its target. It asks here before it overwrites data that applications may have written.
//
// Hosted services forbid some commands: Memorystore lacks COMMAND and ACL, and CLIENT in some versions. So each question has a fallback.
import { setTimeout as sleep } from "node:timers/promises";
import { ALL_COMMANDS } from "../../protocols/redis/index";
import type { ProgressLine } from "../terminal/index";
import { CLIENT_NAME } from "./redis-connection";
import type { RedisConnection } from "./redis-connection";

/** Commands that may write, beside those of the category `write`. */
const MAY_WRITE = ["exec", "eval", "evalsha", "fcall"];
const WATCH_MS = 1000;

/** Describes a client that is not part of a transfer, and may have written something. The caller must not write meanwhile. */
export async function otherWriter(
  connection: RedisConnection,
  progress: ProgressLine,
): Promise<string | undefined> {
  const writing = await writingCommands(connection);
  const clients = await connection.call("CLIENT", "LIST");
  // Without their name, the connections of a transfer look like all others.
  if (typeof clients === "string" && clients.includes(` name=${CLIENT_NAME} `)) {
    return clients.split("\n").find((client) => {
      const command = / cmd=(\S+)/.exec(client)?.[1] ?? "";
      return (
        (writing.has(command) || MAY_WRITE.includes(command)) && !client.includes(` name=${CLIENT_NAME} `)
      );
    });
  }
  const before = await callsOf(connection);
  const limit = before.size === 0 ? "cannot be noticed" : "are noticed only if they go on now";
  progress.say(`Warning: the target does not list its clients, so writes of others ${limit}.`);
  if (before.size === 0) return undefined;
  await sleep(WATCH_MS);
  const [command] =
    [...(await callsOf(connection))].find(
      ([name, calls]) => writing.has(name) && calls > (before.get(name) ?? 0),
    ) ?? [];
  return command && `it has just run ${command.toUpperCase()}`;
}

/** Those that Basalt knows, and those that the server names. */
async function writingCommands(connection: RedisConnection): Promise<ReadonlySet<string>> {
  const known = ALL_COMMANDS.flatMap((spec) => [
    spec,
    ...(spec.subcommands ?? []).map(({ name, flags }) => ({ name: `${spec.name}|${name}`, flags })),
  ]).flatMap(({ name, flags }) => (flags.includes("write") ? [name] : []));
  const filtered = await connection.call("COMMAND", "LIST", "FILTERBY", "ACLCAT", "write");
  // Redis 6 lacks that command.
  const listed = Array.isArray(filtered) ? filtered : await connection.call("ACL", "CAT", "write");
  return new Set([...known, ...(Array.isArray(listed) ? listed.map(String) : [])]);
}

/** How often each command has run, also within transactions and scripts. Empty if the server does not tell. */
async function callsOf(connection: RedisConnection): Promise<ReadonlyMap<string, number>> {
  const info = await connection.call("INFO", "commandstats");
  const lines = typeof info === "string" ? [...info.matchAll(/^cmdstat_([^:]+):calls=(\d+)/gm)] : [];
  return new Map(lines.map(([, name, calls]) => [name!.toLowerCase(), Number(calls)]));
}
