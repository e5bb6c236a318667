// FT.GET, FT.MGET and FT.DEL, which clients still send. They judge a key by the definition of an index, so they need not wait for its build.

import type { ByteString } from "../../../../base/index";
import { loaded } from "../../../../kv/index";
import type { Steps } from "../../../../kv/index";
import {
  MAX_ANSWER_BYTES,
  Words,
  membership,
  parseDefinition,
  refusal,
  tooLarge,
} from "../../../../search/index";
import { Documents } from "../../search/documents";
import { INDEX_LIST_ROW, decodeIndexList, indexNamed } from "../../search/index-list";
import { NotificationClass, notify } from "../key-events";
import { writeReply } from "../nested-replies";
import type { NestedReply } from "../nested-replies";
import type { StoredValue } from "../types/stored-value";
import { ERR_UNKNOWN_INDEX, wordsFrom } from "./search-context";
import type { SearchContext } from "./search-context";

/** Visits those of the keys that belong to the index. Returns false after the reply that there is no such index. */
function* eachDocument(
  { args, connection, reader, reply }: SearchContext,
  keys: readonly ByteString[],
  visit: (value: StoredValue, documents: Documents, at: number) => Steps,
): Steps<boolean> {
  if (connection.database !== 0) throw refusal("Indexes belong to database 0");
  const index = indexNamed(decodeIndexList(yield* loaded(() => reader.get(INDEX_LIST_ROW))), args.string(1));
  if (index === undefined) {
    reply.error(ERR_UNKNOWN_INDEX);
    return false;
  }
  const definition = parseDefinition(index.words);
  const [documents, isMember] = [new Documents(reader, definition), membership(definition)];
  yield* documents.each(keys, function* (key, value, at) {
    if (isMember(yield* documents.forIndex(key, value))) yield* visit(value!, documents, at);
  });
  return true;
}

export function reading(isOne: boolean): (context: SearchContext) => Steps {
  return function* (context) {
    const keys = wordsFrom(context.args, 2);
    const found = keys.map((): NestedReply => null);
    let bytes = 0;
    const count = (more: number): void => {
      if ((bytes += more) > MAX_ANSWER_BYTES) throw tooLarge();
    };
    const exists = yield* eachDocument(context, keys, function* (value, documents, at) {
      found[at] = (yield* documents.whole(value, count)).flat();
    });
    if (exists) writeReply(context.reply, isOne ? found[0]! : found);
  };
}

/** An index follows its keys, so the key is deleted with or without DD. */
export function* remove(context: SearchContext): Steps {
  const { args, reply, session } = context;
  new Words(wordsFrom(args, 3)).options({ DD: () => undefined });
  let deleted = 0;
  const exists = yield* eachDocument(context, [args.string(2)], function* ({ database, key, header }) {
    session.removeHeader(database, key, header);
    notify(context, NotificationClass.generic, "del", key);
    deleted++;
  });
  if (exists) reply.integer(deleted);
}
