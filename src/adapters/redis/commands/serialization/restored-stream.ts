// Stores a serialized stream with its consumer groups.
import type { Steps } from "../../../../kv/index";
import { RdbType, StreamReader } from "../../../../rdb/index";
import type { RdbInput } from "../../../../rdb/index";
import { ValueType } from "../../../../storage/index";
import { ERR_BAD_DATA } from "../../errors";
import { entriesUpTo } from "../streams/groups/progress";
import { StreamBuilder } from "../streams/stream-builder";
import { LOWEST_ID } from "../streams/stream-ids";
import type { RestoreTarget, RestoredValue } from "./restore-target";

export function* restoredStream(
  { session, prefix, maxResultBytes }: RestoreTarget,
  type: number,
  input: RdbInput,
): Steps<RestoredValue | string> {
  const reader = new StreamReader(input, type);
  const builder = new StreamBuilder(session, prefix);
  let [firstId, newestId] = [LOWEST_ID, LOWEST_ID];
  let pages = 0;
  for (const entries of reader.entries()) {
    if (pages++ > 0) yield "stage";
    for (const { id, fields } of entries) {
      if (!builder.add(id, fields)) return ERR_BAD_DATA;
      if (builder.length === 1) firstId = id;
      newestId = id;
    }
  }
  const { length } = builder;
  const state = reader.state();
  if (state.length !== length || state.lastId < newestId) return ERR_BAD_DATA;
  const facts = {
    lastId: state.lastId,
    highestDeletedId: state.highestDeletedId ?? LOWEST_ID,
    entriesAdded: state.entriesAdded ?? BigInt(length),
  };
  const extent = { ...facts, length, firstId, nextGroup: 0 };
  for (const group of reader.groups(maxResultBytes)) {
    if (group === undefined) {
      yield "stage";
      continue;
    }
    // Before Redis 7, nobody counted these entries.
    const entriesRead = type === RdbType.stream ? entriesUpTo(extent, group.lastId) : group.entriesRead;
    yield* builder.addGroup({ ...group, entriesRead });
  }
  return { type: ValueType.stream, length, ...builder.finish(facts) };
}
