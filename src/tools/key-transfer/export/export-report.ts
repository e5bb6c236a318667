// Tells the user how a live export is doing.
import type { ProgressLine } from "../../terminal/index";
import { count, duration, shownName, size } from "../../terminal/index";
import type { Refusal } from "../key-loader";

/** A key that cannot be stored is named once, although it is tried at each change. This bounds the memory for that. */
const MAX_NAMED_KEYS = 10_000;

interface Round {
  /** The numbers of keys that were copied because of the feed, and by the scan. */
  readonly changed: number;
  readonly scanned: number;
  readonly isCopying: boolean;
  readonly behindMs: number;
}

export class ExportReport {
  private readonly named = new Set<string>();
  private scanned = 0;
  private changed = 0;
  private readonly warnings = new Set<string>();
  private isKnownCurrent = false;
  private lastComplaint = "";

  constructor(private readonly progress: ProgressLine) {}

  round({ changed, scanned, isCopying, behindMs }: Round): void {
    this.scanned += scanned;
    this.changed += changed;
    this.lastComplaint = "";
    this.progress.show(undefined, () => {
      const state = isCopying ? "Copying" : "Following";
      const lag = behindMs === 0 ? "" : `, ${duration(behindMs / 1000)} behind`;
      return `${state}: ${count(this.scanned)} keys scanned, ${count(this.changed)} changed${lag}`;
    });
  }

  /** Said once, and again after each interruption. */
  current(): void {
    const rest = this.named.size === 0 ? "" : ", except for the keys that are not stored";
    if (!this.isKnownCurrent)
      this.progress.say(`The target is up to date${rest}. Stop the writers, and then press Ctrl-C.`);
    this.isKnownCurrent = true;
  }

  copyAgain(reason: string): void {
    this.progress.say(`${reason} All keys are copied again.`);
    this.isKnownCurrent = false;
  }

  tryAgain({ message }: Error): void {
    const hint = message.includes("does not answer")
      ? " CLIENT PAUSE holds an export, too, unless it has WRITE."
      : "";
    if (message !== this.lastComplaint) this.progress.say(`${message}${hint} Trying again.`);
    this.lastComplaint = message;
    this.isKnownCurrent = false;
  }

  refused(refusals: readonly Refusal[]): void {
    for (const { database, name, error } of refusals) {
      const key = `${shownName(name)} in database ${database}`;
      if (this.named.has(key) || this.named.size === MAX_NAMED_KEYS) continue;
      this.progress.say(`Not stored: ${key}: ${error}`);
      if (this.named.add(key).size === MAX_NAMED_KEYS)
        this.progress.say("Only the comparison will name further keys that are not stored.");
    }
  }

  evicts(): void {
    this.warn("the target evicts keys, so it will lack some. Raise its maxmemory, and export again.");
  }

  sharesLimit(bytes: number): void {
    this.warn(
      `the feed counts towards Basalt's --max-data of ${size(bytes)}. The export removes the entries that it has copied. While it is behind or interrupted, the feed can take a quarter of that limit, or --feed-size.`,
    );
  }

  cannotTrim({ message }: { readonly message: string }): void {
    this.warn(`the copied entries stay in the feed: ${message}`);
  }

  /** Each warning is given once. */
  warn(sentence: string): void {
    if (!this.warnings.has(sentence)) this.progress.say(`Warning: ${sentence}`);
    this.warnings.add(sentence);
  }
}
