// The commands that ask indexes. The client's node asks all shards, and joins their answers.

import { Level, bytesOf } from "../../../../base/index";
import type { ByteString } from "../../../../base/index";
import { answerOf } from "../../../../kv/index";
import type { Steps } from "../../../../kv/index";
import {
  DEFAULT_TIMEOUT_MS,
  Words,
  decodeJson,
  numberText,
  pageOf,
  parseAggregate,
  parseSearch,
  parseSpellCheck,
  refusal,
  suggestionsOf,
} from "../../../../search/index";
import type { Hits, Spelling } from "../../../../search/index";
import { job } from "../../search/background-steps";
import { nodeOfCursor } from "../../search/cursors";
import { keysAllowed } from "../../search/key-rights";
import type { Answer, QuestionKind } from "../../search/search-messages";
import type { ShardInfo } from "../../search/shard-answers";
import { setOf, writeReply } from "../nested-replies";
import type { NestedReply } from "../nested-replies";
import { infoOf } from "./index-info";
import { mapOf, writeHits, writeRows } from "./replies";
import { ERR_UNKNOWN_INDEX, wordsFrom } from "./search-context";
import type { SearchContext } from "./search-context";

/** undefined after the reply that there is no such index. */
function* askShards(
  context: SearchContext,
  kind: QuestionKind,
  timeoutMs = DEFAULT_TIMEOUT_MS,
): Steps<readonly Answer[] | undefined> {
  const { args, connection, reply, server } = context;
  if (connection.database !== 0) throw refusal("Indexes belong to database 0");
  const readable = keysAllowed(connection.user, args.string(0).toLowerCase(), "mayRead");
  // Older nodes would not answer.
  const mayExist = !server.level.isKnown || server.level.current >= Level.search;
  const answers = mayExist
    ? yield* server.search.loaded.gather({ kind, timeoutMs, readable }, wordsFrom(args, 1), connection)
    : undefined;
  if (answers === undefined) reply.error(ERR_UNKNOWN_INDEX);
  return answers;
}

/** The first string of each answer. */
function resultsOf<Result>(answers: readonly Answer[]): Result[] {
  return answers.map(({ strings }) => decodeJson(strings[0]!) as Result);
}

export function* search(context: SearchContext): Steps {
  const request = parseSearch(wordsFrom(context.args, 2));
  const answers = yield* askShards(context, "search", request.timeoutMs);
  if (answers === undefined) return;
  const shards = resultsOf<Hits>(answers);
  shards.forEach(({ hits }, shard) =>
    hits.forEach((hit, at) => (hit.content = answers[shard]!.strings[at + 1]!)),
  );
  yield* writeHits(context, pageOf(shards, request), request);
}

export function* aggregate(context: SearchContext): Steps {
  const { args, connection, server } = context;
  const words = wordsFrom(args, 2);
  const { timeoutMs, cursor: wanted } = parseAggregate(words);
  const answers = yield* askShards(context, "aggregate", timeoutMs);
  if (answers === undefined) return;
  const { indexes, cursors } = server.search.loaded;
  const [count] = answers[0]!.strings;
  const parts = answers.map(({ strings }) => bytesOf(strings[1]!));
  const rows = yield* job(indexes.leastBusy("jobs"), "finish", {
    words,
    timeoutMs,
    parts,
    nearest: count === "" ? undefined : Number(count),
  });
  const lines = Buffer.from(rows.buffer, rows.byteOffset, rows.length);
  if (wanted === undefined) return yield* writeRows(context, lines, undefined);
  const owner = [args.string(1), connection.user.name];
  const first = cursors.read(cursors.add(lines, { ...wanted, owner }), owner, undefined)!;
  yield* writeRows(context, first.lines, first.cursor);
}

/** READ index id [COUNT count], and DEL index id. */
export function* cursor(context: SearchContext): Steps {
  const { args, connection, reply, server } = context;
  const words = new Words(wordsFrom(args, 1));
  const isRead = words.choice("FT.CURSOR", ["READ", "DEL"]) === "READ";
  const [index, id] = [words.next("FT.CURSOR"), words.integer("the cursor")];
  let count = isRead ? undefined : 0;
  words.options(isRead ? { COUNT: (option) => (count = words.integer(option, 1)) } : {});
  const question = { head: { kind: "cursor", id, count }, strings: [index, connection.user.name] } as const;
  const answer = yield* answerOf(
    server.search.loaded.ask(nodeOfCursor(id) || server.nodeId, question, DEFAULT_TIMEOUT_MS),
  );
  if (answer === undefined) throw refusal(isRead ? `Cursor not found, id: ${id}` : "Cursor does not exist");
  if (isRead) yield* writeRows(context, bytesOf(answer.strings[0]!), answer.head.cursor);
  else reply.ok();
}

export function* info(context: SearchContext): Steps {
  const answers = yield* askShards(context, "info");
  if (answers !== undefined)
    writeReply(
      context.reply,
      infoOf(answers[0]!.head.listed!, resultsOf<ShardInfo>(answers), context.connection.protocol),
    );
}

export function* explain(context: SearchContext): Steps {
  const answers = yield* askShards(context, "explain");
  if (answers !== undefined) context.reply.bulk(resultsOf<ByteString>(answers)[0]!);
}

export function* tagValues(context: SearchContext): Steps {
  const answers = yield* askShards(context, "tags");
  if (answers !== undefined)
    writeReply(context.reply, setOf([...new Set(resultsOf<ByteString[]>(answers).flat())].sort()));
}

export function* spellCheck(context: SearchContext): Steps {
  const { args, connection, reply } = context;
  parseSpellCheck(wordsFrom(args, 2));
  const answers = yield* askShards(context, "spellcheck");
  if (answers === undefined) return;
  const terms = suggestionsOf(resultsOf<Spelling>(answers));
  if (connection.protocol === 2)
    return writeReply(
      reply,
      terms.map(([term, words]) => ["TERM", term, words.map(([word, score]) => [numberText(score), word])]),
    );
  const scored = ([word, score]: readonly [ByteString, number]): NestedReply =>
    mapOf([word, () => reply.double(score)]);
  writeReply(reply, { results: mapOf(terms.flatMap(([term, words]) => [term, words.map(scored)])) });
}
