// A real Celery worker with the settings of the manual. Its tasks note their numbers in a file, so the proof does not rest on the database.
import { execFile, spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { eventually } from "../../support/cluster/deadlines";
import { REPOSITORY, temporaryDirectory } from "../../support/processes/basalt-process";
import { pathOf } from "../../integration/docs/generated-pages";
import { checker } from "../installation/programs";

const APPLICATION = join(REPOSITORY, "test", "long", "celery");
const PROGRESS_MS = 90_000;

/** The nodes are 127.0.0.1 to 127.0.0.3, and have no password. */
function settingsOfManual(port: number): string {
  const settings = /### Celery\n[^]*?```python\n([^]*?)```/.exec(
    readFileSync(pathOf("redis.md"), "utf8"),
  )![1]!;
  return settings
    .replaceAll("10.0.0.", "127.0.0.")
    .replaceAll(":6379", `:${port}`)
    .replaceAll(":PASSWORD@", "")
    .replaceAll('"PASSWORD"', "None");
}

export class CeleryWorker {
  output = "";
  private readonly directory = temporaryDirectory("celery");
  private readonly doneFile = join(this.directory.path, "done");
  private readonly program = checker("celery");
  private readonly environment: NodeJS.ProcessEnv;
  private readonly child: ChildProcess;
  private readonly closed: Promise<unknown>;

  constructor(port: number) {
    writeFileSync(this.doneFile, "");
    this.environment = {
      ...process.env,
      TASKS_SETTINGS: settingsOfManual(port),
      TASKS_DONE: this.doneFile,
      PYTHONDONTWRITEBYTECODE: "1",
    };
    const words = ["--app", "tasks", "worker", "--concurrency", "2", "--loglevel", "warning"];
    // Its own group of processes, so that `end` reaches the pool, too.
    this.child = spawn(this.program, words, { cwd: APPLICATION, env: this.environment, detached: true });
    this.closed = once(this.child, "close");
    for (const stream of [this.child.stdout!, this.child.stderr!]) {
      stream.setEncoding("utf8").on("data", (text: string) => {
        this.output += text;
      });
    }
  }

  /** The numbers of the finished tasks, in rising order. */
  get done(): readonly number[] {
    const lines = readFileSync(this.doneFile, "utf8").split("\n").slice(0, -1);
    return lines.map(Number).sort((one, other) => one - other);
  }

  /** Sends the tasks from `first` up to, but without, `end`. */
  async send(first: number, end: number): Promise<void> {
    const python = join(dirname(this.program), "python3");
    const words = ["tasks.py", String(first), String(end)];
    await promisify(execFile)(python, words, { cwd: APPLICATION, env: this.environment });
  }

  /** Rejects if the worker exits first. */
  async reaches(isReached: (done: readonly number[]) => boolean): Promise<void> {
    await eventually(PROGRESS_MS, "the worker has not finished its tasks", () => {
      if (this.child.exitCode !== null) throw new Error(`the worker has exited with ${this.child.exitCode}`);
      return isReached(this.done) ? true : undefined;
    });
  }

  async end(): Promise<void> {
    if (this.child.exitCode === null) process.kill(-this.child.pid!, "SIGKILL");
    await this.closed;
    this.directory.remove();
  }
}
