// The process inside the sandbox. It runs the drill, gives the verdict, and ends early when its standard input does.
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { errorText } from "../../src/base/primitives/index";
import { count, duration } from "../../src/tools/terminal/index";
import { Alarm } from "../hammer/alarm";
import { SystemCommandError } from "../support/processes/system-command";
import { BrokenPromises, Drill } from "./drill";
import { pageOf } from "./report/page";
import { DrillRecord, EXIT_CODES } from "./report/record";
import type { Verdict } from "./report/record";
import { sayOpening, sayVerdict } from "./report/terminal";
import type { Settings } from "./settings";

class Interrupted extends Error {}

async function verdictOf(settings: Settings, record: DrillRecord): Promise<Verdict> {
  const [alarm, secret] = [new Alarm(), randomUUID()];
  // The nodes and the commands of administration inherit it.
  process.env["BASALT_CLUSTER_SECRET"] = secret;
  const drill = new Drill(settings, record, alarm, secret);
  const endedEarly = new Promise<never>((_, reject) => {
    process.stdin.on("end", () => reject(new Interrupted())).resume();
    // A client that gets an impossible reply rejects long before anybody waits for it.
    process.on("unhandledRejection", reject);
  });
  try {
    await alarm.guard(Promise.race([drill.run(), endedEarly]));
    const { strikes, totals, seconds } = record;
    const size = `${count(totals.answered)} answered requests and ${strikes.length} strike${strikes.length === 1 ? "" : "s"} in ${duration(seconds)}`;
    return { word: "PASSED", sentence: `No write was lost, and no reply was wrong: ${size}.`, findings: [] };
  } catch (error) {
    const isOwnTrouble = error instanceof Interrupted || error instanceof SystemCommandError;
    const findings =
      error instanceof BrokenPromises
        ? error.findings
        : [...drill.findingsSoFar(), ...(isOwnTrouble ? [] : [errorText(error)])];
    const strikes = record.strikes.length;
    const when = strikes === 0 ? "before the first strike" : `at strike ${strikes}`;
    if (error instanceof Interrupted && findings.length === 0)
      return { word: "INTERRUPTED", sentence: `Stopped ${when}, without the final checks.`, findings };
    drill.keepEvidence();
    if (findings.length > 0) return { word: "FAILED", sentence: `Basalt broke a promise ${when}.`, findings };
    const sentence = `The drill's own tools failed ${when}. That says nothing about Basalt.`;
    return { word: "ABORTED", sentence, findings: [errorText(error)] };
  }
}

async function main(settings: Settings): Promise<never> {
  // After a closed terminal or pipe, the page is still worth writing.
  process.stdout.on("error", () => undefined);
  const record = new DrillRecord(settings.minutes);
  sayOpening(settings);
  const verdict = await verdictOf(settings, record);
  record.closeSamples();
  const page = join(settings.out, "index.html");
  writeFileSync(page, pageOf(settings, record, verdict));
  sayVerdict(settings, record, verdict, page);
  process.exit(EXIT_CODES[verdict.word]);
}

main(JSON.parse(process.argv[2]!) as Settings).catch((error: unknown) => {
  console.error(error);
  process.exit(EXIT_CODES.ABORTED);
});
