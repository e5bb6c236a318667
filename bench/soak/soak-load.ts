// Starts the load process of a soak, requests samples from it and stops it by its pid.
import { fork } from "node:child_process";
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { BasaltError } from "../../src/base/primitives/index";
import type { LoadSample, SoakLoadSpec } from "./load-messages";

const ANSWER_LIMIT_MS = 30_000;

export class SoakLoad {
  private constructor(private readonly child: ChildProcess) {}

  static async start(spec: SoakLoadSpec, environment: NodeJS.ProcessEnv): Promise<SoakLoad> {
    const child = fork(join(__dirname, "load-main.js"), [], {
      env: environment,
      execArgv: [],
      stdio: ["ignore", "inherit", "inherit", "ipc"],
    });
    const load = new SoakLoad(child);
    await once(child, "spawn");
    child.send({ type: "start", spec });
    return load;
  }

  /** Returns the figures since the last call. */
  async sample(): Promise<LoadSample> {
    if (!this.child.connected) throw new BasaltError("LOAD_FAILED", "The process of the load has ended.");
    this.child.send({ type: "sample" });
    const signal = AbortSignal.timeout(ANSWER_LIMIT_MS);
    const [sample] = (await once(this.child, "message", { signal })) as [LoadSample];
    return sample;
  }

  async stop(): Promise<void> {
    if (this.child.exitCode !== null || this.child.signalCode !== null) return;
    const exited = once(this.child, "exit");
    this.child.kill("SIGKILL");
    await exited;
  }
}
