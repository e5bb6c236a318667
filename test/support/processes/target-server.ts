// A Redis or Valkey as the target of an export. It keeps its port and its folder through restarts.
import { spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort } from "./free-ports";
import { TypedClient, isError, render } from "../../compat/typed-client";
import { temporaryDirectory } from "./basalt-process";

/** Runs commands on a new connection, and returns the last reply as text. A text is split at its spaces. Throws an error reply. */
export async function send(
  port: number,
  ...commands: readonly (string | readonly string[])[]
): Promise<string> {
  const client = await TypedClient.connect(port);
  const replies = await client.pipeline(
    commands.map((words) => (typeof words === "string" ? words.split(" ") : words)),
  );
  await client.close();
  const error = replies.find(isError);
  if (error !== undefined) throw new Error(render(error));
  const last = replies.at(-1)!;
  return Array.isArray(last.value) ? render(last) : String(last.value);
}

export class TargetServer {
  private readonly directory = temporaryDirectory("target");
  private child: ChildProcess | undefined;

  private constructor(
    private readonly program: string,
    readonly port: number,
    private readonly flags: readonly string[],
  ) {}

  static async start(flags: readonly string[] = [], program = "redis-server"): Promise<TargetServer> {
    const server = new TargetServer(program, await freePort(), flags);
    await server.start();
    return server;
  }

  get url(): string {
    return `redis://127.0.0.1:${this.port}`;
  }

  /** It has the data of the last SAVE. */
  async start(): Promise<void> {
    const cwd = join(this.directory.path, "data");
    mkdirSync(cwd, { recursive: true });
    const words = ["--port", String(this.port), "--bind", "127.0.0.1", "--save", "", ...this.flags];
    const child = spawn(this.program, words, { cwd, stdio: "ignore" });
    this.child = child;
    for (; child.exitCode === null; await sleep(20)) {
      const reply = await send(this.port, "PING").catch(String);
      if (/PONG|NOAUTH/.test(reply)) return;
    }
    throw new Error(`${this.program} has not started`);
  }

  async kill(): Promise<void> {
    if (this.child?.kill("SIGKILL") === true) await once(this.child, "exit");
  }

  forgetData(): void {
    rmSync(join(this.directory.path, "data"), { recursive: true });
  }

  async stop(): Promise<void> {
    await this.kill();
    this.directory.remove();
  }
}
