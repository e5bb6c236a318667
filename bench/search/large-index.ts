// Indexes real documents with a vector each, under a limit for memory. It kills the server, and asks again after its start.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { Redis } from "ioredis";
import { BasaltError } from "../../src/base/primitives/index";
import { thousands } from "../harness/index";
import type { Report } from "../harness/index";
import { directoryBytes } from "../measure/index";
import type { ServerProcess } from "../servers/index";
import { Corpus, SCHEMA } from "./corpus";
import { timeOf } from "./text";

const DIMENSIONS = 384;
const QUERIES = 50;
const BROAD = 1000;
const SAMPLE_MS = 200;
const MIB = 2 ** 20;

/** Pages of mapped files do not count. */
function anonymousBytes(pid: number): number {
  return 1024 * Number(/^RssAnon:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "latin1"))?.[1] ?? 0);
}

/** Waits until the index has all documents. Returns the seconds since `startMs`. */
async function untilIndexed(client: Redis, documents: number, startMs: number): Promise<string> {
  for (;;) {
    try {
      const [count] = (await client.call("FT.SEARCH", "i", "*", "LIMIT", 0, 0, "TIMEOUT", 0)) as [number];
      if (count !== documents)
        throw new BasaltError("WRONG_RESULT", `The index has ${count} of ${documents} documents.`);
      return ((performance.now() - startMs) / 1000).toFixed(1);
    } catch (error) {
      if (!/^(TRYAGAIN|ERR Timeout|LOADING)/.test((error as Error).message)) throw error;
      await sleep(SAMPLE_MS);
    }
  }
}

async function measureQueries(
  report: Report,
  client: Redis,
  corpus: Corpus,
  documents: number,
): Promise<void> {
  const nearest = (at: number, policy = ""): (string | Buffer | number)[] => [
    `*=>[KNN 10 @v $v ${policy}]`,
    "PARAMS",
    2,
    "v",
    corpus.vector(documents + at, DIMENSIONS),
    "TIMEOUT",
    0,
  ];
  const found = { usual: 0, broad: 0 };
  for (let at = 0; at < QUERIES; at++) {
    const keysOf = async (policy?: string): Promise<unknown[]> =>
      (
        (await client.call("FT.SEARCH", "i", ...nearest(at, policy), "NOCONTENT", "DIALECT", 2)) as unknown[]
      ).slice(1);
    const exact = await keysOf("HYBRID_POLICY ADHOC_BF");
    const rightOf = (keys: readonly unknown[]): number => keys.filter((key) => exact.includes(key)).length;
    found.usual += rightOf(await keysOf());
    found.broad += rightOf(await keysOf(`EF_RUNTIME ${BROAD}`));
  }
  const vectorMs = await timeOf(
    client,
    Array.from({ length: QUERIES }, (_, at) => nearest(at)),
  );
  const textMs = await timeOf(
    client,
    corpus.queries(QUERIES, 2, documents).map((query) => [query]),
  );
  const recallOf = (right: number): string => (right / QUERIES / 10).toFixed(3);
  report.add(
    `Two words: ${textMs.toFixed(2)} ms; the nearest ten: ${vectorMs.toFixed(2)} ms, with a recall of ${recallOf(found.usual)} (${recallOf(found.broad)} with EF_RUNTIME ${BROAD})`,
  );
}

export async function measureLargeIndex(
  report: Report,
  client: Redis,
  server: ServerProcess,
  documents: number,
  buildBreadth: number,
): Promise<void> {
  const corpus = new Corpus();
  const peak = { bytes: 0, isPaused: false };
  const sampler = setInterval(() => {
    if (!peak.isPaused) peak.bytes = Math.max(peak.bytes, anonymousBytes(server.pid));
  }, SAMPLE_MS);
  const sayPeak = (): void =>
    report.add(`Most resident memory, without mapped files: ${thousands(Math.round(peak.bytes / MIB))} MiB`);
  try {
    await client.call(
      "FT.CREATE",
      "i",
      "SCHEMA",
      ...SCHEMA,
      ...`v VECTOR HNSW 8 TYPE FLOAT32 DIM ${DIMENSIONS} DISTANCE_METRIC COSINE EF_CONSTRUCTION ${buildBreadth}`.split(
        " ",
      ),
    );
    const startMs = performance.now();
    await corpus.write(client, [0, documents], DIMENSIONS);
    report.add(
      `${thousands(documents)} documents with ${DIMENSIONS} numbers each, written and indexed in ${await untilIndexed(client, documents, startMs)} s`,
    );
    await measureQueries(report, client, corpus, documents);
    sayPeak();
    report.add(
      `Files of the index: ${thousands(Math.round(directoryBytes(`${server.dataDir}/search`) / MIB))} MiB`,
    );

    Object.assign(peak, { bytes: 0, isPaused: true });
    client.disconnect();
    await server.kill();
    const killedMs = performance.now();
    await server.restart();
    peak.isPaused = false;
    await client.connect();
    report.add(`After kill -9, the index answers in ${await untilIndexed(client, documents, killedMs)} s`);
    await measureQueries(report, client, corpus, documents);
    sayPeak();
  } finally {
    clearInterval(sampler);
  }
}
