// Measures queries for text, with a tenth of the documents and with all. Tantivy is called in its own process, while Basalt's times include
// the round trip. Their queries take turns.
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import type { Redis } from "ioredis";
import { median, table, thousands } from "../harness/index";
import type { Cell, Report } from "../harness/index";
import { Corpus, DICTIONARY, SCHEMA } from "./corpus";
import { startPeer } from "./python-peer";
import type { PythonPeer } from "./python-peer";
import { caughtUp } from "./writes";

const QUERIES = 300;
/** The client and the server need some thousands of queries until V8 has compiled their code. */
const PASSES = { first: 30, warming: 3, timed: 7 };
const ADDED_AT_ONCE = 5000;

/** Each has ten results at any size. `user` is a number. */
const NARROW: Readonly<Record<string, (user: number) => readonly string[]>> = {
  "a rare tag with a common one": (user) => [`@user:{u${user}} @state:{active}`],
  "a rare phrase with a common word": (user) => [`"noted m${user}"`],
  "the first ten of * by a number": () => ["*", "SORTBY", "year", "DESC"],
  "the first ten of * by a text": () => ["*", "SORTBY", "title"],
};

/** The median of the milliseconds of one query. `between` runs after each timed pass. */
export async function timeOf(
  client: Redis,
  queries: readonly (readonly (string | Buffer | number)[])[],
  between?: () => Promise<unknown>,
): Promise<number> {
  const times: number[] = [];
  for (let pass = -PASSES.warming; pass < PASSES.timed; pass++) {
    const startMs = performance.now();
    for (const words of queries) await client.call("FT.SEARCH", "i", ...words, "NOCONTENT", "DIALECT", 2);
    if (pass < 0) continue;
    times.push((performance.now() - startMs) / queries.length);
    await between?.();
  }
  return median(times);
}

async function grow(
  corpus: Corpus,
  client: Redis,
  peer: PythonPeer,
  [from, to]: readonly [number, number],
): Promise<string> {
  const startMs = performance.now();
  await corpus.write(client, [from, to]);
  await caughtUp(client);
  const seconds = (performance.now() - startMs) / 1000;
  for (let first = from; first < to; first += ADDED_AT_ONCE) {
    const add = Array.from({ length: Math.min(ADDED_AT_ONCE, to - first) }, (_, at) => {
      const { title, body } = corpus.document(first + at);
      return { key: `d:${first + at}`, title, body };
    });
    await peer.ask({ add });
  }
  const version = await peer.ask<string>({ commit: true });
  return `${thousands(to)} documents, written and indexed at ${thousands((to - from) / seconds)} a second. The peer is ${version}.`;
}

export function canCompareText(python: string): boolean {
  return existsSync(DICTIONARY) && spawnSync(python, ["-c", "import tantivy"]).status === 0;
}

export async function compareText(
  report: Report,
  client: Redis,
  python: string,
  documents: number,
): Promise<void> {
  const corpus = new Corpus();
  const peer = await startPeer(python, "with_tantivy.py", "tantivy", []);
  await client.call("FT.CREATE", "i", "SCHEMA", ...SCHEMA);
  const tenth = Math.floor(documents / 10);
  const before = new Map<string, number>();
  for (const range of [
    [0, tenth],
    [tenth, documents],
  ] as const) {
    report.add(await grow(corpus, client, peer, range));
    const rows: Cell[][] = [];
    for (const query of range[0] > 0 ? [] : corpus.queries(PASSES.first * QUERIES, 2, tenth))
      await client.call("FT.SEARCH", "i", query, "NOCONTENT", "DIALECT", 2);
    for (const words of [1, 2, 3]) {
      const [queries, others] = [corpus.queries(QUERIES, words, range[1]), [] as number[]];
      const own = await timeOf(
        client,
        queries.map((query) => [query]),
        async () => others.push(await peer.ask<number>({ queries })),
      );
      rows.push([
        `the best ten for ${words} ${words === 1 ? "word" : "words"}`,
        own,
        median(others),
        own / median(others),
      ]);
    }
    for (const [title, wordsOf] of Object.entries(NARROW)) {
      const ms = await timeOf(
        client,
        Array.from({ length: QUERIES }, (_, at) => wordsOf(at % Math.floor(tenth / 10))),
      );
      rows.push([title, ms, undefined, undefined, ms / (before.get(title) ?? NaN)]);
      before.set(title, ms);
    }
    report.add(table(["query", "ms", "the peer's ms", "ratio", "against a tenth of the documents"], rows));
  }
  peer.end();
  await client.flushall();
}
