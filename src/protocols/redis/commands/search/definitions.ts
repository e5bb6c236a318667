// The commands that change and list the definitions of indexes. A change is one transaction over all shards.

import { bytesOf } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import {
  INDEX_LIST_ROW,
  Words,
  decodeIndexList,
  encodeIndexList,
  indexNamed,
  lowerCase,
  noSuchIndex,
  parseDefinition,
  refusal,
} from "../../../../database/search/index";
import type { ListedIndex } from "../../../../database/search/index";
import { versionBytes } from "../../../../storage/engine/index";
import { writeReply } from "../nested-replies";
import { beforeSharedChange } from "../unkeyed-rows";
import { deleteAtOnce, deletesDocuments } from "./document-deletion";
import { pathOf } from "./documents";
import { ERR_INDEX_EXISTS, wordsFrom } from "./search-context";
import type { SearchContext } from "./search-context";

const MAX_INDEXES = 256;
const MAX_LIST_BYTES = 1024 * 1024;
/** This many FT.ALTER may follow one another while the first definition still answers. */
const MAX_EARLIER = 32;

type Indexes = readonly ListedIndex[];

function* listOf({ reader }: SearchContext): Steps<Indexes> {
  return decodeIndexList(yield* loaded(() => reader.get(INDEX_LIST_ROW)));
}

function* listToChange(context: SearchContext): Steps<Indexes> {
  yield* beforeSharedChange(context);
  return yield* listOf(context);
}

function store({ session, reply }: SearchContext, indexes: Indexes): void {
  const row = encodeIndexList(indexes);
  if (indexes.length > MAX_INDEXES || row.length > MAX_LIST_BYTES)
    throw refusal(
      `A database has at most ${MAX_INDEXES} indexes, whose definitions have ${MAX_LIST_BYTES} bytes together`,
    );
  if (indexes.length === 0) session.delete(INDEX_LIST_ROW);
  else session.put(INDEX_LIST_ROW, row);
  reply.ok();
}

/** Replaces the index that argument `at` names. `change` gets the other indexes, too. */
function* changeIndex(
  context: SearchContext,
  at: number,
  change: (index: ListedIndex, all: Indexes) => Indexes,
): Steps {
  const indexes = yield* listToChange(context);
  const index = indexNamed(indexes, context.args.string(at));
  if (index === undefined) throw noSuchIndex();
  store(context, change(index, indexes));
}

function replaced(indexes: Indexes, old: ListedIndex, changes: Partial<ListedIndex>): Indexes {
  return indexes.map((index) => (index.id === old.id ? { ...index, ...changes } : index));
}

/** Checks the words, and gives them a new id. So all replicas build the index anew. */
function defined(
  { session }: SearchContext,
  words: readonly ByteString[],
): Pick<ListedIndex, "id" | "words"> {
  const { on, sources } = parseDefinition(words);
  if (on === "JSON") sources.forEach(pathOf);
  const { versionMs, versionCounter } = session.newVersion();
  return { id: bytesOf(versionBytes(versionMs, versionCounter)).toString("hex"), words };
}

export function* create(context: SearchContext): Steps {
  const { args, connection, reply } = context;
  if (connection.database !== 0) throw refusal("Cannot create index on db != 0");
  const indexes = yield* listToChange(context);
  const name = args.string(1);
  if (indexNamed(indexes, name) !== undefined) return reply.error(ERR_INDEX_EXISTS);
  const index = { ...defined(context, wordsFrom(args, 2)), name, aliases: [], synonyms: [] };
  store(context, [...indexes, index]);
}

export function alter(context: SearchContext): Steps {
  const words = new Words(wordsFrom(context.args, 2));
  // The new definition is built from all keys, or it would lose those that the index has.
  words.options({ SKIPINITIALSCAN: () => undefined }, "SCHEMA");
  words.choice("FT.ALTER", ["SCHEMA"]);
  words.choice("SCHEMA", ["ADD"]);
  const added = words.rest();
  return changeIndex(context, 1, (index, all) => {
    const earlier = [[index.id, index.words.length] as const, ...(index.earlier ?? [])].slice(0, MAX_EARLIER);
    return replaced(all, index, { ...defined(context, [...index.words, ...added]), earlier });
  });
}

/** FT.DROPINDEX and FT.DROP. Outside a transaction, `deleteInBatches` takes over if they delete documents. */
export function* dropIndex(context: SearchContext): Steps {
  const { args } = context;
  const deletes = deletesDocuments(args);
  const indexes = yield* listToChange(context);
  const index = indexNamed(indexes, args.string(1));
  if (index === undefined) throw noSuchIndex();
  if (deletes) yield* deleteAtOnce(context, index);
  store(
    context,
    indexes.filter((each) => each !== index),
  );
}

function withoutAlias(indexes: Indexes, alias: ByteString): Indexes {
  return indexes.map((index) => ({ ...index, aliases: index.aliases.filter((each) => each !== alias) }));
}

function withAlias(indexes: Indexes, index: ListedIndex, alias: ByteString): Indexes {
  if (indexNamed(indexes, alias) !== undefined) throw refusal("Alias already exists");
  return indexes.map((each) =>
    each.id === index.id ? { ...each, aliases: [...each.aliases, alias] } : each,
  );
}

export function addAlias(context: SearchContext): Steps {
  return changeIndex(context, 2, (index, all) => withAlias(all, index, context.args.string(1)));
}

export function updateAlias(context: SearchContext): Steps {
  const alias = context.args.string(1);
  return changeIndex(context, 2, (index, all) => withAlias(withoutAlias(all, alias), index, alias));
}

export function* deleteAlias(context: SearchContext): Steps {
  const [alias, indexes] = [context.args.string(1), yield* listToChange(context)];
  if (!indexes.some(({ aliases }) => aliases.includes(alias))) throw refusal("Alias does not exist");
  store(context, withoutAlias(indexes, alias));
}

/** Queries expand synonyms, so they count for all documents at once. */
export function updateSynonyms(context: SearchContext): Steps {
  const words = new Words(wordsFrom(context.args, 2));
  const group = words.next("FT.SYNUPDATE");
  // No document is scanned in any case.
  words.take("SKIPINITIALSCAN");
  const given = [words.next("FT.SYNUPDATE"), ...words.rest()];
  return changeIndex(context, 1, (index, all) => {
    const groups = new Map(index.synonyms);
    groups.set(group, [...new Set([...(groups.get(group) ?? []), ...given.map(lowerCase)])]);
    return replaced(all, index, { synonyms: [...groups] });
  });
}

export function* dumpSynonyms(context: SearchContext): Steps {
  const { args, reply } = context;
  const index = indexNamed(yield* listOf(context), args.string(1));
  if (index === undefined) throw noSuchIndex();
  const groupsOf = new Map<ByteString, ByteString[]>();
  for (const [group, words] of index.synonyms)
    for (const word of words) groupsOf.set(word, [...(groupsOf.get(word) ?? []), group]);
  reply.map(groupsOf.size);
  for (const part of [...groupsOf].flat()) writeReply(reply, part);
}

export function* list(context: SearchContext): Steps {
  const indexes = yield* listOf(context);
  context.reply.set(indexes.length);
  for (const { name } of indexes) context.reply.bulk(name);
}
