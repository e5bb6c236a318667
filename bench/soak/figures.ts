// The figures that a soak observes: the source of each, and the rise that is tolerated over the judged part of the run.
// The figures of the nodes are added up, so that they do not depend on which node leads.
import { PROTOCOLS, PROTOCOL_TITLES } from "../servers/index";
import type { LoadSample } from "./load-messages";
import type { NodeSample } from "./soak-cluster";

const MIB = 2 ** 20;

export interface SoakSample {
  readonly seconds: number;
  readonly nodes: readonly NodeSample[];
  readonly keys: number;
  readonly load: LoadSample;
  /** Duration of the load since the previous sample. */
  readonly loadSeconds: number;
}

export type ChartName = "resident" | "memory" | "rocksdb" | "descriptors" | "latency" | "load";

export interface SoakFigure {
  readonly name: string;
  readonly chart: ChartName;
  readonly value: (sample: SoakSample) => number;
  /** The tolerated rise at a given level. Absent for figures that are shown but not judged. */
  readonly tolerance?: (level: number) => number;
}

export const total =
  (value: (node: NodeSample) => number) =>
  ({ nodes }: SoakSample): number =>
    nodes.reduce((sum, node) => sum + value(node), 0);

const info = (...names: readonly string[]) =>
  total((node) => names.reduce((sum, name) => sum + Number(node.info.get(name) ?? NaN), 0));

/** The system drops pages of files and reads them again as it likes, and the nodes share them. So they say nothing about a leak. */
const resident = total(({ residentBytes, mappedFileBytes }) => residentBytes - mappedFileBytes);
const rocksDbBytes = info("used_memory_block_cache", "used_memory_memtables", "used_memory_table_readers");
const heapBytes = info("used_memory_heap_committed", "used_memory_external");
const accountedBytes = (sample: SoakSample): number => rocksDbBytes(sample) + heapBytes(sample);

const mebibytes =
  (value: (sample: SoakSample) => number) =>
  (sample: SoakSample): number =>
    value(sample) / MIB;

const orAtLeast = (share: number, least: number) => (level: number) => Math.max(level * share, least);

const soakFigures: readonly SoakFigure[] = [
  {
    name: "resident, without mapped files",
    chart: "resident",
    value: mebibytes(resident),
    tolerance: orAtLeast(0.08, 16),
  },
  { name: "mapped files", chart: "resident", value: mebibytes(total((node) => node.mappedFileBytes)) },
  {
    name: "allocated outside the heap",
    chart: "resident",
    value: mebibytes(info("allocator_allocated")),
    tolerance: orAtLeast(0.15, 32),
  },
  {
    name: "JavaScript heap",
    chart: "memory",
    value: mebibytes(info("used_memory_heap")),
    tolerance: orAtLeast(0.15, 12),
  },
  {
    name: "external",
    chart: "memory",
    value: mebibytes(info("used_memory_external")),
    tolerance: orAtLeast(0.15, 8),
  },
  { name: "hot rows", chart: "memory", value: mebibytes(info("used_memory_hot_rows")) },
  {
    name: "RocksDB memory",
    chart: "memory",
    value: mebibytes(rocksDbBytes),
    // Memtables and block cache grow until they reach their configured limits.
    tolerance: orAtLeast(0.3, 32),
  },
  {
    // Stacks and the allocator's free pages. A leak in memory that no other figure counts appears here.
    name: "resident, not accounted for",
    chart: "resident",
    value: mebibytes((sample) => resident(sample) - accountedBytes(sample)),
    tolerance: orAtLeast(0.15, 16),
  },
  {
    name: "directory",
    chart: "rocksdb",
    value: mebibytes(total(({ directoryBytes }) => directoryBytes)),
    tolerance: orAtLeast(0.3, 64),
  },
  {
    name: "data files",
    chart: "rocksdb",
    value: mebibytes(info("data_sst_bytes")),
    tolerance: orAtLeast(0.3, 32),
  },
  { name: "write-ahead log", chart: "rocksdb", value: mebibytes(info("wal_bytes")) },
  {
    name: "descriptors",
    chart: "descriptors",
    value: total(({ descriptors }) => descriptors),
    tolerance: orAtLeast(0.1, 8),
  },
  { name: "clients", chart: "descriptors", value: info("connected_clients") },
  {
    name: "p50 of Redis",
    chart: "latency",
    value: ({ load }) => load.redis.p50Ms,
    tolerance: orAtLeast(0.25, 0.5),
  },
  ...PROTOCOLS.map((protocol): SoakFigure => ({
    name: `p99 of ${PROTOCOL_TITLES[protocol]}`,
    chart: "latency",
    value: ({ load }) => load[protocol].p99Ms,
    tolerance: orAtLeast(0.5, 5),
  })),
  {
    name: "requests per second",
    chart: "load",
    value: ({ load, loadSeconds }) =>
      Object.values(load).reduce((sum, { requests }) => sum + requests, 0) / loadSeconds,
  },
  {
    name: "keys",
    chart: "load",
    value: ({ keys }) => keys,
    tolerance: orAtLeast(0.05, 100),
  },
];

/** The figures that a run has. Only jemalloc tells how much is allocated. */
export function figuresOf(sample: SoakSample): readonly SoakFigure[] {
  return soakFigures.filter(({ value }) => !Number.isNaN(value(sample)));
}
