// Numbers and times as people read them.

const WHOLE = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const THREE_DIGITS = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });
const COMPACT = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });
const LIST = new Intl.ListFormat("en-GB");
const UNITS = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
const MOST_NAMED = 4;

export function whole(value: number): string {
  return WHOLE.format(value);
}

/** 12.3K */
export function compact(value: number): string {
  return COMPACT.format(value < 10 ? Math.round(value * 10) / 10 : Math.round(value));
}

export function bytes(value: number): string {
  let unit = 0;
  for (; value >= 999.5 && unit < UNITS.length - 1; unit++) value /= 1024;
  return `${THREE_DIGITS.format(value)} ${UNITS[unit]}`;
}

/** `share` is 0 to 1. Only the whole is 100%. */
export function percent(share: number): string {
  if (share > 0 && share < 0.01) return "<1%";
  return `${Math.min(share < 1 ? 99 : 100, Math.round(share * 100))}%`;
}

export function duration(ms: number): string {
  if (ms < 999.5) return `${THREE_DIGITS.format(Math.round(ms * 100) / 100)} ms`;
  const seconds = Math.round(ms / 1000);
  if (seconds < 10) return `${Math.round(ms / 100) / 10} s`;
  if (seconds < 90) return `${seconds} s`;
  const minutes = Math.round(seconds / 60);
  if (minutes < 90) return `${minutes} min`;
  return minutes < 48 * 60 ? `${Math.round(minutes / 60)} h` : `${Math.round(minutes / 1440)} days`;
}

export function ago(ms: number): string {
  return ms < 10_000 ? "just now" : `${duration(ms)} ago`;
}

export function clockTime(ms: number, withSeconds: boolean): string {
  return new Date(ms).toTimeString().slice(0, withSeconds ? 8 : 5);
}

export function dateAndTime(time: string): string {
  return new Date(time).toLocaleString("en-GB", { dateStyle: "medium", timeStyle: "medium" });
}

/** "1 shard", "3,000 shards" */
export function counted(count: number, noun: string): string {
  return `${whole(count)} ${noun}${count === 1 ? "" : "s"}`;
}

/** "node 2", "nodes 2 and 3", or "17 nodes" if they are too many to name. */
export function named(noun: string, ids: readonly string[]): string {
  if (ids.length === 0 || ids.length > MOST_NAMED) return counted(ids.length, noun);
  return `${noun}${ids.length === 1 ? "" : "s"} ${LIST.format(ids)}`;
}

export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** "7", or "7, core 2" for the node 1000007002. */
export function nodeName(id: string): string {
  const [, server, core] = /^100(?!0000)([0-9]{4})0([0-6][0-9])$/.exec(id) ?? [];
  return server === undefined ? id : `${Number(server)}, core ${Number(core)}`;
}

/** "http · 10.0.0.7", without the parts that are missing. */
export function joined(...parts: readonly (string | undefined)[]): string {
  return parts.filter(Boolean).join(" · ");
}

/** A date and a time, for a number that may be none. */
export function moment(ms: number): string {
  const date = new Date(ms);
  return Number.isNaN(date.getTime()) ? whole(ms) : dateAndTime(date.toISOString());
}
