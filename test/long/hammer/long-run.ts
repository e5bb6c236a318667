// The length and the report line of a long run of the hammer. The short form is test/integration/hammer.test.ts.
import { reportLine } from "../../../scripts/test-reporter/report-line";
import { hammerFor } from "../../support/processes/hammer-process";

export const SECONDS = Number(process.env["BASALT_HAMMER_SECONDS"] ?? 3600);
export const LIMIT_MS = (SECONDS + 600) * 1000;

/** Rejects if the hammer finds something. */
export async function hammer(seconds: number, nodes: number, flags: readonly string[] = []): Promise<void> {
  const output = await hammerFor(seconds, nodes, flags);
  reportLine(`${output.split("\n")[0]}: no failure`);
}
