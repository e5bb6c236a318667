// Measures processes (CPU time, memory, idleness) and file systems.
export { directoryBytes } from "./directory-size";
export { diskDirectory, fileSystemOf } from "./file-system";
export type { DataDirectory } from "./file-system";
export { PageCacheDropper, dropPages, tableFiles } from "./page-cache";
export {
  childrenOf,
  cpuBetween,
  cpuTimeOf,
  machineCpuOf,
  machineCpuUs,
  processUsage,
  mappedFileBytes,
  peakResidentBytes,
  residentBytes,
  totalUs,
} from "./process-usage";
export type { CpuTime, ProcessUsage } from "./process-usage";
export { ThreadClock, threadFile, threadsOf } from "./thread-times";
export { isQuiet, untilQuiet } from "./quiet";
