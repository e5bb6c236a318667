// `basalt import`, run inside of the test's process.
import { setTimeout as sleep } from "node:timers/promises";
import { importCommand } from "../../../src/cli/transfer/transfer";
import { runnerOf } from "../../unit/cli/runner";

const runImport = runnerOf("import", importCommand());

export class ImportRun {
  printed = "";
  interrupt = (): void => undefined;
  readonly code: Promise<number>;
  private hasEnded = false;

  constructor(basaltPort: number, ...words: string[]) {
    this.code = runImport([...words, "--server", `127.0.0.1:${basaltPort}`], {
      environment: {},
      print: (text) => (this.printed += text),
      complain: (sentence) => (this.printed += `${sentence}\n`),
      onInterrupt: (handler) => (this.interrupt = handler),
    }).finally(() => (this.hasEnded = true));
  }

  /** Resolves when the text has been printed that many times. */
  async says(text: string, times = 1): Promise<void> {
    while (this.printed.split(text).length <= times) {
      if (this.hasEnded) throw new Error(`The import has ended with ${await this.code}:\n${this.printed}`);
      await sleep(10);
    }
  }

  /** The exit code and the output. */
  async outcome(): Promise<[number, string]> {
    return [await this.code, this.printed];
  }

  /** Presses Ctrl-C. Returns the exit code, and whether the import says that it is complete. */
  async end(): Promise<[number, boolean]> {
    this.interrupt();
    return [await this.code, this.printed.includes("Basalt has everything")];
  }
}
