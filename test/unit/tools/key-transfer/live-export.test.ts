// The parts of a live export that need no server.
import { ChangedKeys } from "../../../../src/tools/key-transfer/export/changed-keys";
import { ENTRIES_A_READ, entriesIn } from "../../../../src/tools/key-transfer/export/export-feed";
import { markerText, checkpointIn } from "../../../../src/tools/key-transfer/export/marker";
import { recipientWith } from "../../../../src/tools/key-transfer/export/redis-recipient";
import type { Abilities } from "../../../../src/tools/key-transfer/export/redis-recipient";
import { EXPORT } from "../../cli/transfer-commands";
import {
  FIELD_EXPIRY_VERSION,
  RdbInput,
  RdbOutput,
  RdbType,
  elementPages,
  payloadOf,
  writeExpiringHash,
} from "../../../../src/formats/rdb/index";
import type { KeyRecord } from "../../../../src/formats/rdb/index";
import { Mirror } from "../../../../src/tools/key-transfer/export/mirror";
import { ExportReport } from "../../../../src/tools/key-transfer/export/export-report";
import { ReplyError } from "../../../../src/formats/resp/index";
import { runnerOf } from "../../cli/runner";

describe("the marker", () => {
  const feed = "export-5d41402abc4b";
  test.each([
    [
      `1 ${feed} 1798113600000-512 14,15 7340032 9f3a07c1`,
      {
        feed,
        position: "1798113600000-512",
        uncopied: [14, 15],
        cursor: "7340032",
        run: "9f3a07c1",
        map: "",
      },
    ],
    [
      `1 ${feed} 0-0 - 0 00000001 3,0 4,1`,
      { feed, position: "0-0", uncopied: [], cursor: "0", run: "00000001", map: "3,0 4,1" },
    ],
  ])("%s is written and read", (text, place) => {
    expect([markerText(place), checkpointIn(text)]).toEqual([text, place]);
  });

  test.each([null, "hello", `2 ${feed} 0-0 - 0 00000001`])("%s is no place", (value) => {
    expect(checkpointIn(value)).toBeUndefined();
  });
});

describe("changed keys", () => {
  test("a key is copied once for many changes, and the same name in two databases is two keys", () => {
    const keys = new ChangedKeys();
    keys.add(0, "a", "1-1");
    keys.add(0, "a", "1-2");
    keys.add(3, "a", "1-3");
    expect(keys.oldest).toBe("1-1");
    expect([...keys.takeDue(0)]).toEqual([
      [0, ["a"]],
      [3, ["a"]],
    ]);
    expect(keys.oldest).toBeUndefined();
  });

  test("a large key rests and holds the position back, while other keys pass it", () => {
    const keys = new ChangedKeys();
    keys.noteCopy(0, "large", 5_000_000, 100);
    keys.noteCopy(0, "small", 100, 100);
    keys.add(0, "large", "1-1");
    keys.add(0, "small", "1-2");
    keys.add(0, "large", "1-3");
    expect([...keys.takeDue(5099)]).toEqual([[0, ["small"]]]);
    expect(keys.oldest).toBe("1-1");
    expect([...keys.takeDue(5100)]).toEqual([[0, ["large"]]]);
  });

  test("long names fill the list early, and taking them makes room", () => {
    const keys = new ChangedKeys();
    let added = 0;
    while (!keys.isFull) keys.add(0, String(added++).padEnd(65_536), "1-1");
    expect(added).toBe(256);
    keys.takeDue(0);
    expect(keys.isFull).toBe(false);
  });
});

describe("entries of the feed", () => {
  const set = ["key", "k", "db", "2", "event", "set"];

  test.each([
    ["5-8", set, { kind: "key", database: 2, name: "k" }],
    ["5-8", ["key", "db", "db", "1", "event", "flushall"], { kind: "key", database: 1, name: "db" }],
    ["5-8", ["event", "flushall"], { kind: "databases", databases: undefined }],
    ["5-8", ["event", "flushdb", "db", "4"], { kind: "databases", databases: [4] }],
    ["5-8", ["event", "swapdb", "db", "4", "other", "0"], { kind: "databases", databases: [4, 0] }],
    ["5-9", set, { kind: "gap", sentence: expect.stringContaining("trimmed") }],
    [
      "5-1",
      ["event", "gap", "reason", "deleted"],
      { kind: "gap", sentence: expect.stringContaining("deleted") },
    ],
    ["5-9", ["event", "gap", "reason", "restored"], { kind: "restored" }],
    ["5-3", set, { kind: "restored" }],
  ])("after 4-7, %s with %j", (id, fields, event) => {
    expect(entriesIn([[id, fields]], "4-7")).toEqual([{ id, event }]);
  });

  test("an unknown event is not passed over", () => {
    expect(() => entriesIn([["5-1", ["event", "other"]]], "0-0")).toThrow("unknown event other");
  });
});

describe("a hash whose fields can expire", () => {
  function adapted(expiryMs: number, abilities: Pick<Abilities, "isOlder" | "fieldExpiries">): unknown {
    const output = new RdbOutput(false);
    output.byte(RdbType.hashWithExpiries);
    const write = writeExpiringHash(output, 2, 1);
    write("lasting", "1", 0);
    write("other", "2", expiryMs);
    const given: KeyRecord = {
      database: 0,
      name: "h",
      expiryMs: 0,
      ...payloadOf([output.take()], FIELD_EXPIRY_VERSION),
    };
    const key = recipientWith({ ...abilities, moduleTypes: [], maxArgumentBytes: Infinity }).adapt(given);
    if (typeof key === "string") return key;
    const [page] = elementPages(new RdbInput(key.payload, 1), key.type);
    expect(page!.strings).toEqual(["lasting", "1", "other", "2"]);
    return { byte: key.payload[0], version: key.payload.at(-10), expiries: page!.expiries };
  }

  test("gets the form of each server", () => {
    expect(adapted(77, { isOlder: false, fieldExpiries: "redis" })).toEqual({
      byte: 24,
      version: 12,
      expiries: [0, 77],
    });
    expect(adapted(77, { isOlder: false, fieldExpiries: "valkey" })).toEqual({
      byte: 22,
      version: 80,
      expiries: [0, 77],
    });
    expect(adapted(0, { isOlder: true, fieldExpiries: "none" })).toEqual({
      byte: 4,
      version: 9,
      expiries: [],
    });
  });

  test("never loses a time to live", () => {
    expect(adapted(77, { isOlder: false, fieldExpiries: "none" })).toMatch(/fields expire/);
  });
});

test.each([
  [["dump.rdb", "--follow"], "--follow needs the address"],
  [["dump.rdb", "--check"], "--check needs the address"],
  [["dump.rdb", "--database-map", "1:0"], "--database-map needs the address"],
  [["dump.rdb", "--leave-out", "tables,keys"], "some of tables,ordered-keys"],
])("export %j is refused", async (words, complaint) => {
  let printed = "";
  const print = (text: string): void => {
    printed += text;
  };
  const code = await runnerOf("export", EXPORT)([...words, "--server", "127.0.0.1:0"], {
    environment: {},
    print,
    complain: print,
  });
  expect([code === 0, printed]).toEqual([false, expect.stringContaining(complaint)]);
});

test("an export that cannot keep up says how far it is behind, and that it may not trim the feed", async () => {
  const said: string[] = [];
  const progress = {
    say: (text: string) => said.push(text),
    show: (_: unknown, text: () => string) => said.push(text()),
  };
  const entries = Array(ENTRIES_A_READ).fill({
    id: `${Date.now() - 7_200_000}-5`,
    event: { kind: "mark", text: "" },
  }) as object[];
  const parts = {
    feed: { exists: () => true, read: () => entries, trimming: () => [] },
    source: {
      dataLimit: () => 1000,
      libraries: () => [],
      trim: (_: unknown, refused: (error: ReplyError) => void) => refused(new ReplyError("NOPERM")),
    },
    target: { replaceLibraries: () => [], evictions: () => 0, settle: () => [], note: jest.fn() },
    report: new ExportReport(progress as never),
  };
  await new Mirror(parts as never, checkpointIn("1 export-5d41402abc4b 0-0 - 0 00000001")!).round();
  expect(said.slice(1)).toEqual([
    "Warning: the copied entries stay in the feed: NOPERM",
    expect.stringMatching(/^Following: .*, 2 ?h.* behind$/),
  ]);
});
