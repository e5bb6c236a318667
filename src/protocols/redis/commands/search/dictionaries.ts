// The dictionaries of FT.SPELLCHECK. Every shard has a copy.

import type { ByteString } from "../../../../base/primitives/index";
import { loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import {
  DICTIONARIES_ROW,
  decodeDictionaries,
  encodeDictionaries,
  refusal,
} from "../../../../database/search/index";
import { setOf, writeReply } from "../nested-replies";
import { beforeSharedChange } from "../unkeyed-rows";
import { wordsFrom } from "./search-context";
import type { SearchContext } from "./search-context";

const MAX_BYTES = 1024 * 1024;

function* dictionariesOf({ reader }: SearchContext): Steps<Map<ByteString, readonly ByteString[]>> {
  return new Map(decodeDictionaries(yield* loaded(() => reader.get(DICTIONARIES_ROW))));
}

/** Replies with the number of added or deleted words. */
function changing(method: "add" | "delete"): (context: SearchContext) => Steps {
  return function* (context) {
    const { args, reply, session } = context;
    yield* beforeSharedChange(context);
    const [name, all] = [args.string(1), yield* dictionariesOf(context)];
    const words = new Set(all.get(name));
    const before = words.size;
    for (const word of wordsFrom(args, 2)) words[method](word);
    if (words.size === before) return reply.integer(0);
    if (words.size === 0) all.delete(name);
    else all.set(name, [...words].sort());
    const row = encodeDictionaries([...all]);
    if (row.length > MAX_BYTES) throw refusal(`All dictionaries together have at most ${MAX_BYTES} bytes`);
    if (all.size === 0) session.delete(DICTIONARIES_ROW);
    else session.put(DICTIONARIES_ROW, row);
    reply.integer(Math.abs(words.size - before));
  };
}

export const addWords = changing("add");
export const deleteWords = changing("delete");

export function* dumpWords(context: SearchContext): Steps {
  writeReply(context.reply, setOf((yield* dictionariesOf(context)).get(context.args.string(1)) ?? []));
}
