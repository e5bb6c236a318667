// Reads a server's commands from the server itself: arguments from COMMAND DOCS, flags and categories from COMMAND.
// The hammer has no list of commands of its own, so a new command takes part as soon as it is documented.
import type { Reply } from "../../../src/formats/resp/index";
import type { RedisClient } from "../../support/processes/redis-client";

/** One argument; `parts` are the members of a block or the alternatives of a oneof. */
export interface Argument {
  readonly name: string;
  readonly type: string;
  /** The word before the value (`EX` in `EX seconds`), or the whole argument (`NX`). */
  readonly token: string | undefined;
  readonly isOptional: boolean;
  readonly isMultiple: boolean;
  /** Whether each repetition begins with the token again. */
  readonly repeatsToken: boolean;
  readonly parts: readonly Argument[];
}

export interface DocumentedCommand {
  /** As COMMAND DOCS spells it: `set`, `config|get`. */
  readonly name: string;
  /** The words before the arguments: `CONFIG`, `GET`. */
  readonly words: readonly string[];
  /** The family: `string`, `hash`, `connection` … */
  readonly group: string;
  readonly flags: ReadonlySet<string>;
  readonly categories: ReadonlySet<string>;
  readonly arguments: readonly Argument[];
  readonly hasKeys: boolean;
}

/** All commands and subcommands. Containers (`config` without a subcommand) are no commands of their own. */
export async function readDocumentation(client: RedisClient): Promise<DocumentedCommand[]> {
  const behaviour = new Map<string, Behaviour>();
  for (const row of listOf(await client.send("COMMAND"))) noteBehaviour(row, behaviour);
  return [...recordOf(await client.send("COMMAND", "DOCS"))].flatMap(([name, docs]) =>
    commandsOf(name, recordOf(docs), behaviour),
  );
}

interface Behaviour {
  readonly flags: ReadonlySet<string>;
  readonly categories: ReadonlySet<string>;
}

/** A row of COMMAND: name, arity, flags, first key, last key, step, categories, tips, key positions, subcommands. */
function noteBehaviour(row: Reply, behaviour: Map<string, Behaviour>): void {
  const columns = listOf(row);
  const flags = new Set(listOf(columns[2]).map(String));
  const categories = new Set(listOf(columns[6]).map(String));
  behaviour.set(String(columns[0]), { flags, categories });
  for (const subcommand of listOf(columns[9])) noteBehaviour(subcommand, behaviour);
}

function commandsOf(
  name: string,
  docs: ReadonlyMap<string, Reply>,
  behaviour: ReadonlyMap<string, Behaviour>,
): DocumentedCommand[] {
  const subcommands = docs.get("subcommands");
  if (subcommands !== undefined) {
    return [...recordOf(subcommands)].flatMap(([sub, inner]) => commandsOf(sub, recordOf(inner), behaviour));
  }
  const known = behaviour.get(name);
  if (known === undefined) throw new Error(`COMMAND DOCS documents ${name}, which COMMAND does not list`);
  const parts = listOf(docs.get("arguments")).map(argumentOf);
  return [
    {
      name,
      words: name.toUpperCase().split("|"),
      group: String(docs.get("group")),
      ...known,
      arguments: parts,
      hasKeys: parts.some(holdsKey),
    },
  ];
}

function argumentOf(reply: Reply): Argument {
  const fields = recordOf(reply);
  const flags = listOf(fields.get("flags")).map(String);
  const token = fields.get("token");
  return {
    name: String(fields.get("name")),
    type: String(fields.get("type")),
    token: token === undefined ? undefined : String(token),
    isOptional: flags.includes("optional"),
    isMultiple: flags.includes("multiple") || flags.includes("multiple_token"),
    repeatsToken: flags.includes("multiple_token"),
    parts: listOf(fields.get("arguments")).map(argumentOf),
  };
}

function holdsKey({ type, parts }: Argument): boolean {
  return type === "key" || parts.some(holdsKey);
}

function listOf(reply: Reply | undefined): readonly Reply[] {
  return Array.isArray(reply) ? reply : [];
}

/** RESP2 sends a map as a list of names and values in turn. */
function recordOf(reply: Reply): Map<string, Reply> {
  const items = listOf(reply);
  const record = new Map<string, Reply>();
  for (let at = 0; at + 1 < items.length; at += 2) record.set(String(items[at]), items[at + 1]!);
  return record;
}
