// The kinds of transfer. They need the parsers of CSV and JSON, so they are loaded only to run.
export { checkTableTarget, copyTable, linesOfTable } from "./copy-table";
export { importTable } from "./import-table";
