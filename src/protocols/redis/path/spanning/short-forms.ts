// Faster forms of commands that are often sent with keys of several groups: MSET, MGET, EXISTS, DEL, and pipelines of SET. They need no evaluator, since
// their effects and replies follow directly from the headers of their keys.
//
// These forms serve only transactions. A command's own `short` function is something else: it runs in an evaluator, without a generator.
// A short form gives up if a value is not simple, or if somebody listens to events. Then the command runs as usual.
import type { ByteString } from "../../../../base/primitives/index";
import type { Effect, ShortForm } from "../../../../database/transactions/index";
import type { Arguments, ReplyWriter } from "../../../../formats/resp/index";
import {
  INLINE_STRING_MAX_BYTES,
  ValueEncoding,
  ValueType,
  encodeValueHeader,
  hasElementRows,
  headerKey,
} from "../../../../storage/engine/index";
import type { ValueHeader } from "../../../../storage/engine/index";
import type { Command } from "../../table/context";
import type { Client } from "../client";

export interface ShortCommand extends ShortForm {
  /** Writes the reply when the effects are committed, or the headers are confirmed. */
  reply(writer: ReplyWriter): void;
}

type Maker = (client: Client) => ShortCommand | undefined;

const FORMS: ReadonlyMap<string, Maker> = new Map<string, Maker>([
  ["mset", mset],
  ["mget", mget],
  ["exists", exists],
  ["del", del],
  ["unlink", del],
]);

export function shortFormOf(client: Client, command: Command): ShortCommand | undefined {
  return isUnobserved(client, command) ? FORMS.get(command.name)?.(client) : undefined;
}

/** The form of several commands, if all are MSET, or SET without options. Its `reply` is that of each of them. */
export function blindFormOf(
  client: Client,
  commands: readonly { readonly command: Command; readonly args: Arguments }[],
): ShortCommand | undefined {
  const effects: Effect[] = [];
  for (const { command, args } of commands) {
    const isBlind = command.name === "mset" || (command.name === "set" && args.count === 3);
    if (!isBlind || !addPuts(effects, args, client.database)) return undefined;
  }
  return isUnobserved(client, commands[0]!.command) ? blindForm(effects) : undefined;
}

function isUnobserved({ author, server }: Client, command: Command): boolean {
  // Only a session marks the changes of a client.
  if (author !== undefined && !command.isRead) return false;
  return server.monitors.isEmpty && server.settings.keyspaceEvents === 0;
}

function mset({ args, database }: Client): ShortCommand | undefined {
  const effects: Effect[] = [];
  return addPuts(effects, args, database) ? blindForm(effects) : undefined;
}

function blindForm(effects: readonly Effect[]): ShortCommand {
  return { isBlind: true, effectsOf: () => effects, reply: (writer) => writer.ok() };
}

/** Returns false unless the arguments are pairs of a key and a short value. */
function addPuts(effects: Effect[], args: Arguments, database: number): boolean {
  if (args.count % 2 === 0) return false;
  for (let at = 1; at < args.count; at += 2) {
    const rest = args.string(at + 1);
    if (rest.length > INLINE_STRING_MAX_BYTES) return false;
    effects.push({ kind: "put", key: headerKey(database, args.string(at)), value: shortString(rest) });
  }
  return true;
}

/** The group gives it a version. */
function shortString(rest: ByteString): ByteString {
  return encodeValueHeader({
    type: ValueType.string,
    encoding: ValueEncoding.inline,
    expiryMs: 0,
    versionMs: 0,
    versionCounter: 0,
    length: rest.length,
    rest,
  });
}

function mget({ server }: Client): ShortCommand {
  let found: readonly (ValueHeader | null)[] = [];
  return {
    isBlind: false,
    effectsOf(headers) {
      found = headers;
      const isSimple = found.every((header) => header?.type !== ValueType.string || isInline(header));
      return isSimple ? [] : undefined;
    },
    reply(writer) {
      writer.array(found.length);
      for (const header of found) {
        if (header === null) server.statistics.keyspaceMissesTotal++;
        else server.statistics.keyspaceHitsTotal++;
        if (header?.type === ValueType.string) writer.bulk(header.rest);
        else writer.null();
      }
    },
  };
}

function isInline({ encoding }: ValueHeader): boolean {
  return encoding === ValueEncoding.inline;
}

function exists({ server }: Client): ShortCommand {
  let count = 0;
  let misses = 0;
  return {
    isBlind: false,
    effectsOf(headers) {
      count = headers.filter((header) => header !== null).length;
      misses = headers.length - count;
      return [];
    },
    reply(writer) {
      server.statistics.keyspaceHitsTotal += count;
      server.statistics.keyspaceMissesTotal += misses;
      writer.integer(count);
    },
  };
}

/** A value with element rows needs a tombstone, which the command itself writes. */
function del({ args, database }: Client): ShortCommand {
  let count = 0;
  return {
    isBlind: false,
    effectsOf(headers) {
      const keys = new Set<ByteString>();
      for (let at = 0; at < headers.length; at++) {
        const header = headers[at];
        if (header === null || header === undefined) continue;
        if (hasElementRows(header)) return undefined;
        keys.add(headerKey(database, args.string(at + 1)));
      }
      count = keys.size;
      return [...keys].map((key) => ({ kind: "delete", key }));
    },
    reply: (writer) => writer.integer(count),
  };
}
