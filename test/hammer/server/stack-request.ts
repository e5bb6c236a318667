// The hammer's side of `stack-witness.ts`: asks its servers where their main threads are.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { temporaryDirectory } from "../../support/processes/basalt-process";

export class StackRequest {
  private readonly directory = temporaryDirectory("stacks");
  private readonly file = join(this.directory.path, "wanted");

  /** Variables for a process that should answer. */
  readonly environment = {
    NODE_OPTIONS: `${process.env["NODE_OPTIONS"] ?? ""} --require "${join(__dirname, "stack-witness.js")}"`,
    HAMMER_STACK_REQUEST: this.file,
  };

  /** The stacks appear in the servers' output within about a second. */
  send(): void {
    writeFileSync(this.file, "");
  }

  remove(): void {
    this.directory.remove();
  }
}
