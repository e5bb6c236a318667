// Tables, numbers and times, as the commands print them.

/** Aligns the columns. `head` has the names of all columns. The last cell of a row may be longer than its column. */
export function tableText(head: readonly string[], rows: readonly (readonly (string | number)[])[]): string {
  const lines = [head, ...rows.map((row) => row.map(String))];
  const widths = head.map((name, column) =>
    Math.max(...lines.map((row) => (column < row.length - 1 ? row[column]!.length : 0)), name.length),
  );
  const padded = lines.map((row) => row.map((cell, column) => cell.padEnd(widths[column]!)));
  return padded.map((row) => `${row.join("  ").trimEnd()}\n`).join("");
}

/** For a command that finds the cluster as the user wants it. `state` is a clause, such as "The balancer is on". */
export function unchangedText(state: string): string {
  return `${state} already. Nothing was changed.\n`;
}

/** A node without a port for other nodes has the port 0. */
export function nodeAddressText(address: string): string {
  return address.endsWith(":0") ? "-" : address;
}

/** "2026-03-01 14:05:09Z" */
export function timeText(atMs: number): string {
  return new Date(atMs).toISOString().replace("T", " ").replace(/\.\d+/, "");
}

/** "shards 1, 2, 3 and 5 more" */
export function listText(numbers: readonly number[], most: number, noun = ""): string {
  const name = noun === "" ? "" : numbers.length === 1 ? `${noun} ` : `${noun}s `;
  const more = numbers.length > most ? ` and ${numbers.length - most} more` : "";
  return `${name}${numbers.slice(0, most).join(", ")}${more}`;
}

export function duration(seconds: number): string {
  const whole = Math.round(seconds);
  if (whole < 60) return `${whole} s`;
  if (whole < 3600) return `${Math.floor(whole / 60)} min ${whole % 60} s`;
  return `${Math.floor(whole / 3600)} h ${Math.floor((whole % 3600) / 60)} min`;
}

/** 1234567 is "1,234,567". */
export function count(value: number): string {
  return value.toLocaleString("en-US");
}

export function size(bytes: number): string {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  let at = 0;
  for (; bytes >= 1024 && at < units.length - 1; at++) bytes /= 1024;
  return `${at === 0 ? bytes : bytes.toFixed(1)} ${units[at]}`;
}

/** A key in quotes, with other bytes than printable ones as \xff. Long keys are cut. */
export function shownName(name: string): string {
  const shown = name
    .slice(0, 200)
    .replace(/["\\]/g, "\\$&")
    .replace(/[^ -~]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, "0")}`);
  return `"${shown}"${name.length > 200 ? "…" : ""}`;
}
