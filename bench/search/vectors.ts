// Compares the vector search with Faiss's HNSW. The vectors are the images of Debian's package `dataset-fashion-mnist`.
//
// Faiss is called in its own process, while Basalt's times include the protocol and the writing of the index's files. Their queries take turns.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import type { Redis } from "ioredis";
import { BasaltError } from "../../src/base/primitives/index";
import { cpuUs, median, table, thousands } from "../harness/index";
import type { Cell, Report } from "../harness/index";
import { startPeer } from "./python-peer";
import { caughtUp } from "./writes";

const IMAGES = "/usr/share/datasets/fashion-mnist";
const PIXELS = 784;
const GRAPH = { links: 16, buildBreadth: 200, searchBreadth: 64 };
/** The filter keeps one vector of so many. */
const MODULUS = 100;
/** Both threads of a query need some thousands of runs until V8 has compiled their code. */
const PASSES = { warming: 10, timed: 9 };

export interface VectorRun {
  readonly python: string;
  readonly count: number;
  readonly queryCount: number;
  /** The server's. */
  readonly pid: number;
}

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

export async function compareVectors(
  report: Report,
  client: Redis,
  { python, count, queryCount, pid }: VectorRun,
): Promise<void> {
  if (!existsSync(IMAGES))
    throw new BasaltError("NOT_INSTALLED", "The package dataset-fashion-mnist is not installed.");
  const { links, buildBreadth, searchBreadth } = GRAPH;
  const peer = await startPeer(python, "with_faiss.py", "faiss-cpu", [
    IMAGES,
    count,
    queryCount,
    links,
    buildBreadth,
    searchBreadth,
    MODULUS,
  ]);
  const faiss = await peer.ask<FaissResult>();

  const vectors = imagesOf("train", count);
  for (let first = 0; first < count; first += 500)
    await Promise.all(
      vectors
        .slice(first, first + 500)
        .map((v, at) =>
          client.hset(`doc:${first + at}`, { v, state: "active", part: (first + at) % MODULUS }),
        ),
    );
  const graph = `TYPE FLOAT32 DIM ${PIXELS} DISTANCE_METRIC L2 M ${links} EF_CONSTRUCTION ${buildBreadth} EF_RUNTIME ${searchBreadth}`;
  const startMs = performance.now();
  await client.call("FT.CREATE", ...`i SCHEMA part TAG state TAG v VECTOR HNSW 12 ${graph}`.split(" "));
  await caughtUp(client);
  const buildMs = performance.now() - startMs;

  const queries = imagesOf("t10k", queryCount);
  const search = async (filter: string): Promise<[found: Neighbours, queryMs: number, cpuMs: number]> => {
    const cpuMs = (): number => cpuUs([pid]) / 1000;
    const [found, beganMs, usedMs]: [number[][], number, number] = [[], performance.now(), cpuMs()];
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
      found.push((reply as string[]).slice(1).map((key) => Number(key.slice("doc:".length))));
    }
    return [found, (performance.now() - beganMs) / queryCount, (cpuMs() - usedMs) / queryCount];
  };
  for (let pass = 0; pass < PASSES.warming; pass++) await search("*");
  const [own, cpu, others]: [number[], number[], number[]] = [[], [], []];
  for (let pass = 0; pass < PASSES.timed; pass++) {
    const [, queryMs, cpuMs] = await search("*");
    own.push(queryMs);
    cpu.push(cpuMs);
    others.push(await peer.ask<number>(null));
  }
  peer.end();
  const [[found], [filtered, filteredMs]] = [await search("*"), await search("@part:{0}")];
  const cpuWith = async (filter: string): Promise<number> => {
    const times: number[] = [];
    for (let pass = 0; pass < PASSES.timed; pass++) times.push((await search(filter))[2]);
    return median(times);
  };
  const allPass = await cpuWith("@state:{active}");
  await client.call("ACL", "SETUSER", "limited", "on", "nopass", "~doc:*", "+@all");
  await client.call("AUTH", "limited", "any");
  const limited = await cpuWith("*");
  await client.call("AUTH", "default", "any");
  const both = (one: number, other: number): Cell[] => [one, other, one / other];
  const rows = [
    ["recall of the nearest ten", recall(found, faiss.nearest), recall(faiss.found, faiss.nearest)],
    ["the build, s", ...both(buildMs / 1000, faiss.buildMs / 1000)],
    ["a query, ms", ...both(median(own), median(others))],
    ["the server's CPU time for it, ms", ...both(median(cpu), median(others))],
    ["the same with a filter that all pass", allPass],
    ["the same for a user with `~doc:*`", limited],
    ["with a filter that keeps 1 %: recall", recall(filtered, faiss.nearestFiltered)],
    ["such a query, ms", filteredMs],
  ];
  report.add(table([`${thousands(count)} vectors`, "Basalt", `Faiss ${faiss.version}`, "ratio"], rows));
  await client.flushall();
}
