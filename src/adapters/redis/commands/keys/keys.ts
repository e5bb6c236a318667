// DEL, UNLINK, EXISTS, TOUCH and TYPE. Deleting is O(1) for every type: only the header is deleted, and the sweeper
// reclaims the elements.
import { notReady } from "../../../../kv/index";
import type { NotReady, Steps } from "../../../../kv/index";
import { ValueType } from "../../../../storage/index";
import type { CommandContext, CommandSpec } from "../../table/context";
import { NotificationClass, notify } from "../key-events";
import { areHeadersReady, countLookup, notifyMiss, tellsMisses } from "../lookup";
import { eachPart } from "../many-arguments";

const TYPE_NAMES: Readonly<Record<number, string>> = {
  [ValueType.string]: "string",
  [ValueType.hash]: "hash",
  [ValueType.list]: "list",
  [ValueType.set]: "set",
  [ValueType.sortedSet]: "zset",
  [ValueType.stream]: "stream",
};

/** The name of a type in replies. */
export function typeName(type: number): string {
  return TYPE_NAMES[type] ?? "unknown";
}

function del(context: CommandContext): void | NotReady | Steps {
  const { args, reply, session } = context;
  const database = session.database(context.connection.database);
  let deleted = 0;
  const deletePart = (from: number, to: number): void | NotReady => {
    if (to - from > 1 && !areHeadersReady(context, database, from, to)) return notReady;
    for (let i = from; i < to; i++) {
      const key = args.string(i);
      const header = session.header(database, key);
      if (header === notReady) return notReady;
      if (header === null) continue;
      session.removeHeader(database, key, header);
      notify(context, NotificationClass.generic, "del", key);
      deleted++;
    }
  };
  return eachPart(context, 1, deletePart, () => reply.integer(deleted));
}

/** EXISTS and TOUCH. Basalt does not record when a key was last used, so TOUCH only counts keys. */
function exists(context: CommandContext): void | NotReady | Steps {
  const { args, reader, reply } = context;
  const database = reader.database(context.connection.database);
  let found = 0;
  const countPart = (from: number, to: number): void | NotReady => {
    if (to - from > 1 && !areHeadersReady(context, database, from, to)) return notReady;
    let here = 0;
    for (let i = from; i < to; i++) {
      const header = reader.header(database, args.string(i));
      if (header === notReady) return notReady;
      if (header !== null) here++;
      else if (tellsMisses(context)) notifyMiss(context, args.string(i));
    }
    found += here;
  };
  return eachPart(context, 1, countPart, () => {
    const { statistics } = context.server;
    statistics.keyspaceHitsTotal += found;
    statistics.keyspaceMissesTotal += args.count - 1 - found;
    reply.integer(found);
  });
}

function type(context: CommandContext): void | NotReady {
  const { args, reader, reply } = context;
  const header = reader.header(reader.database(context.connection.database), args.string(1));
  if (header === notReady) return notReady;
  countLookup(context, header !== null);
  reply.simple(header === null ? "none" : typeName(header.type));
}

const MULTI_SHARD_SUM = ["request_policy:multi_shard", "response_policy:agg_sum"];

export const KEY_COMMANDS: readonly CommandSpec[] = [
  {
    name: "del",
    arity: -2,
    flags: ["write"],
    keys: [1, -1, 1],
    keyAccess: ["RM", "delete"],
    categories: ["keyspace", "write", "slow"],
    tips: MULTI_SHARD_SUM,
    since: "1.0.0",
    group: "generic",
    function: { kind: "evaluated", run: del },
  },
  {
    name: "unlink",
    arity: -2,
    flags: ["write", "fast"],
    keys: [1, -1, 1],
    keyAccess: ["RM", "delete"],
    categories: ["keyspace", "write", "fast"],
    tips: MULTI_SHARD_SUM,
    since: "4.0.0",
    group: "generic",
    function: { kind: "evaluated", run: del },
  },
  {
    name: "exists",
    arity: -2,
    flags: ["readonly", "fast"],
    keys: [1, -1, 1],
    keyAccess: ["RO"],
    categories: ["keyspace", "read", "fast"],
    tips: MULTI_SHARD_SUM,
    since: "1.0.0",
    group: "generic",
    function: { kind: "evaluated", run: exists },
  },
  {
    name: "touch",
    arity: -2,
    flags: ["readonly", "fast"],
    keys: [1, -1, 1],
    keyAccess: ["RO"],
    categories: ["keyspace", "read", "fast"],
    tips: MULTI_SHARD_SUM,
    since: "3.2.1",
    group: "generic",
    function: { kind: "evaluated", run: exists },
  },
  {
    name: "type",
    arity: 2,
    flags: ["readonly", "fast"],
    keys: [1, 1, 1],
    keyAccess: ["RO"],
    categories: ["keyspace", "read", "fast"],
    since: "1.0.0",
    group: "generic",
    function: { kind: "evaluated", run: type },
  },
];
