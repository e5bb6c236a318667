// INFO, TIME and LOLWUT.
import { LOGICAL_DATABASES } from "../../../../kv/index";
import type { Reader, Steps } from "../../../../kv/index";
import type { ContextWith } from "../../table/context";
import { ERR_NOT_INTEGER } from "../../errors";
import { clusterShownTo } from "../cluster/shown-cluster";
import { writeReply } from "../nested-replies";
import { readAllGroups, readSteps } from "../read-steps";
import { onAllCores } from "./all-cores";
import { summedInfo } from "./info-sums";
import { sectionsOf } from "./info-report";
import type { KeyspaceFigures } from "./info-report";
import { drawing } from "./lolwut";
import type { AllCoresContext } from "./all-cores";
import type { ReadContext } from "../read-steps";

export type InfoContext = AllCoresContext &
  ReadContext &
  ContextWith<
    "isRequest" | "libraryName" | "name",
    "clients" | "clock" | "peakMemoryBytes" | "program" | "scripts" | "search" | "storage" | "topology"
  >;

export function* info(context: InfoContext): Steps {
  const { args, reply } = context;
  const words = Array.from({ length: args.count - 1 }, (_, i) => args.string(i + 1).toLowerCase());
  const sections = sectionsOf(words);
  const keyspace = sections.has("keyspace") ? yield* countAllKeys(context) : undefined;
  if (sections.has("memory")) yield* refreshLibraries(context);
  // StackExchange.Redis would send no write to a replica.
  const asMaster = clusterShownTo(context) === "none";
  yield* (
    onAllCores(context, "info", { sections, keyspace, asMaster }, (texts) =>
      reply.verbatim("txt", summedInfo(texts)),
    ) ?? []
  );
}

/** Another node may have changed the function libraries. The figures of memory describe the copy of this node. */
export function* refreshLibraries(context: InfoContext): Steps {
  yield* readSteps(context, (reader) => context.server.scripts.libraries.all(reader));
}

/** Counts the keys of all databases that have any. Returns undefined if they cannot be counted now. */
export function* countAllKeys(context: InfoContext): Steps<readonly KeyspaceFigures[] | undefined> {
  // Clients in cluster mode add up the figures of all masters.
  const isPart = context.server.settings.clusterMode && !context.connection.isRequest;
  const counts = yield* readAllGroups(context, countKeyspace, isPart ? "ledApplied" : "applied");
  if (counts === undefined || counts.length === 1) return counts?.[0];
  const keyspace: KeyspaceFigures[] = [];
  for (let database = 0; database < LOGICAL_DATABASES; database++) {
    const parts = counts.flat().filter((figures) => figures.database === database);
    const sumOf = (name: "keys" | "expires"): number => parts.reduce((sum, part) => sum + part[name], 0);
    if (parts.length > 0) keyspace.push({ database, keys: sumOf("keys"), expires: sumOf("expires") });
  }
  return keyspace;
}

function* countKeyspace(reader: Reader): Steps<readonly KeyspaceFigures[]> {
  const keyspace: KeyspaceFigures[] = [];
  for (let database = 0; database < LOGICAL_DATABASES; database++) {
    const keys = yield* reader.countKeys(database, "live");
    if (keys === 0) continue;
    const lasting = yield* reader.countKeys(database, "lasting");
    keyspace.push({ database, keys, expires: keys - lasting });
  }
  return keyspace;
}

/** TIME: seconds and microseconds, from a clock that counts milliseconds. */
export function time({ reply, server }: InfoContext): void {
  const nowMs = server.clock.wallMs();
  writeReply(reply, [nowMs / 1000, (nowMs % 1000) * 1000].map(Math.floor).map(String));
}

/** LOLWUT [VERSION version] [columns [rows]]: all versions draw the same. Without VERSION, other words are ignored. */
export function lolwut({ args, reply, server }: InfoContext): void {
  const isVersioned = args.count >= 3 && args.isWord(1, "VERSION");
  const numbers: (number | undefined)[] = [];
  for (let i = isVersioned ? 2 : 1; i < args.count; i++) {
    const number = args.safeInteger(i);
    if (isVersioned && number === undefined) return reply.error(ERR_NOT_INTEGER);
    numbers.push(number);
  }
  const [columns, rows] = isVersioned ? numbers.slice(1) : numbers;
  reply.verbatim("txt", drawing(server.program.version, columns, rows));
}
