// Compares search with Tantivy and Faiss, and measures what an index costs in writes and in memory.
//
// The peers run in Python: `pip install tantivy faiss-cpu`. The data are Debian's packages `dict-gcide` and `dataset-fashion-mnist`.
import { Redis } from "ioredis";
import type { OptionsOf, Report, Rig } from "../harness/index";
import { withFlags } from "../servers/index";
import { measureLargeIndex } from "./large-index";
import { canCompareText, compareText } from "./text";
import { compareVectors } from "./vectors";
import { compareWrites } from "./writes";

export const SUMMARY = "Compares search with Tantivy and Faiss, and HSET with and without an index.";
export const OPTIONS = {
  part: {
    placeholder: "P",
    meaning: "text, vectors, writes, all of these, or large: texts with vectors, and a kill",
    fallback: "all",
  },
  documents: { placeholder: "N", meaning: "number of texts in the index", fallback: "1000000" },
  breadth: { placeholder: "N", meaning: "EF_CONSTRUCTION of the part large", fallback: "200" },
  memory: { placeholder: "BYTES", meaning: "the server's --memory", fallback: "1GiB" },
  vectors: { placeholder: "N", meaning: "number of images in the index", fallback: "60000" },
  queries: { placeholder: "N", meaning: "number of queries for images", fallback: "1000" },
  seconds: { placeholder: "S", meaning: "duration of each turn of HSET", fallback: "6" },
  python: { placeholder: "FILE", meaning: "a Python that has tantivy and faiss-cpu", fallback: "python3" },
} as const;

export async function run(options: OptionsOf<typeof OPTIONS>, rig: Rig, report: Report): Promise<void> {
  const part = options.choice("part", ["text", "vectors", "writes", "large", "all"]);
  const [python, documents] = [options.text("python")!, options.integer("documents", 1000, 100_000_000)];
  const [count, queryCount] = [
    options.integer("vectors", 1000, 60_000),
    options.integer("queries", 1, 10_000),
  ];
  const [seconds, breadth] = [options.number("seconds", 0.1, 3600), options.integer("breadth", 1, 4096)];
  const server = await rig.server(withFlags(rig.basalt, "--memory", options.text("memory")!));
  const client = new Redis({ host: "127.0.0.1", port: server.port, protocol: 2 });
  const runs = (name: string): boolean => part === name || part === "all";
  try {
    if (part === "all" && !canCompareText(python))
      report.add("> Texts are left out: they need tantivy and the package dict-gcide.");
    else if (runs("text")) await compareText(report, client, python, documents);
    if (runs("vectors")) await compareVectors(report, client, { python, count, queryCount, pid: server.pid });
    if (runs("writes")) await compareWrites(report, client, server.port, seconds);
    if (part === "large") await measureLargeIndex(report, client, server, documents, breadth);
  } finally {
    client.disconnect();
  }
}
