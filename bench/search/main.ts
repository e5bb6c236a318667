// `npm run bench:search`: compares the vector search with Faiss's HNSW, and measures what an index costs a writer.
//
// The vectors are the images of Debian's package `dataset-fashion-mnist`. Faiss runs in Python: `pip install faiss-cpu`.
// Faiss is called in its own process, while Basalt's times include the protocol and the writing of the index's files. Their queries take turns.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { gunzipSync } from "node:zlib";
import { Redis } from "ioredis";
import { BasaltError } from "../../src/base/index";
import { Children } from "../children";
import { runProgram, say } from "../command-line";
import type { GivenOptions, ProgramHelp } from "../command-line";
import { diskDirectory } from "../measure/index";
import { thousands } from "../report/index";
import { ServerProcess, serverKinds } from "../servers/index";
import { median } from "../statistics";
import { caughtUp, compareWrites } from "./writes";

/** This file is compiled to build/bench/search/main.js. */
const ROOT = join(__dirname, "../../..");
const IMAGES = "/usr/share/datasets/fashion-mnist";
const PIXELS = 784;
const GRAPH = { links: 16, buildBreadth: 200, searchBreadth: 64 };
/** The filter keeps one vector of so many. */
const MODULUS = 100;
/** Both threads of a query need some thousands of runs until V8 has compiled their code. */
const PASSES = { warming: 10, timed: 9 };

const help = {
  command: "npm run bench:search",
  summary: "Compares the vector search with Faiss, and HSET with and without an index.",
  options: {
    part: { placeholder: "P", meaning: "vectors, writes or all", fallback: "all" },
    vectors: { placeholder: "N", meaning: "number of images in the index", fallback: "60000" },
    queries: { placeholder: "N", meaning: "number of queries", fallback: "1000" },
    seconds: { placeholder: "S", meaning: "duration of each turn of HSET", fallback: "6" },
    python: { placeholder: "FILE", meaning: "a Python that has faiss-cpu", fallback: "python3" },
  },
} as const satisfies ProgramHelp<string>;

type Options = GivenOptions<keyof typeof help.options>;
type Neighbours = readonly (readonly number[])[];

interface FaissResult extends Readonly<Record<"found" | "nearest" | "nearestFiltered", Neighbours>> {
  readonly version: string;
  readonly buildMs: number;
}

function imagesOf(name: string, length: number): Buffer[] {
  const pixels = gunzipSync(readFileSync(join(IMAGES, `${name}-images-idx3-ubyte.gz`))).subarray(16);
  return Array.from({ length }, (_, at) =>
    Buffer.from(new Float32Array(pixels.subarray(at * PIXELS, (at + 1) * PIXELS)).buffer),
  );
}

function recall(found: Neighbours, nearest: Neighbours): string {
  const right = found.flatMap((ids, at) => ids.filter((id) => nearest[at]!.includes(id)));
  return (right.length / nearest.flat().length).toFixed(4);
}

async function compareVectors(client: Redis, options: Options): Promise<void> {
  if (!existsSync(IMAGES))
    throw new BasaltError("NOT_INSTALLED", "The package dataset-fashion-mnist is not installed.");
  const [count, queryCount] = [
    options.integer("vectors", 1000, 60_000),
    options.integer("queries", 1, 10_000),
  ];
  const { links, buildBreadth, searchBreadth } = GRAPH;
  const words = [
    join(ROOT, "bench/search/with_faiss.py"),
    IMAGES,
    count,
    queryCount,
    links,
    buildBreadth,
    searchBreadth,
    MODULUS,
  ];
  // It ends with its input, also when this process dies.
  const python = spawn(options.text("python")!, words.map(String), { stdio: ["pipe", "pipe", "inherit"] });
  await once(python, "spawn");
  const lines = createInterface(python.stdout)[Symbol.asyncIterator]();
  const answer = async (): Promise<unknown> => {
    const line = await lines.next();
    if (line.done === true)
      throw new BasaltError("NOT_INSTALLED", "Python has failed. Does it have faiss-cpu?");
    return JSON.parse(line.value);
  };
  const faiss = (await answer()) as FaissResult;

  const vectors = imagesOf("train", count);
  for (let first = 0; first < count; first += 500)
    await Promise.all(
      vectors
        .slice(first, first + 500)
        .map((v, at) => client.hset(String(first + at), { v, part: (first + at) % MODULUS })),
    );
  const graph = `TYPE FLOAT32 DIM ${PIXELS} DISTANCE_METRIC L2 M ${links} EF_CONSTRUCTION ${buildBreadth} EF_RUNTIME ${searchBreadth}`;
  const startMs = performance.now();
  await client.call("FT.CREATE", ...`i SCHEMA part TAG v VECTOR HNSW 12 ${graph}`.split(" "));
  await caughtUp(client);
  const buildMs = performance.now() - startMs;

  const queries = imagesOf("t10k", queryCount);
  const search = async (filter: string): Promise<[found: Neighbours, queryMs: number]> => {
    const [found, beganMs]: [number[][], number] = [[], performance.now()];
    for (const query of queries) {
      const reply = await client.call(
        "FT.SEARCH",
        "i",
        `${filter}=>[KNN 10 @v $v]`,
        "NOCONTENT",
        "PARAMS",
        2,
        "v",
        query,
        "DIALECT",
        2,
      );
      found.push((reply as string[]).slice(1).map(Number));
    }
    return [found, (performance.now() - beganMs) / queryCount];
  };
  for (let pass = 0; pass < PASSES.warming; pass++) await search("*");
  const [own, others]: [number[], number[]] = [[], []];
  for (let pass = 0; pass < PASSES.timed; pass++) {
    own.push((await search("*"))[1]);
    python.stdin.write("\n");
    others.push((await answer()) as number);
  }
  python.stdin.end();
  const [[found], [filtered, filteredMs]] = [await search("*"), await search("@part:{0}")];
  const times = (one: number, other: number): string =>
    `${one.toFixed(2)} against ${other.toFixed(2)}, ${(one / other).toFixed(2)} ×`;
  say(`${thousands(count)} vectors, Basalt against Faiss ${faiss.version}`);
  say(
    `  recall of the nearest ten: ${recall(found, faiss.nearest)} against ${recall(faiss.found, faiss.nearest)}`,
  );
  say(`  seconds of the build: ${times(buildMs / 1000, faiss.buildMs / 1000)}`);
  say(`  milliseconds of a query: ${times(median(own), median(others))}`);
  say(
    `  with a filter that keeps 1 %: recall ${recall(filtered, faiss.nearestFiltered)}, ${filteredMs.toFixed(2)} ms`,
  );
  await client.flushall();
}

async function compare(options: Options): Promise<number> {
  const part = options.choice("part", ["vectors", "writes", "all"]);
  const { path } = diskDirectory([tmpdir(), join(ROOT, "data-bench")]);
  const children = new Children();
  children.stopOnSignals();
  const { port } = await children.started(
    ServerProcess.start(serverKinds(ROOT).basalt, path, children.environment),
  );
  const client = new Redis({ host: "127.0.0.1", port, protocol: 2 });
  try {
    if (part !== "writes") await compareVectors(client, options);
    if (part !== "vectors") await compareWrites(client, port, options.integer("seconds", 1, 3600));
  } finally {
    client.disconnect();
    await children.stop();
  }
  return 0;
}

runProgram(help, compare);
