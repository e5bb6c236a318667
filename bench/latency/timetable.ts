// Keeps a run within its time, and shows its progress. Steps have planned durations. If the build or a slow machine has used up
// time, all further loads become shorter by the same factor.

/** Shorter loads would measure nothing. */
const LOWEST_SCALE = 0.15;
/** For writing the report and stopping the servers, with a margin. */
const ENDING_SECONDS = 12;
const BAR_CHARACTERS = 20;
const REDRAW_MS = 1000;

export interface Step {
  readonly title: string;
  /** The planned time of its loads, which can be shortened. */
  readonly loadSeconds: number;
  /** An estimate of the rest. */
  readonly fixedSeconds: number;
}

interface Terminal {
  readonly isTTY?: boolean;
  write(text: string): unknown;
}

export class Timetable<Name extends string> {
  /** The lowest factor that a step has got. */
  lowestScale = 1;
  private readonly left: Map<string, Step>;

  /** `secondsLeft` tells how long the run may still take. */
  constructor(
    private readonly steps: Readonly<Record<Name, Step>>,
    private readonly secondsLeft: () => number,
    private readonly terminal: Terminal = process.stderr,
  ) {
    this.left = new Map(Object.entries<Step>(steps));
  }

  /** Runs a step, which gets the time for its loads. */
  async run<T>(name: Name, work: (seconds: number) => Promise<T>): Promise<T> {
    const { left, terminal } = this;
    const sum = (part: "loadSeconds" | "fixedSeconds"): number =>
      [...left.values()].reduce((seconds, step) => seconds + step[part], 0);
    const fitting = (this.secondsLeft() - ENDING_SECONDS - sum("fixedSeconds")) / sum("loadSeconds");
    const scale = Math.min(1, Math.max(LOWEST_SCALE, fitting));
    this.lowestScale = Math.min(this.lowestScale, scale);
    const endMs = performance.now() + 1000 * (sum("fixedSeconds") + scale * sum("loadSeconds"));
    const { title, loadSeconds } = this.steps[name];
    const count = Object.keys(this.steps).length;
    const done = count - left.size;
    const show = (): void => {
      const bar = "#".repeat(Math.round((BAR_CHARACTERS * done) / count)).padEnd(BAR_CHARACTERS, ".");
      const seconds = Math.max(1, Math.round((endMs - performance.now()) / 1000));
      const line = `[${bar}] about ${seconds} s left: ${title}`;
      terminal.write(terminal.isTTY === true ? `\r${line}\x1b[K` : `${line}\n`);
    };
    show();
    const timer = terminal.isTTY === true ? setInterval(show, REDRAW_MS) : undefined;
    try {
      return await work(scale * loadSeconds);
    } finally {
      left.delete(name);
      clearInterval(timer);
      if (timer !== undefined) terminal.write("\r\x1b[K");
    }
  }
}
