// A server that is being measured: a child process with its own data directory on a disk and a free port. It is usually
// ready when it answers PING. Its output goes to a file, because a pipe would cost CPU time. An error includes the end of
// that file. The process is stopped by its pid, with SIGTERM first and SIGKILL after a time limit. Then its directory
// is removed.
import { spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { BasaltError } from "../../src/base/primitives/index";
import { childrenOf } from "../measure/index";
import type { ServerProgram } from "./server-kinds";

const START_LIMIT_MS = 60_000;
const STOP_LIMIT_MS = 30_000;
const PING_EVERY_MS = 20;
const TOLD_OUTPUT_BYTES = 2000;

export class ServerProcess {
  private ended = false;
  private child: ChildProcess;
  private suspended: readonly number[] = [];

  private constructor(
    readonly kind: ServerProgram,
    readonly port: number,
    readonly command: readonly string[],
    private readonly environment: NodeJS.ProcessEnv,
    private readonly directory: string,
  ) {
    this.child = this.spawn();
  }

  /** Starts the server with its data in a new directory below `parentDir`. Resolves when the server is ready. */
  static async start(
    kind: ServerProgram,
    parentDir: string,
    environment: NodeJS.ProcessEnv,
  ): Promise<ServerProcess> {
    const directory = mkdtempSync(join(parentDir, `basalt-bench-${kind.name}-`));
    try {
      const dataDir = join(directory, "data");
      mkdirSync(dataDir);
      const port = await freePort();
      const command = [kind.program, ...kind.args(port, dataDir)];
      const server = new ServerProcess(kind, port, command, environment, directory);
      await server.ready();
      return server;
    } catch (error) {
      rmSync(directory, { recursive: true, force: true });
      throw error;
    }
  }

  get pid(): number {
    return this.child.pid ?? 0;
  }

  /** Throws if the server has exited. Call it to explain why a load failed. */
  assertRunning(): void {
    if (this.ended) throw this.failure("ended under load");
  }

  /** Stops the process and removes its data. */
  async stop(): Promise<void> {
    await this.end();
    rmSync(this.directory, { recursive: true, force: true });
  }

  /** Gives the process no CPU time until `resume`. That includes its children, such as the one that rewrites Redis's log. */
  suspend(): void {
    this.assertRunning();
    const { pid } = this;
    process.kill(pid, "SIGSTOP");
    this.suspended = [pid];
    const children = childrenOf(pid);
    for (const child of children) process.kill(child, "SIGSTOP");
    // The parent continues last, so the ids of its children stay valid.
    this.suspended = [...children, pid];
  }

  resume(): void {
    if (!this.ended) for (const pid of this.suspended) process.kill(pid, "SIGCONT");
    this.suspended = [];
  }

  /** The data directory. */
  get dataDir(): string {
    return join(this.directory, "data");
  }

  /** Ends the process with SIGKILL, or asks it to end with another signal. Its data remains for `restart`. */
  async kill(signal: NodeJS.Signals = "SIGKILL"): Promise<void> {
    if (this.ended) return;
    const exited = once(this.child, "exit");
    this.child.kill(signal);
    await exited;
  }

  /** Starts the server again after `kill`, with the same data and port. Resolves when it is ready. */
  async restart(): Promise<void> {
    this.ended = false;
    this.child = this.spawn();
    await this.ready();
  }

  private spawn(): ChildProcess {
    const [program, ...args] = this.command;
    const output = openSync(join(this.directory, "output.log"), "a");
    const child = spawn(program!, args, { env: this.environment, stdio: ["ignore", output, output] });
    closeSync(output);
    const ended = () => {
      if (this.child === child) this.ended = true;
    };
    child.once("exit", ended);
    child.once("error", ended);
    return child;
  }

  private async ready(): Promise<void> {
    const deadline = performance.now() + START_LIMIT_MS;
    const isReady = this.kind.isReady ?? answersPing;
    while (!(await isReady(this.port))) {
      if (this.ended) throw this.failure("did not start");
      if (performance.now() > deadline) {
        const failure = this.failure("did not answer in time");
        await this.end();
        throw failure;
      }
      await sleep(PING_EVERY_MS);
    }
    if (this.ended) throw this.failure("did not start");
  }

  private async end(): Promise<void> {
    if (this.ended) return;
    const exited = once(this.child, "exit");
    this.resume();
    this.child.kill("SIGTERM");
    const timer = setTimeout(() => this.child.kill("SIGKILL"), STOP_LIMIT_MS);
    await exited;
    clearTimeout(timer);
  }

  private failure(what: string): BasaltError {
    const output = readFileSync(join(this.directory, "output.log"), "latin1")
      .slice(-TOLD_OUTPUT_BYTES)
      .trim();
    return new BasaltError(
      "SERVER_FAILED",
      `${this.kind.title} ${what} (${this.command.join(" ")}).${output === "" ? "" : ` Its output: ${output}`}`,
    );
  }
}

async function answersPing(port: number): Promise<boolean> {
  const socket = connect({ host: "127.0.0.1", port });
  socket.setTimeout(1000, () => socket.destroy());
  return new Promise((resolve) => {
    let answer = "";
    socket.on("connect", () => socket.write("*1\r\n$4\r\nPING\r\n"));
    socket.on("data", (data) => {
      answer += data.toString("latin1");
      if (answer.length >= "+PONG\r\n".length) socket.destroy();
    });
    // A server that is still starting refuses the connection. `close` follows this event.
    socket.on("error", () => socket.destroy());
    socket.on("close", () => resolve(answer === "+PONG\r\n"));
  });
}

/** A port is free until its server has started, so the system may offer it twice. */
const offeredPorts = new Set<number>();

/** Finds a free port of 127.0.0.1. */
export async function freePort(): Promise<number> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  if (offeredPorts.has(port)) return freePort();
  offeredPorts.add(port);
  return port;
}
