// The real redis-server that Basalt is compared with. It runs on a free port in a directory of its own, and writes
// nothing to disk. It is stopped by its pid. `start` returns undefined if redis-server is not installed, and the test
// then says that it was skipped.
import { spawn, spawnSync } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { connect } from "node:net";
import { freePort } from "../support/processes/free-ports";
import { temporaryDirectory } from "../support/processes/basalt-process";
import { presentChecker } from "../long/installation/programs";

export class ReferenceServer {
  private readonly child: ChildProcess;
  private readonly removeDirectory: () => void;
  readonly port: number;
  readonly version: string;

  private constructor(child: ChildProcess, port: number, version: string, removeDirectory: () => void) {
    this.child = child;
    this.port = port;
    this.version = version;
    this.removeDirectory = removeDirectory;
  }

  /** Debian's version, which words some replies differently (older-words.ts). */
  get isOlder(): boolean {
    return this.version.startsWith("7.0.");
  }

  /** Redis 7.4 if it is installed or has been fetched, and otherwise redis-server. */
  static startClosest(more: readonly string[] = []): Promise<ReferenceServer | undefined> {
    return ReferenceServer.start(more, presentChecker("redis-7.4"));
  }

  static async start(
    more: readonly string[] = [],
    program = "redis-server",
  ): Promise<ReferenceServer | undefined> {
    const asked = spawnSync(program, ["--version"], { encoding: "utf8" });
    if (asked.status !== 0) return undefined;
    const version = /v=(\S+)/.exec(asked.stdout)?.[1] ?? "unknown";
    const directory = temporaryDirectory("reference");
    const port = await freePort();
    const options = ["--port", String(port), "--bind", "127.0.0.1", "--save", "", "--appendonly", "no"];
    const child = spawn(program, [...options, "--timeout", "0", ...more], {
      cwd: directory.path,
      stdio: "ignore",
    });
    for (let attempt = 0; attempt < 400; attempt++) {
      if (await accepts(port)) return new ReferenceServer(child, port, version, directory.remove);
      await new Promise((resolve) => setTimeout(resolve, 25));
    }
    child.kill("SIGKILL");
    throw new Error("redis-server did not start");
  }

  async stop(): Promise<void> {
    const exited = new Promise((resolve) => this.child.once("exit", resolve));
    // SHUTDOWN may have ended it.
    if (this.child.kill("SIGKILL")) await exited;
    this.removeDirectory();
  }
}

function accepts(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ port, host: "127.0.0.1" });
    socket.once("error", () => resolve(false));
    socket.once("connect", () => {
      socket.destroy();
      resolve(true);
    });
  });
}
