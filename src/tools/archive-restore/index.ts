// The public interface of tools/archive-restore/. Everything that needs the server is in runs.ts.
export { exactText, windowText, withArchive } from "./moments";
export type { Part, PastLogin } from "./undo/parts";
export { timeOf } from "./written-times";

export const loadRestores = () => import("./runs.js");
