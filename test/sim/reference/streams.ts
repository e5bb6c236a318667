// The part of the sequential specification that concerns streams and their consumer groups. Like the rest, it was written from
// Redis's documentation and shares no code with src/. WATCH ignores changes of consumer groups.
// Consumers appear only with their pending entries, because a blocking read creates its consumer before it takes effect.
import { NIL, WRONG_TYPE, array, integer } from "./replies";
import type { Draft } from "./state";
import { LOWEST_ID, NEW_STREAM, compareIds, newId } from "./stream-value";
import type { ConsumerGroup, Delivery, StreamValue } from "./stream-value";

const NO_GROUP = "-NOGROUP";

type Run = (draft: Draft, words: readonly string[]) => string;

/** Runs a command on streams. Returns undefined if it is none. All words but data are upper case. */
export function runOnStream(draft: Draft, words: readonly string[]): string | undefined {
  return COMMANDS[words[0]!]?.(draft, words);
}

/**
 * Runs an XREAD or XREADGROUP that may have waited. The recorded reply tells: after a wait, the command returns only the entries
 * of the stream that was changed first. A wait for a consumer group also ends when the stream is gone.
 */
export function readAfterWait(
  draft: Draft,
  words: readonly string[],
  reply: string | undefined,
  readyKey: string | undefined,
): string {
  const { sources, start } = readingOf(words);
  if (reply === "-UNBLOCKED" && sources.some(({ key }) => draft.get(key)?.type !== "stream")) return reply;
  if (reply === NIL && words[0] === "XREAD") {
    // A key that got a value of another type during the wait does not end it.
    const streams = sources.filter(({ key }) => streamAt(draft, key) !== WRONG_TYPE);
    return read(draft, [
      ...words.slice(0, start),
      ...streams.map(({ key }) => key),
      ...streams.map(({ after }) => after),
    ]);
  }
  const served = sources.filter(({ key }) => reply?.includes(`[${key} [`) ?? key === readyKey);
  const [only] = served;
  const run =
    only === undefined || served.length > 1 ? words : [...words.slice(0, start), only.key, only.after];
  return runOnStream(draft, run)!;
}

/** Whether the command is an XREAD or XREADGROUP that waits if there are no entries. */
export function mayWaitForEntries(words: readonly string[]): boolean {
  return words[0]!.startsWith("XREAD") && words.includes("BLOCK");
}

function entryText([id, fields]: readonly [string, readonly string[]]): string {
  return array([id, array(fields)]);
}

/** The stream of a key, or the error to reply with. Undefined if the key does not exist. */
function streamAt(draft: Draft, key: string): StreamValue | typeof WRONG_TYPE | undefined {
  const value = draft.get(key);
  return value === undefined || value.type === "stream" ? value : WRONG_TYPE;
}

/** Changes the entries of a stream that exists. */
function onEntries(
  change: (draft: Draft, key: string, stream: StreamValue, rest: readonly string[]) => string,
): Run {
  return (draft, [, key, ...rest]) => {
    const stream = streamAt(draft, key!);
    if (stream === WRONG_TYPE) return WRONG_TYPE;
    return stream === undefined ? integer(0) : change(draft, key!, stream, rest);
  };
}

// ── Entries ─────────────────────────────────────────────────────────────────────────────────────────────────────────────

/** XADD key [MAXLEN count] id field value … */
function add(draft: Draft, [, key, ...rest]: readonly string[]): string {
  const old = streamAt(draft, key!);
  if (old === WRONG_TYPE) return WRONG_TYPE;
  const isTrimmed = rest[0] === "MAXLEN";
  const [wanted, ...fields] = isTrimmed ? rest.slice(2) : rest;
  const stream = old ?? NEW_STREAM;
  const id = newId(wanted!, stream.lastId, draft.nowMs);
  if (id === undefined) return "-ERR";
  const entries = [...stream.entries, [id, fields] as const];
  const first = isTrimmed ? Math.max(0, entries.length - Number(rest[1])) : 0;
  const entriesAdded = stream.entriesAdded + 1;
  draft.set(key!, { ...stream, entries: new Map(entries.slice(first)), lastId: id, entriesAdded });
  return id;
}

/** XADD key IDMP producer given-id * field value … The workload has so few given ids that an addition forgets all expired ones. */
function addOnce(draft: Draft, [, key, , producer, givenId, ...rest]: readonly string[]): string {
  const old = streamAt(draft, key!);
  if (old === WRONG_TYPE) return WRONG_TYPE;
  const live = new Map([...(old?.givenIds ?? [])].filter(([, id]) => parseInt(id) + 100_000 > draft.nowMs));
  const name = `${producer} ${givenId}`;
  if (live.has(name)) return live.get(name)!;
  const id = add(draft, ["XADD", key!, ...rest]);
  draft.set(key!, { ...(streamAt(draft, key!) as StreamValue), givenIds: live.set(name, id) });
  return id;
}

/** XRANGE key first + */
function range(draft: Draft, [, key, first]: readonly string[]): string {
  const stream = streamAt(draft, key!);
  if (stream === WRONG_TYPE) return WRONG_TYPE;
  const from = first === "-" ? LOWEST_ID : first!;
  const entries = [...(stream?.entries ?? [])].filter(([id]) => compareIds(id, from) >= 0);
  return array(entries.map(entryText));
}

/** XDEL key id … */
const remove = onEntries((draft, key, stream, ids) => {
  const entries = new Map(stream.entries);
  const removed = ids.filter((id) => entries.delete(id));
  if (removed.length === 0) return integer(0);
  const highestDeletedId = [stream.highestDeletedId, ...removed].sort(compareIds).at(-1)!;
  draft.set(key, { ...stream, entries, highestDeletedId });
  return integer(removed.length);
});

/** XTRIM key MAXLEN count, or XTRIM key MINID id */
const trim = onEntries((draft, key, stream, [strategy, threshold]) => {
  const all = [...stream.entries];
  const left =
    strategy === "MAXLEN"
      ? all.slice(Math.max(0, all.length - Number(threshold)))
      : all.filter(([id]) => compareIds(id, threshold!) >= 0);
  if (left.length < all.length) draft.set(key, { ...stream, entries: new Map(left) });
  return integer(all.length - left.length);
});

// ── Reading ─────────────────────────────────────────────────────────────────────────────────────────────────────────────

interface Reading {
  readonly sources: readonly { readonly key: string; readonly after: string }[];
  /** The position of the first key. */
  readonly start: number;
  /** The most entries of one stream. */
  readonly count: number;
}

function readingOf(words: readonly string[]): Reading {
  const start = words.indexOf("STREAMS") + 1;
  const keys = words.slice(start, start + (words.length - start) / 2);
  const countAt = words.indexOf("COUNT");
  return {
    sources: keys.map((key, at) => ({ key, after: words[start + keys.length + at]! })),
    start,
    count: countAt < 0 ? Infinity : Number(words[countAt + 1]),
  };
}

/** XREAD [COUNT count] [BLOCK ms] STREAMS key … id … */
function read(draft: Draft, words: readonly string[]): string {
  const { sources, count } = readingOf(words);
  const found: string[] = [];
  for (const { key, after } of sources) {
    const stream = streamAt(draft, key);
    if (stream === WRONG_TYPE) return WRONG_TYPE;
    const entries = entriesAfter(stream, after, count);
    if (entries.length > 0) found.push(array([key, array(entries.map(entryText))]));
  }
  return found.length === 0 ? NIL : array(found);
}

function entriesAfter(
  stream: StreamValue | undefined,
  after: string,
  count: number,
): [string, readonly string[]][] {
  return [...(stream?.entries ?? [])].filter(([id]) => compareIds(id, after) > 0).slice(0, count);
}

/** XREADGROUP GROUP group consumer [COUNT count] [BLOCK ms] [NOACK] STREAMS key … id … */
function readAsGroup(draft: Draft, words: readonly string[]): string {
  const [name, consumer] = words.slice(2) as [string, string];
  const { sources, count } = readingOf(words);
  const opened: { key: string; after: string; stream: StreamValue; group: ConsumerGroup }[] = [];
  for (const { key, after } of sources) {
    const stream = streamAt(draft, key);
    if (stream === WRONG_TYPE) return WRONG_TYPE;
    const group = stream?.groups.get(name);
    if (stream === undefined || group === undefined) return NO_GROUP;
    opened.push({ key, after, stream, group });
  }
  const found: string[] = [];
  for (const { key, after, stream, group } of opened) {
    const pending = new Map(group.pending);
    let { lastId } = group;
    let entries: string[];
    if (after === ">") {
      const delivered = entriesAfter(stream, lastId, count);
      if (delivered.length === 0) continue;
      lastId = delivered.at(-1)![0];
      const delivery = { consumer, atMs: draft.nowMs, count: 1 };
      if (!words.includes("NOACK")) for (const [id] of delivered) pending.set(id, delivery);
      entries = delivered.map(entryText);
    } else {
      entries = deliverAgain(stream, pending, { consumer, after, count, nowMs: draft.nowMs });
    }
    changeGroup(draft, key, name, { lastId, pending });
    found.push(array([key, array(entries)]));
  }
  return found.length === 0 ? NIL : array(found);
}

/** The entries that a consumer has not acknowledged. They count as delivered once more, unless they were deleted. */
function deliverAgain(
  { entries }: StreamValue,
  pending: Map<string, Delivery>,
  { consumer, after, count, nowMs }: { consumer: string; after: string; count: number; nowMs: number },
): string[] {
  const own = [...pending].filter(([id, each]) => each.consumer === consumer && compareIds(id, after) > 0);
  return own
    .sort(([one], [other]) => compareIds(one, other))
    .slice(0, count)
    .map(([id, delivery]) => {
      const fields = entries.get(id);
      if (fields === undefined) return array([id, NIL]);
      pending.set(id, { consumer, atMs: nowMs, count: delivery.count + 1 });
      return entryText([id, fields]);
    });
}

// ── Consumer groups ─────────────────────────────────────────────────────────────────────────────────────────────────────

function changeGroup(draft: Draft, key: string, name: string, group: ConsumerGroup | undefined): void {
  const stream = streamAt(draft, key);
  if (typeof stream !== "object") throw new Error(`${key} is a stream`);
  const groups = new Map(stream.groups);
  if (group === undefined) groups.delete(name);
  else groups.set(name, group);
  draft.amend(key, { ...stream, groups });
}

/** Works with a group. `without` is the reply if there is none. */
function onGroup(
  without: string,
  run: (draft: Draft, words: readonly string[], group: ConsumerGroup, stream: StreamValue) => string,
): Run {
  return (draft, words) => {
    const stream = streamAt(draft, words[1]!);
    if (stream === WRONG_TYPE) return WRONG_TYPE;
    const group = stream?.groups.get(words[2]!);
    return stream === undefined || group === undefined ? without : run(draft, words, group, stream);
  };
}

/** XACK key group id … */
const acknowledge = onGroup(integer(0), (draft, [, key, name, ...ids], group) => {
  const pending = new Map(group.pending);
  const count = ids.filter((id) => pending.delete(id)).length;
  if (count > 0) changeGroup(draft, key!, name!, { ...group, pending });
  return integer(count);
});

/** XNACK key group SILENT | FAIL IDS count id … */
const release = onGroup(NO_GROUP, (draft, [, key, name, mode, , , ...ids], group) => {
  const pending = new Map(group.pending);
  const released = ids.filter((id) => pending.has(id));
  for (const id of released) {
    const count = Math.max(0, pending.get(id)!.count - (mode === "SILENT" ? 1 : 0));
    pending.set(id, { consumer: "", atMs: 0, count });
  }
  if (released.length > 0) changeGroup(draft, key!, name!, { ...group, pending });
  return integer(released.length);
});

/** XDELEX key rule IDS count id …, or XACKDEL with the name of a group */
function removeByRule(
  draft: Draft,
  key: string,
  rule: string,
  ids: readonly string[],
  name?: string,
): string {
  if (streamAt(draft, key) === WRONG_TYPE) return WRONG_TYPE;
  const groups = (): ReadonlyMap<string, ConsumerGroup> =>
    (streamAt(draft, key) as StreamValue | undefined)?.groups ?? new Map();
  const isAcknowledged = (group: string, id: string): boolean =>
    acknowledge(draft, ["XACK", key, group, id]) === integer(1);
  const results = ids.map((id) => {
    if (name !== undefined && !isAcknowledged(name, id)) return -1;
    const isNeeded = ({ lastId, pending }: ConsumerGroup): boolean =>
      pending.has(id) || compareIds(lastId, id) < 0;
    if (rule === "ACKED" && [...groups().values()].some(isNeeded)) return 2;
    if (rule === "DELREF") for (const group of groups().keys()) isAcknowledged(group, id);
    return remove(draft, ["XDEL", key, id]) === integer(1) || name !== undefined ? 1 : -1;
  });
  return array(results.map(String));
}

/** XPENDING key group */
const summarize = onGroup(NO_GROUP, (_draft, _words, { pending }) => {
  if (pending.size === 0) return array(["0", NIL, NIL, NIL]);
  const ids = [...pending.keys()].sort(compareIds);
  const counts = new Map<string, number>();
  for (const { consumer } of pending.values()) counts.set(consumer, (counts.get(consumer) ?? 0) + 1);
  counts.delete("");
  const consumers = [...counts].sort(([one], [other]) => (one < other ? -1 : 1));
  const shares = consumers.map(([consumer, count]) => array([consumer, String(count)]));
  return array([String(pending.size), ids[0]!, ids.at(-1)!, array(shares)]);
});

/** XCLAIM key group consumer 0 id … */
const claim = onGroup(NO_GROUP, (draft, [, key, name, consumer, , ...ids], group, { entries }) => {
  const pending = new Map(group.pending);
  const claimed: string[] = [];
  for (const id of ids) {
    const old = pending.get(id);
    const fields = entries.get(id);
    if (old === undefined) continue;
    if (fields === undefined) {
      pending.delete(id);
      continue;
    }
    pending.set(id, { consumer: consumer!, atMs: draft.nowMs, count: old.count + 1 });
    claimed.push(entryText([id, fields]));
  }
  changeGroup(draft, key!, name!, { ...group, pending });
  return array(claimed);
});

/** XGROUP CREATE key group id [MKSTREAM], or XGROUP DESTROY key group */
function changeGroups(draft: Draft, [, change, key, name, id, makesStream]: readonly string[]): string {
  const stream = streamAt(draft, key!);
  if (stream === WRONG_TYPE) return WRONG_TYPE;
  if (stream === undefined && makesStream === undefined) return "-ERR";
  const old = stream?.groups.get(name!);
  if (change === "DESTROY") {
    if (old !== undefined) changeGroup(draft, key!, name!, undefined);
    return integer(old === undefined ? 0 : 1);
  }
  if (old !== undefined) return "-BUSYGROUP";
  if (stream === undefined) draft.set(key!, NEW_STREAM);
  const lastId = id === "$" ? (stream?.lastId ?? LOWEST_ID) : id!;
  changeGroup(draft, key!, name!, { lastId, pending: new Map() });
  return "OK";
}

const COMMANDS: Readonly<Record<string, Run>> = {
  XADD: (draft, words) => (words[2] === "IDMP" ? addOnce : add)(draft, words),
  XNACK: release,
  XLEN: onEntries((_draft, _key, { entries }) => integer(entries.size)),
  XRANGE: range,
  XDEL: remove,
  XDELEX: (draft, [, key, rule, , , ...ids]) => removeByRule(draft, key!, rule!, ids),
  XACKDEL: (draft, [, key, name, rule, , , ...ids]) => removeByRule(draft, key!, rule!, ids, name),
  XTRIM: trim,
  XREAD: read,
  XREADGROUP: readAsGroup,
  XACK: acknowledge,
  XPENDING: summarize,
  XCLAIM: claim,
  XGROUP: changeGroups,
};
