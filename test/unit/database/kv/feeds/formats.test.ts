// The rows and messages of feeds, against vectors that another program has written.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { deliveryOperation } from "../../../../../src/protocols/redis/feeds/delivery";
import { FEED_STATE, stateKey } from "../../../../../src/protocols/redis/feeds/feed-state";
import { u64String } from "../../../../../src/protocols/redis/commands/streams/stream-ids";
import { bytesOf } from "../../../../../src/base/primitives/index";
import { NOTES, NOTES_ROW } from "../../../../../src/database/kv/feeds/changes";
import type { KeyChange } from "../../../../../src/database/kv/feeds/changes";
import { EntryEncoder } from "../../../../../src/database/kv/feeds/entry-encoder";
import { FEED_LIST_ROW, FeedList } from "../../../../../src/database/kv/feeds/feed-list";
import { Outbox } from "../../../../../src/database/kv/feeds/outbox";
import {
  HEAD,
  STRANDED,
  STRANDED_ROW,
  decodeRecord,
  encodeRecord,
} from "../../../../../src/database/kv/feeds/outbox-rows";
import { packStrings, versionBytes } from "../../../../../src/storage/engine/index";
import { textOf, vectorsFolder } from "../../../vectors";

const HEX = JSON.parse(readFileSync(join(vectorsFolder(), "feeds.json"), "utf8")) as Record<string, string>;
const vector = (name: string): string => textOf(HEX[name]!);

const TIME = 1_700_000_000_500;
const [id, version] = [versionBytes(1_700_000_000_000, 1), versionBytes(1_700_000_000_000, 2)];
const definition = {
  id,
  restores: 1,
  name: "users",
  match: "user:*",
  valueBytes: 4096,
  keepMs: 86_400_000,
  maxBytes: 2 ** 28,
};
const list = new FeedList(version, [definition]);
const feed = list.feeds[0]!;
const change: KeyChange = {
  kind: "key",
  database: 3,
  key: "user:7",
  event: "set",
  type: "string",
  expiryMs: 1_800_000_000_000,
  value: "Ada",
};
const fields = packStrings(["event", "flushall"]);

test("the definitions", () => {
  expect([FEED_LIST_ROW, list.encode()]).toEqual([vector("listKey"), vector("list")]);
  expect(FeedList.decode(vector("list")).definitions).toEqual([definition]);
});

test("an outbox writes a change as a record, and then its head", () => {
  const rows: string[][] = [];
  const scope = { nowMs: TIME, rows: { put: (...row: string[]) => void rows.push(row) } };
  const outbox = new Outbox(feed, scope, HEAD.encode({ start: 300, end: 300, isOverflowing: false }));
  outbox.add(change, new EntryEncoder());
  outbox.seal();
  expect(rows).toEqual([["recordKey", "entries"].map(vector), ["headKey", "head"].map(vector)]);
});

test.each([
  { kind: "barrier", name: "n0", groups: [1, 5], fields },
  { kind: "after", group: 5, position: 70_000 },
  { kind: "gap" },
] as const)("the record $kind", (body) => {
  expect(encodeRecord(body, TIME)).toBe(vector(body.kind));
  expect(decodeRecord(vector(body.kind))).toEqual({ ...body, timeMs: TIME });
});

test("stranded streams, and the notes of a transaction", () => {
  expect([STRANDED_ROW, STRANDED.encode(16)]).toEqual([vector("strandedKey"), vector("stranded")]);
  const notes = {
    version,
    changes: [change, { kind: "barrier", feed: "", fields }, { kind: "gap" }],
  } as const;
  expect([NOTES_ROW, NOTES.encode(notes)]).toEqual([vector("notesKey"), vector("notes")]);
  expect(NOTES.decode(vector("notes"))).toEqual(notes);
});

test("the state beside a stream", () => {
  const lastId = u64String(TIME) + u64String(9);
  const state = {
    feed: id,
    restores: 1,
    entries: 9,
    lastId,
    firstMs: TIME - 100,
    gaps: 2,
    lastGapMs: TIME - 50,
    sources: [{ group: 5, cursor: 300, barrier: "n0", barrierEnd: 340 }],
    runs: [{ lastId, bytes: 900 }],
  };
  expect([stateKey(feed), FEED_STATE.encode(state)]).toEqual([vector("stateKey"), vector("state")]);
  expect(FEED_STATE.decode(vector("state"))).toEqual(state);
});

test("a delivery and its answer", () => {
  const { codec } = deliveryOperation({
    isRemoved: () => false,
    lacks: () => false,
    recoveredMs: () => 0,
    limitsOf: () => definition,
  });
  const clock = { ms: TIME, counter: 4 };
  const delivery = {
    feed: id,
    stream: feed.stream,
    clock,
    group: 5,
    start: 300,
    records: [vector("entries")],
  };
  expect(codec.encodeInput(delivery)).toEqual(bytesOf(vector("delivery")));
  expect(codec.decodeInput(bytesOf(vector("delivery")))).toEqual(delivery);
  expect(codec.encodeOutput({ clock, cursor: 340 })).toEqual(bytesOf(vector("receipt")));
});

test.each([
  ["list", (row: string): unknown => FeedList.decode(row)],
  ["after", decodeRecord],
  ["state", (row: string): unknown => FEED_STATE.decode(row)],
])("a row of the kind %s that is cut or has another format is damaged", (name, decode) => {
  for (const row of [vector(name).slice(0, -1), `\x02${vector(name).slice(1)}`])
    expect(() => decode(row)).toThrow(expect.objectContaining({ code: "CORRUPT_ROW" }) as Error);
});
