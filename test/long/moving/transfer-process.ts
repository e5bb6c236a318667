// `basalt import` or `basalt export`, as a process of its own.
import { spawn } from "node:child_process";
import type { ChildProcessWithoutNullStreams } from "node:child_process";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { ENTRY } from "../../support/processes/basalt-process";

const TIMEOUT_MS = 60_000;

export class TransferProcess {
  readonly child: ChildProcessWithoutNullStreams;
  readonly outcome: Promise<{ code: number | null; output: string }>;
  output = "";

  constructor(command: "import" | "export", basaltPort: number, ...words: string[]) {
    this.child = spawn(process.execPath, [ENTRY, command, ...words, "--server", `127.0.0.1:${basaltPort}`]);
    for (const stream of [this.child.stdout, this.child.stderr])
      stream.on("data", (bytes) => {
        this.output += String(bytes);
      });
    this.outcome = once(this.child, "close").then(() => ({ code: this.child.exitCode, output: this.output }));
  }

  /** Resolves when the text has been printed that many times. */
  async says(text: string, times = 1): Promise<void> {
    for (const endMs = Date.now() + TIMEOUT_MS; this.output.split(text).length <= times; await sleep(20)) {
      if (this.child.exitCode !== null || Date.now() > endMs)
        throw new Error(`"${text}" is missing in:\n${this.output}`);
    }
  }

  async kill(): Promise<void> {
    this.child.kill("SIGKILL");
    await this.outcome;
  }
}
