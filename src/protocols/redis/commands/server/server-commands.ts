// INFO, TIME and LOLWUT.
import type { Steps } from "../../../../database/kv/index";
import type { ContextWith } from "../../table/context";
import { ERR_NOT_PROPOSED } from "../../dispatch-errors";
import { ERR_NOT_INTEGER } from "../../errors";
import { clusterShownTo } from "../cluster/shown-cluster";
import { writeReply } from "../nested-replies";
import { readSteps } from "../read-steps";
import { onAllCores } from "./all-cores";
import { summedInfo } from "./info-sums";
import { sectionsOf } from "./info-report";
import { countAllKeys } from "./info-keyspace";
import { drawing } from "./lolwut";
import type { AllCoresContext } from "./all-cores";
import type { ReadContext } from "../read-steps";

export type InfoContext = AllCoresContext &
  ReadContext &
  ContextWith<
    "seesAllShards" | "libraryName" | "name",
    | "clients"
    | "clock"
    | "peakMemoryBytes"
    | "sampler"
    | "program"
    | "scripts"
    | "search"
    | "storage"
    | "topology"
  >;

export function* info(context: InfoContext): Steps {
  const { args, reply } = context;
  const words = Array.from({ length: args.count - 1 }, (_, i) => args.string(i + 1).toLowerCase());
  const sections = sectionsOf(words);
  const keyspace = sections.has("keyspace") ? yield* countAllKeys(context) : undefined;
  if (sections.has("memory")) yield* refreshLibraries(context);
  if (context.server.storage.hasFailed === true) return reply.error(ERR_NOT_PROPOSED);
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
  const { libraries } = context.server.scripts;
  const { connection } = context;
  if (!connection.transaction.isRunning && libraries.areThoseOf(connection.evaluator)) return;
  yield* readSteps(context, (reader) => libraries.all(reader));
}

/** TIME: seconds and microseconds, from a clock that counts milliseconds. */
export function time({ connection, reply, server }: ContextWith<"replay", "clock">): void {
  const nowMs = (connection.replay ?? server.clock).wallMs();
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
