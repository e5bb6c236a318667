// Measures processes (CPU time, memory, idleness), file systems and disks.
export { directoryBytes } from "./directory-size";
export { DEEPEST, DiskFile } from "./disk-limit";
export type { DiskFigures } from "./disk-messages";
export { diskDirectory, fileSystemOf } from "./file-system";
export type { DataDirectory } from "./file-system";
export { PageCacheDropper, dropPages, tableFiles } from "./page-cache";
export {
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
export { isQuiet, untilQuiet } from "./quiet";
