// The jobs of a search thread, with real files: snapshots for slow queries, saved graphs, and bounds.
import { mkdtempSync, rmSync, truncateSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { decodeHits, parseDefinition } from "../../../src/search/index";
import type { JobName } from "../../../src/search/index";
import { Engine, runJob } from "../../../src/search/engine/engine";
import type { Slow } from "../../../src/search/engine/engine";
import { blobOf } from "./plain-model";

const GRAPH = "v VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2";
const NEAREST = ["*=>[KNN 3 @v $v HYBRID_POLICY BATCHES]", "PARAMS", "2", "v", blobOf([0])];
const JOB = { store: 1, timeoutMs: 60_000, synonyms: [], hiddenSlots: [], readable: undefined };

let directory: string;
let engine: Engine;

beforeEach(() => (directory = mkdtempSync(join(tmpdir(), "basalt-search-"))));

afterEach(() => {
  engine.close({ store: 1, deleted: directory });
  rmSync(directory, { recursive: true, force: true });
});

function open(schema: string, turnMs = Infinity): void {
  engine = new Engine(turnMs);
  engine.open({ store: 1, definition: parseDefinition(`SCHEMA ${schema}`.split(" ")), directory });
}

/** Writes the keys from `first` on. A key without a value is deleted. */
function write(first: number, count: number, valueOf?: (key: number) => string): void {
  const documents = Array.from({ length: count }, (_, at) => ({
    key: String(first + at),
    dueMs: 0,
    ...(valueOf && { found: [[valueOf(first + at)]] }),
  }));
  engine.update({ store: 1, documents, progress: "" });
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
  expect(keysOf(runJob(new Engine(), "search", { ...JOB, words: NEAREST, snapshot }))).toEqual([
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
  crashed.close({ store: 1 });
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
