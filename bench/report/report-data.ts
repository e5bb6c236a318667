// The data of a report. It is written as JSON, and the Markdown page is rendered from it. New fields may be added. A
// change to the meaning of a field must increase `format`. All runs are included, so that any figure can be computed
// again.
import type { LatencySummary, OpenLoopFigures } from "../load/index";
import type { CpuTime, DiskFigures } from "../measure/index";
import type { BenchOptions } from "../options";
import type { BenchCase } from "../plan";
import type { ServerName } from "../servers/index";
import type { Spread } from "../statistics";

export const REPORT_FORMAT = 1;

/** One load on one server. */
export interface Run {
  readonly caseId: string;
  readonly server: ServerName;
  /** Counts from 0. The runs of a case within one repetition are compared with each other. */
  readonly repetition: number;
  /** The position of the server within the repetition. 0 means that it ran first. */
  readonly turn: number;
  readonly operations: number;
  readonly elapsedUs: number;
  readonly operationsPerSecond: number;
  readonly latency: LatencySummary;
  /** CPU time of all threads, from the start of the load until the server was quiet again. */
  readonly serverCpu: CpuTime;
  /** The part of `serverCpu` that was used after the end of the load. */
  readonly serverCpuAfterLoad: CpuTime;
  /** CPU time from the start to the end of the load. */
  readonly generatorCpu: CpuTime;
  /** False if the server was still busy when the time limit of the wait was reached. */
  readonly quiet: boolean;
  /**
   * Number of cores that other processes used during the load. A high figure means that the machine was busy with other
   * work.
   */
  readonly otherCores: number;
  readonly serverWrittenBytes: number;
  /** Bytes read from the disk during the load. Absent in older reports. */
  readonly serverReadBytes?: number;
  readonly serverResidentBytes: number;
  readonly sentBytes: number;
  readonly receivedBytes: number;
  /** Only for an open loop. */
  readonly openLoop?: OpenLoopFigures;
}

/** Speed of the disk alone, measured within the same minute as the runs of a case whose data does not fit in memory. */
export interface DiskRun extends DiskFigures {
  readonly caseId: string;
  readonly repetition: number;
  readonly blockBytes: number;
  readonly depth: number;
  readonly fileBytes: number;
}

/** The figures of a server for one case, over all repetitions. */
export interface ServerSummary {
  readonly server: ServerName;
  readonly operationsPerSecond: Spread;
  readonly p50Us: Spread;
  readonly p99Us: Spread;
  readonly p999Us: Spread;
  readonly serverCpuUsPerOperation: Spread;
  readonly generatorCpuUsPerOperation: Spread;
  readonly otherCores: Spread;
}

/** The first server compared with another: medians of the ratios within each repetition. */
export interface RatioSummary {
  readonly subject: ServerName;
  readonly reference: ServerName;
  readonly operationsPerSecond: Spread;
  readonly p99: Spread;
  /** Undefined if a run was too short for the kernel clock to measure any CPU time. */
  readonly serverCpu: Spread | undefined;
}

export interface CaseSummary {
  readonly case: BenchCase;
  readonly servers: readonly ServerSummary[];
  readonly ratios: readonly RatioSummary[];
}

export interface MeasuredServer {
  readonly name: ServerName;
  readonly title: string;
  readonly version: string;
}

/** The machine and the source code that a report is about. */
export interface Environment {
  /** ISO 8601, UTC. */
  readonly startedAt: string;
  readonly commit: string;
  readonly commitShort: string;
  /** Whether files of the working tree differ from the commit, ignoring reports. */
  readonly modified: boolean;
  readonly command: string;
  readonly processor: string;
  readonly cores: number;
  readonly memoryBytes: number;
  readonly kernel: string;
  readonly node: string;
  readonly dataFileSystem: string;
  readonly loadAverage: number;
}

export interface Report {
  readonly format: typeof REPORT_FORMAT;
  readonly name: string;
  readonly environment: Environment;
  readonly servers: readonly MeasuredServer[];
  /** Requested servers that are not installed. */
  readonly missingServers: readonly ServerName[];
  /** Directories are left out, because they belong to one machine. */
  readonly options: Omit<BenchOptions, "reportDir" | "dataDir" | "hasHttpApis">;
  readonly cases: readonly CaseSummary[];
  readonly runs: readonly Run[];
  /** Absent in older reports. */
  readonly disk?: readonly DiskRun[];
}
