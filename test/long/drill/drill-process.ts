// Runs the drill as a program of its own, as a user would. This file holds no test.
import { spawn } from "node:child_process";
import type { ChildProcessWithoutNullStreams } from "node:child_process";
import { once } from "node:events";
import { chmodSync, readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "../../support/cluster/deadlines";
import { REPOSITORY, temporaryDirectory } from "../../support/processes/basalt-process";

const ENTRY = join(REPOSITORY, "build", "test", "drill", "main.js");
const SAY_MS = 120_000;

export class DrillProcess {
  output = "";
  readonly exited: Promise<number | null>;
  readonly child: ChildProcessWithoutNullStreams;

  /** `folder` is the drill's TMPDIR, and gets its results in `out/`. */
  constructor(
    readonly folder: string,
    options: string,
    launcher: readonly string[] = [],
  ) {
    const [program, ...words] = [
      ...launcher,
      process.execPath,
      ENTRY,
      "--out",
      this.out,
      ...options.split(" "),
    ];
    this.child = spawn(program!, words, { env: { ...process.env, TMPDIR: folder } });
    for (const stream of [this.child.stdout, this.child.stderr])
      stream.setEncoding("utf8").on("data", (text: string) => {
        this.output += text;
      });
    this.exited = once(this.child, "close").then(() => this.child.exitCode);
  }

  get out(): string {
    return join(this.folder, "out");
  }

  async says(text: string): Promise<void> {
    await eventually(
      SAY_MS,
      `the drill has not said "${text}"`,
      () => this.output.includes(text) || undefined,
    );
  }

  /** Shows the output if the exit code is another one. */
  async endsWith(code: number): Promise<void> {
    const found = await this.exited;
    if (found !== code) throw new Error(`The drill ended with ${found}, not with ${code}:\n${this.output}`);
  }

  /** The drill and all processes below it. */
  processes(pid = this.child.pid!): number[] {
    try {
      const children = readdirSync(`/proc/${pid}/task`).flatMap(
        (thread) => readFileSync(`/proc/${pid}/task/${thread}/children`, "latin1").match(/\d+/g) ?? [],
      );
      return [pid, ...children.flatMap((child) => this.processes(Number(child)))];
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
      throw error;
    }
  }
}

/** A folder that any user may write. It stays if the test fails, because it holds the evidence. */
export async function withFolder(test: (folder: string) => Promise<void>): Promise<void> {
  const { path, remove } = temporaryDirectory("drilled");
  chmodSync(path, 0o777);
  await test(path);
  remove();
}
