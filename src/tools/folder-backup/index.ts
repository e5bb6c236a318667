// The public interface of tools/folder-backup/.
export { bytesOf, checkedManifest, chunksOf } from "./backup-files";
export type { Manifest } from "./backup-files";
export { restoreBackup } from "./restore-backup";
export { RestoreClient } from "./restore-client";
export { takeBackup } from "./take-backup";
