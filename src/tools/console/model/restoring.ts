// The moments that continuous backup can restore, and the command that restores one.
import type { Archive, AuditEntry } from "../../../client/index";

export interface TimeSpan {
  readonly fromMs: number;
  readonly toMs: number;
}

/** With `entry`, the moment just before that change. */
export interface ChosenMoment {
  readonly ms: number;
  readonly entry?: AuditEntry;
}

export interface RestoredPart {
  readonly kind: "all" | "keys" | "table";
  /** A pattern of keys, or a table. */
  readonly name: string;
  /** A folder for `all`, otherwise an address. */
  readonly into: string;
}

/** The command's placeholders for empty fields. */
export const PART_DEFAULTS = {
  all: { name: "", into: "restored" },
  keys: { name: "*", into: "redis://USER:PASSWORD@HOST:PORT" },
  table: { name: "TABLE", into: "http://USER:PASSWORD@HOST:PORT" },
};

export function windowsOf({ windows }: Pick<Archive, "windows">): TimeSpan[] {
  return windows.map(({ from, to }) => ({ fromMs: Date.parse(from), toMs: Date.parse(to) }));
}

export function gapsOf(windows: readonly TimeSpan[]): TimeSpan[] {
  return windows.slice(1).map(({ fromMs }, at) => ({ fromMs: windows[at]!.toMs, toMs: fromMs }));
}

/** undefined if the moment can be restored. */
export function whyNotRestorable(windows: readonly TimeSpan[], ms: number): string | undefined {
  if (windows.some(({ fromMs, toMs }) => fromMs <= ms && ms <= toMs)) return undefined;
  if (windows.every(({ toMs }) => toMs < ms)) return "The archive has not reached this moment yet.";
  return windows.every(({ fromMs }) => ms < fromMs)
    ? "This moment is older than the archive."
    : "This moment lies in a gap of the archive.";
}

export function restoreCommand(
  archive: Pick<Archive, "target" | "s3_endpoint" | "key_file">,
  { ms, entry }: ChosenMoment,
  part: RestoredPart,
): string {
  const [name, into] = (["name", "into"] as const).map(
    (field) => part[field] || PART_DEFAULTS[part.kind][field],
  );
  const options = {
    ...(entry ? { before: entry.id } : { at: new Date(ms).toISOString().replace(".000", "") }),
    ...(part.kind === "all" ? { dir: into } : { [part.kind]: name, into }),
    "s3-endpoint": archive.s3_endpoint,
    "key-file": archive.key_file,
  };
  const words = Object.entries(options).map(([option, value]) =>
    value ? ` --${option}${value.startsWith("-") ? "=" : " "}${shellWord(value)}` : "",
  );
  return `basalt restore ${shellWord(archive.target)}${words.join("")}`;
}

function shellWord(text: string): string {
  return /^[\w@:./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
