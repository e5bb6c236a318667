// The kinds of import and export. They need the server's table of types, which takes half a second to load. So they are loaded only to run.
export { follow } from "./changes/follow";
export { checkFile } from "./check/check-file";
export { checkLive } from "./check/check-live";
export { DumpLoad } from "./dump-reading";
export { exportLive } from "./export/live-export";
export { importFile } from "./files/import-file";
export { importLive } from "./servers/live-copy";
