// Shows how far a long transfer is. A terminal gets one line that changes. Otherwise there is a line every ten seconds.
import { duration } from "./texts";

const BAR_LENGTH = 30;
const ON_TERMINAL_MS = 200;
const IN_LOG_MS = 10_000;

export interface Output {
  /** Whether `print` goes to a terminal, where a line can change. */
  readonly isTerminal?: boolean;
  readonly print: (text: string) => void;
}

export class ProgressLine {
  private startedMs = Date.now();
  private shownMs = 0;
  private isShown = false;

  constructor(private readonly output: Output) {}

  get seconds(): number {
    return (Date.now() - this.startedMs) / 1000;
  }

  /** Another transfer begins. */
  restart(): void {
    this.startedMs = Date.now();
  }

  /** Shows the text if the last one is old enough. `share` is from 0 to 1, or undefined if the end is unknown. */
  show(share: number | undefined, text: () => string): void {
    const { isTerminal = false } = this.output;
    const now = Date.now();
    if (now - this.shownMs < (isTerminal ? ON_TERMINAL_MS : IN_LOG_MS)) return;
    this.shownMs = now;
    const line = `${share === undefined ? "" : this.barOf(share)}${text()}`;
    this.output.print(isTerminal ? `\r\x1b[K${line}` : `${line}\n`);
    this.isShown = isTerminal;
  }

  /** The next line waits for the usual interval. For a figure that begins at zero. */
  postpone(): void {
    this.shownMs = Date.now();
  }

  /** The next line does not wait. For news that the user is waiting for. */
  hurry(): void {
    this.shownMs = 0;
  }

  /** Prints a line that stays. */
  say(text: string): void {
    this.output.print(`${this.isShown ? "\r\x1b[K" : ""}${text}\n`);
    this.isShown = false;
    // The changing line returns at once.
    if (this.output.isTerminal) this.shownMs = 0;
  }

  private barOf(given: number): string {
    // A source may be empty, or have grown since it was measured.
    const share = Math.min(given || 0, 1);
    const done = Math.floor(share * BAR_LENGTH);
    const left = share > 0.01 ? (this.seconds / share) * (1 - share) : undefined;
    const rest = left === undefined ? "" : `, ${duration(left)} left`;
    return `[${"#".repeat(done)}${"-".repeat(BAR_LENGTH - done)}] ${Math.floor(share * 100)} %${rest}  `;
  }
}
