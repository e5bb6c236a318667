// COMMAND DOCS: describes the commands that Basalt has. src/protocols/redis/documentation/ collects their texts.
import type { Steps } from "../../../../database/kv/index";
import type { Command } from "../../table/context";
import type { DocumentedArgument, DocumentedCommand } from "../../documentation/documented-command";
import { atOnceIfFew, eachInSteps, isPauseDue } from "../many-arguments";
import { wordSet, writeReply } from "../nested-replies";
import type { NestedReply } from "../nested-replies";
import type { TableContext } from "./command-keys";

/** COMMAND DOCS [name …]: leaves out unknown names. */
export function docs(context: TableContext): void | Steps {
  const { args, reply, server } = context;
  const { table } = server;
  const wanted = args.count === 2 ? [...table.all] : [];
  function* steps(): Steps {
    for (let at = 2; at < args.count; at++) {
      const command = table.byFullName(args.string(at).toLowerCase());
      if (command !== undefined) wanted.push(command);
      if (isPauseDue(at)) yield "pause";
    }
    reply.map(wanted.length);
    yield* eachInSteps(wanted, (command) => {
      reply.bulk(command.name);
      writeReply(reply, described(server.documentation, command));
    });
  }
  return atOnceIfFew(args.count, steps());
}

type Documentation = ReadonlyMap<string, DocumentedCommand>;

function described(documentation: Documentation, { spec, name, subcommands }: Command): NestedReply {
  const documented = documentation.get(name);
  const parts = subcommands.map((each) => [each.name, described(documentation, each)] as const);
  return {
    summary: documented?.summary ?? "",
    since: documented?.since ?? "",
    group: spec.group,
    complexity: documented?.complexity ?? "O(1)",
    doc_flags: documented?.deprecatedSince === undefined ? undefined : wordSet(["deprecated"]),
    deprecated_since: documented?.deprecatedSince,
    arguments: describedArguments(documented?.arguments ?? []),
    subcommands: parts.length === 0 ? undefined : Object.fromEntries(parts),
  };
}

function describedArguments(list: readonly DocumentedArgument[]): NestedReply | undefined {
  if (list.length === 0) return undefined;
  return list.map((argument) => ({
    name: argument.name,
    type: argument.type,
    key_spec_index: argument.keySpecification,
    token: argument.token,
    since: argument.since,
    deprecated_since: argument.deprecatedSince,
    flags: argument.flags.length === 0 ? undefined : wordSet(argument.flags),
    arguments: describedArguments(argument.arguments),
  }));
}
