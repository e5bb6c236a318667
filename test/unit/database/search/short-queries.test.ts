// Queries on the node's thread, which borrow the connection of a search thread.
import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseDefinition, parseSearch } from "../../../../src/database/search/index";
import { decodeHits } from "../../../../src/database/search/results/hits";
import { searchBudget } from "../../../../src/database/search/threads/budget";
import { Engine, runJob } from "../../../../src/database/search/threads/engine";
import type { QueryJob } from "../../../../src/database/search/threads/engine";
import { ShortQueries } from "../../../../src/database/search/threads/short-queries";
import { blobOf } from "./plain-model";

const BUDGET = searchBudget(0);
const SCHEMA = "SCHEMA t TEXT v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2";
const STORE = { store: 1, keptFreeBytes: 0 };

let directory: string;
let engine: Engine;
let shortQueries: ShortQueries;
let loans: number;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "basalt-search-"));
  engine = new Engine(BUDGET);
  // A busy machine must not end these queries.
  shortQueries = new ShortQueries(BUDGET, 60_000);
  loans = 0;
  engine.open({ ...STORE, definition: parseDefinition(SCHEMA.split(" ")), directory });
});

afterEach(() => {
  engine.close({ store: 1, deleted: directory });
  rmSync(directory, { recursive: true, force: true });
});

function write(first: number, count: number, more = ""): void {
  const documents = Array.from({ length: count }, (_, at) => ({
    key: String(first + at),
    dueMs: 0,
    found: [[`all own${first + at} ${more}`], [blobOf([at])]],
  }));
  shortQueries.notice("update", STORE);
  engine.update({ ...STORE, documents, progress: "" });
}

function jobOf(words: readonly string[]): QueryJob {
  return { store: 1, words, timeoutMs: 60_000, synonyms: [], hiddenSlots: [], readable: undefined };
}

/** The number of matches, or undefined if the query is left to the thread. */
function atOnce(...words: string[]): number | undefined {
  const hits = shortQueries.search(jobOf(words), parseSearch(words), (store, done) => {
    loans++;
    done(engine.lend({ store }));
  });
  return hits?.total;
}

test("a store is borrowed at its second query, and again after each change", () => {
  write(0, 20);
  expect([atOnce("all"), atOnce("all"), atOnce("own7"), loans]).toEqual([undefined, 20, 1, 1]);
  write(20, 5);
  expect([atOnce("all"), atOnce("all"), atOnce("*"), loans]).toEqual([undefined, 25, 25, 2]);
});

test("mistakes, vectors, long commands and closed stores are left to the thread", () => {
  write(0, 20);
  atOnce("all");
  for (const words of [
    ["@none:x"],
    ["*=>[KNN 1 @v $v]", "PARAMS", "2", "v", blobOf([0])],
    ["all ".repeat(300)],
  ])
    expect([atOnce(...words), atOnce("all")]).toEqual([undefined, 20]);
  shortQueries.notice("close", STORE);
  engine.close({ store: 1 });
  expect(atOnce("all")).toBeUndefined();
});

test("after failures in a row, ever more queries are not tried", () => {
  write(0, 20);
  for (const query of ["all", "@none:x", "@none:x"]) atOnce(query);
  expect([atOnce("all"), atOnce("all")]).toEqual([undefined, 20]);
});

test("a query with many postings is left to the thread, unless a rare word lets it skip them", () => {
  write(0, 1000);
  atOnce("all");
  const common = "all ".repeat(30);
  expect([atOnce(common), atOnce(`${common} own7`), atOnce("all all")]).toEqual([undefined, 1, 1000]);
});

test("a large value is not sorted on the node's thread", () => {
  write(0, 2, "word ".repeat(300_000));
  atOnce("all");
  expect([atOnce("all"), atOnce("all", "SORTBY", "t")]).toEqual([2, undefined]);
});

test("the thread hears of the pages that short queries have cached", () => {
  write(0, 1500, "x".repeat(3000));
  engine.stores.get(1).releaseMemory();
  atOnce("all");
  for (let key = 0; key < 1500; key++) expect(atOnce(`own${key}`, "SORTBY", "t")).toBe(1);
  expect(loans).toBeGreaterThan(1);
});

test.each(["index.sqlite", "index.sqlite-wal"])("a page that %s cannot give ends no transaction", (name) => {
  write(0, 500);
  if (name === "index.sqlite") engine.chore({ ...STORE, isIdle: true });
  engine.stores.get(1).releaseMemory();
  const path = join(directory, name);
  const bytes = readFileSync(path);
  truncateSync(path);
  expect([atOnce("all"), atOnce("all"), loans > 0]).toEqual([undefined, undefined, true]);
  writeFileSync(path, bytes);
  write(500, 1);
  const { output } = runJob(engine, "search", jobOf(["all"])) as { output: string };
  expect(decodeHits(output).total).toBe(501);
});
