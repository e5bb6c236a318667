// The jobs of a search thread, with real files: snapshots for slow queries, saved graphs, and bounds.
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import os, { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { searchAddon } from "../../../../src/storage/addon/index";
import { SeededRandom } from "../../../../src/base/primitives/index";
import { parseDefinition } from "../../../../src/database/search/index";
import { decodeHits } from "../../../../src/database/search/results/hits";
import { searchBudget } from "../../../../src/database/search/threads/budget";
import { Engine, runJob } from "../../../../src/database/search/threads/engine";
import type { JobName, Slow, StoreStatus } from "../../../../src/database/search/threads/engine";
import { vectorsFolder } from "../../vectors";
import { blobOf } from "./plain-model";

const GRAPH = "v VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2";
const NEAREST = ["*=>[KNN 3 @v $v HYBRID_POLICY BATCHES]", "PARAMS", "2", "v", blobOf([0])];
const BUDGET = searchBudget(0);
const JOB = { store: 1, timeoutMs: 60_000, synonyms: [], hiddenSlots: [], readable: undefined };

let directory: string;
let engine: Engine;

beforeEach(() => {
  // Several threads would build another graph in each run, and a search in a graph is approximate.
  jest.spyOn(os, "availableParallelism").mockReturnValue(1);
  directory = mkdtempSync(join(tmpdir(), "basalt-search-"));
});

afterEach(() => {
  engine.close({ store: 1, deleted: directory });
  rmSync(directory, { recursive: true, force: true });
});

/** Returns what was wrong with the files. */
function open(schema: string, turnMs = Infinity): string | undefined {
  engine = new Engine(BUDGET, turnMs);
  const definition = parseDefinition(`SCHEMA ${schema}`.split(" "));
  const opened = runJob(engine, "open", { store: 1, keptFreeBytes: 0, definition, directory });
  return "output" in opened
    ? (opened.output as { problem?: string }).problem
    : (opened as { message: string }).message;
}

/** Writes the keys from `first` on. A key without a value is deleted. */
function write(first: number, count: number, valueOf?: (key: number) => string): void {
  const documents = Array.from({ length: count }, (_, at) => ({
    key: String(first + at),
    dueMs: 0,
    ...(valueOf && { found: [[valueOf(first + at)]] }),
  }));
  engine.update({ store: 1, keptFreeBytes: 0, documents, progress: "" });
}

/** Returns the status after the last one. */
function doChores(): StoreStatus {
  for (;;) {
    const status = engine.chore({ store: 1, keptFreeBytes: 0, isIdle: true });
    if (!status.hasMore) return status;
  }
}

function fileNamed(start: string): string {
  return join(
    directory,
    readdirSync(directory).find((name) => name.startsWith(start))!,
  );
}

function flipBit(path: string, at: number): void {
  const bytes = readFileSync(path);
  bytes[at]! ^= 0x10;
  writeFileSync(path, bytes);
}

function ask(name: JobName, words: readonly string[], more: object = {}): unknown {
  return runJob(engine, name, { ...JOB, words, ...more });
}

function keysOf(outcome: unknown): string[] {
  return decodeHits((outcome as { output: string }).output).hits.map(({ key }) => key);
}

test("a slow query finds the neighbours that were replaced after it began", () => {
  open(GRAPH, 0);
  write(0, 50, (key) => blobOf([key]));
  const { snapshot } = ask("search", NEAREST) as Slow;
  write(0, 2, (key) => blobOf([key + 0.5]));
  expect(keysOf(runJob(new Engine(BUDGET), "search", { ...JOB, words: NEAREST, snapshot }))).toEqual([
    "0",
    "1",
    "2",
  ]);
  engine.release(snapshot!);
});

test("a graph is saved and loaded when it is empty, and at each step of a renewal", () => {
  const reopen = (): void => {
    engine.close({ store: 1 });
    open(GRAPH);
  };
  open(GRAPH);
  write(0, 300, (key) => blobOf([key]));
  for (let first = 0; first < 300; first += 50) {
    expect(keysOf(ask("search", NEAREST))).toEqual([first, first + 1, first + 2].map(String));
    write(first, 50);
    engine.chore({ store: 1, keptFreeBytes: 0, isIdle: false });
    reopen();
  }
  expect(keysOf(ask("search", NEAREST))).toEqual([]);
  write(7, 200, (key) => blobOf([key]));
  expect(keysOf(ask("search", NEAREST))).toEqual(["7", "8", "9"]);
});

test("a graph that has outlived its table is not used for later vectors", () => {
  open(GRAPH);
  write(0, 5, (key) => blobOf([key]));
  engine.close({ store: 1 });
  truncateSync(join(directory, "index.sqlite"));
  open(GRAPH);
  write(0, 5, (key) => blobOf([5 - key]));
  const crashed = engine;
  expect(keysOf(ask("search", NEAREST))).toEqual(["4", "3", "2"]);
  // The query has committed the table. The graph is not saved.
  open(GRAPH);
  expect(keysOf(ask("search", NEAREST))).toEqual(["4", "3", "2"]);
  crashed.close({ store: 1, deleted: directory });
});

test("a result that is too large for the node stays in the thread", () => {
  open("t TAG NOINDEX UNF");
  write(0, 1, () => "x".repeat(65 * 2 ** 20));
  expect(Object.keys(ask("search", ["*", "SORTBY", "t"]) as object)).toEqual(["code", "message"]);
});

test("the words of a query are bounded together with its fields", () => {
  open(Array.from({ length: 32 }, (_, at) => `t${at} TEXT`).join(" "));
  expect(ask("search", [`"${"x ".repeat(10_000)}"`])).toEqual({
    code: "SEARCH_REFUSED",
    message: expect.stringContaining("too many words") as string,
  });
});

test("FT.EXPLAIN ends with its timeout", () => {
  open("t TEXT");
  expect(ask("explain", ["x"], { timeoutMs: 0 })).toMatchObject({ code: "SEARCH_TIMEOUT" });
});

test("a slow query keeps its vectors while their file is renewed", () => {
  open(GRAPH, 0);
  write(0, 400, (key) => blobOf([key]));
  const { snapshot } = ask("search", NEAREST) as Slow;
  const before = fileNamed("vectors");
  write(0, 390);
  doChores();
  expect(fileNamed("vectors")).not.toBe(before);
  expect(keysOf(runJob(new Engine(BUDGET), "search", { ...JOB, words: NEAREST, snapshot }))).toEqual([
    "0",
    "1",
    "2",
  ]);
  engine.release(snapshot!);
});

test("vectors that the saved graph lacks are found before and after it has caught up", () => {
  open(GRAPH);
  write(100, 300, (key) => blobOf([key]));
  doChores();
  write(0, 100, (key) => blobOf([key]));
  ask("search", ["*"]);
  const crashed = `${directory}-crashed`;
  cpSync(directory, crashed, { recursive: true });
  engine.close({ store: 1, deleted: directory });
  directory = crashed;
  expect(open(GRAPH)).toBeUndefined();
  expect(keysOf(ask("search", NEAREST))).toEqual(["0", "1", "2"]);
  doChores();
  expect(keysOf(ask("search", NEAREST))).toEqual(["0", "1", "2"]);
});

test("a flipped bit in any page changes no answer", () => {
  const query = ["word", "SORTBY", "t", "LIMIT", "0", "500"];
  open("t TEXT");
  write(0, 300, (key) => `word other${key}`);
  const right = ask("search", query);
  engine.close({ store: 1 });
  const path = fileNamed("index.sqlite");
  const whole = readFileSync(path);
  let found = 0;
  for (let page = 0; page < whole.length / 4096; page++) {
    mkdirSync(directory, { recursive: true });
    writeFileSync(path, whole);
    flipBit(path, page * 4096 + 4000 - page);
    const outcome = open("t TEXT") === undefined ? ask("search", query) : { code: "SEARCH_DAMAGED" };
    if ((outcome as { code?: string }).code === "SEARCH_DAMAGED") found++;
    else expect(outcome).toEqual(right);
    engine.close({ store: 1, deleted: directory });
  }
  expect(found).toBeGreaterThan(8);
});

test.each([
  ["a flipped bit", (): void => flipBit(fileNamed("vectors"), 64), "checksum"],
  ["a missing file", (): void => rmSync(fileNamed("vectors")), "too short"],
])("%s of vectors empties the index, so that it is built again", (_, harm, problem) => {
  open(GRAPH);
  write(0, 5, (key) => blobOf([key]));
  engine.close({ store: 1 });
  harm();
  expect(open(GRAPH)).toContain(problem);
  expect(keysOf(ask("search", ["*"]))).toEqual([]);
});

test("the chores find a vector that is damaged while the index is open", () => {
  open(GRAPH);
  write(0, 5, (key) => blobOf([key]));
  flipBit(fileNamed("vectors"), 64);
  expect(() => doChores()).toThrow("checksum");
  expect(ask("search", NEAREST)).toMatchObject({ code: "SEARCH_CLOSED" });
});

test("a damaged graph is made again from the vectors", () => {
  open(GRAPH);
  write(0, 200, (key) => blobOf([key]));
  engine.close({ store: 1 });
  flipBit(fileNamed("graph"), 3000);
  expect(open(GRAPH)).toBeUndefined();
  expect(keysOf(ask("search", NEAREST))).toEqual(["0", "1", "2"]);
});

test("the files of format 2 are deleted, so that the index is built again", () => {
  writeFileSync(
    join(directory, "index.sqlite"),
    gunzipSync(readFileSync(join(vectorsFolder(), "search-format-2.sqlite.gz"))),
  );
  writeFileSync(join(directory, "graph-1-0123"), "");
  expect(open("t TEXT")).toBeDefined();
  expect(readdirSync(directory).filter((name) => !name.startsWith("index.sqlite"))).toEqual([]);
  write(0, 1, () => "word");
  expect(keysOf(ask("search", ["word"]))).toEqual(["0"]);
});

test("the files have the described format", () => {
  const { postings, vector } = JSON.parse(readFileSync(join(vectorsFolder(), "search.json"), "utf8")) as {
    postings: { texts: string[]; token: string; bytes: string };
    vector: { numbers: number[]; bytes: string };
  };
  open("t TEXT");
  write(0, postings.texts.length, (key) => postings.texts[key]!);
  engine.close({ store: 1 });
  const database = new (searchAddon().Database)(fileNamed("index.sqlite"));
  expect(database.rows("SELECT lower(hex(tail)) FROM terms WHERE token = ?", [postings.token])).toEqual([
    postings.bytes,
  ]);
  database.close();
  engine.close({ store: 1, deleted: directory });
  open("v VECTOR FLAT 6 TYPE INT8 DIM 2 DISTANCE_METRIC COSINE");
  write(0, 1, () => Buffer.from(vector.numbers).toString("latin1"));
  expect(readFileSync(fileNamed("vectors")).toString("hex")).toBe(vector.bytes);
});

test.each([
  ["t TEXT", (key: number): string => `word${key} `.repeat(100)],
  [
    "v VECTOR FLAT 6 TYPE FLOAT32 DIM 256 DISTANCE_METRIC L2",
    (key: number): string => blobOf(Array<number>(256).fill(key)),
  ],
])("the files of `%s` shrink after deletions", (schema, valueOf) => {
  open(schema);
  write(0, 2000, valueOf);
  const { diskBytes } = doChores();
  write(0, 1800);
  expect(doChores().diskBytes).toBeLessThan(diskBytes / 4);
  expect(
    readdirSync(directory).reduce((sum, name) => sum + statSync(join(directory, name)).size, 0),
  ).toBeLessThan(diskBytes / 4);
  expect(keysOf(ask("search", ["*", "LIMIT", "0", "999"]))).toHaveLength(200);
});

test("an update says when the disk has less room than must stay free", () => {
  open("t TEXT");
  const isShort = (keptFreeBytes: number): boolean =>
    engine.update({ store: 1, keptFreeBytes, documents: [], progress: "" }).isDiskShort;
  expect([isShort(0), isShort(2 ** 60), isShort(0)]).toEqual([false, true, false]);
});

test("the indexes of a thread share its memory", () => {
  engine = new Engine({ ...BUDGET, cacheBytes: 2 * 2 ** 20, unflushedBytes: 2 ** 18 });
  const definition = parseDefinition(["SCHEMA", "t", "TEXT"]);
  const stores = [1, 2, 3, 4, 5, 6];
  const documents = Array.from({ length: 300 }, (_, key) => ({
    key: String(key),
    dueMs: 0,
    found: [["x".repeat(3000)]],
  }));
  for (const store of stores) {
    runJob(engine, "open", {
      store,
      keptFreeBytes: 0,
      definition,
      directory: join(directory, String(store)),
    });
    runJob(engine, "update", { store, keptFreeBytes: 0, documents, progress: "" });
  }
  expect(stores.reduce((sum, store) => sum + engine.stores.get(store).cachedBytes, 0)).toBeLessThan(
    2.5 * 2 ** 20,
  );
  for (const store of stores)
    expect(keysOf(ask("search", ["*", "LIMIT", "0", "999"], { store }))).toHaveLength(300);
  for (const store of stores) engine.close({ store, deleted: directory });
});

test("a query that reads more than fits into memory is refused", () => {
  engine = new Engine({ ...BUDGET, workBytes: 3200 });
  engine.open({ store: 1, keptFreeBytes: 0, definition: parseDefinition(["SCHEMA", "t", "TAG"]), directory });
  write(0, 200, (key) => `all,own${key}`);
  expect(ask("search", ["@t:{all}"])).toMatchObject({
    code: "SEARCH_REFUSED",
    message: expect.stringContaining("--memory") as string,
  });
  // So these two do not read all postings of the common tag.
  expect(keysOf(ask("search", ["@t:{all} @t:{own7}"]))).toEqual(["7"]);
  expect(keysOf(ask("search", ["*", "SORTBY", "t", "DESC", "LIMIT", "0", "2"]))).toEqual(["99", "98"]);
});

test("a long document is indexed in parts, and replaced and removed in parts", () => {
  const long = (word: string): string =>
    `first ${Array.from({ length: 120_000 }, (_, at) => `${word}${at % 5000} often`).join(" ")} last`;
  const find = (...queries: string[]): string[] =>
    queries.map((query) => keysOf(ask("search", [query])).join());
  open("t TEXT");
  write(0, 2, (key) => (key === 0 ? long("old") : "often short"));
  expect(find('"first old0"', '"old4999 often last"', '"first last"', "often")).toEqual([
    "0",
    "0",
    "",
    "0,1",
  ]);
  write(0, 1, () => long("new"));
  expect(find("old7", '"new4999 often last"')).toEqual(["", "0"]);
  write(0, 1, () => "last");
  expect(find("new7", "often", "last")).toEqual(["", "1", "0"]);
});

test("postings stay right while their blocks are divided, emptied and filled again", () => {
  const random = new SeededRandom(1);
  const texts = new Map<number, readonly string[]>();
  open("t TEXT");
  for (let round = 0; round < 40; round++) {
    const [first, count] = [random.below(3000), random.between(1, 900)];
    const words = ["x", "y", "z", `w${round % 7}`].filter(() => random.chance(0.7));
    const deletes = words.length === 0 || random.chance(0.2);
    for (let key = first; key < first + count; key++)
      if (deletes) texts.delete(key);
      else
        texts.set(
          key,
          Array.from({ length: random.between(1, 6) }, () => random.pick(words)),
        );
    write(first, count, deletes ? undefined : (key) => texts.get(key)!.join(" "));
    if (random.chance(0.3)) continue;
    const rare = `w${random.below(7)}`;
    for (const [query, holds] of [
      ["x", (text) => text.includes("x")],
      [`y ${rare} -z`, (text) => text.includes("y") && text.includes(rare) && !text.includes("z")],
      [`"${rare} x"`, (text) => text.includes(`${rare} x`)],
    ] as [string, (text: string) => boolean][]) {
      const wanted = [...texts].filter(([, text]) => holds(text.join(" "))).map(([key]) => String(key));
      expect(keysOf(ask("search", [query, "LIMIT", "0", "9999", "DIALECT", "2"])).sort()).toEqual(
        wanted.sort(),
      );
    }
  }
});

test.each([1, 2, 5, 50])(
  "the graph finds the nearest vectors for a filter that one document of %d passes",
  (modulus) => {
    const random = new SeededRandom(modulus);
    const vector = (): string => blobOf(Array.from({ length: 4 }, () => random.fraction()));
    open("v VECTOR HNSW 10 TYPE FLOAT32 DIM 4 DISTANCE_METRIC L2 EF_CONSTRUCTION 32 EF_RUNTIME 20 n NUMERIC");
    const documents = Array.from({ length: 4000 }, (_, key) => ({
      key: `d${key}`,
      dueMs: 0,
      found: [[vector()], [String(key % modulus)]],
    }));
    engine.update({ store: 1, keptFreeBytes: 0, documents, progress: "" });
    let found = 0;
    for (let round = 0; round < 20; round++) {
      const parameters = ["PARAMS", "2", "v", vector()];
      const [near, exact] = ["", "HYBRID_POLICY ADHOC_BF"].map((policy) =>
        keysOf(ask("search", [`@n:[0 0]=>[KNN 10 @v $v ${policy}]`, ...parameters], { readable: ["d*"] })),
      );
      found += near!.filter((key) => exact!.includes(key)).length;
    }
    expect(found).toBeGreaterThan(190);
  },
);

test.each([0, 1])(
  "copies of a vector of %ds hide no other, and are all found, also after a restart and without the first",
  (number) => {
    const schema = "v VECTOR HNSW 10 TYPE FLOAT32 DIM 24 DISTANCE_METRIC L2 M 8 EF_CONSTRUCTION 64";
    const random = new SeededRandom(1);
    const vectors = Array.from({ length: 2000 }, (_, key) =>
      blobOf(Array.from({ length: 24 }, () => (key % 4 === 0 ? number : random.fraction() - 0.5))),
    );
    const nearest = (key: number, count: number): number[] =>
      keysOf(
        ask("search", [`*=>[KNN ${count} @v $v HYBRID_POLICY BATCHES]`, "PARAMS", "2", "v", vectors[key]!]),
      ).map(Number);
    const check = (firstCopy: number): void => {
      const others = Array.from({ length: 200 }, (_, at) => 4 * at + 101);
      expect(others.filter((key) => nearest(key, 1)[0] === key).length).toBeGreaterThan(194);
      const copies = [...vectors.keys()].filter((key) => key % 4 === 0 && key >= firstCopy);
      expect(nearest(0, copies.length).sort((one, other) => one - other)).toEqual(copies);
    };
    open(schema);
    write(0, vectors.length, (key) => vectors[key]!);
    check(0);
    write(0, 10);
    check(10);
    engine.close({ store: 1 });
    open(schema);
    check(10);
  },
);

test.each(["BM25", "TFIDF.DOCNORM", "DISMAX"])(
  "by %s, the best of one word are those of a list of all matches",
  (scorer) => {
    open("t TEXT");
    const random = new SeededRandom(1);
    const words = ["king", "kings", "kings", "kingly", "sing", "singing", "other", "rare"];
    write(0, 3000, () =>
      Array.from({ length: random.between(1, 40) }, () => words[random.below(random.between(1, 8))]).join(
        " ",
      ),
    );
    const search = (text: string, count: number): unknown =>
      decodeHits(engine.search({ ...JOB, words: [text, "SCORER", scorer, "LIMIT", "0", String(count)] }));
    for (const word of ["king", "kings", "singing", "other", "*ing", "absent"])
      for (const count of [1, 10, 5000]) expect(search(word, count)).toEqual(search(`${word} -none`, count));
  },
);
