// Prints what an import has not stored, and its result.
import type { Refusal } from "./key-loader";
import type { ProgressLine } from "../progress-line";
import { count, duration } from "../texts";

export function storedKeys(stored: number): string {
  return stored === 1 ? "1 key is stored" : `${count(stored)} keys are stored`;
}

export function perSecond(keys: number, { seconds }: ProgressLine): string {
  return `${count(Math.round(keys / Math.max(seconds, 0.001)))} per second`;
}

/** Prints each key that was not stored, and the result. */
export class LoadReport {
  refusals = 0;

  constructor(private readonly progress: ProgressLine) {}

  refuse({ database, name, error }: Refusal): void {
    this.refusals++;
    this.progress.say(`Not stored: ${shownName(name)} in database ${database}: ${error}`);
  }

  finish(stored: number): void {
    const { progress, refusals } = this;
    const rest = refusals === 0 ? "" : ` ${count(refusals)} ${refusals === 1 ? "was" : "were"} not stored.`;
    progress.say(`${storedKeys(stored)}, after ${duration(progress.seconds)}.${rest}`);
  }
}

/** A key in quotes, with other bytes than printable ones as \xff. Long keys are cut. */
export function shownName(name: string): string {
  const shown = name
    .slice(0, 200)
    .replace(/["\\]/g, "\\$&")
    .replace(/[^ -~]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, "0")}`);
  return `"${shown}"${name.length > 200 ? "…" : ""}`;
}
