// A Basalt server as a child process, for tests that need a real one. It listens on free ports and uses a directory of
// the test. It counts as started when it has logged `ready`.
import { spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export const REPOSITORY = join(__dirname, "..", "..", "..", "..");
const NODE = join(REPOSITORY, "scripts", "node");
export const ENTRY = join(REPOSITORY, "build", "src", "cli", "main.js");

/**
 * Most servers of tests end before optimized code pays off, and V8's optimizer would take a fifth of their CPU time.
 * So it waits twenty times as long as usual for a function to become hot. The long tests keep the usual setting.
 */
const NODE_FLAGS =
  process.env["BASALT_TEST_TIER"] === "long" ? [] : ["--invocation-count-for-turbofan=60000"];

export interface BasaltOptions {
  readonly directory: string;
  /** The archive that the server follows as a standby. */
  readonly standbyOf?: string | undefined;
  readonly flags?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  /** Any free one by default. */
  readonly redisPort?: string;
  /** The port of the Prometheus metrics. Off by default. */
  readonly metricsPort?: string;
  /** A program to run instead of the usual entry point. It must print the same log. */
  readonly entry?: string;
  /** A command that starts the server, for example in another network. It must replace itself with the server. */
  readonly launcher?: readonly string[];
  /** Receives the process before it is ready. */
  readonly spawned?: (server: BasaltProcess) => void;
}

export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** Makes a fresh directory. `remove` deletes it. */
export function temporaryDirectory(name: string): { path: string; remove: () => void } {
  const path = mkdtempSync(join(tmpdir(), `basalt-${name}-`));
  return { path, remove: () => rmSync(path, { recursive: true, force: true }) };
}

export class BasaltProcess {
  private readonly child: ChildProcess;
  /** Everything that the server has written to standard output and standard error. */
  output = "";
  readonly exited: Promise<Exit>;
  /** The open ports by name. Known once the server is ready. */
  ports: Readonly<Record<string, number>> = {};

  private constructor(options: BasaltOptions, command?: readonly string[]) {
    const flags = [
      "--redis-port",
      options.redisPort ?? "0",
      "--router-metrics-port",
      options.metricsPort ?? "off",
      "--data-dir",
      options.directory,
    ];
    const role = options.standbyOf === undefined ? ["serve"] : ["standby", options.standbyOf];
    const environment = { ...process.env, ...options.environment };
    const [program = NODE, ...words] = [...(options.launcher ?? []), NODE, ...NODE_FLAGS];
    this.child = spawn(
      program,
      [...words, options.entry ?? ENTRY, ...(command ?? [...role, ...flags]), ...(options.flags ?? [])],
      {
        env: environment,
        stdio: ["ignore", "pipe", "pipe"],
      },
    );
    this.exited = new Promise((resolve) => {
      this.child.once("exit", (code, signal) => resolve({ code, signal }));
    });
  }

  /** Resolves when the server is ready. Rejects with its output if it exits first. */
  static async start(options: BasaltOptions): Promise<BasaltProcess> {
    const server = new BasaltProcess(options);
    options.spawned?.(server);
    await server.waitUntilReady();
    return server;
  }

  /** The same for `basalt router`, on free ports. */
  static async startRouter(...flags: readonly string[]): Promise<BasaltProcess> {
    const command = ["router", "--router-port", "0", "--router-metrics-port", "0"];
    const router = new BasaltProcess(
      { directory: "", flags, environment: { BASALT_ROUTER_PORT: "0" } },
      command,
    );
    await router.waitUntilReady();
    return router;
  }

  /** Starts a server that should refuse to start. Resolves with its exit and its output. */
  static async startRefused(options: BasaltOptions): Promise<Exit & { output: string }> {
    const server = new BasaltProcess(options);
    server.collect(() => undefined);
    const exit = await server.exited;
    return { ...exit, output: server.output };
  }

  get pid(): number {
    return this.child.pid ?? -1;
  }

  get redisPort(): number {
    return this.ports["redis"] ?? 0;
  }

  signal(name: NodeJS.Signals): void {
    this.child.kill(name);
  }

  async kill(): Promise<Exit> {
    this.child.kill("SIGKILL");
    return this.exited;
  }

  async stop(): Promise<Exit> {
    this.child.kill("SIGTERM");
    return this.exited;
  }

  private collect(line: (text: string) => void): void {
    const pending = { stdout: "", stderr: "" };
    for (const stream of ["stdout", "stderr"] as const) {
      this.child[stream]?.setEncoding("utf8").on("data", (text: string) => {
        this.output += text;
        const lines = (pending[stream] + text).split("\n");
        pending[stream] = lines.pop() ?? "";
        lines.forEach(line);
      });
    }
  }

  private waitUntilReady(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.collect((text) => {
        const ports = readyPorts(text);
        if (ports === undefined) return;
        this.ports = ports;
        resolve();
      });
      void this.exited.then(({ code, signal }) => {
        reject(new Error(`the server exited (${code ?? signal}) before it was ready:\n${this.output}`));
      });
    });
  }
}

function readyPorts(line: string): Record<string, number> | undefined {
  if (!line.startsWith("{")) return undefined;
  const record = JSON.parse(line) as { msg?: string; ports?: Record<string, number> };
  return record.msg === "ready" ? record.ports : undefined;
}
