// The restores. An undo starts a server, which takes long to load. So they are loaded only to run.
export { restoreMoment } from "./restore-moment";
export { keysPart, printedTablePart, tablePart } from "./undo/parts";
