// FT.GET, FT.MGET and FT.DEL, which clients still send. They judge a key by the definition of an index, so they need not wait for its build.

import type { ByteString } from "../../../../base/primitives/index";
import { loaded } from "../../../../database/kv/index";
import type { Steps } from "../../../../database/kv/index";
import {
  INDEX_LIST_ROW,
  MAX_ANSWER_BYTES,
  Words,
  coversKey,
  decodeIndexList,
  indexNamed,
  membership,
  noSuchIndex,
  parseDefinition,
  refusal,
  tooLarge,
} from "../../../../database/search/index";
import type { Definition } from "../../../../database/search/index";
import { NotificationClass, notify } from "../key-events";
import { writeReply } from "../nested-replies";
import type { NestedReply } from "../nested-replies";
import type { StoredValue } from "../types/stored-value";
import { Documents } from "./documents";
import { wordsFrom } from "./search-context";
import type { SearchContext } from "./search-context";

/** DD sends FT.DEL for each of its documents, and the list of all indexes may be long. */
const last: { row?: ByteString | null; name?: ByteString; definition?: Definition } = {};

function definitionIn(row: ByteString | null, name: ByteString): Definition {
  if (last.row !== row || last.name !== name) {
    const index = indexNamed(decodeIndexList(row), name);
    if (index === undefined) throw noSuchIndex();
    Object.assign(last, { row, name, definition: parseDefinition(index.words) });
  }
  return last.definition!;
}

/** Visits those of the keys that belong to the index. */
function* eachDocument(
  { args, connection, reader }: SearchContext,
  keys: readonly ByteString[],
  visit: (value: StoredValue, documents: Documents, at: number) => Steps,
): Steps {
  if (connection.database !== 0) throw refusal("Indexes belong to database 0");
  const definition = definitionIn(yield* loaded(() => reader.get(INDEX_LIST_ROW)), args.string(1));
  const [documents, isMember] = [new Documents(reader, definition), membership(definition)];
  yield* documents.each(keys, function* (key, value, at) {
    if (value === undefined || !coversKey(definition, key)) return;
    if (definition.filter === undefined || isMember(yield* documents.forIndex(key, value)))
      yield* visit(value, documents, at);
  });
}

export function reading(isOne: boolean): (context: SearchContext) => Steps {
  return function* (context) {
    const keys = wordsFrom(context.args, 2);
    const found = keys.map((): NestedReply => null);
    let bytes = 0;
    const count = (more: number): void => {
      bytes += more;
      if (bytes > MAX_ANSWER_BYTES) throw tooLarge();
    };
    yield* eachDocument(context, keys, function* (value, documents, at) {
      found[at] = (yield* documents.whole(value, count)).flat();
    });
    writeReply(context.reply, isOne ? found[0]! : found);
  };
}

/** An index follows its keys, so the key is deleted with or without DD. One whose values keep it out of the index stays. */
export function* remove(context: SearchContext): Steps {
  const { args, reply, session } = context;
  new Words(wordsFrom(args, 3)).options({ DD: () => undefined });
  let deleted = 0;
  yield* eachDocument(context, [args.string(2)], function* (value, documents) {
    if (!(yield* documents.isIndexable(value))) return;
    const { database, key, header } = value;
    session.removeHeader(database, key, header);
    notify(context, NotificationClass.generic, "del", key);
    deleted++;
  });
  reply.integer(deleted);
}
