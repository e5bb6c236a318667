// SPOP of very many members. Their deletions would hold the group for seconds, so the others are staged as a new incarnation.
import type { ByteString } from "../../../../base/primitives/index";
import type { Reader, Steps } from "../../../../database/kv/index";
import { ValueType, changedHeader } from "../../../../storage/engine/index";
import type { DataContext } from "../../table/data-context";
import { NamedBuilder } from "../collections/named-builder";
import { eachPageOfNames } from "../collections/named-runs";
import { readPinned } from "../pinned-read";
import { elementsOf } from "../strings/string-values";
import type { StoredValue } from "../types/stored-value";

/** Removes `count` random members, but not all, and returns them. Call this within a long write. */
export function* popByRebuilding(context: DataContext, set: StoredValue, count: number): Steps<ByteString[]> {
  const { connection, session } = context;
  const { database, key, header } = set;
  const version = session.newVersion();
  const builder = new NamedBuilder(session, ValueType.set, elementsOf(database, key, version));
  const popped: ByteString[] = [];
  let left = header.length;
  yield* readPinned(context, (reader: Reader) =>
    eachPageOfNames(reader, set, function* (members) {
      for (const member of members) {
        if (connection.random.below(left--) < count - popped.length) popped.push(member);
        else builder.add(member);
      }
      yield "stage";
    }),
  );
  session.putHeader(
    database,
    key,
    changedHeader(header, { ...version, length: builder.length, ...builder.finish() }),
  );
  session.abandonElements(database, key, header);
  return popped;
}
