// How far a consumer group has come in its stream. Redis counts the entries that were ever added up to the group's last one. The
// difference to all entries that were ever added is the group's *lag*. XDEL and trimming can make the count useless, because nobody knows
// how many deleted entries lay before an id. Then the count starts again where it is certain.
import type { StreamFacts } from "../stream-facts";
import { LOWEST_ID } from "../stream-ids";
import type { StreamId } from "../stream-ids";
import type { GroupState } from "./group-rows";

/** The facts of a stream, with those that depend on its entries. */
export interface StreamExtent extends StreamFacts {
  readonly length: number;
  /** The id of the first entry. Zeros if there is none. */
  readonly firstId: StreamId;
}

type Progress = Readonly<Pick<GroupState, "lastId" | "entriesRead">>;

/** Whether XDEL or trimming may have removed entries from this id on. */
function mayLackEntries(stream: StreamExtent, from: StreamId): boolean {
  return from < stream.firstId || (hasGaps(stream) && from <= stream.highestDeletedId);
}

/** Whether XDEL may have removed entries behind the first one. */
function hasGaps({ length, firstId, highestDeletedId }: StreamExtent): boolean {
  return length > 0 && highestDeletedId !== LOWEST_ID && highestDeletedId >= firstId;
}

/** The number of entries that were ever added up to this id. Undefined if nobody knows. */
export function entriesUpTo(stream: StreamExtent, id: StreamId): bigint | undefined {
  const { entriesAdded, lastId, length, firstId } = stream;
  if (entriesAdded === 0n) return 0n;
  if (id === lastId || (length === 0 && id < lastId)) return entriesAdded;
  if (id > lastId) return undefined;
  if (hasGaps(stream) || id > firstId) return undefined;
  return entriesAdded - BigInt(length) + (id === firstId ? 1n : 0n);
}

/** The number of entries up to this one, which is the next that the group gets. */
export function entriesReadAt(
  stream: StreamExtent,
  id: StreamId,
  { lastId, entriesRead: read }: Progress,
): bigint | undefined {
  if (read !== undefined && !mayLackEntries(stream, lastId)) return read + 1n;
  return stream.entriesAdded === 0n ? read : entriesUpTo(stream, id);
}

/** The number of entries that were not delivered yet. Undefined if nobody knows. */
export function lagOf(
  stream: StreamExtent,
  lastId: StreamId,
  entriesRead: bigint | undefined,
): bigint | undefined {
  if (stream.length === 0) return 0n;
  const read =
    entriesRead !== undefined && !mayLackEntries(stream, lastId) ? entriesRead : entriesUpTo(stream, lastId);
  return read === undefined ? undefined : stream.entriesAdded - read;
}
