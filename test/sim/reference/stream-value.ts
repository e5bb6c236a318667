// The streams of the sequential specification: their values, and their ids. Ids are texts, as clients see them ("5-0").

/** An entry that was delivered but not acknowledged. */
export interface Delivery {
  /** Empty after XNACK. */
  readonly consumer: string;
  readonly atMs: number;
  readonly count: number;
}

export interface ConsumerGroup {
  /** The last entry that was delivered. */
  readonly lastId: string;
  /** By the ids of the entries. */
  readonly pending: ReadonlyMap<string, Delivery>;
}

export interface StreamValue {
  readonly type: "stream";
  /** The fields and values of each entry, in the order of the ids. */
  readonly entries: ReadonlyMap<string, readonly string[]>;
  readonly lastId: string;
  /** The highest id that XDEL has removed. */
  readonly highestDeletedId: string;
  /** How many entries the stream has ever had. */
  readonly entriesAdded: number;
  readonly groups: ReadonlyMap<string, ConsumerGroup>;
  /** The ids of the entries that were added with IDMP, by "producer given-id". */
  readonly givenIds?: ReadonlyMap<string, string>;
  readonly expiryMs: number;
}

export const LOWEST_ID = "0-0";

export const NEW_STREAM: StreamValue = {
  type: "stream",
  entries: new Map(),
  lastId: LOWEST_ID,
  highestDeletedId: LOWEST_ID,
  entriesAdded: 0,
  groups: new Map(),
  expiryMs: 0,
};

/** Less than 0 if `one` is the lower id. */
export function compareIds(one: string, other: string): number {
  const [[ms, count], [otherMs, otherCount]] = [partsOf(one), partsOf(other)];
  return ms - otherMs || count - otherCount;
}

function partsOf(id: string): [ms: number, count: number] {
  const dash = id.indexOf("-");
  return [Number(id.slice(0, dash)), Number(id.slice(dash + 1))];
}

/** The id of a new entry. `wanted` is "*", "ms-*" or an id. Undefined if it is not above `lastId`. */
export function newId(wanted: string, lastId: string, nowMs: number): string | undefined {
  const [lastMs, lastCount] = partsOf(lastId);
  const next = `${lastMs}-${lastCount + 1}`;
  if (wanted === "*") return nowMs > lastMs ? `${nowMs}-0` : next;
  if (!wanted.endsWith("-*")) return compareIds(wanted, lastId) > 0 ? wanted : undefined;
  const ms = Number(wanted.slice(0, -2));
  if (ms > lastMs) return `${ms}-0`;
  return ms === lastMs ? next : undefined;
}

/** Returns the same text for equal streams, and different texts for different ones. */
export function streamText(stream: StreamValue): string {
  const { expiryMs, lastId, highestDeletedId, entriesAdded, entries, groups } = stream;
  const written = [...entries].map(([id, fields]) => `${id}:${fields.join(",")}`);
  const facts = `stream${expiryMs} to ${lastId}, deleted to ${highestDeletedId}, added ${entriesAdded}`;
  const given = [...(stream.givenIds ?? [])].map(([name, id]) => `${name}=${id}`).sort();
  return [facts, ...written, ...given, ...[...groups].map(groupText).sort()].join(" ");
}

function groupText([name, { lastId, pending }]: readonly [string, ConsumerGroup]): string {
  const deliveries = [...pending].map(
    ([id, { consumer, atMs, count }]) => `${id}>${consumer}@${atMs}x${count}`,
  );
  return `(group ${name} to ${lastId}: ${deliveries.sort().join(",")})`;
}
