// `basalt import` and `basalt export`, run inside of the test's process.
import { setTimeout as sleep } from "node:timers/promises";
import { EXPORT, IMPORT } from "../../unit/cli/transfer-commands";
import { runnerOf } from "../../unit/cli/runner";
import type { Runner } from "../../unit/cli/runner";

class TransferRun {
  printed = "";
  interrupt = (): void => undefined;
  readonly code: Promise<number>;
  private hasEnded = false;

  constructor(run: Runner, basaltPort: number, words: readonly string[]) {
    this.code = run([...words, "--server", `127.0.0.1:${basaltPort}`], {
      environment: {},
      print: (text) => {
        this.printed += text;
      },
      complain: (sentence) => {
        this.printed += `${sentence}\n`;
      },
      onInterrupt: (handler) => {
        this.interrupt = handler;
      },
    }).finally(() => {
      this.hasEnded = true;
    });
  }

  /** Resolves when the text has been printed that many times. */
  async says(text: string, times = 1): Promise<void> {
    while (this.printed.split(text).length <= times) {
      if (this.hasEnded) throw new Error(`The command has ended with ${await this.code}:\n${this.printed}`);
      await sleep(10);
    }
  }

  /** The exit code and the output. */
  async outcome(): Promise<[number, string]> {
    return [await this.code, this.printed];
  }
}

export class ExportRun extends TransferRun {
  constructor(basaltPort: number, ...words: string[]) {
    super(runnerOf("export", EXPORT), basaltPort, words);
  }
}

export class ImportRun extends TransferRun {
  constructor(basaltPort: number, ...words: string[]) {
    super(runnerOf("import", IMPORT), basaltPort, words);
  }

  /** Presses Ctrl-C. Returns the exit code, and whether the import says that it is complete. */
  async end(): Promise<[number, boolean]> {
    this.interrupt();
    return [await this.code, this.printed.includes("Basalt has everything")];
  }
}
