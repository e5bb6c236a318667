// A child process in the background: a node, or the keeper of a temporary folder.
import type { ChildProcess } from "node:child_process";
import type { Socket } from "node:net";

/** Lets the program end although a child process runs, except while the program waits for that process. */
export class Background {
  private waits = 0;
  /** Resolves when the process has ended and its output was read. The error says why it never began. */
  readonly ended: Promise<Error | undefined>;

  constructor(private readonly child: ChildProcess) {
    let startError: Error | undefined;
    child.on("error", (error) => {
      startError ??= error;
    });
    this.ended = new Promise((resolve) => child.once("close", () => resolve(startError)));
    this.set("unref");
  }

  async waitFor<T>(work: Promise<T>): Promise<T> {
    if (this.waits++ === 0) this.set("ref");
    try {
      return await work;
    } finally {
      if (--this.waits === 0) this.set("unref");
    }
  }

  private set(method: "ref" | "unref"): void {
    const { child } = this;
    const pipes = [child.stdin, child.stdout, child.stderr] as (Socket | null | undefined)[];
    for (const each of [child, child.channel, ...pipes]) each?.[method]();
  }
}
