// The first line of a script or library: `#!lua name=mylib flags=no-writes,allow-oom`. Scripts may leave it out.
import type { ByteString } from "../../../base/primitives/index";

/** The rights of a script or function. The names are Redis's. */
const FLAGS: ReadonlySet<string> = new Set([
  "no-writes",
  "allow-oom",
  "allow-stale",
  "no-cluster",
  "allow-cross-slot-keys",
]);

export function isScriptFlag(word: string): boolean {
  return FLAGS.has(word);
}

export interface ScriptFlags {
  /** False for a script without a first line: its commands decide what it does. */
  readonly areGiven: boolean;
  readonly flags: readonly string[];
  /** Without the flag `no-writes`. */
  readonly mayWrite: boolean;
}

const NOT_GIVEN: ScriptFlags = { areGiven: false, flags: [], mayWrite: true };

/** The flags in the first line of a script, or the text of an error. */
export function scriptFlagsOf(code: ByteString): ScriptFlags | string {
  if (!code.startsWith("#!")) return NOT_GIVEN;
  const end = code.indexOf("\n");
  if (end < 0) return "ERR Invalid script shebang";
  const [engine, ...options] = code.slice(0, end).split(" ");
  if (engine !== "#!lua") return `ERR Unexpected engine in script shebang: ${engine}`;
  const flags: string[] = [];
  for (const option of options) {
    if (!option.startsWith("flags=")) return `ERR Unknown lua shebang option: ${option}`;
    for (const flag of option.slice("flags=".length).split(",")) {
      if (!isScriptFlag(flag)) return `ERR Unexpected flag in script shebang: ${flag}`;
      flags.push(flag);
    }
  }
  return { areGiven: true, flags, mayWrite: !flags.includes("no-writes") };
}

/** The code without its first line. The line break stays, so that errors name the right line. */
export function withoutFirstLine(code: ByteString): ByteString {
  return code.startsWith("#!") ? code.slice(code.indexOf("\n")) : code;
}
