// The table of commands for scripts and functions.
import { Access, countedKeys, evaluated, inGroup } from "../../table/rows";
import type { CommandSpec } from "../../table/context";
import { calling, evaluating } from "./evaluation";
import { SCRIPT } from "./script";
import { FUNCTION } from "./functions";

const RUNS = ["noscript", "stale", "skip_monitor", "no_mandatory_keys"] as const;
const RUNS_READ_ONLY = ["readonly", ...RUNS] as const;
const KEYS = countedKeys(Access.modify, 2);
const READ_KEYS = countedKeys(Access.read, 2);
const NOTES = "We cannot tell how the keys will be used so we assume the worst";
const MAY_WRITE = { keyNotes: `${NOTES}, RW and UPDATE` };
const MAY_READ = { keyNotes: `${NOTES}, RO and ACCESS` };

export const SCRIPT_COMMANDS: readonly CommandSpec[] = inGroup("scripting", [
  evaluated("eval", -3, RUNS, KEYS, { holdsHeaders: true, run: evaluating(false, false) }, MAY_WRITE),
  evaluated("evalsha", -3, RUNS, KEYS, { holdsHeaders: true, run: evaluating(false, true) }),
  evaluated("eval_ro", -3, RUNS_READ_ONLY, READ_KEYS, evaluating(true, false), MAY_READ),
  evaluated("evalsha_ro", -3, RUNS_READ_ONLY, READ_KEYS, evaluating(true, true)),
  evaluated("fcall", -3, RUNS, KEYS, { holdsHeaders: true, run: calling(false) }, MAY_WRITE),
  evaluated("fcall_ro", -3, RUNS_READ_ONLY, READ_KEYS, calling(true), MAY_READ),
  SCRIPT,
  FUNCTION,
]);
